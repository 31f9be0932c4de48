#include "agent/storage/backup/archive.h"

#include <optional>

#include "agent/storage/store/stored_files.h"
#include "swim/base/hash.h"
#include "swim/base/hex.h"
#include "swim/wire/msgpack.h"

namespace muster::backup {

namespace {

constexpr BytesView archive_format = "muster-backup 1\n";
constexpr std::size_t checksum_size = 16;
constexpr std::uint64_t max_created = UINT32_MAX;

}  // namespace

Bytes encode(const Archive& archive) {
    std::size_t size = 1024;
    for (const auto& [name, content] : archive.files)
        size += name.size() + content.size() + 16;
    Bytes out;
    out.reserve(size);
    out += archive_format;
    swim::write_string(archive.member, out);
    swim::write_uint(archive.created, out);
    swim::write_uint(archive.files.size(), out);
    for (const auto& [name, content] : archive.files) {
        swim::write_string(name, out);
        swim::write_string(content, out);
    }
    out += hex16(xxh3_64(out));
    return out;
}

Result<Archive> decode_archive(BytesView bytes) {
    const Error damaged{"is damaged or incomplete: use another backup"};
    const Error too_new{"was written by a newer musterd: restore it with that version"};
    if (!bytes.starts_with(archive_magic))
        return Error{"is not a file of `muster backup`"};
    if (bytes.size() < archive_format.size() + checksum_size)
        return damaged;
    BytesView body = bytes.substr(0, bytes.size() - checksum_size);
    if (bytes.substr(body.size()) != hex16(xxh3_64(body)))
        return damaged;
    if (!body.starts_with(archive_format))
        return too_new;
    body.remove_prefix(archive_format.size());

    swim::Scratch scratch;
    swim::MsgpackReader reader(body, scratch);
    Archive archive;
    BytesView member;
    std::uint64_t count = 0;
    if (!reader.read_string(member) || !reader.read_uint(archive.created, max_created) ||
        !reader.read_uint(count, body.size())) {
        return damaged;
    }
    archive.member = member;
    for (; count > 0; --count) {
        BytesView name;
        BytesView content;
        if (!reader.read_string(name) || !reader.read_string(content) ||
            !archive.files.emplace(name, content).second) {
            return damaged;
        }
        const std::optional<store::FileRole> role = store::role_of(name);
        if (role != store::FileRole::Plain && role != store::FileRole::Live)
            return too_new;
    }
    if (reader.consumed() != body.size())
        return damaged;
    return archive;
}

}  // namespace muster::backup
