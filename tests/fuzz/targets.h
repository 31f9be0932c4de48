// The fuzz targets that the program corpus_replay contains. CMakeLists.txt generates the list.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>

namespace muster::fuzz {

// The type of LLVMFuzzerTestOneInput.
using Target = int(const std::uint8_t* bytes, std::size_t size);

// Returns the targets by name.
std::map<std::string_view, Target*> targets();

}  // namespace muster::fuzz
