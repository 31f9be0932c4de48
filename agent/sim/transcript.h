// Transcript records everything that happens in a run, as a hash and optionally as text. Two runs
// with the same seed must have the same hash. The text helps to debug a failure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "agent/core/node/effects.h"
#include "agent/sim/event_queue.h"
#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster::sim {

class Transcript {
public:
    explicit Transcript(bool keep_text) : keep_text_(keep_text) {}

    // Records a datagram. `label` describes what happened to it, such as "sent" or "lost".
    void datagram(TimePoint at, std::string_view label, HostId from, HostId to, BytesView content);
    // Records the bytes written to a stream, or its closing.
    void stream(TimePoint at, std::string_view label, HostId from, HostId to, BytesView content);
    void event(TimePoint at, HostId host, const MemberEvent& event);
    void lock_reply(TimePoint at, HostId host, const locks::Reply& reply);
    // Records anything else that happened to a host.
    void line(TimePoint at, HostId host, std::string_view text);

    std::uint64_t hash() const { return hash_; }
    const std::string& text() const { return text_; }

private:
    void mix(BytesView bytes);
    void mix(std::uint64_t number);
    void begin(TimePoint at, HostId host);

    bool keep_text_;
    std::uint64_t hash_ = 0;
    std::string text_;
};

// Returns a summary of an opened packet's messages, such as "ping 7(n1) suspect(n3@2 by n0)".
std::string describe_packet(BytesView packet);

}  // namespace muster::sim
