// Tests the sentences that explain a member's state.
#include "agent/features/history/explain.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <utility>

#include "agent/core/cluster/tags/tags.h"

namespace muster::history {

namespace {

constexpr std::int64_t second = 1'000'000'000;
constexpr std::int64_t minute = 60 * second;
constexpr std::int64_t hour = 60 * minute;
constexpr std::int64_t now = 1'769'829'127 * second;  // 2026-01-31 03:12:07

Endpoint address() {
    return *Endpoint::parse("10.0.0.3:7946", 0);
}

// Returns a change of n3 that happened `ago` nanoseconds before `now`.
Change step(Kind kind, MemberState from, MemberState to, Bytes cause = {}, std::int64_t ago = 0) {
    Change change;
    change.kind = kind;
    change.subject = "n3";
    change.from = from;
    change.to = to;
    change.cause = std::move(cause);
    change.wall_ns = now - ago;
    change.endpoint = address();
    change.incarnation = 4;
    return change;
}

Change joined(std::int64_t ago) {
    return step(Kind::MemberJoin, MemberState::None, MemberState::Alive, "alive", ago);
}

Change suspected(std::int64_t ago, Bytes cause = "probe-failed", Bytes by = "n1") {
    Change change =
        step(Kind::MemberSuspect, MemberState::Alive, MemberState::Suspect, std::move(cause), ago);
    change.by = std::move(by);
    return change;
}

Change cleared(std::int64_t ago) {
    return step(Kind::MemberCleared, MemberState::Suspect, MemberState::Alive, "refuted", ago);
}

Change failed(std::int64_t ago, Bytes by = "n1", std::vector<Bytes> others = {}) {
    Change change =
        step(Kind::MemberFailed, MemberState::Suspect, MemberState::Failed, "timed-out", ago);
    change.by = std::move(by);
    change.others = std::move(others);
    return change;
}

LiveStatus is(MemberState standing) {
    LiveStatus live;
    live.state = standing;
    live.since_ns = now - 5 * second;
    live.incarnation = 4;
    live.endpoint = address();
    return live;
}

std::optional<Explanation> explain_n3(const std::vector<Change>& changes, const LiveStatus& live) {
    return explain("n3", changes, live, {.self = "n1", .now_ns = now});
}

bool has_sentence(const Explanation& explanation, const std::string& sentence) {
    const auto found = std::ranges::find(explanation.sentences, sentence);
    if (found == explanation.sentences.end())
        for (const std::string& each : explanation.sentences)
            UNSCOPED_INFO(each);
    return found != explanation.sentences.end();
}

// Returns the sentence that describes one change.
std::string sentence_for(const Change& change) {
    const auto explanation = explain_n3({change}, {});
    REQUIRE(explanation);
    REQUIRE(explanation->evidence.size() == 1);
    return explanation->sentences.at(1);
}

}  // namespace

TEST_CASE("explain: quotes member names in suggested commands") {
    Change strange = joined(hour);
    strange.subject = "-\x1b'$(id)\n";
    const auto explanation = explain(strange.subject, std::vector{strange}, is(MemberState::Failed),
                                     {.self = "n1", .now_ns = now});
    REQUIRE(explanation);
    CHECK_THAT(explanation->sentences.back(),
               Catch::EndsWith("muster force-leave -- $'-\\x1b\\x27\\x24\\x28id\\x29\\x0a'."));
}

TEST_CASE("explain: traces a failure from its suspicion, with reporter and confirmations") {
    Change first = suspected(20 * second);
    first.health = 2;
    LiveStatus live = is(MemberState::Failed);
    live.since_ns = now - 10 * second;
    const auto explanation =
        explain_n3({joined(hour), first, failed(10 * second, "n1", {"n2", "n5"})}, live);
    REQUIRE(explanation);
    CHECK(explanation->member == "n3");
    CHECK(explanation->status == "failed");
    CHECK(explanation->since_ns == now - 10 * second);
    CHECK(explanation->evidence.size() == 2);
    CHECK(explanation->sentences ==
          std::vector<std::string>{
              ("n3 (10.0.0.3:7946, incarnation 4) has been listed as failed since 2026-01-31 "
               "03:11:57 UTC (10 s ago)."),
              ("2026-01-31 03:11:47 UTC: it was suspected because it did not answer a probe from "
               "this agent (n1) (this agent's health score was 2; 0 is healthy)."),
              ("2026-01-31 03:11:57 UTC: it failed because it did not refute the suspicion in time "
               "(suspected by this agent (n1), confirmed by n2, n5)."),
              ("What to do: check that its host is up, its agent is running, and port 7946 is open "
               "for UDP and TCP. This agent tries to reconnect for at most 30 days after a failure "
               "(cluster.forget_after). If it is gone permanently, run muster force-leave n3.")});
}

TEST_CASE("explain: describes every kind of change") {
    const auto accused = [](Change change, Bytes by) {
        change.by = std::move(by);
        return change;
    };
    using S = MemberState;
    const auto [change, words] = GENERATE_COPY(table<Change, std::string>({
        {joined(0), "it joined at 10.0.0.3:7946."},
        {accused(step(Kind::MemberJoin, S::None, S::Alive, "push-pull"), "n2"),
         "it joined at 10.0.0.3:7946, according to a push/pull with n2."},
        {step(Kind::MemberJoin, S::None, S::Alive, "push-pull"),
         "it joined at 10.0.0.3:7946, according to a push/pull with another member."},
        {step(Kind::MemberJoin, S::Failed, S::Alive, "refuted"),
         "it rejoined at 10.0.0.3:7946 (previous status: failed)."},
        {suspected(0, "accused", "n2"), "it was suspected by n2."},
        {suspected(0, "accused", ""), "it was suspected."},
        {suspected(0, "push-pull", "n2"), "it was suspected, according to a push/pull with n2."},
        {cleared(0), "it refuted the suspicion with incarnation 4."},
        {step(Kind::MemberCleared, S::Suspect, S::Alive, "alive"), "it was no longer suspected."},
        {failed(0, "n2"),
         "it failed because it did not refute the suspicion in time (suspected by n2, not "
         "confirmed)."},
        {accused(step(Kind::MemberFailed, S::Suspect, S::Failed, "declared-dead"), "n2"),
         "n2 declared it failed."},
        {accused(step(Kind::MemberFailed, S::Alive, S::Failed, "push-pull"), "n2"),
         "it failed, according to a push/pull with n2."},
        {step(Kind::MemberFailed, S::Left, S::Failed, "alive"), "it rejoined, but was held out."},
        {step(Kind::MemberLeave, S::Alive, S::Left, "left"), "it left gracefully."},
        {step(Kind::MemberLeave, S::Suspect, S::Left, "timed-out"),
         "it stopped responding while it was leaving, and was marked as left."},
        {step(Kind::MemberLeave, S::Failed, S::Left),
         "it was marked as left after it had failed, by force-leave or by its own leave."},
        {step(Kind::MemberReap, S::Failed, S::None, "reaped"),
         "it was removed from the member list (previous status: failed)."},
        {step(Kind::MemberFailed, S::Alive, S::Failed, "restart"),
         "it was listed as failed after this agent restarted; the cause was not recorded."},
        {step(Kind::MemberReap, S::Left, S::None, "resync"),
         "it was no longer listed after a gap in the history; the cause was not recorded."},
        {step(Kind::MemberUpdate, S::Alive, S::Alive, "updated"),
         "it was updated (address 10.0.0.3:7946)."},
        {step(Kind::Conflict, S::None, S::None, "conflict"),
         "another host at 10.0.0.3:7946 claimed its name."},
    }));
    CHECK(sentence_for(change) == "2026-01-31 03:12:07 UTC: " + words);
}

TEST_CASE("explain: returns nothing for an unknown member") {
    CHECK_FALSE(explain_n3({}, {}));
    // These rows have the same subject, but are not member events.
    std::vector<Change> others(3);
    others[0].kind = Kind::UserEvent;
    others[1].kind = Kind::NewLeader;
    others[2].kind = Kind::Start;
    for (Change& each : others)
        each.subject = "n3";
    CHECK_FALSE(explain_n3(others, {}));
    const auto alive = explain_n3(others, is(MemberState::Alive));
    REQUIRE(alive);
    CHECK(alive->evidence.empty());
}

TEST_CASE("explain: describes a reaped member from its history") {
    const auto explanation = explain_n3(
        {joined(hour),
         step(Kind::MemberLeave, MemberState::Alive, MemberState::Left, "left", 2 * minute),
         step(Kind::MemberReap, MemberState::Left, MemberState::None, "reaped", minute)},
        {});
    REQUIRE(explanation);
    CHECK(explanation->status == "none");
    CHECK(explanation->since_ns == now - minute);
    CHECK(explanation->sentences.front() ==
          "n3 is not in the member list. Its last recorded change was at 2026-01-31 03:11:07 UTC "
          "(60 s ago).");
    CHECK(explanation->evidence.size() == 2);
    CHECK(has_sentence(*explanation,
                       "What to do: nothing. To bring it back, start its agent. If it ran muster "
                       "leave, it may also need muster join."));
}

TEST_CASE("explain: a listed member has the same time as in the member list") {
    LiveStatus live = is(MemberState::Alive);
    CHECK(explain_n3({joined(hour)}, live)->since_ns == live.since_ns);
    CHECK(explain_n3({}, live)->since_ns == live.since_ns);
    CHECK(explain_n3({joined(hour), suspected(minute)}, live)->since_ns == live.since_ns);
    live.leaving = true;
    const auto leaving = explain_n3({joined(hour)}, live);
    CHECK(leaving->since_ns == live.since_ns);
    CHECK(leaving->status == "leaving");
}

TEST_CASE("explain: counts recoveries in the last hour and day") {
    std::vector<Change> changes{joined(30 * hour)};
    for (const std::int64_t ago : {25 * hour, 5 * hour, 50 * minute, 20 * minute, 3 * minute}) {
        changes.push_back(suspected(ago + 10 * second));
        changes.push_back(cleared(ago));
    }
    const auto explanation = explain_n3(changes, is(MemberState::Alive));
    CHECK(has_sentence(
        *explanation,
        "It recovered from a suspicion or failure 3 times in the last hour and 4 times in "
        "the last 24 hours."));
    CHECK(has_sentence(
        *explanation,
        "What to do: check the load and network of its host (muster doctor --member n3). It "
        "is flapping."));
    CHECK(count_recoveries(changes, now - 48 * hour) == 5);
    const auto once = explain_n3({suspected(5 * hour), cleared(4 * hour)}, is(MemberState::Alive));
    CHECK(has_sentence(*once,
                       "It recovered from a suspicion or failure 0 times in the last hour and 1 "
                       "time in the last 24 hours."));
}

TEST_CASE("explain: reports each probe path and detects a blocked UDP port") {
    LiveStatus live = is(MemberState::Alive);
    live.direct_ns = now - 200'000'000;
    live.probe_time = std::chrono::microseconds(410);
    live.distance = std::chrono::microseconds(640);
    const auto direct = explain_n3({joined(hour)}, live);
    CHECK(has_sentence(*direct,
                       "It last answered a probe from this agent 200 ms ago, directly over UDP."));
    CHECK(has_sentence(*direct,
                       "The round-trip time estimated from network coordinates is 0.64 ms."));
    CHECK(has_sentence(*direct, "The last direct probe took 0.41 ms."));
    CHECK(has_sentence(*direct, "What to do: nothing."));
    live.direct_ns = now - 3 * hour;
    live.streamed_ns = now - 2 * second;
    live.distance.reset();
    const auto streamed = explain_n3({joined(hour)}, live);
    CHECK(has_sentence(
        *streamed,
        "It last answered a probe from this agent 2 s ago, over TCP after UDP timed out. "
        "Its last direct UDP answer was 3 h ago."));
    CHECK(has_sentence(*streamed, "The last direct probe took 0.41 ms."));
    CHECK(has_sentence(
        *streamed,
        "What to do: check that UDP port 7946 is open in both directions between the two hosts."));
    live.direct_ns.reset();
    live.relayed_ns = now - second;
    const auto relayed = explain_n3({joined(hour)}, live);
    CHECK(has_sentence(
        *relayed,
        "It last answered a probe from this agent 1 s ago, indirectly or late. No direct "
        "UDP answer is recorded."));
}

TEST_CASE("explain: the advice depends on the member's state") {
    const auto last = [](const LiveStatus& live) {
        return explain_n3({joined(hour)}, live)->sentences.back();
    };
    CHECK(last(is(MemberState::Suspect)) ==
          "What to do: wait. It will either refute the suspicion or be marked as failed.");
    CHECK(last(is(MemberState::Left)) ==
          "What to do: nothing. To bring it back, start its agent. If it ran muster leave, it may "
          "also need muster join.");
    LiveStatus held = is(MemberState::Failed);
    held.held_until_ns = now + minute;
    CHECK(
        last(held) ==
        "What to do: check the load and network of its host (muster doctor --member n3). The hold "
        "ends automatically.");
    CHECK(has_sentence(
        *explain_n3({}, held),
        "It is held out because it failed repeatedly or kept refuting suspicions. It stays "
        "listed as "
        "failed until 2026-01-31 03:13:07 UTC, or longer if it is suspected again."));
    held.held_until_ns = 0;
    CHECK(has_sentence(
        *explain_n3({}, held),
        "It is held out because it failed repeatedly or kept refuting suspicions. It stays "
        "listed as failed until it is no longer suspected and its hold time has passed."));
    LiveStatus sick = is(MemberState::Suspect);
    sick.health = 3;
    CHECK(has_sentence(
        *explain_n3({}, sick),
        "What to do: check this agent first (muster doctor). Its health score is 3 (0 is "
        "healthy), so the problem may be local."));
    LiveStatus locked = is(MemberState::Alive);
    locked.decrypt_failures = 7;
    CHECK(last(locked) ==
          "What to do: compare the keys (muster keys status). 7 packets from its address could not "
          "be decrypted.");
}

TEST_CASE("explain: reports a conflict from the last day despite later changes") {
    const Change old =
        step(Kind::Conflict, MemberState::None, MemberState::None, "conflict", 30 * hour);
    Change fresh = step(Kind::Conflict, MemberState::None, MemberState::None, "conflict", hour);
    fresh.endpoint = *Endpoint::parse("10.0.0.9:7946", 0);
    const std::vector changes{joined(40 * hour), old, fresh, suspected(minute), cleared(second)};
    LiveStatus live = is(MemberState::Alive);
    const auto explanation = explain_n3(changes, live);
    REQUIRE(explanation->evidence.size() == 3);
    CHECK(explanation->evidence[0].wall_ns == fresh.wall_ns);
    CHECK(explanation->sentences.back() == "What to do: nothing.");
    live.has_name_conflict = true;
    CHECK(explain_n3(changes, live)->sentences.back() ==
          "What to do: if two hosts use this name, rename one (musterd --node). If the host moved "
          "or was replaced, wait: the new address is accepted about two minutes after the old one "
          "fails.");
}

TEST_CASE("explain: shows only the latest of the claims that one host repeats") {
    const auto claim = [](const char* address, std::int64_t ago) {
        Change change = step(Kind::Conflict, MemberState::None, MemberState::None, "conflict", ago);
        change.endpoint = *Endpoint::parse(address, 7946);
        return change;
    };
    const Change latest = claim("10.0.0.9", 2 * second);
    const Change other = claim("10.0.0.8", second);
    const auto explanation = explain_n3(
        {joined(hour), claim("10.0.0.9", minute), claim("10.0.0.9", 9 * second), latest, other},
        is(MemberState::Alive));
    REQUIRE(explanation->evidence.size() == 3);
    CHECK(explanation->evidence[1].wall_ns == latest.wall_ns);
    CHECK(explanation->evidence[2].endpoint == other.endpoint);
}

TEST_CASE("explain: advises a new invitation for a name conflict among invited hosts") {
    LiveStatus live = is(MemberState::Alive);
    live.is_enrolled = live.has_name_conflict = true;
    Change claimed = step(Kind::Conflict, MemberState::None, MemberState::None, "conflict", minute);
    claimed.endpoint = *Endpoint::parse("10.0.0.9:7946", 0);
    const std::string advice = explain_n3({joined(hour), claimed}, live)->sentences.back();
    CHECK(advice.contains("muster invite"));
    CHECK(!advice.contains("--node"));
}

TEST_CASE("explain: a replacement reports the conflict over its name only until it is accepted") {
    LiveStatus self = is(MemberState::Alive);
    self.self = true;
    self.name_holder = *Endpoint::parse("10.0.0.9:7946", 0);
    Change claimed = step(Kind::Conflict, MemberState::None, MemberState::None, "conflict", minute);
    claimed.endpoint = *self.name_holder;
    const auto advises_renaming = [&](const std::vector<Change>& changes) {
        return explain_n3(changes, self)->sentences.back().contains("--node");
    };
    // A failed host makes no claim, so the history has no conflict.
    CHECK(explain_n3({joined(hour)}, self)->sentences.at(2) ==
          "The other members have not accepted it, because they list its name at 10.0.0.9:7946.");
    CHECK(advises_renaming({joined(hour)}));
    CHECK(advises_renaming({joined(hour), claimed}));

    self.name_holder.reset();
    CHECK(explain_n3({joined(hour), claimed}, self)->sentences.back() == "What to do: nothing.");
    // The old machine has come back.
    self.has_name_conflict = true;
    CHECK(advises_renaming({joined(hour), claimed}));
}

TEST_CASE("explain: advises evicting an absent host only if it is invited") {
    LiveStatus live = is(GENERATE(MemberState::Failed, MemberState::Left, MemberState::None));
    live.is_enrolled = true;
    CHECK_THAT(explain_n3({joined(hour)}, live)->sentences.back(), !Catch::Contains("evict"));
    live.is_invited = true;
    CHECK_THAT(explain_n3({joined(hour)}, live)->sentences.back(),
               Catch::EndsWith("run muster evict n3.") && !Catch::Contains("at most"));
}

TEST_CASE("explain: does not blame a graceful leave on this agent's health") {
    LiveStatus live = is(MemberState::Left);
    live.health = 1;
    CHECK_THAT(explain_n3({joined(hour)}, live)->sentences.back(),
               Catch::StartsWith("What to do: nothing."));
}

TEST_CASE("explain: shortens a long episode to its first and last changes") {
    std::vector<Change> changes{joined(hour)};
    for (std::int64_t i = 0; i < 40; ++i) {
        changes.push_back(step(Kind::MemberUpdate, MemberState::Alive, MemberState::Alive,
                               "updated", (40 - i) * second));
    }
    const auto explanation = explain_n3(changes, is(MemberState::Alive));
    REQUIRE(explanation->evidence.size() == max_evidence);
    CHECK(explanation->evidence[0].kind == Kind::MemberJoin);
    CHECK(explanation->evidence[1].wall_ns == now - 15 * second);
    CHECK(explanation->evidence.back().wall_ns == now - second);
}

TEST_CASE("explain: omits probes and distance for the local agent") {
    LiveStatus self = is(MemberState::Alive);
    self.self = true;
    self.since_ns = now - hour;
    const auto explanation = explain_n3({joined(hour)}, self);
    CHECK(explanation->sentences.front() ==
          "n3 (this agent, 10.0.0.3:7946, incarnation 4) has been alive since 2026-01-31 02:12:07 "
          "UTC (60 min ago).");
    CHECK(explanation->sentences.back() == "What to do: nothing.");
    CHECK(explanation->sentences.size() == 3);
}

TEST_CASE("explain: a departed member's missing probe record is not reported") {
    const auto state = GENERATE(MemberState::Failed, MemberState::Left);
    const auto explanation = explain_n3({joined(hour)}, is(state));
    for (const std::string& sentence : explanation->sentences)
        CHECK_THAT(sentence, !Catch::Contains("probe"));
    CHECK(has_sentence(*explain_n3({joined(second)}, is(MemberState::Alive)),
                       "This agent has not yet recorded an answer to its own probes."));
}

TEST_CASE("explain: states the configured reconnect limit") {
    LiveStatus live = is(MemberState::Failed);
    live.forget_after = std::chrono::hours(60);
    CHECK_THAT(explain_n3({}, live)->sentences.back(),
               Catch::Contains("for at most 60h after a failure"));
}

TEST_CASE("explain: an update says what changed") {
    Change change = step(Kind::MemberUpdate, MemberState::Alive, MemberState::Alive, "updated");
    change.tags_before = *cluster::encode_tags({{"muster", "1"}});
    change.tags = *cluster::encode_tags({{"muster", "1d"}});
    CHECK(sentence_for(change) == "2026-01-31 03:12:07 UTC: it was drained.");
}

TEST_CASE("explain: recoveries are a lower bound if the history was truncated") {
    std::vector<Change> changes;
    while (changes.size() < max_explained_changes) {
        changes.push_back(suspected(minute));
        changes.push_back(cleared(minute));
    }
    CHECK(has_sentence(
        *explain_n3(changes, is(MemberState::Alive)),
        "It recovered from a suspicion or failure at least 256 times in the last hour and "
        "256 times in the last 24 hours."));
}

TEST_CASE("explain: a conflict over this agent's own name may need a rename or only a wait") {
    Change claim = step(Kind::Conflict, MemberState::None, MemberState::None, "conflict", minute);
    claim.endpoint = *Endpoint::parse("10.0.0.9:7946", 0);
    LiveStatus self = is(MemberState::Alive);
    self.self = self.has_name_conflict = true;
    CHECK_THAT(
        explain_n3({joined(hour), claim}, self)->sentences.back(),
        Catch::Contains("rename one (musterd --node)") && Catch::Contains("was replaced, wait"));
}

TEST_CASE("explain: formats durations with a single unit") {
    const auto [length, text] = GENERATE(table<std::int64_t, const char*>({
        {0, "0 ms"},
        {999'999'999, "999 ms"},
        {119 * second, "119 s"},
        {120 * second, "2 min"},
        {2 * hour, "2 h"},
        {47 * hour, "47 h"},
        {48 * hour, "2 d"},
    }));
    CHECK(duration_text(Duration(length)) == text);
    CHECK(timestamp_text(-1) == "1969-12-31 23:59:59 UTC");
}

}  // namespace muster::history
