#include "agent/features/hooks/event_set.h"

#include <catch2/catch.hpp>

#include "agent/platform/format/filter_warnings.h"

using namespace muster;
using namespace muster::hooks;
using Catch::Matchers::Contains;
using Catch::Matchers::StartsWith;
using history::Kind;

namespace {

EventSet parsed(std::string_view text) {
    const Result<EventSet> interest = EventSet::parse(text);
    INFO(text);
    REQUIRE(interest);
    return *interest;
}

std::string error(std::string_view text) {
    const Result<EventSet> interest = EventSet::parse(text);
    INFO(text);
    REQUIRE_FALSE(interest);
    return interest.error().text;
}

// Returns the names of the kinds that the set matches for any subject.
std::string kinds_of(const EventSet& interest) {
    std::string out;
    for (unsigned kind = 1; kind <= static_cast<unsigned>(history::last_kind); ++kind)
        if (interest.contains(static_cast<Kind>(kind), "x"))
            out += (out.empty() ? "" : " ") + std::string(to_string(static_cast<Kind>(kind)));
    return out + (interest.contains_query("x") ? " query" : "");
}

}  // namespace

TEST_CASE("EventSet: accepts every history kind by name") {
    const auto kind =
        static_cast<Kind>(GENERATE(range(1U, static_cast<unsigned>(history::last_kind) + 1)));
    CAPTURE(to_string(kind));
    CHECK(kinds_of(parsed(to_string(kind))) == to_string(kind));
    CHECK_FALSE(parsed(to_string(kind)).has_queries());
}

TEST_CASE("EventSet: wildcards expand to groups of events") {
    CHECK(kinds_of(parsed("*")) ==
          "member-join member-leave member-failed member-update member-reap user query");
    CHECK(kinds_of(parsed("all")) ==
          "start member-join member-leave member-failed member-update member-reap member-suspect "
          "member-cleared conflict user leader-acquired leader-lost new-leader quorum-lost "
          "quorum-regained ring-changed gap members-missing members-back service-up service-down "
          "lock-acquired lock-released lock-lost lock-kept job-claimed job-skipped service-tags "
          "kv-changed query");
    CHECK(kinds_of(parsed(" member-join ,\tgap")) == "member-join gap");
    CHECK(parsed("*,all") == parsed("all"));
}

TEST_CASE("EventSet: selects user events and queries by name") {
    const EventSet some = parsed("user:deploy,query:load,user:a:b,user:deploy");
    CHECK(some.contains(Kind::UserEvent, "deploy"));
    CHECK(some.contains(Kind::UserEvent, "a:b"));
    CHECK_FALSE(some.contains(Kind::UserEvent, "deploy2"));
    CHECK_FALSE(some.contains(Kind::UserEvent, ""));
    CHECK(some.contains_query("load"));
    CHECK_FALSE(some.contains_query("deploy"));
    CHECK(some.has_queries());
    CHECK_FALSE(parsed("user:x").has_queries());
    // As in Serf.
    CHECK(parsed("user:") == parsed("user"));
    CHECK(parsed("query:x,query") == parsed("query"));
    CHECK(parsed("user:b,user:a") == parsed("user:a,user:b"));
}

TEST_CASE("EventSet: a list element is one filter even if it has commas or spaces") {
    const Result<EventSet> interest = EventSet::parse(std::vector<std::string>{"user:a, b", "gap"});
    REQUIRE(interest);
    CHECK(interest->contains(Kind::UserEvent, "a, b"));
    CHECK_FALSE(interest->contains(Kind::UserEvent, "a"));
    CHECK_FALSE(EventSet::parse(std::vector<std::string>{"a,b"}));
    CHECK_FALSE(EventSet::parse(std::vector<std::string>{"g ap"}));
}

TEST_CASE("EventSet: a common prefix is no reason for a suggestion") {
    for (const char* name :
         {"member-down", "member-dead", "member-up", "member-restart", "member-return"}) {
        CHECK_THAT(error(name), !Contains("did you mean"));
    }
    CHECK_THAT(error("member-fail"), Contains("did you mean 'member-failed'?"));
    CHECK_THAT(error("member-rejoin"), Contains("did you mean 'member-join'?"));
    CHECK_THAT(error("quorum-gained"), Contains("did you mean 'quorum-regained'?"));
    CHECK_THAT(error("member-koin"), Contains("did you mean 'member-join'?"));
}

TEST_CASE("EventSet: an error for an unknown event suggests valid ones") {
    CHECK(error("member-jion") ==
          "unknown event 'member-jion' (did you mean 'member-join'? valid events: *, all, start, "
          "member-join, member-leave, member-failed, member-update, member-reap, member-suspect, "
          "member-cleared, conflict, user, leader-acquired, leader-lost, new-leader, quorum-lost, "
          "quorum-regained, ring-changed, gap, members-missing, members-back, service-up, "
          "service-down, lock-acquired, lock-released, lock-lost, lock-kept, job-claimed, "
          "job-skipped, service-tags, kv-changed, unfenced-leader, host-readmitted, query, "
          "user:NAME or query:NAME)");
    CHECK_THAT(error("bogus"), StartsWith("unknown event 'bogus' (valid events: *, all,"));
    CHECK_THAT(error("member-join,-,gap"), StartsWith("unknown event '-'"));
    CHECK_THAT(error(""), StartsWith("no events given"));
    CHECK_THAT(error("users"), Contains("did you mean 'user'?"));
    CHECK_THAT(error("Member-Jion"), Contains("did you mean 'member-join'?"));
    CHECK_THAT(error("a\x1b\rz"), StartsWith("unknown event 'a\\x1b\\x0dz'"));
    CHECK(EventSet::parse(std::vector<std::string>{}).error().text ==
          "no events given (list event names, or use '*' for Serf's events or 'all' for every "
          "event)");
    std::string many = "gap";
    for (std::size_t i = 1; i < EventSet::max_filters; ++i)
        many += ",gap";
    CHECK(EventSet::parse(many));
    CHECK(error(many + ",gap") ==
          "65 events given, but the limit is 64 (use 'all' for every event)");
}

TEST_CASE("EventSet: accepts a prefix, any letter case and a trailing comma") {
    CHECK(
        *hooks::EventSet::parse("member-*") ==
        *hooks::EventSet::parse("member-join,member-leave,member-failed,member-update,member-reap,"
                                "member-suspect,member-cleared"));
    CHECK(*hooks::EventSet::parse("Member-Join, USER:Deploy,\r\n") ==
          *hooks::EventSet::parse("member-join,user:Deploy"));
    CHECK_FALSE(
        hooks::EventSet::parse("user:Deploy")->contains(history::Kind::UserEvent, "deploy"));
    CHECK_FALSE(hooks::EventSet::parse("node-*"));
}

TEST_CASE("EventSet: only a set that can keep a member list, or has gap, wants a resync") {
    for (const char* const on : {"member-join", "member-update", "ring-changed", "start", "gap",
                                 "*", "all", "member-failed,member-join", "user:deploy,gap"}) {
        CAPTURE(on);
        CHECK(parsed(on).wants_resync());
    }
    for (const char* const on : {"member-leave,member-failed,member-reap", "member-suspect", "user",
                                 "query", "service-*", "leader-*", "member-failed,user:deploy"}) {
        CAPTURE(on);
        CHECK_FALSE(parsed(on).wants_resync());
    }
}

TEST_CASE("EventSet: a name that seems to be a slip gets a warning, but stays selectable") {
    std::vector<std::string> names{" deploy", "deploy|restart", "deploy;restart"};
    for (const history::KindInfo& info : history::all_kinds())
        names.push_back("deploy " + std::string(info.name));
    for (const std::string& name : names) {
        CAPTURE(name);
        CHECK_FALSE(format::event_list_warning("user:" + name).empty());
        const auto events = EventSet::parse("user:" + name);
        REQUIRE(events);
        CHECK(events->contains(Kind::UserEvent, name));
        CHECK_FALSE(events->contains(Kind::UserEvent, "deploy"));
    }
}
