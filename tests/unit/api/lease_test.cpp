// Schedule F21 is in docs/internals/election.md.
#include "agent/frontends/api/client/lease.h"

#include <catch2/catch.hpp>

namespace muster::api {
namespace {

using namespace std::chrono_literals;

LeaseTerms terms(Duration lease = 800ms) {
    return {lease, default_grace(lease), lease_margin(lease)};
}

TEST_CASE("lease: the margin and the default grace depend on the lease's length") {
    CHECK(lease_margin(800ms) == 40ms);
    CHECK(lease_margin(5s) == 250ms);
    CHECK(lease_margin(150ms) == 20ms);
    CHECK(default_grace(800ms) == 120ms);
}

TEST_CASE("lease: a grace period that does not fit into the lease is rejected") {
    CHECK(validate_lease_terms(terms()));
    CHECK(validate_lease_terms(terms(150ms)));
    CHECK(validate_lease_terms({1s, 10s, 50ms}).error().text ==
          "--grace 10s is too long for a lease of 1s: shorten it, or set a longer lease with "
          "`muster voters lease`");
    CHECK(validate_lease_terms({800ms, 559ms, 40ms}));
    CHECK_FALSE(validate_lease_terms({800ms, 560ms, 40ms}));
}

TEST_CASE("LeaseCountdown: counts from before the request, and never moves back (F21)") {
    LeaseCountdown until(terms());
    const TimePoint start(100s);
    until.renewed(start, start + 500ms, 780ms);  // the reply was delayed by half a second
    CHECK(until.kill_at() == start + 740ms);
    CHECK(until.terminate_at() == start + 620ms);
    until.renewed(start + 100ms, start + 550ms, 500ms);
    CHECK(until.kill_at() == start + 740ms);
    until.renewed(start + 550ms, start + 551ms, 790ms);
    CHECK(until.kill_at() == start + 1300ms);
}

TEST_CASE("LeaseCountdown: a renewal does not cancel a termination that is due") {
    LeaseCountdown until(terms());
    const TimePoint start(100s);
    until.renewed(start, start, 800ms);
    until.renewed(start + 639ms, start + 640ms, 800ms);  // its SIGTERM is due
    CHECK(until.kill_at() == start + 760ms);
    CHECK(until.is_terminating(start + 640ms));
}

TEST_CASE("LeaseCountdown: terminate_now keeps the grace period within the lease") {
    LeaseCountdown until(terms());
    const TimePoint start(100s);
    until.renewed(start, start, 800ms);
    LeaseCountdown late = until;
    until.terminate_now(start + 100ms);
    CHECK(until.is_terminating(start + 100ms));
    CHECK(until.kill_at() == start + 220ms);
    late.terminate_now(start + 639ms);
    CHECK(late.kill_at() == start + 759ms);
}

TEST_CASE("LeaseCountdown: polls more often as the expiry approaches") {
    LeaseCountdown until(terms());
    const TimePoint start(100s);
    until.renewed(start, start, 800ms);
    CHECK(until.next_poll_at(start) == start + 50ms);
    CHECK(until.next_poll_at(start + 700ms) == start + 725ms);
    CHECK(until.next_poll_at(start + 2s) == start + 2s);
}

}  // namespace
}  // namespace muster::api
