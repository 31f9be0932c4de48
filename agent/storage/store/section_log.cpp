#include "agent/storage/store/section_log.h"

#include <algorithm>
#include <string>

#include "swim/base/hash.h"
#include "swim/base/hex.h"
#include "swim/base/integers.h"

namespace muster::store {

namespace {

constexpr std::size_t min_log_room = std::size_t{64} * 1024;
constexpr std::size_t max_frame_line = 128;

Bytes log_format(BytesView magic) {
    return Bytes(magic) + " 2 ";
}

Bytes frame_line(BytesView start, BytesView section) {
    return Bytes(start) + std::to_string(section.size()) + " " + hex16(xxh3_64(section)) + "\n";
}

// Removes an intact frame from the start of `rest`, and returns its section.
std::optional<BytesView> take_frame(BytesView start, BytesView& rest) {
    const std::size_t newline = rest.find('\n');
    if (!rest.starts_with(start) || newline == BytesView::npos || newline < start.size())
        return std::nullopt;
    const std::size_t size = leading_integer<std::size_t>(rest.substr(start.size())).value_or(0);
    const BytesView section = rest.substr(newline + 1, size);
    if (rest.substr(0, newline + 1) != frame_line(start, section))
        return std::nullopt;
    rest.remove_prefix(newline + 1 + section.size());
    return section;
}

}  // namespace

bool SectionLog::is_log(BytesView magic, BytesView content) {
    return content.starts_with(log_format(magic));
}

std::optional<Bytes> SectionLog::read(BytesView magic, BytesView content) {
    const BytesView start = content.substr(0, SectionLog(magic, {}).frame_start_.size());
    const std::optional<BytesView> first = take_frame(start, content);
    if (!first || start != SectionLog(magic, *first).frame_start_)
        return std::nullopt;
    Bytes sections(*first);
    while (const std::optional<BytesView> section = take_frame(start, content))
        sections += *section;
    // An append starts only once the one before it is on the disk.
    if (content.find(start, 1) != BytesView::npos)
        return std::nullopt;
    return sections;
}

SectionLog::SectionLog(BytesView magic, BytesView first_section)
    : frame_start_(log_format(magic) + hex16(xxh3_64(first_section)) + " "),
      first_size_(first_section.size()) {}

Bytes SectionLog::add(BytesView section) {
    Bytes frame = frame_line(frame_start_, section).append(section);
    size_ += frame.size();
    return frame;
}

bool SectionLog::has_room(BytesView section, std::size_t max_size) const {
    return size_ + max_frame_line + section.size() <=
           std::min(max_size, 2 * first_size_ + min_log_room);
}

}  // namespace muster::store
