#include "agent/frontends/api/wire/framer.h"

#include <algorithm>
#include <utility>

#include "swim/wire/msgpack.h"

namespace muster::api {

std::optional<Framing> framing_of(char first) {
    const std::uint8_t byte = octet(first);
    if (byte == '{')
        return Framing::JsonLines;
    if ((byte >= 0x80 && byte <= 0x8f) || byte == 0xde || byte == 0xdf)
        return Framing::Msgpack;
    return std::nullopt;
}

Framer::Framer(Framing framing, std::size_t max_bytes, ValueLimits limits)
    : framing_(framing), max_bytes_(max_bytes), limits_(limits) {}

Framer::Outcome Framer::scan(BytesView bytes) {
    const Outcome outcome = framing_ == Framing::JsonLines ? scan_line(bytes) : scan_msgpack(bytes);
    if (outcome == Outcome::Complete) {
        size_ = std::exchange(position_, 0);
        declared_ = 0;
    }
    return outcome;
}

Framer::Outcome Framer::scan_line(BytesView bytes) {
    const std::size_t end = bytes.find('\n', position_);
    position_ = end == BytesView::npos ? bytes.size() : end + 1;
    if (position_ > max_bytes_)
        return Outcome::TooLarge;
    return end == BytesView::npos ? Outcome::Incomplete : Outcome::Complete;
}

Framer::Outcome Framer::scan_msgpack(BytesView bytes) {
    while (position_ < bytes.size()) {
        swim::MsgpackHead head;
        if (!swim::read_head(bytes.substr(position_), head))
            return Outcome::Incomplete;
        if (head.kind == swim::MsgpackKind::Reserved)
            return Outcome::Malformed;
        const std::size_t payload = swim::payload_size(head);
        const std::uint64_t values = swim::children(head);
        // Each nested value takes at least one byte.
        const std::uint64_t room = max_bytes_ - std::min(max_bytes_, position_ + head.size);
        if (payload > room || values > room || declared_ + values > 2 * limits_.values ||
            position_ + head.size > max_bytes_) {
            return Outcome::TooLarge;
        }
        if (bytes.size() - position_ < head.size + payload)
            return Outcome::Incomplete;
        position_ += head.size + payload;
        declared_ += static_cast<std::size_t>(values);
        if (values > 0) {
            if (open_.size() >= limits_.depth)
                return Outcome::TooLarge;
            open_.push_back(values);
        } else if (value_ended()) {
            return Outcome::Complete;
        }
    }
    return Outcome::Incomplete;
}

bool Framer::value_ended() {
    while (!open_.empty() && --open_.back() == 0)
        open_.pop_back();
    return open_.empty();
}

}  // namespace muster::api
