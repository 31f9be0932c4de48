#include "agent/runtime/gossip_transport.h"

#include <fmt/format.h>

#include <algorithm>
#include <variant>

#include "agent/features/hosts/driver/host_driver.h"
#include "agent/platform/net/nonces.h"
#include "swim/wire/codec.h"

namespace muster {

namespace {

// The most datagrams that receive_waiting() handles. This is more than a socket buffer holds.
constexpr std::size_t max_waiting_datagrams = 8192;
// A port that is free for UDP may be taken for TCP.
constexpr int max_bind_attempts = 16;
// The streams of ping() are numbered from here. The node counts its own from zero.
constexpr std::uint64_t first_ping_stream = std::uint64_t{1} << 63U;

bool is_ping_stream(swim::StreamId id) {
    return !id.inbound && id.number >= first_ping_stream;
}

// Returns true if some member in `state` advertises an address in the family of `peer`. A
// dual-stack peer may connect over IPv6 although its cluster uses only IPv4.
bool lists_family_of(const swim::PushPullMessage& state, const Endpoint& peer) {
    return std::ranges::any_of(state.nodes, [&](const swim::NodeState& node) {
        const std::optional<Endpoint> address = Endpoint::from_bytes(node.ip, node.port);
        return address && address->is_ipv4() == peer.is_ipv4();
    });
}

}  // namespace

GossipTransport::GossipTransport(EventLoop& loop, NodeDriver& driver, NoticeLog& notices,
                                 swim::Seal& seal, Duration tcp_timeout, Discovery& discovery)
    : driver_(driver),
      notices_(notices),
      seal_(seal),
      discovery_(discovery),
      tcp_timeout_(tcp_timeout),
      udp_(loop.io(), loop.clock(),
           [this](TimePoint now, const Endpoint& from, BytesView datagram) {
               on_datagram(now, from, datagram);
           }),
      streams_(loop.io(), loop.clock(), seal, {.timeout = tcp_timeout}, *this) {}

Result<void> GossipTransport::bind(const Endpoint& address) {
    for (int attempt = 1;; ++attempt) {
        const Result<Endpoint> udp_address = udp_.bind(address);
        if (!udp_address)
            return udp_address.error();
        const Result<Endpoint> tcp_address = streams_.listen(*udp_address);
        if (tcp_address) {
            bound_ = *udp_address;
            return {};
        }
        udp_.close();
        if (address.port() != 0 || attempt == max_bind_attempts)
            return tcp_address.error();
    }
}

void GossipTransport::start() {
    udp_.start();
    streams_.start();
}

Result<void> GossipTransport::rebind(const Endpoint& address) {
    const Endpoint before = bound_;
    udp_.close();
    Result<void> result = bind(address);
    if (result || bind(before))
        start();
    return result;
}

void GossipTransport::close() {
    streams_.close();
    udp_.close();
}

void GossipTransport::send(const swim::Output& output) {
    const net::AdvertiseAddress& address = discovery_.address();
    for (const swim::Datagram& datagram : output.datagrams) {
        if (!address.may_contact(datagram.to))
            continue;
        seal_.seal_packet(output.view(datagram), net::nonce_for(seal_), send_buffer_);
        udp_.send(datagram.to, send_buffer_);
    }
    for (const swim::StreamOpen& open : output.opens)
        if (address.may_contact(open.to))
            streams_.open(open);
        else
            streams_.fail(open, "this host has only a link-local address, and waits for DHCP");
    for (const swim::StreamReply& reply : output.replies)
        streams_.reply(reply);
}

// Only the member of that name acks, even if another cluster has taken over its address.
void GossipTransport::ping(TimePoint now, const Discovery::Ping& member) {
    swim::StreamOpen open;
    open.id = {first_ping_stream + pings_sent_++, /*inbound=*/false};
    open.to = member.endpoint;
    open.deadline = now + tcp_timeout_;
    open.kind = swim::MessageType::Ping;
    swim::encode(swim::Ping{0, member.name, {}, {}}, open.bytes);
    streams_.open(open);
}

void GossipTransport::receive_waiting() {
    udp_.drain(max_waiting_datagrams);
}

void GossipTransport::on_datagram(TimePoint now, const Endpoint& from, BytesView datagram) {
    const swim::Opened opened = seal_.open_packet(datagram);
    if (opened.reject_reason)
        return reject_datagram(now, from, datagram, *opened.reject_reason);
    if (!decrypt_failures_.empty())
        decrypt_failures_.record_success(from);
    discovery_.on_message();
    driver_.input(now, &Node::receive, from, opened.content);
}

void GossipTransport::reject_datagram(TimePoint now, const Endpoint& from, BytesView datagram,
                                      swim::RejectReason reason) {
    driver_.count_rejected(reason);
    const auto warn = [&](const char* why, const char* key) {
        notices_.write({Notice::Level::Warning,
                        fmt::format("packet from {} was rejected: {}", from.to_string(), why),
                        key});
    };
    if (reason != swim::RejectReason::Decrypt)
        return warn("its label does not match", to_string(reason));
    // A port check says nothing about keys. The probes of a host without a key are long enough.
    if (swim::open_label(datagram, seal_.label()).content.size() < swim::seal_overhead)
        return warn("it is too short to be encrypted gossip", "short");
    on_undecryptable(now, from);
    warn("it cannot be decrypted (check the sender's keyring)", to_string(reason));
}

void GossipTransport::on_undecryptable(TimePoint now, const Endpoint& from) {
    decrypt_failures_.record_failure(now, from);
    if (driver_.node().feature<HostDriver>().has_identity())
        driver_.input(now, &HostDriver::on_undecryptable, from);
}

void GossipTransport::stream_message(TimePoint now, swim::StreamId id, const Endpoint& from,
                                     const swim::StreamMessage& message) {
    if (std::holds_alternative<swim::Unsealed>(message)) {  // must not affect the address
        if (!is_ping_stream(id))
            driver_.input(now, &Node::receive_stream, id, from, message);
        return;
    }
    const auto* const state = std::get_if<swim::PushPullMessage>(&message);
    const bool is_join =
        id.inbound && state != nullptr && state->join && lists_family_of(*state, from);
    const bool is_response = !id.inbound && !std::holds_alternative<swim::RemoteError>(message);
    const Endpoint local = streams_.local_address(id);
    if (is_join)
        discovery_.on_joined_by(from, local);
    if (id.inbound)
        discovery_.on_message();
    if (!is_ping_stream(id))
        driver_.input(now, &Node::receive_stream, id, from, message);
    if (is_join || is_response)
        discovery_.on_answer(local);
}

void GossipTransport::stream_failed(TimePoint now, swim::StreamId id, const Endpoint& /*to*/,
                                    const Error& error) {
    if (!is_ping_stream(id))
        driver_.input(now, &Node::stream_failed, id, error);
}

void GossipTransport::stream_rejected(TimePoint now, swim::StreamId id, const Endpoint& from,
                                      const swim::StreamError& error) {
    if (id.inbound && error.reason == swim::RejectReason::Decrypt) {
        // A stream's source port is ephemeral, so the sender is identified by its host.
        const auto sender = driver_.node().only_member_at(from);
        on_undecryptable(now, sender ? *sender : *Endpoint::from_bytes(from.ip(), 0));
    }
    notices_.write({Notice::Level::Warning,
                    fmt::format("stream from {} was rejected: {}", from.to_string(), error.detail),
                    to_string(error.reason)});
    driver_.input(now, &Node::stream_rejected, id, error);
}

void GossipTransport::stream_mislabelled(const Endpoint& from, swim::RejectReason reason) {
    driver_.count_rejected(reason);
    notices_.write({Notice::Level::Warning,
                    "stream from " + from.to_string() + " was rejected: its label does not match"});
}

}  // namespace muster
