#include "agent/features/locks/holder.h"

#include <catch2/catch.hpp>

namespace {

using namespace std::chrono_literals;
using namespace muster;
using namespace muster::locks;
using Phase = Holder::Phase;

constexpr TimePoint t0 = TimePoint() + 1h;

Reply reply(State state, Reason reason = Reason::None, Token token = 7) {
    Reply result;
    result.state = state;
    result.reason = reason;
    result.place = 5;
    result.token = state == State::Held || state == State::Kept ? token : 0;
    result.cluster = election::ClusterId{9};
    result.ttl_ms = 10000;
    return result;
}

// Sends the next request at `now`, and answers it after `delay`. Returns the request.
Request round_trip(Holder& holder, TimePoint now, const Reply& answer, Duration delay = 0s) {
    REQUIRE(holder.next_request_at(now) == now);
    Request request = holder.next_request(now);
    CHECK(holder.next_request_at(now) == never);
    holder.on_reply(now + delay, answer);
    return request;
}

TEST_CASE("Holder: a lease counts from before the request, and a renewal repeats the grant") {
    Holder holder({.name = "x"}, 1);
    round_trip(holder, t0, reply(State::Held), 400ms);
    CHECK(holder.lease_end() == t0 + 10s);
    CHECK(holder.next_request_at(t0 + 400ms) == t0 + 625ms);

    const auto renewal = std::get<Hold>(round_trip(holder, t0 + 1s, reply(State::Held)));
    CHECK(renewal.token == 7);
    CHECK(renewal.ttl_ms == 10000);
    CHECK(holder.phase(t0 + 11s - 1ns) == Phase::Held);
    CHECK(holder.phase(t0 + 11s) == Phase::Lost);
}

TEST_CASE("Holder: a loss is blamed on the agent only if its reply was overdue") {
    Holder holder({.name = "x"}, 1);
    round_trip(holder, t0, reply(State::Held));
    CHECK(holder.loss_cause().starts_with("the lease was not renewed in time"));
    Reply failure = reply(State::Unavailable, Reason::NoLeader);
    failure.error = "no leader";
    round_trip(holder, t0 + 1s, failure, 1s);
    const Error silent{"silent", ErrorCode::AgentSilent};
    holder.next_request(t0 + 2s);
    holder.on_failure(t0 + 3s, silent);
    CHECK(holder.loss_cause() == "no leader");
    holder.next_request(t0 + 3s);
    holder.on_failure(t0 + 6s, silent);
    CHECK(holder.loss_cause() == "silent");
    round_trip(holder, t0 + 6s, reply(State::Lost));
    CHECK(holder.loss_cause() == "the leader has ended the lease");
}

TEST_CASE("Holder: a first grant without enough time left is not used") {
    Holder holder({.name = "x", .reserve = 2s}, 1);
    round_trip(holder, t0, reply(State::Held), 8s);
    CHECK(holder.phase(t0 + 8s) == Phase::Acquiring);
    CHECK(std::get<Hold>(round_trip(holder, t0 + 8s, reply(State::Held))).token == 0);
    CHECK(holder.phase(t0 + 8s) == Phase::Held);
}

TEST_CASE("Holder: a lease ends for good when it runs out, is lost or is replaced") {
    Holder holder({.name = "x"}, 1);
    round_trip(holder, t0, reply(State::Held));
    const auto [answer, delay] =
        GENERATE(std::pair(reply(State::Held), 1s), std::pair(reply(State::Lost), 0s),
                 std::pair(reply(State::Held, Reason::None, 8), 0s));
    round_trip(holder, t0 + 9s, answer, delay);
    CHECK(holder.phase(t0 + 9s + delay) == Phase::Lost);
    CHECK(holder.lease_end() == t0 + 9s + delay);
    CHECK(holder.next_request_at(t0 + 10s) == never);
}

TEST_CASE("Holder: a permanent failure ends an acquisition, but not a lease") {
    const Reply failure = GENERATE(reply(State::Unavailable, Reason::NoVoters),
                                   reply(State::Refused, Reason::TableFull));
    Holder newcomer({.name = "x"}, 1);
    round_trip(newcomer, t0, failure);
    CHECK(newcomer.phase(t0) == Phase::Failed);

    Holder holder({.name = "x"}, 2);
    round_trip(holder, t0, reply(State::Held));
    round_trip(holder, t0 + 1s, failure);
    CHECK(holder.phase(t0 + 1s) == Phase::Held);
    CHECK(holder.next_request_at(t0 + 1s) == t0 + 1s + retry_interval);
}

TEST_CASE("Holder: without waiting, it outlasts a grace period but not a full lock") {
    Holder holder({.name = "x", .wait = false}, 1);
    round_trip(holder, t0, reply(State::Waiting, Reason::Grace));
    const Request second = round_trip(holder, t0 + 1s, reply(State::Waiting, Reason::Full));
    CHECK(std::get<Hold>(second).place == 5);
    CHECK(holder.phase(t0 + 1s) == Phase::Full);
}

TEST_CASE("Holder: a release is repeated until it is confirmed or the entry has expired") {
    Holder holder({.name = "x"}, 1);
    round_trip(holder, t0, reply(State::Held));
    holder.release(t0);
    CHECK(std::get<Release>(holder.next_request(t0)).id == 1);
    holder.on_failure();
    round_trip(holder, t0 + 1s, reply(State::Unavailable));
    CHECK(holder.phase(t0 + 2s) == Phase::Releasing);
    CHECK(holder.phase(t0 + 10s) == Phase::Released);
    round_trip(holder, t0 + 2s, reply(State::Released));
    CHECK(holder.phase(t0 + 2s) == Phase::Released);
}

TEST_CASE("Holder: a keep looks for an existing hold, acquires, and repeats until it is kept") {
    Holder holder({.name = "x", .keep = true}, 1);
    CHECK(std::get<Keep>(round_trip(holder, t0, reply(State::Lost))).hold.token == 0);
    CHECK(std::holds_alternative<Hold>(round_trip(holder, t0, reply(State::Held))));
    CHECK(std::get<Keep>(round_trip(holder, t0, reply(State::Held))).hold.token == 7);
    CHECK(holder.phase(t0) == Phase::Acquiring);
    CHECK(holder.keep_in_doubt());

    round_trip(holder, t0 + 1s, reply(State::Kept));
    CHECK(holder.phase(t0 + 1h) == Phase::Kept);
    CHECK_FALSE(holder.keep_in_doubt());
    holder.release(t0 + 1h);
    CHECK(holder.next_request_at(t0 + 1h) == never);
}

TEST_CASE("Holder: a keep whose lease is lost looks once for a hold, unless it was revoked") {
    Holder holder({.name = "x", .keep = true}, 1);
    round_trip(holder, t0, reply(State::Lost));
    round_trip(holder, t0, reply(State::Held));
    if (GENERATE(false, true)) {
        round_trip(holder, t0, reply(State::Lost, Reason::Revoked));
    } else {
        round_trip(holder, t0, reply(State::Lost));
        CHECK(std::get<Keep>(round_trip(holder, t0, reply(State::Lost))).hold.token == 0);
    }
    CHECK(holder.phase(t0) == Phase::Lost);
}

}  // namespace
