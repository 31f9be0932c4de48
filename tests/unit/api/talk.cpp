#include "tests/unit/api/talk.h"

namespace muster::api {

RecordingLink::RecordingLink() = default;

RecordingLink::~RecordingLink() = default;

void RecordingLink::send(BytesView bytes) {
    if (!finished)
        sent += bytes;
}

void RecordingLink::send(BytesView header, const SharedBytes& body) {
    send(header);
    send(*body);
}

bool RecordingLink::congested() const {
    return full;
}

void RecordingLink::finish() {
    finished = true;
}

void RecordingLink::call_again() {
    ++calls;
}

void RecordingLink::wake_after(Duration delay) {
    wake = delay;
}

void RecordingLink::cancel_wake() {
    wake.reset();
}

Talk::~Talk() = default;

Talk::Talk(FakeBackend& backend, Access access, ServerConfig its_config)
    : config(std::move(its_config)),
      members(backend.interfaces),
      pages(backend.interfaces),
      conversation(std::make_shared<Conversation>(
          Premises{backend.interfaces, members, stats, config, pages, traces}, link,
          std::move(access))) {}

Access Talk::full_access() {
    Access access;
    access.may_change = true;
    access.json = true;
    return access;
}

std::string Talk::say(BytesView bytes) {
    const std::size_t before = link.sent.size();
    conversation->receive(bytes);
    return link.sent.substr(before);
}

std::string Talk::heard() {
    return std::exchange(link.sent, {});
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
    std::string bytes;
    encode_header({.command = Bytes(command), .seq = seq}, bytes);
    return bytes;
}

std::string handshake(bool extended) {
    return request("handshake", 1, HandshakeRequest{.version = 1, .extended = extended});
}

}  // namespace muster::api
