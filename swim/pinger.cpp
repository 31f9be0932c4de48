#include "swim/pinger.h"

#include <utility>

#include "swim/wire/codec.h"
#include "swim/wire/stream.h"

namespace muster::swim {

Source Pinger::source() const {
    const Endpoint& self = membership_.local_endpoint();
    return {self.ip(), self.port(), config_.name};
}

void Pinger::encode_ping(std::uint32_t sequence, BytesView name, BytesView have) {
    ping_.clear();
    encode(Ping{sequence, name, source(), have}, ping_);
}

void Pinger::ping(TimePoint now, std::uint32_t sequence, BytesView name, const Endpoint& to,
                  Output& out, Sender::Fill fill, BytesView have) {
    encode_ping(sequence, name, have);
    const BytesView parts[] = {ping_};
    sender_.send(to, parts, fill, /*crc=*/false, out);
    slowdown_.note_ping(now, sequence, to);
}

void Pinger::ping_suspect(TimePoint now, std::uint32_t sequence, const Member& member, Output& out,
                          BytesView have) {
    encode_ping(sequence, member.name, have);
    update_.clear();
    encode(Suspect{member.incarnation, member.name, config_.name}, update_);
    const BytesView parts[] = {ping_, update_};
    sender_.send(member.endpoint, parts, Sender::Fill::Bare, member.understands_crc(), out);
    slowdown_.note_ping(now, sequence, member.endpoint);
}

void Pinger::ping_with_leave(TimePoint now, std::uint32_t sequence, const Member& member,
                             Output& out) {
    update_.clear();
    encode(Dead{membership_.self().incarnation, config_.name, config_.name}, update_);
    ping_.clear();
    encode(Ping{sequence, member.name, Source{}}, ping_);
    const BytesView parts[] = {update_, ping_};
    sender_.send(member.endpoint, parts, Sender::Fill::Bare, member.understands_crc(), out);
    slowdown_.note_ping(now, sequence, member.endpoint);
}

void Pinger::ping_indirectly(std::uint32_t sequence, BytesView name, const Endpoint& target,
                             const Endpoint& relay, bool nack, Sender::Fill fill, Output& out) {
    ping_.clear();
    encode(IndirectPing{sequence, target.ip(), target.port(), name, nack, source()}, ping_);
    const BytesView parts[] = {ping_};
    sender_.send(relay, parts, fill, /*crc=*/false, out);
}

StreamId Pinger::ping_stream(std::uint32_t sequence, BytesView name, const Endpoint& to,
                             BytesView have, TimePoint deadline, Output& out) {
    encode_ping(sequence, name, have);
    StreamOpen open;
    open.id = sequences_.next_stream();
    open.to = to;
    open.deadline = deadline;
    open.kind = MessageType::Ping;
    if (config_.compression)
        compress_stream(ping_, open.bytes);
    else
        open.bytes = ping_;
    out.opens.push_back(std::move(open));
    return out.opens.back().id;
}

}  // namespace muster::swim
