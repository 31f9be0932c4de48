#include "agent/frontends/api/server/event_filter.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace muster::api;
using Kind = MemberEvent::Kind;

namespace {

// Returns the initials of the member events that match, or "?" if the filter is invalid.
std::string passing(std::string_view type, bool extended) {
    const auto filter = EventFilter::parse(type, extended);
    if (!filter)
        return "?";
    std::string passed;
    for (const auto& [kind, initial] :
         {std::pair(Kind::Join, 'J'), std::pair(Kind::Leave, 'L'), std::pair(Kind::Failed, 'F'),
          std::pair(Kind::Update, 'U'), std::pair(Kind::Reap, 'R'), std::pair(Kind::Suspect, 'S'),
          std::pair(Kind::Cleared, 'C')}) {
        MemberEvent event{};
        event.kind = kind;
        if (filter->matches(event))
            passed += initial;
    }
    return passed;
}

}  // namespace

TEST_CASE("EventFilter: only extended clients may select muster's member events") {
    const auto [type, serf, extended] = GENERATE(table<const char*, const char*, const char*>({
        {"", "JLFUR", "JLFURSC"},
        {"*", "JLFUR", "JLFURSC"},
        {"member-join", "J", "J"},
        {"member-join,member-failed", "JF", "JF"},
        {"member-leave,member-update,member-reap", "LUR", "LUR"},
        {"member-suspect", "?", "S"},
        {"member-cleared,member-suspect", "?", "SC"},
        {"user", "", ""},
        {"user:deploy,query,query:load,member-join", "J", "J"},
        {"member-join,*", "JLFUR", "JLFURSC"},
        {"bogus", "?", "?"},
        {"member-join,bogus", "?", "?"},
        {"member-join,", "?", "?"},
        {",", "?", "?"},
        {" member-join", "?", "?"},
        {"member-join:x", "?", "?"},
        {"users", "?", "?"},
        {"queryload", "?", "?"},
        {"Member-Join", "?", "?"},
    }));
    CAPTURE(type);
    CHECK(passing(type, /*extended=*/false) == serf);
    CHECK(passing(type, /*extended=*/true) == extended);
}

TEST_CASE("EventFilter: user events and queries match by name or all at once") {
    const auto [type, user_events, queries] = GENERATE(table<const char*, bool, bool>({
        {"*", true, true},
        {"user", true, false},
        {"query", false, true},
        {"user:deploy", true, false},
        {"user:deploy2", false, false},
        {"user:x,user:deploy,query:y", true, false},
        {"query:deploy", false, true},
        {"user:", true, false},
        {"member-join", false, false},
    }));
    CAPTURE(type);
    const auto filter = EventFilter::parse(type, /*extended=*/false);
    REQUIRE(filter);
    cluster::IncomingEvent event{};
    cluster::IncomingQuery query{};
    event.name = query.name = "deploy";
    CHECK(filter->matches(event) == user_events);
    CHECK(filter->matches(query) == queries);
}

TEST_CASE("EventFilter: the size of a filter is limited") {
    const std::string longest = "user:" + std::string(EventFilter::max_size - 5, 'x');
    CHECK(EventFilter::parse(longest, /*extended=*/true));
    CHECK_FALSE(EventFilter::parse(longest + "x", /*extended=*/true));
}

TEST_CASE("EventFilter: only extended clients may select reachability events") {
    const auto [type, serf, missing, back] = GENERATE(table<const char*, bool, bool, bool>({
        {"*", true, true, true},
        {"", true, true, true},
        {"members-missing", false, true, false},
        {"members-back", false, false, true},
        {"members-back,members-missing", false, true, true},
        {"member-join", true, false, false},
        {"user", true, false, false},
    }));
    CAPTURE(type);
    const auto filter = EventFilter::parse(type, /*extended=*/true);
    REQUIRE(filter);
    CHECK(filter->matches(events::Reachability{1, 3}) == missing);
    CHECK(filter->matches(events::Reachability{2, 3}) == back);
    const auto serf_filter = EventFilter::parse(type, /*extended=*/false);
    REQUIRE(serf_filter.has_value() == serf);
    if (serf_filter) {
        CHECK_FALSE(serf_filter->matches(events::Reachability{1, 3}));
        CHECK_FALSE(serf_filter->matches(events::Reachability{2, 3}));
    }
}

TEST_CASE("EventFilter: ring changes must be named, and journal-only kinds are rejected") {
    CHECK(EventFilter::parse("ring-changed", /*extended=*/true)->matches(events::RingChange{}));
    CHECK_FALSE(EventFilter::parse("*", /*extended=*/true)->matches(events::RingChange{}));
    CHECK_FALSE(EventFilter::parse("ring-changed", /*extended=*/false));
    for (const char* type : {"start", "conflict", "gap"})
        CHECK_FALSE(EventFilter::parse(type, /*extended=*/true));
}
