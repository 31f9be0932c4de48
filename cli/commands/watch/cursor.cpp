#include "cli/commands/watch/cursor.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <utility>

#include "agent/api/messages/fields.h"
#include "agent/format/encoder.h"
#include "agent/os/descriptor.h"
#include "agent/os/replace_file.h"
#include "swim/base/errno_text.h"

namespace muster::cli {

namespace {

using os::Descriptor;

constexpr std::size_t most_bytes = 4096;
constexpr mode_t mode = 0644;

Error cannot_read(const std::string& path) {
    return Error{"cannot read the cursor " + path + ": " + errno_text(errno)};
}

// As it is in the file.
std::string text_of(const Cursor& cursor) {
    std::string text;
    format::JsonEncoder json(text);
    json.begin_map(0);
    json.text_field("journal", cursor.journal);
    json.uint_field("seq", cursor.seq);
    json.end_map();
    return text += '\n';
}

}  // namespace

Result<std::optional<Cursor>> read_cursor(const std::string& path) {
    const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file && errno == ENOENT)
        return std::optional<Cursor>();
    if (!file)
        return cannot_read(path);
    std::string text;
    std::array<char, most_bytes> buffer{};
    for (ssize_t size = 1; size > 0 && text.size() <= most_bytes;) {
        size = ::read(file.get(), buffer.data(), buffer.size());
        if (size < 0)
            return cannot_read(path);
        text.append(buffer.data(), static_cast<std::size_t>(size));
    }
    const Result<api::Value> value = api::parse_json(text, {});
    Cursor cursor;
    bool is_cursor = value.has_value() && text.size() <= most_bytes;
    if (is_cursor) {
        api::Fields fields(*value, "cursor");
        is_cursor = fields.has("journal") && fields.has("seq");
        cursor = {.journal = fields.text("journal"), .seq = fields.natural("seq")};
        is_cursor = is_cursor && !fields.failed() && !cursor.journal.empty();
    }
    if (!is_cursor)
        return Error{path +
                     " is no cursor of `muster watch` (name another file, or remove it to "
                     "begin anew)"};
    return std::optional(std::move(cursor));
}

std::optional<Error> write_cursor(const std::string& path, const Cursor& cursor) {
    std::optional<Error> error = os::replace_file(path, text_of(cursor), mode);
    if (error)
        error->text.insert(0, "cannot write the cursor " + path + ": ");
    return error;
}

}  // namespace muster::cli
