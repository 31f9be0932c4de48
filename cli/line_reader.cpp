#include "cli/line_reader.h"

#include "agent/platform/format/saved_text.h"

namespace muster::cli {

namespace {

constexpr std::string_view utf8_mark = "\xef\xbb\xbf";
constexpr std::string_view little_endian_mark = "\xff\xfe";
constexpr std::string_view big_endian_mark = "\xfe\xff";

}  // namespace

std::size_t LineReader::size_of_whole_lines() const {
    if (has_ended_)
        return pending_.size();
    const std::string_view newline =
        utf16_mark_.empty() ? std::string_view("\n")
                            : std::string_view(utf16_mark_ == big_endian_mark ? "\0\n" : "\n\0", 2);
    std::size_t size = pending_.size() - pending_.size() % newline.size();
    while (size > 0 && !std::string_view(pending_).substr(0, size).ends_with(newline))
        size -= newline.size();
    return size;
}

Result<std::vector<std::string>> LineReader::read() {
    while (!has_ended_) {
        if (pending_.size() > max_line)
            return Error{"standard input has a line of more than 1 MiB"};
        const Result<std::string> part = terminal_.in_part();
        if (!part)
            return part.error();
        has_ended_ = part->empty();
        pending_ += *part;
        if (!has_begun_ &&
            (has_ended_ || pending_.size() >= utf8_mark.size() || pending_.contains('\n'))) {
            has_begun_ = true;
            if (pending_.starts_with(little_endian_mark) || pending_.starts_with(big_endian_mark))
                utf16_mark_ = pending_.substr(0, 2);
            pending_.erase(0,
                           pending_.starts_with(utf8_mark) ? utf8_mark.size() : utf16_mark_.size());
        }
        const std::string lines = pending_.substr(0, size_of_whole_lines());
        pending_.erase(0, lines.size());
        if (lines.empty())
            continue;
        if (utf16_mark_.empty())
            return format::split_lines(lines);
        const std::string text = format::decode_saved_text(utf16_mark_ + lines);
        if (text.starts_with(utf16_mark_)) {
            return Error{
                "standard input has the byte order mark of UTF-16, but is not valid UTF-16"};
        }
        return format::split_lines(text);
    }
    return std::vector<std::string>();
}

}  // namespace muster::cli
