#include "agent/history/explain.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <iterator>
#include <utility>

namespace muster::history {

namespace {

constexpr std::int64_t second = 1'000'000'000;
constexpr std::int64_t hour = 3600 * second;
constexpr std::int64_t day = 24 * hour;
// A member that recovers this many times in an hour is flapping.
constexpr std::size_t flapping_threshold = 3;

// Quotes a name as one shell argument, so that copying a suggested command cannot run code
// contained in the name.
std::string shell_quote(BytesView name) {
    const auto is_plain = [](char c) {
        return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
               c == '-' || c == '.' || c == '_';
    };
    std::string word = name.starts_with('-') ? "-- " : "";
    if (std::all_of(name.begin(), name.end(), is_plain))
        return word.append(name);
    word += "$'";
    for (const char c : name) {
        std::array<char, 5> escaped{};
        if (!is_plain(c))
            std::snprintf(escaped.data(), escaped.size(), "\\x%02x", octet(c));
        word += is_plain(c) ? std::string(1, c) : escaped.data();
    }
    return word + "'";
}

bool is_relevant(const Change& change) {
    return is_member_event(change.kind) || change.kind == Kind::Conflict;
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
        : member_(member), live_(live), explainer_(explainer) {
        std::copy_if(changes.begin(), changes.end(), std::back_inserter(changes_), is_relevant);
    }

    std::optional<Explanation> operator()() {
        if (live_.state == MemberState::None && changes_.empty())
            return std::nullopt;
        explanation_.member = member_;
        choose_evidence();
        add_status();
        for (const Change& change : explanation_.evidence)
            add_sentence(timestamp_text(change.wall_ns) + ": " + describe(change) +
                         health_note(change) + ".");
        add_flaps();
        if (live_.state != MemberState::None && !live_.self) {
            add_probe_paths();
            add_distance();
        }
        add_advice();
        return std::move(explanation_);
    }

private:
    void add_sentence(std::string sentence) {
        explanation_.sentences.push_back(std::move(sentence));
    }

    std::string name_text(BytesView name) const {
        if (name.empty())
            return "somebody";
        return name == explainer_.self ? "this agent (" + Bytes(name) + ")" : Bytes(name);
    }
    std::string list(const std::vector<Bytes>& names) const {
        std::string text;
        for (const Bytes& name : names)
            text += (text.empty() ? "" : ", ") + name_text(name);
        return text;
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
        if (rows > max_evidence)
            explanation_.evidence.erase(explanation_.evidence.begin() + 1,
                                        explanation_.evidence.begin() +
                                            static_cast<std::ptrdiff_t>(rows - max_evidence + 1));
        // Include the latest conflict of the last 24 hours that precedes the episode.
        std::vector<Change> conflicts;
        std::copy_if(changes_.begin(), begin, std::back_inserter(conflicts), [&](const Change& c) {
            return c.kind == Kind::Conflict && c.wall_ns >= explainer_.now_ns - day;
        });
        if (!conflicts.empty())
            explanation_.evidence.insert(explanation_.evidence.begin(), conflicts.back());
    }

    // Returns when the member entered its current state. Prefers the journal, because the agent's
    // own timestamps go back only to its start.
    std::int64_t since() const {
        std::int64_t since_ns = live_.since_ns;
        if (live_.state == MemberState::None && !changes_.empty())
            since_ns = changes_.back().wall_ns;
        for (std::size_t i = changes_.size(); i > 0; --i) {
            const Change& change = changes_[i - 1];
            if (!is_member_event(change.kind))
                continue;
            if (change.to != live_.state)
                break;
            since_ns = change.wall_ns;
        }
        return since_ns;
    }

    void add_status() {
        explanation_.since_ns = live_.leaving ? live_.since_ns : since();
        if (live_.state == MemberState::None) {
            explanation_.status = "none";
            add_sentence(explanation_.member + " is no member any more, since " +
                         timestamp_text(explanation_.since_ns) + " (" + ago(explanation_.since_ns) +
                         "): what follows is from the history.");
            return;
        }
        explanation_.status = live_.leaving ? "leaving" : to_string(live_.state);
        add_sentence(explanation_.member + (live_.self ? ", this agent itself," : "") + " at " +
                     live_.endpoint.plain().to_string() + " is " + explanation_.status + " since " +
                     timestamp_text(explanation_.since_ns) + " (" + ago(explanation_.since_ns) +
                     "), incarnation " + std::to_string(live_.incarnation) + ".");
        if (live_.held_until_ns)
            add_sentence(
                "It answers again, and is held out because it failed before: it is reported "
                "failed " +
                (*live_.held_until_ns == 0
                     ? std::string("until it is no longer suspected, and quiet for a while.")
                     : "until " + timestamp_text(*live_.held_until_ns) +
                           " if nothing happens to it until then."));
    }

    static std::string describe_resync(const Change& change, const char* state_text) {
        const bool restart = change.cause == cause_restart;
        return std::string("it was found ") + state_text +
               (restart ? " after a restart of this agent" : " after a gap in the history") +
               ": nobody saw here how that came";
    }

    std::string describe_join(const Change& change) const {
        const bool returns = change.from != MemberState::None;
        const std::string at = " at " + change.endpoint.plain().to_string();
        if (change.cause == "push-pull")
            return "this agent learned from " +
                   (change.by.empty() ? "another's table (push/pull)"
                                      : "the table of " + name_text(change.by) + " (push/pull)") +
                   " that it is alive" + at;
        if (!returns)
            return "it joined" + at;
        return std::string("it came back") + at + ", having been " + to_string(change.from);
    }

    std::string describe_suspicion(const Change& change) const {
        if (change.cause == "probe-failed")
            return "the probe of " + name_text(change.by) +
                   " failed, directly and by way of others: it was suspected";
        if (change.cause == "push-pull")
            return "it was suspected, as the table of " + name_text(change.by) +
                   " had it (push/pull)";
        return name_text(change.by) + " accused it of being silent: it was suspected";
    }

    std::string describe_failure(const Change& change) const {
        if (change.cause == "timed-out") {
            std::string text = "it did not refute the suspicion in time, and failed: accused by " +
                               name_text(change.by);
            return text + (change.others.empty() ? ", confirmed by nobody else"
                                                 : ", confirmed by " + list(change.others));
        }
        if (change.cause == "push-pull")
            return "it failed, as the table of " + name_text(change.by) + " had it (push/pull)";
        if (change.cause == "relapsing")
            return "it was accused again and again, much of what it sends or is sent being lost: "
                   "it failed";
        return name_text(change.by) + " declared it failed";
    }

    std::string describe(const Change& change) const {
        if (change.cause == cause_restart || change.cause == cause_resync)
            return describe_resync(change,
                                   change.to == MemberState::None ? "gone" : to_string(change.to));
        switch (change.kind) {
            case Kind::MemberJoin:
                return describe_join(change);
            case Kind::MemberSuspect:
                return describe_suspicion(change);
            case Kind::MemberCleared:
                return change.cause == "refuted"
                           ? "it refuted the suspicion itself, with incarnation " +
                                 std::to_string(change.incarnation)
                           : "the suspicion ended: it was heard to be alive";
            case Kind::MemberFailed:
                return describe_failure(change);
            case Kind::MemberLeave:
                return change.from == MemberState::Failed ? "it counts as left, having failed: a "
                                                            "leave was heard for it (its own, or "
                                                            "a force-leave)"
                                                          : "it left of its own will";
            case Kind::MemberReap:
                return std::string("it was forgotten, having been ") + to_string(change.from);
            case Kind::Conflict:
                return "another host, at " + change.endpoint.plain().to_string() +
                       ", claimed its name; nothing was changed by that";
            default:
                return "it changed its tags or its address";
        }
    }

    static std::string health_note(const Change& change) {
        if (change.health == 0)
            return {};
        return " (this agent's own health score was " + std::to_string(change.health) +
               " then; 0 is healthy)";
    }

    void add_flaps() {
        const std::size_t today = count_recoveries(changes_, explainer_.now_ns - day);
        if (today == 0)
            return;
        const auto times = [](std::size_t count) {
            return std::to_string(count) + (count == 1 ? " time" : " times");
        };
        add_sentence("It was suspected or failed, and came back, " +
                     times(count_recoveries(changes_, explainer_.now_ns - hour)) +
                     " in the last hour and " + times(today) + " in the last day.");
    }

    void add_probe_paths() {
        const std::optional<std::int64_t> newest =
            std::max({live_.direct_ns, live_.relayed_ns, live_.streamed_ns});
        if (!newest)
            return add_sentence("This agent's own probes have not been answered by it so far.");
        std::string text = "It answered a probe of this agent last " + ago(*newest);
        text += newest == live_.direct_ns    ? ", directly by UDP."
                : newest == live_.relayed_ns ? ", by way of others or late."
                                             : ", by TCP, as UDP brought no answer in time.";
        if (newest != live_.direct_ns)
            text += live_.direct_ns ? " Directly by UDP it was " + ago(*live_.direct_ns) + "."
                                    : std::string(" Directly by UDP it never did.");
        add_sentence(text);
    }

    void add_distance() {
        const auto ms = [](Duration time) {
            char text[32];
            std::snprintf(text, sizeof text, "%.3g ms", static_cast<double>(time.count()) / 1e6);
            return std::string(text);
        };
        if (live_.distance)
            add_sentence("The round trip to it takes about " + ms(*live_.distance) +
                         " by the coordinates of both" +
                         (live_.probe_time
                              ? ", and took " + ms(*live_.probe_time) + " when last measured."
                              : "."));
        else if (live_.probe_time)
            add_sentence("The round trip to it took " + ms(*live_.probe_time) +
                         " when last measured.");
    }

    bool udp_is_blocked() const {
        const auto other = std::max(live_.relayed_ns, live_.streamed_ns);
        return other && explainer_.now_ns - *other < hour && other > live_.direct_ns;
    }

    // Adds suggestions for the operator.
    void add_advice() {
        const std::string port = std::to_string(live_.endpoint.port());
        const std::size_t count_before = explanation_.sentences.size();
        if (is_contested())
            add_sentence(
                "What to do: if its host has moved, or was replaced: muster force-leave " +
                shell_quote(explanation_.member) +
                ", as soon as the old one has failed; if there are two hosts: give one another "
                "name (see musterd --node).");
        if (live_.decrypt_failures > 0)
            add_sentence("What to do: " + std::to_string(live_.decrypt_failures) +
                         " packets from it cannot be decrypted here: compare the keys (muster keys "
                         "status).");
        if (udp_is_blocked())
            add_sentence("What to do: see that UDP port " + port +
                         " is open both ways between this host and its: other ways to it work.");
        if (live_.health > 0 && !live_.self)
            add_sentence(
                "What to do: look at this agent first (muster doctor): its own health score is " +
                std::to_string(live_.health) +
                " (0 is healthy), and what it sees may be its own "
                "fault.");
        add_state_advice(port, /*is_advised=*/explanation_.sentences.size() > count_before);
    }

    // Returns whether the member still holds its name and a host at another address claims it.
    bool is_contested() const {
        if (live_.state == MemberState::None || live_.state == MemberState::Left)
            return false;
        return std::any_of(explanation_.evidence.begin(), explanation_.evidence.end(),
                           [this](const Change& change) {
                               return change.kind == Kind::Conflict &&
                                      change.endpoint.plain() != live_.endpoint.plain();
                           });
    }

    // Adds the advice for the member's state. Omits "nothing to do" if other advice was given.
    void add_state_advice(const std::string& port, bool is_advised) {
        const bool needs_no_action =
            live_.state == MemberState::None || live_.leaving || live_.state == MemberState::Left;
        if (needs_no_action && is_advised)
            return;
        if (live_.state == MemberState::None)
            return add_sentence(
                "What to do: nothing; it is a member again as soon as its musterd joins.");
        if (live_.leaving || live_.state == MemberState::Left)
            return add_sentence(
                "What to do: nothing; it is alive again when its musterd is started.");
        if (live_.state == MemberState::Suspect)
            return add_sentence(
                "What to do: wait; within the suspicion's time it refutes it, or fails.");
        if (live_.held_until_ns)
            return add_sentence(
                "What to do: find out on its host why it failed; it counts again by itself.");
        if (live_.state == MemberState::Failed)
            return add_sentence(
                "What to do: see whether its host is up, musterd runs there, and port " + port +
                " is open for UDP and TCP; it is tried again for ever. If it is gone for "
                "good: muster force-leave " +
                shell_quote(explanation_.member) + ".");
        if (count_recoveries(changes_, explainer_.now_ns - hour) >= flapping_threshold)
            return add_sentence(
                "What to do: it comes and goes: look at the load and the network of its host "
                "(muster doctor there).");
        if (!is_advised)
            add_sentence("What to do: nothing.");
    }

    BytesView member_;
    std::vector<Change> changes_;
    const LiveStatus& live_;
    const Explainer& explainer_;
    Explanation explanation_;
};

}  // namespace

std::optional<Explanation> explain(BytesView member, std::span<const Change> changes,
                                   const LiveStatus& live, const Explainer& explainer) {
    return ExplanationBuilder(member, changes, live, explainer)();
}

std::size_t count_recoveries(std::span<const Change> changes, std::int64_t after_ns) {
    return static_cast<std::size_t>(std::count_if(
        changes.begin(), changes.end(),
        [&](const Change& change) { return is_recovery(change) && change.wall_ns >= after_ns; }));
}

std::string timestamp_text(std::int64_t wall_ns) {
    using std::chrono::floor;
    const std::chrono::sys_time<std::chrono::nanoseconds> at{std::chrono::nanoseconds(wall_ns)};
    const auto date = floor<std::chrono::days>(at);
    const std::chrono::year_month_day calendar{date};
    const auto seconds = floor<std::chrono::seconds>(at - date).count();
    char text[64];
    std::snprintf(text, sizeof text, "%04d-%02u-%02u %02d:%02d:%02d UTC",
                  static_cast<int>(calendar.year()), static_cast<unsigned>(calendar.month()),
                  static_cast<unsigned>(calendar.day()), static_cast<int>(seconds / 3600),
                  static_cast<int>(seconds / 60 % 60), static_cast<int>(seconds % 60));
    return text;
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
