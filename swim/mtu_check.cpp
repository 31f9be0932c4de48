#include "swim/mtu_check.h"

#include <algorithm>

#include "swim/base/hash.h"
#include "swim/wire/codec.h"

namespace muster::swim {

namespace {

constexpr std::size_t repairs_before_check = 10;
constexpr Duration repair_count_window = std::chrono::minutes(5);
constexpr Duration min_check_spacing = std::chrono::minutes(10);
// Longer than the spacing, so that the result has no gaps while the fault lasts.
constexpr Duration check_result_lifetime = std::chrono::minutes(15);
// Random loss passes five small pings and no large one in at most one check of 1,024.
constexpr std::size_t pings_per_size = 5;
// The key "Pad" and the head of its value.
constexpr std::size_t padding_overhead = 7;

}  // namespace

MtuCheck::MtuCheck(const Config& config, Sender& sender, SequenceNumbers& sequences)
    : config_(config), sender_(sender), sequences_(sequences), random_(xxh3_64(config.name)) {}

void MtuCheck::note_repair(TimePoint now, const Member& peer, const Endpoint& self, Output& out) {
    if (repairs_.size() == repairs_before_check)
        repairs_.erase(repairs_.begin());
    repairs_.push_back(now);
    if (repairs_.size() < repairs_before_check || now - repairs_.front() > repair_count_window ||
        (checked_ && now - *checked_ < min_check_spacing) ||
        config_.packet_budget <= small_packet_size) {
        return;
    }
    checked_ = now;
    peer_ = peer.name;
    unanswered_.clear();
    for (std::size_t i = 0; i < pings_per_size; ++i) {
        send_ping(peer, self, /*large=*/true, out);
        send_ping(peer, self, /*large=*/false, out);
    }
}

void MtuCheck::send_ping(const Member& peer, const Endpoint& self, bool large, Output& out) {
    Ping ping{sequences_.next_sequence(), peer.name, {self.ip(), self.port(), config_.name}};
    unanswered_.push_back({ping.sequence, large});
    Bytes message;
    encode(ping, message);
    const std::size_t used = message.size() + padding_overhead + config_.packet_overhead;
    const std::size_t size = large ? config_.packet_budget : small_packet_size;
    // Random bytes keep their size under compression.
    Bytes padding(size - std::min(used, size), '\0');
    std::ranges::generate(padding, [this] { return static_cast<char>(random_.next()); });
    ping.padding = padding;
    message.clear();
    encode(ping, message);
    const BytesView parts[] = {message};
    sender_.send(peer.endpoint, parts, Sender::Fill::Bare, peer.understands_crc(), out);
}

void MtuCheck::ack(std::uint32_t sequence) {
    std::erase_if(unanswered_, [&](const PaddedPing& ping) { return ping.sequence == sequence; });
}

std::optional<LargePacketLoss> MtuCheck::result(TimePoint now) const {
    const bool only_large_lost = unanswered_.size() == pings_per_size &&
                                 std::ranges::all_of(unanswered_, &PaddedPing::large);
    if (!checked_ || !only_large_lost || now - *checked_ < config_.interval() ||
        now - *checked_ > check_result_lifetime) {
        return std::nullopt;
    }
    return LargePacketLoss{peer_, small_packet_size, config_.packet_budget};
}

}  // namespace muster::swim
