// Commands that inspect, test and repair hooks (docs/hooks.md).
#pragma once

#include "agent/frontends/api/protocol/command.h"
#include "agent/platform/format/escape.h"

namespace muster::api {

// A hook's configuration, and its counters since the agent started.
struct HookInfo {
    Bytes name = {};
    Bytes on = {};
    std::vector<Bytes> run = {};  // the program and its arguments
    bool shell = false;           // the last argument is a shell command
    bool serf = false;            // configured as a Serf event handler
    std::uint64_t timeout_ms = 0;
    std::uint64_t retries = 0;
    std::uint64_t concurrency = 0;
    std::uint64_t queue = 0;
    std::uint64_t waiting = 0;  // includes the running deliveries
    std::uint64_t running = 0;
    std::uint64_t done = 0;
    std::uint64_t failed = 0;
    std::uint64_t given_up = 0;  // deliveries that became dead letters
    std::uint64_t dead = 0;      // dead letters that are stored now
    std::uint64_t skipped = 0;
    std::uint64_t lost = 0;
    Bytes breaker = {};  // "closed", "open" or "half-open"
    std::uint64_t opens_in_ms = 0;
    std::uint64_t oldest_ms = 0;
    std::int64_t last_status = 0;
    Bytes last_why = {};        // empty if no run has failed
    Bytes last_output = {};     // the end of that run's output
    Bytes waiting_reason = {};  // these two are sentences for people
    Bytes last_skipped = {};
    Bytes user = {};
    Bytes blocked_reason = {};  // why the hook cannot run as that user

    Fields fields() {
        return {{"Name", name},
                {"On", on},
                {"Run", run},
                {"Shell", shell},
                {"Serf", serf},
                {"TimeoutMs", timeout_ms},
                {"Retries", retries},
                {"Concurrency", concurrency},
                {"Queue", queue},
                {"Waiting", waiting},
                {"Running", running},
                {"Done", done},
                {"Failed", failed},
                {"GivenUp", given_up},
                {"Dead", dead},
                {"Skipped", skipped},
                {"Lost", lost},
                {"Breaker", breaker},
                {"OpensInMs", opens_in_ms},
                {"OldestMs", oldest_ms},
                {"LastStatus", last_status},
                {"LastOutput", last_output, Field::OmitIfEmpty},
                {"WaitingReason", waiting_reason, Field::OmitIfEmpty},
                {"LastSkipped", last_skipped, Field::OmitIfEmpty},
                {"User", user, Field::OmitIfEmpty},
                {"BlockedReason", blocked_reason, Field::OmitIfEmpty},
                {"LastWhy", last_why}};
    }
};

// A hook that is no longer configured, but has dead letters.
struct RemovedHookInfo {
    Bytes name = {};
    std::uint64_t dead = 0;

    Fields fields() { return {{"Name", name}, {"Dead", dead}}; }
};

struct HooksReply {
    std::vector<HookInfo> hooks = {};
    std::vector<RemovedHookInfo> removed = {};

    Fields fields() { return {{"Hooks", hooks}, {"Removed", removed, Field::OmitIfEmpty}}; }
};

// A page can exceed this, because the dead letters of one change are never split.
inline constexpr std::uint64_t max_letters_per_page = 256;

struct DeadLettersRequest {
    Bytes hook = {};          // empty selects all hooks
    std::uint64_t from = 0;   // the first change
    std::uint64_t limit = 0;  // 0 selects a full page

    Fields fields() { return {{"Hook", hook}, {"From", from}, {"Limit", limit}}; }
};

struct DeadLetterInfo {
    Bytes hook = {};
    std::uint64_t seq = 0;
    Bytes event = {};
    Bytes subject = {};
    std::int64_t event_ns = 0;
    std::uint64_t attempts = 0;
    std::int64_t status = 0;
    Bytes why = {};
    Bytes output = {};
    std::int64_t at_ns = 0;   // when it became a dead letter
    Bytes overtaken_by = {};  // the type of a later event that replaces this one, if any

    Fields fields() {
        return {{"Hook", "hook", hook},
                {"Seq", "seq", seq},
                {"Event", "event", event},
                {"Subject", "subject", subject},
                {"Time", "time", event_ns, Field::Timestamp},
                {"Attempts", "attempts", attempts},
                {"Status", "status", status},
                {"Why", "why", why},
                {"Output", "output", output, Field::Payload},
                {"At", "at", at_ns, Field::Timestamp},
                {"OvertakenBy", overtaken_by.empty() ? "" : "overtaken_by", overtaken_by,
                 Field::OmitIfEmpty}};
    }
};

struct DeadLettersReply {
    std::vector<DeadLetterInfo> letters = {};
    std::uint64_t next = 0;  // the `from` of the next page
    bool more = false;

    Fields fields() { return {{"Letters", letters}, {"Next", next}, {"More", more}}; }
};

inline constexpr char missing_hook[] = "field Hook is missing (see `muster hooks list`)";
inline std::string unknown_hook_error(BytesView name) {
    return "there is no hook '" + format::printable(name) +
           "' (see `muster hooks list`); if you have just added it, run `muster reload`";
}
inline constexpr std::size_t max_seqs_per_request = 1000;

// Selects dead letters of one hook, by their changes' numbers or all of them.
struct ChangeLettersRequest {
    Bytes hook = {};
    std::vector<std::uint64_t> seqs = {};
    bool all = false;

    Fields fields() { return {{"Hook", hook}, {"All", all}, {"Seqs", seqs}}; }
    Result<void> validate() const {
        if (hook.empty())
            return Error{missing_hook};
        if (seqs.size() > max_seqs_per_request) {
            return Error{"field Seqs: at most " + std::to_string(max_seqs_per_request) +
                         " numbers are allowed in one request, got " + std::to_string(seqs.size())};
        }
        if (all == !seqs.empty())
            return Error{"exactly one of the fields Seqs and All is required"};
        return {};
    }
};

struct ChangeLettersReply {
    std::uint64_t count = 0;
    std::vector<std::uint64_t> not_dead = {};   // requested numbers that are not dead letters
    std::vector<std::uint64_t> overtaken = {};  // the letters that a replay of all has left

    Fields fields() {
        return {
            {"Count", count}, {"NotDead", not_dead}, {"Overtaken", overtaken, Field::OmitIfEmpty}};
    }
};

struct HookTestRequest {
    Bytes hook = {};

    Fields fields() { return {{"Hook", hook}}; }
    Result<void> validate() const { return hook.empty() ? Error{missing_hook} : Result<void>(); }
};

struct HookTestReply {
    std::int64_t status = 0;
    Bytes why = {};  // empty on success
    Bytes output = {};
    Bytes warning = {};  // set if the hook's filters match no member

    Fields fields() {
        return {{"Status", status},
                {"Why", why},
                {"Output", output, Field::Payload},
                {"Warning", warning, Field::ExtendedOnly | Field::OmitIfEmpty}};
    }
};

namespace commands {
using LettersCommand = Command<ChangeLettersRequest, ChangeLettersReply>;

inline constexpr Command<NoBody, HooksReply> hooks{"hooks", Read};
inline constexpr Command<DeadLettersRequest, DeadLettersReply> hooks_dead{"hooks-dead", Read};
inline constexpr LettersCommand hooks_replay{"hooks-replay", Write};
inline constexpr LettersCommand hooks_drop{"hooks-drop", Write};
inline constexpr Command<HookTestRequest, HookTestReply> hooks_test{"hooks-test", Write};
}  // namespace commands

}  // namespace muster::api
