#include "agent/core/cluster/queries/trace.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace muster::cluster;
using namespace std::chrono_literals;

namespace {

constexpr TimePoint start{100s};

Bytes from(const Bytes& giver, Duration held = {}) {
    return encode_trace({giver, held});
}

// Formats each node as "n2<n1 3000us @1": member, sender, arrival time and depth.
std::vector<std::string> summarize(const Trace& trace) {
    std::vector<std::string> all;
    for (const TraceNode& each : trace.tree()) {
        std::string text = each.member + "<" + each.from.value_or("-") + (each.by_serf ? "!" : "");
        text += each.after ? " " + std::to_string(*each.after / 1us) + "us" : " silent";
        all.push_back(text + " @" + std::to_string(each.depth));
    }
    return all;
}
using Strings = std::vector<std::string>;

}  // namespace

TEST_CASE("Trace: a response round-trips with its sender and hold time") {
    const auto [held, told] =
        GENERATE(table<Duration, Duration>({{0ns, 0us}, {999ns, 0us}, {1500ns, 1us}, {-5ms, 0us}}));
    const TraceResponse answer{"n\xff", held};
    const auto read = decode_trace(encode_trace(answer));
    REQUIRE(read);
    CHECK(read->from == answer.from);
    CHECK(read->held == told);
    CHECK(decode_trace("\x81\xa3New\x93\x01\x02\x03"));
    const auto wrong = decode_trace("\x81\xa6HeldUs\xa1x");
    REQUIRE_FALSE(wrong);
    CHECK(wrong.error().text.starts_with("trace message, field HeldUs: expected"));
}

TEST_CASE("Trace: the tree lists each agent once, under the agent that sent it the message") {
    Trace trace("n1", {"n1", "n2", "n3", "n4", "n5", "n6"}, {"s1"});
    CHECK(trace.silent() == Trace::Names{"n2", "n3", "n4", "n5", "n6"});
    trace.send(start);
    trace.add_response(start + 5ms, "n4", from("n2", 2ms));
    trace.add_response(start + 6ms, "n2", from("n1", 5ms));
    trace.add_response(start + 7ms, "n3", from("s1"));
    trace.add_response(start + 8ms, "n5", from("10.0.0.9:7946"));
    trace.add_response(start + 9ms, "n5", from("n1"));         // duplicate
    trace.add_response(start + 9ms, "n6", "nonsense");         // malformed
    trace.add_response(start + 9ms, "late", from("n4", 1ms));  // unexpected member
    CHECK(summarize(trace) == Strings{"n1<- 0us @0", "n2<n1 1000us @1", "n4<n2 3000us @2",
                                      "late<n4 8000us @3", "n3<s1! 7000us @1",
                                      "n5<10.0.0.9:7946 8000us @1", "n6<- silent @1"});
}

TEST_CASE("Trace: a parent's arrival time is never later than its children's") {
    Trace trace("n1", {"n2", "n3", "n4"}, {});
    trace.send(start);
    trace.add_response(start + 2ms, "n4", from("n3"));
    // These responses took longer than the message itself.
    trace.add_response(start + 30ms, "n3", from("n2"));
    trace.add_response(start + 40ms, "n2", from("n1"));
    CHECK(summarize(trace) ==
          Strings{"n1<- 0us @0", "n2<n1 2000us @1", "n3<n2 2000us @2", "n4<n3 2000us @3"});
}

TEST_CASE("Trace: a resend is timed separately from the first message") {
    Trace trace("n1", {"n2", "n3"}, {});
    trace.send(start);
    trace.add_response(start + 50ms, "n2", from("n1"));
    trace.send(start + 10s);
    trace.add_response(start + 10s + 1ms, "n3", from("n2"));
    CHECK(summarize(trace) == Strings{"n1<- 0us @0", "n2<n1 50000us @1", "n3<n2 1000us @2"});
    CHECK(trace.tree()[2].sending == 2);
    CHECK(trace.silent().empty());
}

TEST_CASE("Trace: inconsistent responses cause no duplicate nodes or negative times") {
    Trace trace("n1", {"n2", "n3", "n4", "n5"}, {});
    trace.send(start);
    trace.add_response(start + 1ms, "n2", from("n3", 1h));
    trace.add_response(start + 1ms, "n3", from("n2"));
    trace.add_response(start + 1ms, "n4", from("n4"));
    trace.add_response(start + 1ms, "n1", from("n2"));  // uses the origin's name
    CHECK(summarize(trace) == Strings{"n1<- 0us @0", "n5<- silent @1", "n2<n3 0us @1",
                                      "n3<n2 0us @2", "n4<n4 1000us @1"});
}

TEST_CASE("Trace: a forwarder appears in the tree even if its response is lost") {
    Trace trace("n1", {"n2", "n3"}, {});
    trace.send(start);
    trace.add_response(start + 1ms, "n3", from("n2"));
    CHECK(summarize(trace) == Strings{"n1<- 0us @0", "n2<- silent @1", "n3<n2 1000us @2"});
}
