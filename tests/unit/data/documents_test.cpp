// The formats of member data, and the rules that need an exact order of events.
#include <catch2/catch.hpp>

#include "agent/features/data/fetcher.h"
#include "agent/features/data/messages.h"
#include "agent/features/data/publisher.h"

namespace muster::data {
namespace {

using namespace std::literals;

Body body_of(BytesView bytes) {
    return std::make_shared<const Bytes>(bytes);
}

// Announces a document of one section, and delivers it.
void deliver(Replicas& replicas, const SectionId& id, BytesView bytes) {
    const Hash hash = hash_of(bytes);
    replicas.observe(id.second, id.first == Part::Services ? Tag{hash, 0} : Tag{0, hash});
    replicas.request(id);
    REQUIRE(replicas.receive(id, body_of(bytes)));
    replicas.check();
}

TEST_CASE("Data formats: the encodings are those of the documentation") {
    CHECK(encode_values(3, {{"z", ""}, {"k", "v"}}) == "\x92\x03\x82\xa1k\xa1v\xa1z\xa0");
    CHECK(encode_request({{"n", 5}}) == "\x50\x01\x91\x92\xa1n\x05");
    CHECK(encode_response({"x", ""}) == "\x50\x02\x92\xa1x\xa0");
    CHECK(encode_tag("n", {1, 2, "up"}) == "1AAAAAAAAAAEAAAAAAAAAApdvkH2Gup");
}

TEST_CASE("Data formats: truncated and oversized input is rejected") {
    const Bytes values = encode_values(300, {{"key", "value"}});
    for (std::size_t size = 1; size < values.size(); ++size)
        CHECK_FALSE(decode_values(values.substr(0, size)));
    CHECK_FALSE(decode_request(encode_request({})));
    CHECK_FALSE(decode_request(encode_request(Request(max_request_entries + 1))));
    CHECK_FALSE(decode_response(encode_response({Bytes(max_document_size + 1, 'x')})));
    CHECK_FALSE(Publisher(values.substr(0, 8)).tag());
}

TEST_CASE("Data tag: a copy on another member or on a Serf agent is an ordinary tag") {
    const Tag tag{1, 2, "bits"};
    cluster::Tags tags{{"muster.data", encode_tag("a", tag)}};
    CHECK_FALSE(find_tag("a", tags));
    tags["muster"] = "1";
    CHECK(find_tag("a", tags) == tag);
    CHECK_FALSE(find_tag("b", tags));
}

TEST_CASE("Publisher: only the latest replaced sections are still served") {
    Publisher publisher("");
    for (int i = 0; i <= 100; ++i)
        publisher.announce_services(std::to_string(i), "");
    CHECK(publisher.find(hash_of("90")));
    CHECK_FALSE(publisher.find(hash_of("10")));
}

TEST_CASE("Replicas: a response is ignored once the tag has returned to the copy in use") {
    Replicas replicas("self", 100);
    const SectionId id{Part::Services, "a"};
    deliver(replicas, id, "first");
    replicas.observe("a", Tag{hash_of("second")});
    replicas.request(id);
    CHECK_FALSE(replicas.receive(id, body_of("other")));
    replicas.observe("a", Tag{hash_of("first")});
    replicas.observe("a", Tag{hash_of("third")});
    CHECK_FALSE(replicas.receive(id, body_of("second")));
    CHECK(replicas.find("a")->services.bytes() == "first");
}

TEST_CASE("Replicas: service sections displace values, and nothing else does") {
    Replicas replicas("self", 10);
    deliver(replicas, {Part::UserValues, "self"}, "not counted at all");
    deliver(replicas, {Part::UserValues, "a"}, "123456");
    deliver(replicas, {Part::UserValues, "b"}, "123456");
    CHECK(replicas.find("b")->values.state == State::Dropped);
    deliver(replicas, {Part::Services, "c"}, "123456");
    deliver(replicas, {Part::Services, "d"}, "123456");
    CHECK(replicas.find("a")->values.state == State::Dropped);
    CHECK(replicas.find("c")->services.state == State::Current);
    CHECK(replicas.find("d")->services.state == State::Dropped);
    replicas.observe("c", std::nullopt);
    CHECK(replicas.is_awaited({Part::Services, "d"}));
    CHECK_FALSE(replicas.is_awaited({Part::UserValues, "a"}));
}

TEST_CASE("Fetcher: service sections come first, on at most two streams") {
    Fetcher fetcher(Random(1));
    const TimePoint start(1h);
    for (const char* name : {"a", "b"}) {
        fetcher.set_peer(start, name, Fetcher::Presence::Alive);
        fetcher.want(start, {Part::UserValues, name});
        fetcher.want(start, {Part::Services, name});
    }
    const TimePoint due = fetcher.next_deadline();
    CHECK(due < start + jitter_per_member);
    for (const char* name : {"a", "b"})
        CHECK(fetcher.next(due).value().sections == std::vector<SectionId>{{Part::Services, name}});
    CHECK_FALSE(fetcher.next(due + 1s));
    CHECK(fetcher.next_deadline() == never);
}

}  // namespace
}  // namespace muster::data
