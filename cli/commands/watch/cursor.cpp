#include "cli/commands/watch/cursor.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include "agent/frontends/api/wire/schema.h"
#include "agent/platform/os/descriptor.h"
#include "agent/platform/os/replace_file.h"
#include "swim/base/errno_text.h"

namespace muster::cli {

namespace {

struct CursorFile {
    std::string journal;
    std::optional<std::uint64_t> seq;
    std::optional<bool> ahead;

    api::Fields fields() {
        return {{"journal", journal}, {"seq", seq}, {"ahead", ahead, api::Field::OmitIfEmpty}};
    }
};

}  // namespace

Result<std::optional<Cursor>> read_cursor(const std::string& path) {
    constexpr std::size_t max_size = 4096;
    const auto read_error = [&] {
        return Error{fmt::format("cannot read the cursor {}: {}", path, errno_text(errno))};
    };
    const os::Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file && errno == ENOENT)
        return std::optional<Cursor>();
    if (!file)
        return read_error();
    std::string text;
    std::array<char, max_size> buffer{};
    for (ssize_t size = 1; size > 0 && text.size() <= max_size;) {
        size = ::read(file.get(), buffer.data(), buffer.size());
        if (size < 0)
            return read_error();
        text.append(buffer.data(), static_cast<std::size_t>(size));
    }
    if (const auto value = api::parse_json(text, {}); value && text.size() <= max_size) {
        const Result<CursorFile> stored = api::decode<CursorFile>(*value, "cursor");
        if (stored && stored->seq && !stored->journal.empty()) {
            return std::optional(
                Cursor{stored->journal, *stored->seq, stored->ahead.value_or(false)});
        }
    }
    return Error{path + " is not a cursor file (choose another path, or remove it to start over)"};
}

Result<void> write_cursor(const std::string& path, const Cursor& cursor) {
    std::string text;
    format::JsonEncoder json(text);
    api::write_value({json}, CursorFile{cursor.journal, cursor.seq,
                                        cursor.is_ahead ? std::optional(true) : std::nullopt});
    Result<void> result = os::replace_file(path, text + '\n', 0644);
    if (!result)
        return Error{fmt::format("cannot write the cursor {}: {}", path, result.error().text)};
    return result;
}

}  // namespace muster::cli
