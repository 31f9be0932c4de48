#include "agent/features/hooks/filter.h"

#include <catch2/catch.hpp>

#include "agent/core/cluster/tags/tags.h"

using namespace muster;
using namespace muster::hooks;
using history::Change;
using history::Kind;

namespace {

Change change(Kind kind, Bytes subject, const cluster::Tags& tags = {}) {
    Change change;
    change.kind = kind;
    change.subject = std::move(subject);
    if (!tags.empty())
        change.tags = *cluster::encode_tags(tags);
    return change;
}

Spec spec(const char* on) {
    Spec spec;
    spec.name = "h";
    spec.on = *EventSet::parse(on);
    return spec;
}

Filter filter(const Spec& spec) {
    const Result<Filter> compiled = Filter::compile(spec, "self");
    REQUIRE(compiled);
    return *compiled;
}

std::string error(const Spec& spec) {
    const Result<Filter> compiled = Filter::compile(spec, "self");
    REQUIRE_FALSE(compiled);
    return compiled.error().text;
}

}  // namespace

TEST_CASE("Filter: the regex must match the full name") {
    const auto [expression, name, matches] = GENERATE(table<const char*, const char*, bool>({
        {"", "anything", true},
        {"web-.*", "web-1", true},
        {"web", "web-1", false},
        {"web|db", "db", true},
        {"web|db", "db-1", false},
        {"web..", "web\xff\xfe", true},
        {"web.", "web\n", false},
    }));
    CAPTURE(expression, name);
    Spec wanted = spec("all");
    wanted.member = expression;
    CHECK(filter(wanted).matches(change(Kind::MemberFailed, name)) == matches);
    CHECK(filter(wanted).matches(change(Kind::Conflict, name)) == matches);
}

TEST_CASE("Filter: the whose option selects this member, others or both") {
    const auto [whose, of_self, of_others] = GENERATE(table<Spec::Whose, bool, bool>({
        {Spec::Whose::Anybody, true, true},
        {Spec::Whose::Self, true, false},
        {Spec::Whose::Others, false, true},
    }));
    Spec wanted = spec("all");
    wanted.whose = whose;
    for (const Kind kind : {Kind::MemberJoin, Kind::MemberReap, Kind::Conflict}) {
        CHECK(filter(wanted).matches(change(kind, "self")) == of_self);
        CHECK(filter(wanted).matches(change(kind, "n2")) == of_others);
    }
}

TEST_CASE("Filter: member and whose apply to service-tags, which lacks the member's tags") {
    Spec wanted = spec("service-*");
    wanted.member = "self|db-.*";
    wanted.whose = Spec::Whose::Others;
    wanted.tags = {{"role", "db"}};
    CHECK(filter(wanted).matches(change(Kind::ServiceTags, "db-1")));
    CHECK_FALSE(filter(wanted).matches(change(Kind::ServiceTags, "web-1")));
    CHECK_FALSE(filter(wanted).matches(change(Kind::ServiceTags, "self")));
}

TEST_CASE("Filter: a missing tag matches as an empty value") {
    Spec wanted = spec("all");
    wanted.tags = {{"role", "web|db"}};
    CHECK(filter(wanted).matches(change(Kind::MemberJoin, "n", {{"role", "db"}})));
    CHECK_FALSE(filter(wanted).matches(change(Kind::MemberJoin, "n", {{"role", "dbs"}})));
    CHECK_FALSE(filter(wanted).matches(change(Kind::MemberJoin, "n", {{"dc", "web"}})));
    CHECK_FALSE(filter(wanted).matches(change(Kind::MemberJoin, "n")));
    wanted.tags = {{"role", ""}};
    CHECK(filter(wanted).matches(change(Kind::MemberJoin, "n")));
    CHECK_FALSE(filter(wanted).matches(change(Kind::MemberJoin, "n", {{"role", "db"}})));
    wanted.tags = {{"role", "db"}, {"dc", "e.*"}};
    CHECK(filter(wanted).matches(change(Kind::MemberJoin, "n", {{"role", "db"}, {"dc", "east"}})));
    CHECK_FALSE(filter(wanted).matches(change(Kind::MemberJoin, "n", {{"role", "db"}})));
    // A conflict has no tags, so tag filters do not apply.
    CHECK(filter(wanted).matches(change(Kind::Conflict, "n")));
}

TEST_CASE("Filter: member filters do not apply to other events") {
    Spec wanted = spec("all");
    wanted.member = "nobody";
    wanted.whose = Spec::Whose::Others;
    wanted.tags = {{"role", "none"}};
    const Filter compiled = filter(wanted);
    for (const Kind kind : {Kind::Start, Kind::UserEvent, Kind::NewLeader, Kind::QuorumLost,
                            Kind::Ring, Kind::Gap, Kind::MembersMissing, Kind::MembersBack}) {
        CAPTURE(to_string(kind));
        CHECK(compiled.matches(change(kind, kind == Kind::Gap ? "" : "self")));
    }
    CHECK_FALSE(compiled.matches(change(Kind::MemberJoin, "self")));
    CHECK(compiled.matches_query("any"));
}

TEST_CASE("Filter: matches only subscribed events") {
    const Filter compiled = filter(spec("member-failed,user:deploy,query:load"));
    CHECK(compiled.matches(change(Kind::MemberFailed, "n")));
    CHECK_FALSE(compiled.matches(change(Kind::MemberJoin, "n")));
    CHECK(compiled.matches(change(Kind::UserEvent, "deploy")));
    CHECK_FALSE(compiled.matches(change(Kind::UserEvent, "n")));
    CHECK(compiled.matches_query("load"));
    CHECK_FALSE(compiled.matches_query("deploy"));
}

TEST_CASE("Filter: one hook's gap does not match other hooks") {
    const Filter compiled = filter(spec("gap"));
    CHECK(compiled.matches(change(Kind::Gap, "")));
    CHECK(compiled.matches(change(Kind::Gap, "h")));
    CHECK_FALSE(compiled.matches(change(Kind::Gap, "other")));
}

TEST_CASE("Filter: an error for an invalid regex names the key") {
    Spec wanted = spec("*");
    wanted.member = "(";
    CHECK(error(wanted) == "member: the regex for the name, '(', is not valid: missing ): (");
    wanted.member = std::string(1025, 'a');
    CHECK(error(wanted) == "member: the regex for the name has 1025 bytes, the limit is 1024");
    wanted.member = "((a{100}){100}){100}";
    CHECK_THAT(error(wanted), Catch::Matchers::StartsWith("member: the regex for the name, "));
    wanted.member = "";
    wanted.tags = {{"ro\x1b", "*"}};
    CHECK(error(wanted) ==
          "tags: the regex for tag 'ro\\x1b', '*', is not valid: no argument for repetition "
          "operator: *");
    wanted.tags.clear();
    for (int i = 0; i < 17; ++i)
        wanted.tags["t" + std::to_string(i)] = "x";
    CHECK(error(wanted) == "tags: 17 regexes given, but the limit is 16");
}

TEST_CASE("Filter: a pathological regex does not cause backtracking") {
    Spec wanted = spec("*");
    wanted.member = "(a*)*b";
    CHECK_FALSE(filter(wanted).matches(change(Kind::MemberJoin, Bytes(100'000, 'a'))));
}

TEST_CASE("Filter: a Serf event handler gets only the internal events that it names") {
    const auto receives = [](const char* on, bool is_serf, const char* event) {
        Spec handler = spec(on);
        handler.on_text = on;
        handler.serf = is_serf;
        return filter(handler).matches(change(Kind::UserEvent, event));
    };
    CHECK_FALSE(receives("user", true, "muster:new-leader"));
    CHECK_FALSE(receives("*", true, "muster:new-leader"));
    CHECK(receives("user", true, "deploy"));
    CHECK(receives("user:muster:new-leader", true, "muster:new-leader"));
    CHECK(receives("*,user:muster:new-leader", true, "muster:new-leader"));
    CHECK(receives("user", false, "muster:new-leader"));
}

TEST_CASE("Filter: warns only if no single member matches all member filters") {
    history::MemberSnapshot members;
    members["self"].tags = *cluster::encode_tags({{"role", "web"}});
    members["db-1"].state = history::MemberState::Failed;
    Spec hook = spec("member-failed");
    const auto warning = [&] { return unmatched_filter_warning(hook, filter(hook), members); };
    CHECK(warning().empty());
    hook.member = "db-.*";
    CHECK(warning().empty());
    hook.tags = {{"role", "web|db"}};
    CHECK_THAT(warning(), Catch::Contains("the hook's `member` and `tags`,"));
    hook.member.clear();
    CHECK(warning().empty());
    hook.whose = Spec::Whose::Others;
    CHECK_THAT(warning(), Catch::Contains("the hook's `tags` and `whose`,"));
}
