#include "agent/features/diagnostics/hook_findings.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/features/hooks/failure_advice.h"
#include "agent/platform/format/escape.h"
#include "swim/base/lists.h"

namespace muster::diagnostics {
namespace {

// The dispatcher has hidden the values of the hook's `environment`, but knows no other secret.
std::string last_error_text(const hooks::HookStatus& hook, const hooks::Spec& spec,
                            api::Audience audience) {
    if (hook.last_why.empty())
        return "";
    const bool shows_output = audience == api::Audience::Local ||
                              (audience == api::Audience::Member && spec.share_error_output);
    return "; last error: " +
           hooks::describe_failure(hook.last_why, shows_output ? hook.last_output : Bytes());
}

api::Finding dead_letter_finding(const hooks::HookStatus& hook) {
    std::string evidence = pluralize(hook.dead, "event was", "events were") + " given up";
    std::string remedy = "list them with muster hooks list --dead " + hook.name;
    if (hook.overtaken > 0) {
        evidence += ", and later events have overtaken " + std::to_string(hook.overtaken);
        remedy += ", and discard the overtaken ones with muster hooks remove " + hook.name +
                  " SEQ, or replay them by number";
    }
    if (hook.overtaken < hook.dead) {
        remedy += fmt::format("; fix the hook, then run muster hooks replay {} --all{}", hook.name,
                              hook.overtaken > 0 ? " for the others" : "");
    }
    if (!hook.last_why.empty())
        evidence += "; last error: " + hook.last_why;
    return {"hook " + hook.name + " has dead letters", evidence, remedy};
}

void check_queues_loaded(const HookFacts& facts, Report& out) {
    if (facts.load_error.empty() || facts.hooks.empty())
        return;
    out.add({"no hook runs, because the queued events cannot be loaded", facts.load_error,
             "check the disk, the free space and the permissions of the data directory; the agent "
             "retries after the next change in the history, and at its next start"});
}

void check_blocked_hooks(const HookFacts& facts, Report& out) {
    for (const hooks::HookStatus& hook : facts.hooks) {
        if (hook.blocked_reason.empty())
            continue;
        const std::string problem = "hook " + hook.name + " cannot run as its user";
        out.warn(Rank::Hooks, problem + ", and its events stay queued (see `muster doctor`)");
        out.add({problem, hook.blocked_reason,
                 "repair that, and run muster reload; its events stay queued until then"});
    }
}

void check_hooks(const HookFacts& facts, Report& out) {
    for (const hooks::HookStatus& hook : facts.hooks) {
        if (hook.breaker != hooks::CircuitBreaker::State::Closed) {
            out.warn(Rank::Hooks, fmt::format("hook {} keeps failing ({}): it is stopped, and its "
                                              "events stay queued (see `muster hooks status`)",
                                              hook.name, hook.last_why));
            out.add({"hook " + hook.name + " is stopped because it keeps failing",
                     fmt::format("{}; {} queued", hook.last_why,
                                 pluralize(hook.waiting, "event", "events")),
                     "fix its command (muster hooks test " + hook.name +
                         " shows the output); muster reload then retries the queued events"});
        }
        if (hook.dead > 0) {
            out.warn(Rank::Hooks,
                     fmt::format("hook {} has {} (see `muster hooks list --dead`)", hook.name,
                                 pluralize(hook.dead, "dead letter", "dead letters")));
            out.add(dead_letter_finding(hook));
        }
        if (hook.delays_leader_change && !hook.last_why.empty()) {
            out.add({"hook " + hook.name + " has not run for a change of leader",
                     "that event waits behind an earlier one that is being retried; last error: " +
                         hook.last_why,
                     "make the hook succeed when it has nothing to do, as in docs/leader.md; "
                     "muster reload then retries it at once"});
        }
        if (hook.unreported > 0) {
            out.add({"hook " + hook.name + " has missed events",
                     pluralize(hook.unreported, "event", "events") +
                         " dropped because its queue was full",
                     "make the hook faster, or raise its `concurrency` or `queue` setting"});
        }
    }
}

// check_hooks() reports lost events until their resync is queued, which repairs nothing for a hook
// that does not get it.
void check_unrepaired_losses(const HookFacts& facts, Report& out) {
    for (std::size_t i = 0; i < std::min(facts.hooks.size(), facts.hook_specs.size()); ++i) {
        const hooks::HookStatus& hook = facts.hooks[i];
        if (hook.lost > 0 && hook.unreported == 0 && !facts.hook_specs[i].on.wants_resync()) {
            out.notes.push_back(fmt::format(
                "hook {} has missed {} because its queue was full (see `muster history`)",
                hook.name, pluralize(hook.lost, "event", "events")));
        }
    }
}

// A Serf handler is not retried, and many exit with 1 for the events that they ignore. They do so
// in silence, and mostly select all events. The agent cannot be sure, so this is only a note.
void check_serf_handlers(const HookFacts& facts, Report& out) {
    constexpr std::uint64_t min_silent_failures = 3;
    for (std::size_t i = 0; i < std::min(facts.hooks.size(), facts.hook_specs.size()); ++i) {
        const hooks::HookStatus& hook = facts.hooks[i];
        const hooks::Spec& spec = facts.hook_specs[i];
        if (!spec.serf || hook.done > 0 || hook.failed == 0)
            continue;
        const bool is_silent = hook.last_status == 1 && hook.last_output.empty();
        const bool may_ignore_them = spec.on.has_all_queries() ||
                                     spec.on.contains(history::Kind::UserEvent, {}) ||
                                     hook.failed < min_silent_failures;
        if (is_silent && may_ignore_them)
            continue;
        out.notes.push_back(fmt::format(
            "hook {} has failed in every run, and is not retried (see `muster hooks status`){}",
            hook.name, last_error_text(hook, spec, out.audience)));
    }
}

// A hook for `all` has not asked for these events.
bool awaits_elected_leader(const hooks::Spec& spec) {
    const std::vector<std::string> filters = hooks::EventSet::split(spec.on_text);
    const auto is_leader_filter = [](const std::string& filter) {
        return !filter.contains(':') && (filter.contains("leader") || filter.starts_with("quorum"));
    };
    return !spec.on.contains(history::Kind::UnfencedLeader, {}) &&
           std::ranges::any_of(filters, is_leader_filter);
}

bool awaits_only_unfenced_leader(const hooks::Spec& spec) {
    using history::Kind;
    return spec.on.contains(Kind::UnfencedLeader, {}) &&
           !spec.on.contains(Kind::LeaderAcquired, {}) && !spec.on.contains(Kind::NewLeader, {});
}

void check_hook_conditions(const HookFacts& facts, Report& out) {
    using Only = hooks::Spec::Only;
    for (const hooks::Spec& spec : facts.hook_specs) {
        const std::string problem = "hook " + spec.name + " can never run";
        if (facts.election_is_off && (spec.only == Only::Leader || spec.only == Only::Quorum)) {
            out.add({problem, "its `only` needs the election, which is off on this agent",
                     "change `only` or `election.mode`"});
        } else if (facts.lacks_voters && spec.only == Only::Quorum) {
            out.add({problem, "it needs a quorum, but this agent uses no voters",
                     R"(add voters (set `voter` and `expect`), or set only = "majority")"});
        }
        if (facts.lacks_voters && awaits_elected_leader(spec)) {
            out.notes.push_back("hook " + spec.name +
                                " gets no leader events, because the cluster has no voters: add "
                                "voters, or use the event unfenced-leader");
        }
        if (facts.has_voters && awaits_only_unfenced_leader(spec)) {
            out.notes.push_back("hook " + spec.name +
                                " gets no unfenced-leader events, because the cluster has voters: "
                                "use leader-acquired and leader-lost, or new-leader");
        }
    }
}

void check_missing_copies(const HookFacts& facts, Report& out) {
    for (const hooks::HookStatus& hook : facts.hooks) {
        if (hook.missing_on.empty())
            continue;
        const std::string hosts = format::printable(join(hook.missing_on));
        const std::string remedy =
            "copy the hook to " + hosts +
            ", in place of any copy with a former name, and run muster reload there";
        if (hook.is_withheld && std::ranges::contains(hook.missing_on, facts.leader)) {
            out.add({fmt::format("hook {} may run nowhere, because the leader {} lacks it",
                                 hook.name, format::printable(facts.leader)),
                     "this host skips its events, because it is not a standby, a host may have "
                     "removed the hook, or the leader may have it under another name",
                     remedy});
        } else {
            std::string note = fmt::format("hook {} is missing on {}", hook.name, hosts);
            out.notes.push_back(note.append(": ").append(remedy));
        }
    }
}

// Returns how long an event may wait for a command with this timeout, before that is a problem.
Duration normal_delay(Duration timeout) {
    return timeout + hooks::max_wait_for_leader;
}

// Reports events that have waited for longer than the hook's settings explain. Until then, a
// failure is only a note, because a retry may succeed.
void check_hook_backlogs(const HookFacts& facts, Report& out) {
    for (std::size_t i = 0; i < std::min(facts.hooks.size(), facts.hook_specs.size()); ++i) {
        const hooks::HookStatus& hook = facts.hooks[i];
        const hooks::Spec& spec = facts.hook_specs[i];
        const Duration normal = normal_delay(spec.timeout) + spec.batch + spec.debounce;
        if (hook.breaker != hooks::CircuitBreaker::State::Closed || !hook.blocked_reason.empty())
            continue;
        if (hook.oldest - hook.downtime <= normal || hook.waiting <= hook.running) {
            if (hook.is_failing && hook.waiting > 0) {
                out.notes.push_back(fmt::format("hook {} is failing (see `muster hooks status`){}",
                                                hook.name,
                                                last_error_text(hook, spec, out.audience)));
            }
            continue;
        }
        out.add({"hook " + hook.name + " is falling behind",
                 pluralize(hook.waiting, "event", "events") + " queued, the oldest for " +
                     rounded(hook.oldest) + "; " + std::to_string(hook.running) + " running" +
                     (hook.waiting_reason.empty() ? ""
                                                  : "; " + format::printable(hook.waiting_reason)) +
                     last_error_text(hook, spec, out.audience),
                 "see muster hooks status; repair a command that hangs or fails, or raise its "
                 "`concurrency`"});
    }
}

// The same rule for the command of a watch. A skipped event delays no other, so it is only a note.
void check_watch(const FailingWatch& watch, Report& out) {
    const std::string subject = "watch " + watch.name;
    const std::string why = format::printable(watch.why);
    const std::string advice = "read the command's output with `journalctl -u musterd-hook@" +
                               watch.name + "`, or wherever that watch's output goes";
    if (!watch.blocked_for) {
        out.notes.push_back(
            fmt::format("{} skipped its last event ({}): {}", subject, why, advice));
    } else if (*watch.blocked_for <= normal_delay(watch.timeout)) {
        out.notes.push_back(fmt::format("{} is failing ({}): {}", subject, why, advice));
    } else {
        out.add({subject + " keeps failing",
                 fmt::format("its command has failed on one event for {}, and later events wait; "
                             "last error: {}",
                             rounded(std::chrono::floor<std::chrono::seconds>(*watch.blocked_for)),
                             why),
                 advice + "; repair the command, and restart the watch to retry at once"});
    }
}

}  // namespace

void diagnose_configuration(const HookFacts& facts, Report& out) {
    check_hook_conditions(facts, out);
    check_missing_copies(facts, out);
}

void diagnose(const HookFacts& facts, Report& out) {
    check_queues_loaded(facts, out);
    check_blocked_hooks(facts, out);
    diagnose_configuration(facts, out);
    check_hook_backlogs(facts, out);
    check_hooks(facts, out);
    check_unrepaired_losses(facts, out);
    check_serf_handlers(facts, out);
    for (const auto& [hook, letters] : facts.removed_hooks) {
        out.notes.push_back(fmt::format(
            "{}: restore the hook and replay them, or run `muster hooks remove {} --all`",
            hooks::describe_removed_hook(hook, letters), hook));
    }
    for (const FailingWatch& watch : facts.watches)
        check_watch(watch, out);
}

}  // namespace muster::diagnostics
