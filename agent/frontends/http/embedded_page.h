// The web page's files, which the build copies from agent/frontends/http/page into the program.
//
// All files are in one read-only archive that contains no pointers. The loader therefore has
// nothing to relocate, and the archive is first read when a client requests a file. Each entry is a
// line "NAME SIZE" followed by SIZE bytes.
#pragma once

#include <optional>
#include <string_view>

namespace muster::http {

// Returns the archive without reading it. embed_files.cmake generates the definition.
std::string_view embedded_page();

// Returns the contents of the file `name`, or nullopt if `archive` has no such file.
// REQUIRES: `archive` is well-formed.
std::optional<std::string_view> find_in_archive(std::string_view archive, std::string_view name);

}  // namespace muster::http
