// Value types of the outbox, which records the hooks that have yet to run for each change. A change
// and its outbox rows are written in one transaction, so neither exists without the other. Pure.
//
// A delivery stays pending until it succeeds or its last attempt fails. It then becomes a dead
// letter, which the operator can inspect and replay. A change that has a delivery is kept beyond
// the history's retention limit.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/features/history/change.h"
#include "swim/base/bytes.h"

namespace muster::history {

// The outbox's view of a hook.
struct HookRoute {
    std::string hook;       // the hook's name
    std::size_t queue = 0;  // maximum pending deliveries; any more are counted and dropped
    // Returns whether the hook should run for a change. Called on the journal's thread.
    std::function<bool(const Change&)> matches;
    bool keeps_call_log = false;
    bool needs_service_ups = false;  // in AppendResult::changes, even if it does not select them
};
using HookRoutes = std::vector<HookRoute>;

inline bool has_route(const HookRoutes& routes, std::string_view hook) {
    return std::ranges::contains(routes, hook, &HookRoute::hook);
}

struct Delivery {
    std::string hook;
    std::uint64_t seq = 0;
    // Copied from the change, for ordering. A hook's deliveries with the same subject run serially.
    Kind kind = Kind::Start;
    Bytes subject;
    std::int64_t event_ns = 0;  // Unix time of the change
    unsigned attempts = 0;      // attempts started so far
    std::int64_t next_ns = 0;   // earliest Unix time of the next attempt; 0 means immediately
    // The operator requested a replay, which overrides the hook's `only` condition. The flag does
    // not survive a restart of the agent.
    bool is_replay = false;
    // A member's address and tags, or an instance's address and name, only for comparing. Empty if
    // unknown, as after a restart.
    Bytes details = {};
    std::int64_t clock_ns = 0;  // Change::clock_ns, or 0 if the delivery was loaded from the outbox
    // The instance_key() if the change follows_member_failure(). Empty if the delivery was loaded.
    Bytes lost_instance = {};
    // For a failure: the agent has not reached the member since it started. False if it was loaded.
    bool is_unreached = false;
};

// The outcome of a delivery. Recording it is idempotent.
struct DeliveryOutcome {
    enum class Type : std::uint8_t {
        Done,      // remove it
        Retry,     // store attempts and next_ns, before an attempt and after it has failed
        Dead,      // make it a dead letter; uses attempts, status, why and output
        Dropped,   // the operator discarded a dead or pending delivery
        Replayed,  // the operator replayed a dead letter; it runs at once, before repeats_after()
        Repeated,  // deliver a finished change again, if the history still has it
    };
    std::string hook;
    std::uint64_t seq = 0;
    Type type = Type::Done;
    unsigned attempts = 0;
    std::int64_t next_ns = 0;
    int status = 0;        // exit status of the last attempt, as a shell reports it
    std::string why = {};  // human-readable: "exit code 3", "timed out after 60s"
    Bytes output = {};     // the tail of the hook's output
    std::int64_t at_ns = 0;
};

// A delivery whose last attempt failed.
struct DeadLetter {
    Delivery delivery;
    int status = 0;
    std::string why;
    Bytes output;                           // kept only for the newest max_outputs dead letters
    std::int64_t at_ns = 0;                 // when it became a dead letter
    std::optional<Kind> overtaken_by = {};  // the latest change that overtakes() it
};
inline constexpr std::size_t max_dead_letters = 1000;  // per hook; the oldest are deleted
inline constexpr std::size_t max_outputs = 100;        // outputs take most of the space

// The queue of a removed hook becomes dead letters, up to the default size of a queue. All its
// letters expire unless it returns.
inline constexpr std::size_t max_letters_from_queue = 10'000;
inline constexpr std::chrono::days removed_letters_lifetime{30};

// The number of changes that a hook lost to a full queue since it was last notified of a gap.
struct Overflow {
    std::string hook;
    std::uint64_t lost = 0;
};

// The last call that any host has made about one subject (agent/features/hooks/leader/call_log.h).
struct CallEntry {
    std::uint64_t value = 0;
    std::int64_t stamp = 0;  // about the call's Unix time; 0 if the value is only assumed
    Bytes host = {};         // the host that made the call; empty if none did

    bool operator==(const CallEntry&) const = default;
};
using CallEntries = std::map<std::uint64_t, CallEntry>;  // by subject

struct CallLogWrite {
    std::string hook;
    std::uint64_t subject = 0;
    std::optional<CallEntry> entry;  // nullopt deletes the subject
};

// What the hooks that keep a call log need from the journal when they are loaded.
struct CallHistory {
    std::map<std::string, CallEntries> logs;  // by hook
    std::vector<Change> queued;               // the changes of all pending deliveries, in order
    // Changes that would lead to the recorded members, instances, rings and settings, and the
    // latest user events.
    std::vector<Change> current;
};

// What one append to the journal added to the outbox.
struct AppendResult {
    std::uint64_t newest = 0;  // the last change stored so far, by this append or an earlier one
    std::vector<Delivery> deliveries;
    // The new total of each hook that lost changes in this append. An entry with a total of 0 means
    // that the hook is being notified of its earlier losses, and precedes any new total.
    std::vector<Overflow> overflows;
    // All that hooks could select, if any hook keeps a call log. See also needs_service_ups.
    std::vector<Change> changes = {};
    std::vector<Change> replayed = {};  // of the deliveries that are replays
};

}  // namespace muster::history
