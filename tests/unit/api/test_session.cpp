#include "tests/unit/api/test_session.h"

#include "agent/frontends/api/handlers/all.h"

namespace muster::api {

RecordingSink::RecordingSink() = default;

RecordingSink::~RecordingSink() = default;

void RecordingSink::send(BytesView bytes) {
    if (!finished)
        sent += bytes;
}

void RecordingSink::send(BytesView header, const SharedBytes& body) {
    send(header);
    send(*body);
}

bool RecordingSink::congested() const {
    return full;
}

void RecordingSink::finish() {
    finished = true;
}

void RecordingSink::call_again() {
    ++calls;
}

void RecordingSink::wake_after(Duration delay) {
    wake = delay;
}

void RecordingSink::cancel_wake() {
    wake.reset();
}

TestSession::~TestSession() = default;

TestSession::TestSession(FakeBackend& backend, Access access, ServerConfig its_config)
    : config(std::move(its_config)),
      application(std::make_shared<Application>(make_application(backend.interfaces))),
      session(std::make_shared<RpcSession>(ServerContext{*application, config, stats}, link,
                                           std::move(access))) {}

TestSession::TestSession(const TestSession& first, Access access)
    : config(first.config),
      application(first.application),
      session(std::make_shared<RpcSession>(ServerContext{*application, config, stats}, link,
                                           std::move(access))) {}

Access TestSession::full_access() {
    Access access;
    access.may_change = true;
    access.json = true;
    return access;
}

std::string TestSession::send(BytesView bytes) {
    const std::size_t before = link.sent.size();
    session->receive(bytes);
    return link.sent.substr(before);
}

std::string TestSession::take_output() {
    return std::exchange(link.sent, {});
}

void TestSession::publish(const events::Event& event, const EventRecord::Context& context) const {
    EventRecord record(event, context);
    session->deliver(record);
}

std::vector<Value> objects_in(BytesView bytes) {
    std::vector<Value> objects;
    Framer splitter(Framing::Msgpack, bytes.size(), {});
    while (!bytes.empty()) {
        REQUIRE(splitter.scan(bytes) == Framer::Outcome::Complete);
        Result<Value> value = parse_msgpack(bytes.substr(0, splitter.size()), {});
        REQUIRE(value);
        objects.push_back(*std::move(value));
        bytes.remove_prefix(splitter.size());
    }
    return objects;
}

MemberEvent event_of(MemberEvent::Kind kind) {
    MemberEvent event{};
    event.kind = kind;
    event.name = "x";
    event.tags = *cluster::encode_tags({});
    return event;
}

std::string request(std::string_view command, std::uint64_t seq) {
    return encode(RequestHeader{.command = Bytes(command), .seq = seq});
}

std::string handshake(bool extended) {
    return request("handshake", 1, HandshakeRequest{.version = 1, .extended = extended});
}

}  // namespace muster::api
