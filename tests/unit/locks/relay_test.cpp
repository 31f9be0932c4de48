#include "agent/features/locks/relay.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <map>

using namespace muster;
using namespace muster::locks;
using namespace std::chrono_literals;

namespace {

struct RelayFixture {
    RelayFixture() { relay.set_leader(now, "a", 1); }
    // Returns the number of lookups.
    int pass(Duration time) {
        const TimePoint end = now + time;
        int lookups = 0;
        while (relay.next_deadline() <= end) {
            now = std::max(now, relay.next_deadline());
            lookups += relay.tick(now) ? 1 : 0;
        }
        now = end;
        return lookups;
    }
    void respond(const Response& response) { relay.on_response(now, out.back().seq, response); }

    TimePoint now{1h};
    std::vector<Outgoing> out;
    std::vector<Reply> replies;
    Relay relay{Random(1), out, replies};
};

}  // namespace

TEST_CASE_METHOD(RelayFixture, "Relay: it repeats a request, looks for the leader and times out") {
    relay.submit(now, 1, Hold{"x", 1});
    CHECK(pass(249ms) == 0);
    CHECK(pass(751ms) > 0);
    CHECK(out.size() == 4);
    CHECK(out.front().seq == out.back().seq);
    REQUIRE(replies.size() == 1);
    CHECK(replies[0].reason == Reason::NoLeader);
    respond({State::Held});
    CHECK(replies.size() == 1);
    CHECK(relay.next_deadline() == never);
}

TEST_CASE_METHOD(RelayFixture, "Relay: a Turn or a new leader repeats a waiter's request at once") {
    relay.submit(now, 1, Hold{"x", 5, 1, 0, true});
    respond({State::Waiting, Reason::Full, 77});
    CHECK(replies.empty());
    relay.on_turn(now, 0, {5, 1});
    CHECK(out.size() == 2);
    relay.on_not_leader(now, out.back().seq);
    CHECK(relay.tick(now));
    relay.set_leader(now, "b", 2);
    CHECK(out.back().to.member == "b");
    CHECK(std::get<Hold>(out.back().body).place == 77);
    pass(1s);
    CHECK(replies.at(0).state == State::Waiting);
}

TEST_CASE_METHOD(RelayFixture, "Relay: a client that does not wait still waits for a commit") {
    relay.submit(now, 1, Hold{"x", 5});
    respond({State::Waiting, Reason::Commit});
    CHECK(replies.empty());
    respond({State::Waiting, Reason::Full});
    CHECK(replies.size() == 1);
}

TEST_CASE_METHOD(RelayFixture, "Relay: an Unkeep that times out returns the token that it found") {
    relay.submit(now, 1, Unkeep{"x", "m"});
    respond({.state = State::Kept, .token = 7});
    CHECK(std::get<Unkeep>(out.back().body).token == 7);
    pass(1s);
    REQUIRE(replies.size() == 1);
    CHECK(replies[0].state == State::Unavailable);
    CHECK(replies[0].token == 7);
}

TEST_CASE_METHOD(RelayFixture, "Relay: invalid, cancelled and excess requests end at once") {
    relay.submit(now, 1, Hold{"", 5});
    CHECK(replies.at(0).reason == Reason::Invalid);
    relay.submit(now, 2, Hold{"x", 5});
    relay.submit(now, 3, Cancel{2});
    CHECK(replies.size() == 3);
    CHECK(relay.idle());
    for (RequestId id = 0; id <= max_pending; ++id)
        relay.submit(now, 10 + id, List{});
    CHECK(replies.size() == 4);
    CHECK(replies.back().reason == Reason::Busy);
    relay.submit(now, 4, Hold{.name = "x", .id = 1, .token = 7});
    relay.submit(now, 5, Hold{.name = "x", .id = 2, .place = 8});
    relay.submit(now, 6, Release{"x", 3});
    CHECK(replies.size() == 4);
}

TEST_CASE_METHOD(RelayFixture, "Relay: an operator's request takes one round trip") {
    relay.submit(now, 1,
                 GENERATE(Request(Revoke{"x", 1}), Request(ListJobs{}), Request(RemoveJob{"x"})));
    CHECK_FALSE(std::holds_alternative<ListPage>(out.at(0).body));
    respond({State::Released});
    CHECK(out.size() == 1);
    CHECK(replies.at(0).state == State::Released);
}

// Run it with --success to see the figures.
TEST_CASE("Relay: 1,000 members without a leader spread their lookups") {
    constexpr unsigned members = 1000;
    const TimePoint killed{1h};
    std::map<Duration::rep, unsigned> lookups;
    unsigned in_first_second = 0;
    unsigned peak_per_10_ms = 0;
    for (unsigned member = 0; member < members; ++member) {
        std::vector<Outgoing> out;
        std::vector<Reply> replies;
        Relay relay(Random(member), out, replies);
        relay.set_members(members);
        relay.set_leader(killed, "a", 1);
        for (TimePoint now = killed + retry_interval * member / members; now < killed + 3s;
             now = relay.next_deadline()) {
            if (relay.tick(now)) {
                peak_per_10_ms = std::max(peak_per_10_ms, ++lookups[(now - killed) / 10ms]);
                in_first_second += now < killed + 1s ? 1U : 0U;
            }
            if (relay.idle())
                relay.submit(now, 1, Hold{"x", 1});
        }
    }
    CAPTURE(in_first_second, peak_per_10_ms);
    CHECK(in_first_second < 2 * members);
    CHECK(peak_per_10_ms < 60);
}
