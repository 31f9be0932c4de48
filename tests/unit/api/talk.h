// One conversation over a link that only remembers: what a client would have received.
#pragma once

#include <catch2/catch.hpp>
#include <memory>
#include <string>
#include <vector>

#include "agent/api/handlers/read_limiter.h"
#include "agent/api/server/conversation.h"
#include "agent/api/server/kept_traces.h"
#include "agent/api/wire/framer.h"
#include "tests/unit/api/fake_backend.h"

namespace muster::api {

class RecordingLink final : public Link {
public:
    RecordingLink();
    ~RecordingLink() override;

    void send(BytesView bytes) override;
    void send(BytesView header, const SharedBytes& body) override;
    bool congested() const override;
    void finish() override;
    void call_again() override;
    void wake_after(Duration delay) override;
    void cancel_wake() override;

    std::string sent;
    bool full = false;
    bool finished = false;
    unsigned calls = 0;
    std::optional<Duration> wake;
};

struct Talk {
    ~Talk();
    Talk(const Talk&) = delete;
    Talk& operator=(const Talk&) = delete;
    explicit Talk(FakeBackend& backend, Access access = full_access(),
                  ServerConfig its_config = {});

    static Access full_access();

    // What the server says to these bytes.
    std::string say(BytesView bytes);
    // What it has said since the last call of this.
    std::string heard();

    ServerConfig config;
    MemberListCache members;
    ReadLimiter pages;
    KeptTraces traces;
    ServerStats stats;
    RecordingLink link;
    std::shared_ptr<Conversation> conversation;
};

// The msgpack objects in `bytes`.
std::vector<Value> objects_in(BytesView bytes);

// A change of the member "x".
MemberEvent event_of(MemberEvent::Kind kind);

// A request in msgpack.
template <class Body>
std::string request(std::string_view command, std::uint64_t seq, const Body& body) {
    std::string bytes;
    encode_header({.command = Bytes(command), .seq = seq}, bytes);
    encode_body(body, bytes);
    return bytes;
}
std::string request(std::string_view command, std::uint64_t seq);
std::string handshake(bool extended = false);

}  // namespace muster::api
