// corpus_replay TARGET FOLDER...: runs a fuzz target on its corpus without libFuzzer, as a
// regression test in every build. Fails if the corpus is empty.
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "tests/fuzz/targets.h"

namespace {

std::string read(const std::filesystem::path& path) {
    std::ifstream file(path, std::ios::binary);
    return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
}

}  // namespace

int main(int count, char** arguments) {
    const auto targets = muster::fuzz::targets();
    const auto target = targets.find(count > 1 ? arguments[1] : "");
    if (target == targets.end()) {
        std::fputs("usage: corpus_replay TARGET FOLDER...\n", stderr);
        return 2;
    }
    std::size_t replayed = 0;
    for (int i = 2; i < count; ++i) {
        for (const auto& entry : std::filesystem::recursive_directory_iterator(arguments[i])) {
            if (!entry.is_regular_file())
                continue;
            const std::string bytes = read(entry.path());
            // Print the name first, in case the input crashes the process.
            std::printf("%s (%zu bytes)\n", entry.path().filename().c_str(), bytes.size());
            std::fflush(stdout);
            target->second(reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
            ++replayed;
        }
    }
    std::printf("%zu inputs replayed\n", replayed);
    return replayed == 0 ? 1 : 0;
}
