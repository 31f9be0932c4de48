#include <catch2/catch.hpp>

#include "agent/features/history/describe.h"
#include "agent/features/history/job_event_limiter.h"
#include "agent/features/history/lock_event_limiter.h"
#include "agent/features/history/lock_tracker.h"

using namespace muster;
using namespace muster::history;
using namespace std::chrono_literals;

namespace {

const TimePoint lock_epoch = TimePoint() + 1h;
const LockTracker::Holder backup_hold{.name = "backup", .id = 7, .token = 41, .slot = 2};

// Returns a text such as "lock-lost expired", or "none".
std::string lock_event_text(const std::optional<LockEvent>& event) {
    if (!event)
        return "none";
    return to_string(event->kind) + (event->reason.empty() ? "" : " " + Bytes(event->reason));
}

}  // namespace

TEST_CASE("LockTracker: a hold is acquired once and released once") {
    LockTracker tracker;
    const auto acquired = tracker.on_held(lock_epoch, backup_hold, 10s, false);
    REQUIRE(lock_event_text(acquired) == "lock-acquired");
    CHECK(describe_lock_change(change_of(*acquired), "backup") ==
          "acquired lock backup (slot 2, token 41)");
    CHECK_FALSE(tracker.on_held(lock_epoch + 1s, backup_hold, 10s, false));  // a lost reply
    CHECK_FALSE(tracker.on_held(lock_epoch + 9s, backup_hold, 10s, true));
    CHECK(tracker.expire(lock_epoch + 18s).empty());
    CHECK(tracker.held() == 1);
    CHECK(lock_event_text(tracker.on_release(lock_epoch + 18s, "backup", 7)) == "lock-released");
    CHECK_FALSE(tracker.on_release(lock_epoch + 18s, "backup", 7));
    CHECK(tracker.expire(lock_epoch + 1h).empty());
    CHECK(tracker.next_deadline() == never);
}

TEST_CASE("LockTracker: a hold that predates the agent is not acquired again") {
    LockTracker tracker;
    CHECK_FALSE(tracker.on_held(lock_epoch, backup_hold, 10s, true));
    CHECK(lock_event_text(tracker.on_release(lock_epoch, "backup", 7)) == "lock-released");
}

TEST_CASE("LockTracker: a hold that is not renewed is lost once, and then forgotten") {
    LockTracker tracker;
    tracker.on_held(lock_epoch, backup_hold, 10s, false);
    const bool renewal_failed = GENERATE(false, true);
    if (renewal_failed)
        tracker.on_unavailable("backup", 7);
    CHECK(tracker.next_deadline() == lock_epoch + 10s);
    const std::vector<LockEvent> losses = tracker.expire(lock_epoch + 10s);
    REQUIRE(losses.size() == 1);
    CHECK(losses[0].token == 41);
    CHECK(losses[0].reason == (renewal_failed ? lock_unavailable : lock_expired));
    CHECK(tracker.held() == 0);
    CHECK_FALSE(tracker.on_lost(lock_epoch + 11s, backup_hold));
    CHECK_FALSE(tracker.on_release(lock_epoch + 11s, "backup", 7));
    CHECK(tracker.expire(lock_epoch + 1h).empty());
    CHECK(tracker.next_deadline() == never);
}

TEST_CASE("LockTracker: a release during an outage is a loss only near the end of the lease") {
    LockTracker tracker;
    tracker.on_held(lock_epoch, backup_hold, 10s, false);
    tracker.on_unavailable("backup", 7);
    const bool is_late = GENERATE(false, true);
    CHECK(lock_event_text(tracker.on_release(lock_epoch + (is_late ? 8s : 4s), "backup", 7)) ==
          (is_late ? "lock-lost unavailable" : "lock-released"));
}

TEST_CASE("LockTracker: a refused renewal is a loss, but a refused waiter is not") {
    LockTracker tracker;
    CHECK(lock_event_text(tracker.on_lost(lock_epoch, backup_hold)) == "lock-lost revoked");
    CHECK_FALSE(tracker.on_lost(lock_epoch, {.name = "backup", .id = 8}));
}

TEST_CASE("LockTracker: a kept hold does not expire") {
    LockTracker tracker;
    tracker.on_held(lock_epoch, backup_hold, 10s, false);
    CHECK(lock_event_text(tracker.on_kept(lock_epoch, backup_hold)) == "lock-kept");
    CHECK_FALSE(tracker.on_kept(lock_epoch, backup_hold));
    CHECK_FALSE(tracker.on_release(lock_epoch, "backup", 7));
    CHECK(tracker.expire(lock_epoch + 1h).empty());
}

TEST_CASE("JobEventLimiter: ignores a retry, and a busy job does not hide another") {
    using enum JobEventLimiter::Verdict;
    JobEventLimiter limiter;
    CHECK(limiter.admit(lock_epoch, {"busy", 1, 60, 60}) == Record);
    CHECK(limiter.admit(lock_epoch, {"busy", 1, 60, 60}) == Repeated);
    for (locks::Id id = 2; id <= 201; ++id)
        REQUIRE(limiter.admit(lock_epoch, {"busy", id, 60, 60}) == Record);
    CHECK(limiter.admit(lock_epoch, {"busy", 202, 60, 60}) == Omit);
    CHECK(limiter.admit(lock_epoch, {"daily", 203, 0, 86400}) == Record);
}

TEST_CASE("LockEventLimiter: a busy lock is recorded in pairs, and hides nothing else") {
    LockEventLimiter limiter;
    unsigned recorded = 0;
    for (std::uint64_t token = 1; token <= 1000; ++token) {
        const bool is_in = limiter.admit(lock_epoch, {Kind::LockAcquired, "a", token}).has_value();
        REQUIRE(limiter.admit(lock_epoch, {Kind::LockReleased, "a", token}).has_value() == is_in);
        recorded += is_in ? 1 : 0;
    }
    CHECK(recorded == 30);
    CHECK(limiter.admit(lock_epoch, {Kind::LockAcquired, "quiet", 1001}));
    CHECK_FALSE(limiter.admit(lock_epoch, {Kind::LockAcquired, "a", 1002}));
    CHECK(limiter.admit(lock_epoch, {Kind::LockLost, "a", 1002, 0, lock_expired}));

    const auto next = limiter.admit(lock_epoch + 1min, {Kind::LockAcquired, "a", 1003});
    REQUIRE(next);
    CHECK(describe_lock_change(*next, "a") ==
          "acquired lock a (slot 0, token 1003); 971 earlier holds were not recorded");
}

TEST_CASE("LockEventLimiter: many names and many losses are limited too") {
    LockEventLimiter limiter;
    const Kind kind = GENERATE(Kind::LockAcquired, Kind::LockLost);
    unsigned recorded = 0;
    for (std::uint64_t token = 1; token <= 3000; ++token)
        recorded += limiter.admit(lock_epoch, {kind, std::to_string(token), token}) ? 1U : 0U;
    CHECK(recorded == 200);
}

TEST_CASE("LockEventLimiter: a job that takes its lock every minute is always recorded") {
    LockEventLimiter limiter;
    for (unsigned minute = 1; minute <= 500; ++minute)
        REQUIRE(limiter.admit(lock_epoch + minute * 1min, {Kind::LockAcquired, "cron", minute}));
}
