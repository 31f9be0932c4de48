// TestSession runs one RpcSession over a sink that records what a client would have received.
#pragma once

#include <catch2/catch.hpp>
#include <memory>
#include <string>
#include <vector>

#include "agent/frontends/api/server/rpc_session.h"
#include "agent/frontends/api/wire/framer.h"
#include "tests/unit/api/fake_backend.h"

namespace muster::api {

class RecordingSink final : public ReplySink {
public:
    RecordingSink();
    ~RecordingSink() override;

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

struct TestSession {
    ~TestSession();
    TestSession(const TestSession&) = delete;
    TestSession& operator=(const TestSession&) = delete;
    explicit TestSession(FakeBackend& backend, Access access = full_access(),
                         ServerConfig its_config = {});
    // Makes a second client of the same server.
    TestSession(const TestSession& first, Access access);

    static Access full_access();

    // Sends these bytes and returns the server's response to them.
    std::string send(BytesView bytes);
    // Returns everything that the server has sent since the last call.
    std::string take_output();
    // Delivers an event to the session's streams, as the server does.
    void publish(const events::Event& event, const EventRecord::Context& context = {}) const;

    ServerConfig config;
    std::shared_ptr<Application> application;
    ServerStats stats;
    RecordingSink link;
    std::shared_ptr<RpcSession> session;
};

// Splits `bytes` into msgpack objects.
std::vector<Value> objects_in(BytesView bytes);

// Returns an event about the member "x".
MemberEvent event_of(MemberEvent::Kind kind);

// These encode a request in msgpack.
std::string request(std::string_view command, std::uint64_t seq);
template <class Body>
std::string request(std::string_view command, std::uint64_t seq, const Body& body) {
    return request(command, seq) + encode(body);
}
std::string handshake(bool extended = false);

}  // namespace muster::api
