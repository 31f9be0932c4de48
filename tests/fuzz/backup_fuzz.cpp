// Decodes the input as a backup. A valid checksum is added, so that the fuzzer gets past it. What
// decodes must survive encoding, and no name may lead out of the data directory.
#include <cstddef>
#include <cstdint>

#include "agent/storage/backup/archive.h"
#include "swim/base/assert.h"
#include "swim/base/hash.h"
#include "swim/base/hex.h"

using namespace muster;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const Bytes input(data, data + size);
    for (const Bytes& bytes : {input, input + hex16(xxh3_64(input))}) {
        const Result<backup::Archive> archive = backup::decode_archive(bytes);
        if (!archive)
            continue;
        MUSTER_ASSERT(*backup::decode_archive(backup::encode(*archive)) == *archive);
        for (const auto& [name, content] : archive->files)
            MUSTER_ASSERT(!name.contains('/') && !name.starts_with('.'));
    }
    return 0;
}
