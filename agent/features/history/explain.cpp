#include "agent/features/history/explain.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/features/history/conflict_advice.h"
#include "agent/features/history/describe.h"
#include "agent/platform/format/duration.h"
#include "agent/platform/format/escape.h"
#include "swim/base/lists.h"
#include "swim/base/shell_words.h"
#include "swim/output.h"

namespace muster::history {

namespace {

constexpr std::int64_t second = 1'000'000'000;
constexpr std::int64_t hour = 3600 * second;
constexpr std::int64_t day = 24 * hour;
// A member that recovers this many times in an hour is flapping.
constexpr std::size_t flapping_threshold = 3;

// Formats a configured period exactly, in days if it is a whole number of them.
std::string period_text(Duration period) {
    if (period.count() < day || period.count() % day != 0)
        return format::duration_to_string(period);
    return pluralize(static_cast<std::uint64_t>(period.count() / day), "day", "days");
}

bool is_relevant(const Change& change) {
    return is_member_event(change.kind) || change.kind == Kind::Conflict;
}

// A host repeats its claim to a name in every push/pull. The latest one is evidence enough.
bool is_same_claim(const Change& a, const Change& b) {
    return a.kind == Kind::Conflict && b.kind == Kind::Conflict && a.endpoint == b.endpoint;
}

bool is_recovery(const Change& change) {
    return is_member_event(change.kind) && change.to == MemberState::Alive &&
           (change.from == MemberState::Suspect || change.from == MemberState::Failed);
}

// Returns the index of the last transition out of Alive or None, or 0 if there is none.
std::size_t last_episode_start(std::span<const Change> changes) {
    for (std::size_t i = changes.size(); i > 0; --i) {
        const Change& change = changes[i - 1];
        const bool from_stable =
            change.from == MemberState::Alive || change.from == MemberState::None;
        if (is_member_event(change.kind) && from_stable && change.to != change.from)
            return i - 1;
    }
    return 0;
}

class ExplanationBuilder {
public:
    ExplanationBuilder(BytesView member, std::span<const Change> changes, const LiveStatus& live,
                       const Explainer& explainer)
        : member_(member),
          live_(live),
          explainer_(explainer),
          is_truncated_(changes.size() >= max_explained_changes) {
        for (const Change& change : changes)
            if (!changes_.empty() && is_same_claim(changes_.back(), change))
                changes_.back() = change;
            else if (is_relevant(change))
                changes_.push_back(change);
    }

    std::optional<Explanation> operator()() {
        if (live_.state == MemberState::None && changes_.empty())
            return std::nullopt;
        explanation_.member = member_;
        choose_evidence();
        add_status();
        for (const Change& change : explanation_.evidence) {
            add_sentence(timestamp_text(change.wall_ns) + ": " + describe(change) +
                         health_note(change) + ".");
        }
        if (live_.name_holder) {
            add_sentence("The other members have not accepted it, because they list its name at " +
                         live_.name_holder->to_string() + ".");
        }
        add_flaps();
        if (live_.state != MemberState::None && !live_.self) {
            add_probe_paths();
            add_distance();
        }
        if (live_.is_evicted) {
            add_sentence(
                "What to do: it was evicted, and cannot join. To admit it again, follow \"Readmit "
                "a host\" in security.md.");
        } else {
            add_advice();
        }
        return std::move(explanation_);
    }

private:
    void add_sentence(std::string sentence) {
        explanation_.sentences.push_back(std::move(sentence));
    }

    std::string name_text(BytesView name) const {
        if (name.empty())
            return "another member";
        return name == explainer_.self ? "this agent (" + Bytes(name) + ")" : Bytes(name);
    }
    std::string list(const std::vector<Bytes>& names) const {
        return join(names, ", ", [this](const Bytes& name) { return name_text(name); });
    }
    std::string ago(std::int64_t wall_ns) const {
        return duration_text(Duration(std::max<std::int64_t>(explainer_.now_ns - wall_ns, 0))) +
               " ago";
    }

    // Selects the changes of the last episode. Of a long episode, keeps the first and the newest.
    void choose_evidence() {
        const auto begin =
            changes_.begin() + static_cast<std::ptrdiff_t>(last_episode_start(changes_));
        const auto rows = static_cast<std::size_t>(changes_.end() - begin);
        explanation_.evidence.assign(begin, changes_.end());
        if (rows > max_evidence) {
            explanation_.evidence.erase(explanation_.evidence.begin() + 1,
                                        explanation_.evidence.begin() +
                                            static_cast<std::ptrdiff_t>(rows - max_evidence + 1));
        }
        // Include the latest conflict of the last 24 hours that precedes the episode.
        std::vector<Change> conflicts;
        std::copy_if(changes_.begin(), begin, std::back_inserter(conflicts), [&](const Change& c) {
            return c.kind == Kind::Conflict && c.wall_ns >= explainer_.now_ns - day;
        });
        if (!conflicts.empty())
            explanation_.evidence.insert(explanation_.evidence.begin(), conflicts.back());
    }

    std::int64_t since() const {
        const bool is_unlisted = live_.state == MemberState::None && !changes_.empty();
        return is_unlisted ? changes_.back().wall_ns : live_.since_ns;
    }

    std::string time_text(std::int64_t wall_ns) const {
        return timestamp_text(wall_ns) + " (" + ago(wall_ns) + ")";
    }

    std::string status_phrase() const {
        if (live_.leaving)
            return "has been leaving since";
        if (live_.state == MemberState::Left)
            return "left at";
        if (live_.state == MemberState::Failed)
            return "has been listed as failed since";
        return live_.state == MemberState::Suspect ? "has been suspected since"
                                                   : "has been alive since";
    }

    void add_status() {
        explanation_.since_ns = since();
        if (live_.state == MemberState::None) {
            explanation_.status = "none";
            add_sentence(explanation_.member +
                         (live_.is_evicted ? " was evicted" : " is not in the member list") +
                         ". Its last recorded change was at " + time_text(changes_.back().wall_ns) +
                         ".");
            return;
        }
        explanation_.status = live_.leaving ? "leaving" : to_string(live_.state);
        add_sentence(explanation_.member + " (" + (live_.self ? "this agent, " : "") +
                     live_.endpoint.plain().to_string() + ", incarnation " +
                     std::to_string(live_.incarnation) + ") " + status_phrase() + " " +
                     time_text(explanation_.since_ns) + ".");
        if (live_.held_until_ns) {
            add_sentence(fmt::format(
                "It is held out because it {}. It stays listed as failed {}",
                live_.crash_loop ? "keeps restarting (crash loop)"
                                 : "failed repeatedly or kept refuting suspicions",
                *live_.held_until_ns == 0
                    ? std::string("until it is no longer suspected and its hold time has passed.")
                    : "until " + timestamp_text(*live_.held_until_ns) +
                          ", or longer if it is suspected again."));
        }
    }

    static std::string describe_resync(const Change& change) {
        return (change.to == MemberState::None
                    ? std::string("it was no longer listed")
                    : std::string("it was listed as ") + to_string(change.to)) +
               (change.cause == cause_restart ? " after this agent restarted"
                                              : " after a gap in the history") +
               "; the cause was not recorded";
    }

    std::string push_pull_note(const Change& change) const {
        if (change.cause != to_string(swim::CauseKind::PushPull))
            return {};
        return ", according to a push/pull with " + name_text(change.by);
    }

    std::string describe_join(const Change& change) const {
        const std::string at = " at " + change.endpoint.plain().to_string();
        if (change.from == MemberState::None)
            return "it joined" + at + push_pull_note(change);
        return fmt::format("it rejoined{} (previous status: {}){}", at, to_string(change.from),
                           push_pull_note(change));
    }

    std::string describe_suspicion(const Change& change) const {
        if (change.cause == to_string(swim::CauseKind::ProbeFailed)) {
            return "it was suspected because it did not answer a probe from " +
                   name_text(change.by);
        }
        if (change.cause == to_string(swim::CauseKind::PushPull) || change.by.empty())
            return "it was suspected" + push_pull_note(change);
        return "it was suspected by " + name_text(change.by);
    }

    std::string describe_failure(const Change& change) const {
        if (change.cause == to_string(swim::CauseKind::TimedOut)) {
            return "it failed because it did not refute the suspicion in time (suspected by " +
                   name_text(change.by) +
                   (change.others.empty() ? ", not confirmed)"
                                          : ", confirmed by " + list(change.others) + ")");
        }
        if (change.cause == to_string(swim::CauseKind::Relapsing)) {
            return "it was held out because it kept refuting suspicions, which indicates packet "
                   "loss";
        }
        if (change.cause == to_string(swim::CauseKind::CrashLoop))
            return "it was held out because it kept restarting (crash loop)";
        if (change.from == MemberState::Left)
            return "it rejoined, but was held out";
        if (change.cause == to_string(swim::CauseKind::DeclaredDead))
            return name_text(change.by) + " declared it failed";
        return "it failed" + push_pull_note(change);
    }

    std::string describe_leave(const Change& change) const {
        if (live_.is_evicted)
            return "it was marked as left";
        if (change.from == MemberState::Failed)
            return "it was marked as left after it had failed, by force-leave or by its own leave";
        // Any other cause is that of a failure, which counts as a leave if the member was leaving.
        return change.cause == to_string(swim::CauseKind::Left)
                   ? "it left gracefully"
                   : "it stopped responding while it was leaving, and was marked as left";
    }

    static std::string describe_update(const Change& change) {
        const std::string tags =
            change.tags_before
                ? describe_metadata_change(*change.tags_before, change.tags, change.subject)
                : "";
        return tags.empty() ? "it was updated (address " + change.endpoint.plain().to_string() + ")"
                            : "it " + tags;
    }

    std::string describe(const Change& change) const {
        if (change.cause == cause_restart || change.cause == cause_resync)
            return describe_resync(change);
        switch (change.kind) {
            case Kind::MemberJoin:
                return describe_join(change);
            case Kind::MemberSuspect:
                return describe_suspicion(change);
            case Kind::MemberCleared:
                return change.cause == to_string(swim::CauseKind::Refuted)
                           ? "it refuted the suspicion with incarnation " +
                                 std::to_string(change.incarnation)
                           : "it was no longer suspected" + push_pull_note(change);
            case Kind::MemberFailed:
                return describe_failure(change);
            case Kind::MemberLeave:
                return describe_leave(change);
            case Kind::MemberReap:
                return std::string("it was removed from the member list (previous status: ") +
                       to_string(change.from) + ")";
            case Kind::Conflict:
                return "another host at " + change.endpoint.plain().to_string() +
                       " claimed its name";
            default:
                return describe_update(change);
        }
    }

    static std::string health_note(const Change& change) {
        if (change.health == 0)
            return {};
        return " (this agent's health score was " + std::to_string(change.health) +
               "; 0 is healthy)";
    }

    void add_flaps() {
        const std::size_t today = count_recoveries(changes_, explainer_.now_ns - day);
        if (today == 0)
            return;
        const std::size_t recent = count_recoveries(changes_, explainer_.now_ns - hour);
        add_sentence(
            fmt::format("It recovered from a suspicion or failure {}{} in the last hour and {} in "
                        "the last 24 hours.",
                        is_truncated_ ? "at least " : "", pluralize(recent, "time", "times"),
                        pluralize(today, "time", "times")));
    }

    // The record of acks is lost on restart and soon after a member fails or leaves, so an empty
    // record does not show that the member never answered.
    void add_probe_paths() {
        const std::optional<std::int64_t> newest =
            std::max({live_.direct_ns, live_.relayed_ns, live_.streamed_ns});
        if (!newest) {
            if (live_.state == MemberState::Alive || live_.state == MemberState::Suspect)
                add_sentence("This agent has not yet recorded an answer to its own probes.");
            return;
        }
        std::string text = "It last answered a probe from this agent " + ago(*newest);
        text += newest == live_.direct_ns    ? ", directly over UDP."
                : newest == live_.relayed_ns ? ", indirectly or late."
                                             : ", over TCP after UDP timed out.";
        if (newest != live_.direct_ns) {
            text += live_.direct_ns
                        ? " Its last direct UDP answer was " + ago(*live_.direct_ns) + "."
                        : std::string(" No direct UDP answer is recorded.");
        }
        add_sentence(text);
    }

    void add_distance() {
        const auto ms = [](Duration time) {
            return fmt::format("{:.3g} ms", static_cast<double>(time.count()) / 1e6);
        };
        if (live_.distance) {
            add_sentence("The round-trip time estimated from network coordinates is " +
                         ms(*live_.distance) + ".");
        }
        if (live_.probe_time)
            add_sentence("The last direct probe took " + ms(*live_.probe_time) + ".");
    }

    bool udp_is_blocked() const {
        const auto other = std::max(live_.relayed_ns, live_.streamed_ns);
        return other && explainer_.now_ns - *other < hour && other > live_.direct_ns;
    }

    // Adds suggestions for the operator.
    void add_advice() {
        const std::string port = std::to_string(live_.endpoint.port());
        const std::size_t count_before = explanation_.sentences.size();
        if (live_.name_holder || live_.has_name_conflict)
            add_sentence(fmt::format("What to do: {}.", name_conflict_advice(live_.is_enrolled)));
        if (live_.decrypt_failures > 0) {
            add_sentence("What to do: compare the keys (muster keys status). " +
                         pluralize(live_.decrypt_failures, "packet", "packets") +
                         " from its address could not be decrypted.");
        }
        if (udp_is_blocked()) {
            add_sentence("What to do: check that UDP port " + port +
                         " is open in both directions between the two hosts.");
        }
        if (live_.health > 0 && !live_.self && !has_departed()) {
            add_sentence(
                "What to do: check this agent first (muster doctor). Its health score is " +
                std::to_string(live_.health) + " (0 is healthy), so the problem may be local.");
        }
        add_instance_advice();
        if (is_drained()) {
            add_sentence(
                "What to do: it is drained. To return it to services, rings and leadership, run "
                "muster drain off " +
                shell_option("--member", explanation_.member) + ".");
        }
        if (live_.is_voter &&
            (live_.state == MemberState::Left || live_.state == MemberState::Failed)) {
            add_sentence(
                "What to do: it is a voter, so start it again, or replace it (muster voters).");
        }
        add_state_advice(port, /*is_advised=*/explanation_.sentences.size() > count_before);
        if (live_.may_be_old_voter && !live_.held_until_ns &&
            (has_departed() || live_.state == MemberState::Failed)) {
            add_sentence(
                "If it was a voter before a recovery, erase its votes before it starts (see \"Add "
                "voters after a recovery\" in docs/maintain.md).");
        }
    }

    void add_instance_advice() {
        const std::string member = shell_option("--member", explanation_.member);
        if (!live_.failing.empty())
            add_sentence("What to do: repair " + join(live_.failing) + " on its host.");
        if (!live_.drained.empty()) {
            add_sentence("What to do: " + join(live_.drained) +
                         (live_.drained.size() == 1 ? " is" : " are") +
                         " drained. To end that, run muster service drain off " +
                         shell_argument(live_.drained.front(), member) + ".");
        }
    }

    bool is_drained() const {
        const auto last = std::ranges::find_last_if(
            changes_, [](const Change& each) { return is_member_event(each.kind); });
        return live_.state == MemberState::Alive && !live_.leaving && !last.empty() &&
               cluster::is_drained(cluster::decode_tags(last.front().tags));
    }

    bool has_departed() const {
        return live_.state == MemberState::None || live_.leaving ||
               live_.state == MemberState::Left;
    }

    // An invited host keeps the cluster's key until it is evicted.
    std::string removal_advice() const {
        return std::string("If it is gone permanently, run muster ") +
               (live_.is_invited ? "evict " : "force-leave ") +
               shell_argument(explanation_.member) + ".";
    }

    std::string reconnect_period() const {
        if (live_.is_invited)
            return "for as long as the host is invited";
        return "for at most " + period_text(live_.forget_after) +
               " after a failure (cluster.forget_after)";
    }

    // Adds the advice for the member's state. Omits "nothing to do" if other advice was given.
    void add_state_advice(const std::string& port, bool is_advised) {
        if (has_departed() && is_advised)
            return;
        if (has_departed() && live_.is_invited) {
            return add_sentence("What to do: to bring it back, start its agent. " +
                                removal_advice());
        }
        if (has_departed()) {
            return add_sentence(
                "What to do: nothing. To bring it back, start its agent. If it ran muster leave, "
                "it may also need muster join.");
        }
        if (live_.state == MemberState::Suspect) {
            return add_sentence(
                "What to do: wait. It will either refute the suspicion or be marked as failed.");
        }
        if (live_.crash_loop) {
            return add_sentence(
                "What to do: read its agent's log to find out why it restarts. The hold ends "
                "automatically.");
        }
        if (live_.held_until_ns) {
            return add_sentence(
                "What to do: check the load and network of its host (muster doctor " +
                shell_option("--member", explanation_.member) + "). The hold ends automatically.");
        }
        if (live_.state == MemberState::Failed) {
            return add_sentence(
                fmt::format("What to do: check that its host is up, its agent is running, and port "
                            "{} is open for UDP and TCP. This agent tries to reconnect {}. {}",
                            port, reconnect_period(), removal_advice()));
        }
        if (count_recoveries(changes_, explainer_.now_ns - hour) >= flapping_threshold) {
            return add_sentence(
                "What to do: check the load and network of its host (muster doctor " +
                shell_option("--member", explanation_.member) + "). It is flapping.");
        }
        if (!is_advised)
            add_sentence("What to do: nothing.");
    }

    BytesView member_;
    std::vector<Change> changes_;
    const LiveStatus& live_;
    const Explainer& explainer_;
    bool is_truncated_;  // the journal may hold older changes than those given
    Explanation explanation_;
};

}  // namespace

std::optional<Explanation> explain(BytesView member, std::span<const Change> changes,
                                   const LiveStatus& live, const Explainer& explainer) {
    return ExplanationBuilder(member, changes, live, explainer)();
}

std::size_t count_recoveries(std::span<const Change> changes, std::int64_t after_ns) {
    return static_cast<std::size_t>(std::ranges::count_if(changes, [&](const Change& change) {
        return is_recovery(change) && change.wall_ns >= after_ns;
    }));
}

std::string timestamp_text(std::int64_t wall_ns) {
    using std::chrono::floor;
    const std::chrono::sys_time<std::chrono::nanoseconds> at{std::chrono::nanoseconds(wall_ns)};
    const auto date = floor<std::chrono::days>(at);
    const std::chrono::year_month_day calendar{date};
    const auto seconds = floor<std::chrono::seconds>(at - date).count();
    return fmt::format("{:04}-{:02}-{:02} {:02}:{:02}:{:02} UTC", static_cast<int>(calendar.year()),
                       static_cast<unsigned>(calendar.month()),
                       static_cast<unsigned>(calendar.day()), seconds / 3600, seconds / 60 % 60,
                       seconds % 60);
}

std::string duration_text(Duration duration) {
    const std::int64_t ns = duration.count();
    if (ns < second)
        return std::to_string(ns / 1'000'000) + " ms";
    if (ns < 120 * second)
        return std::to_string(ns / second) + " s";
    if (ns < 2 * hour)
        return std::to_string(ns / (60 * second)) + " min";
    return ns < 2 * day ? std::to_string(ns / hour) + " h" : std::to_string(ns / day) + " d";
}

}  // namespace muster::history
