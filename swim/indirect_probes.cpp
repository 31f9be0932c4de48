#include "swim/indirect_probes.h"

#include <algorithm>
#include <utility>

#include "swim/wire/codec.h"

namespace muster::swim {

namespace {

// The limit on relayed pings in flight. Further requests are dropped.
constexpr std::size_t max_relays = 1024;

// Returns how long to wait for an ack before sending a nack. A healthy requester contacts us
// probe_timeout after its own ping and gives up at probe_interval, so a nack after a full
// probe_timeout would be too late (docs/protocol/memberlist.md section 8.6). Assumes that the
// requester has our configuration.
Duration nack_delay(const Config& config) {
    const Duration rest = config.probe_interval - config.probe_timeout;
    return (rest > Duration::zero() ? std::min(config.probe_timeout, rest) : config.probe_timeout) *
           4 / 5;
}

}  // namespace

Endpoint reply_address(const Source& source, const Endpoint& from) {
    if (source.port == 0)
        return from;
    return Endpoint::from_bytes(source.ip, source.port).value_or(from);
}

IndirectProbes::IndirectProbes(const Config& config, const Delegate& delegate, Sender& sender,
                               Pinger& pinger, const Slowdown& slowdown)
    : config_(config), delegate_(delegate), sender_(sender), pinger_(pinger), slowdown_(slowdown) {}

void IndirectProbes::request(TimePoint now, const Endpoint& from, const IndirectPing& request,
                             Duration round_trip, Bytes verdict, Output& out) {
    const std::uint16_t port = request.target_port != 0 ? request.target_port : config_.bind_port;
    const auto target = Endpoint::from_bytes(request.target_ip, port);
    const Duration measured = config_.measured_timeout ? 2 * round_trip : Duration::zero();
    if (target && request.node.size() <= max_name) {
        start(
            now,
            {pinger_.next_sequence(), request.sequence, reply_address(request.source, from),
             request.nack, now + slowdown_.scale(nack_delay(config_)),
             now + std::max(slowdown_.scale(config_.probe_timeout), measured), std::move(verdict)},
            request.node, *target, out);
    }
}

void IndirectProbes::answer_suspicion(TimePoint now, const Endpoint& requester, BytesView name,
                                      const Endpoint& target, Bytes verdict, Output& out) {
    start(now,
          {pinger_.next_sequence(), std::nullopt, requester, /*nack=*/false, never,
           now + slowdown_.scale(config_.probe_timeout), std::move(verdict)},
          name, target, out);
}

void IndirectProbes::start(TimePoint now, Relay relay, BytesView name, const Endpoint& target,
                           Output& out) {
    if (relays_.size() >= max_relays)
        return;
    // A dead member's address may belong to another cluster by now, so it gets no gossip.
    const auto fill = relay.verdict.empty() ? Sender::Fill::Piggyback : Sender::Fill::Bare;
    pinger_.ping(now, relay.sequence, name, target, out, fill);
    if (!relay.verdict.empty() && delegate_.find_departure(name))
        relay.subject = name;
    relays_.push_back(std::move(relay));
}

bool IndirectProbes::ack(TimePoint now, const Ack& ack, Output& out) {
    const auto relay = std::ranges::find(relays_, ack.sequence, &Relay::sequence);
    if (relay == relays_.end())
        return false;
    if (relay->requester_sequence && now <= relay->expires) {
        message_.clear();
        encode(Ack{*relay->requester_sequence, {}}, message_);
        const BytesView parts[] = {message_};
        sender_.send(relay->requester, parts, Sender::Fill::Piggyback, /*crc=*/false, out);
    }
    relays_.erase(relay);
    return true;
}

void IndirectProbes::tick(TimePoint now, Output& out) {
    for (Relay& relay : relays_) {
        if (relay.nack && now >= relay.nack_at) {
            relay.nack = false;
            message_.clear();
            encode(Nack{*relay.requester_sequence}, message_);
            const BytesView parts[] = {message_};
            sender_.send(relay.requester, parts, Sender::Fill::Piggyback, /*crc=*/false, out);
        }
        if (!relay.verdict.empty() && now >= relay.expires &&
            (relay.subject.empty() || delegate_.find_departure(relay.subject))) {
            const BytesView parts[] = {relay.verdict};
            sender_.send(relay.requester, parts, Sender::Fill::Bare, /*crc=*/false, out);
        }
    }
    std::erase_if(relays_, [&](const Relay& relay) { return now >= relay.expires; });
}

TimePoint IndirectProbes::next_deadline() const {
    TimePoint next = never;
    for (const Relay& relay : relays_)
        next = std::min(next, relay.nack ? relay.nack_at : relay.expires);
    return next;
}

}  // namespace muster::swim
