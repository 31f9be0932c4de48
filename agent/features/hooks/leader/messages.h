// The remote calls with which hosts share a hook with `only = "leader"` (docs/internals/hooks.md,
// "Messages"). They reveal nothing that `remote_access` protects, so every agent answers. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/features/history/outbox.h"
#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster::hooks {

// A host's intention to make the next call of a topic.
struct Claim {
    bool is_running = false;
    bool is_failing = false;  // the hook keeps failing there, so any other host should go first
    std::uint64_t ltime = 0;  // of its oldest user event
    bool is_leader = false;

    bool operator==(const Claim&) const = default;
};

// What the sender knows about one subject.
struct Report {
    std::uint64_t subject = 0;
    std::uint64_t topic = 0;
    std::optional<history::CallEntry> entry = {};
    std::optional<Claim> claim = {};
    bool is_confirmed = false;  // the sender leads, and `entry` matches its own view
    // If the sender only assumes that the subject needs no call, how long it has known its value.
    Duration assumed_for{};

    bool operator==(const Report&) const = default;
};

// A question, or the answer, which reports on the same subjects.
struct LogMessage {
    std::string hook;
    std::uint64_t serial = 0;  // orders the messages of one sender
    std::vector<Report> reports = {};

    bool operator==(const LogMessage&) const = default;
};

// With these limits, a message fits into a remote call.
inline constexpr std::size_t max_reports = 384;
inline constexpr std::size_t max_logged_name = 100;  // of CallEntry::host

// The answer of an agent on which the hook does not exist, or has no standbys.
inline constexpr BytesView no_such_hook = "no such hook";

Bytes encode(const LogMessage& message);
std::optional<LogMessage> decode_log_message(BytesView body);

// ---- The question for a leader that has answered no_such_hook ----

// How far a member has got with one hook. The default covers no event.
struct Progress {
    Duration watching_for{};  // how long it has received the cluster's events
    Duration backlog{};       // the age of its oldest unfinished event
};
// A member that does not have the hook gives the default answer if the standbys may run it, or one
// of these two (vacancy.h). The first covers every event, and the second makes a standby wait.
inline constexpr Progress presumed_progress{std::chrono::years(1), {}};
inline constexpr Progress undecided_progress{std::chrono::years(1), std::chrono::years(1)};

inline constexpr BytesView progress_question = "hook-progress ";  // the hook's name follows
Bytes encode(const Progress& progress);
Progress decode_progress(BytesView body);  // an invalid answer covers no event

// Returns true if a remote call is one of the two questions.
bool is_hook_question(BytesView body);

// A remote call that the caller must make. It must report the end exactly once.
struct Question {
    std::string hook;
    std::uint64_t id = 0;
    Bytes member;
    Bytes body;
    Duration timeout{};
};

}  // namespace muster::hooks
