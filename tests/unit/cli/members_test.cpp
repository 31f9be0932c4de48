#include "cli/commands/members.h"

#include <algorithm>

#include "agent/frontends/api/protocol/status.h"
#include "tests/unit/api/vectors.h"
#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace muster::cli;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using Catch::Matchers::StartsWith;

namespace {

api::Value parse(const Bytes& object) {
    Result<api::Value> value = api::parse_msgpack(object, {});
    REQUIRE(value);
    return *std::move(value);
}

// A reply captured from a real Serf agent.
api::MembersReply serf_members() {
    return *commands::members.decode_reply(parse(api::captured("members").server.at(1)));
}

api::MemberInfo muster_member() {
    api::MemberInfo member;
    member.name = "n1";
    member.endpoint = *Endpoint::parse("10.0.0.1:7946", 0);
    member.status.text = "alive";
    member.tags = {{"dc", "east"}, {"role", "web"}};
    member.versions = {1, 5, 2, 2, 5, 5};
    member.incarnation = 3;
    member.since_ns = 1769829127120000000;
    member.suspect = false;
    member.self = true;
    return member;
}

}  // namespace

TEST_CASE("members: the table is sorted by name") {
    api::MembersReply reply{.index = 41, .members = {muster_member(), muster_member()}};
    reply.members[0].name = "zz";
    reply.members[0].suspect = true;
    reply.members[0].tags.clear();
    CHECK(members_text(reply, /*detailed=*/false) ==
          "NAME  ADDRESS        STATUS   TAGS\n"
          "n1    10.0.0.1:7946  alive    dc=east,role=web\n"
          "zz    10.0.0.1:7946  suspect\n");
    CHECK(members_text(reply, /*detailed=*/true) ==
          "NAME  ADDRESS        STATUS   SINCE                     INCARNATION  PROTOCOL    TAGS\n"
          "n1    10.0.0.1:7946  alive    2026-01-31T03:12:07.120Z  3            5 (2 to 5)  "
          "dc=east,role=web\n"
          "zz    10.0.0.1:7946  suspect  2026-01-31T03:12:07.120Z  3            5 (2 to 5)\n");
}

TEST_CASE("members: control characters in names and tags are escaped") {
    api::MemberInfo member = muster_member();
    member.name = "a\x1b[2J\nn1  10.0.0.9:1  alive";
    member.tags = {{"k\r", "v\xff"}};
    const std::string text = members_text({.index = 1, .members = {member}}, false);
    CHECK(std::ranges::count(text, '\n') == 2);
    CHECK_THAT(text, Contains("a\\x1b[2J\\x0an1  10.0.0.9:1  alive"));
    CHECK_THAT(text, Contains("k\\x0d=v\\xff"));
}

TEST_CASE("members: a tag value with a comma is quoted") {
    api::MemberInfo member = muster_member();
    member.tags = {{"a", "x,b=\"y\""}, {"c", "z"}};
    CHECK_THAT(members_text({.index = 1, .members = {member}}, false),
               Contains(R"(a="x,b=\"y\"",c=z)"));
}

TEST_CASE("members: the table omits the tags that only agents can interpret") {
    api::MemberInfo member = muster_member();
    member.tags = {{"muster", "1"}, {"muster.svc", "3f"}, {"svc.web", "80/up"}};
    CHECK_THAT(members_text({.index = 1, .members = {member}}, false),
               Contains(" svc.web=80/up\n"));
}

TEST_CASE("members: the JSON has the documented shape") {
    CHECK(api::to_json(api::MembersReply{.index = 41, .members = {muster_member()}}) ==
          "{\"index\":41,\"members\":[{\"name\":\"n1\",\"addr\":\"10.0.0.1\",\"port\":7946,"
          "\"status\":\"alive\",\"tags\":{\"dc\":\"east\",\"role\":\"web\"},\"incarnation\":3,"
          "\"since\":\"2026-01-31T03:12:07.120Z\",\"held_out\":null,\"drained\":false,"
          "\"protocol\":{\"min\":2,\"max\":5,\"version\":5}}]}\n");
    CHECK(api::to_json(api::MembersReply{.index = 0, .members = {}}) ==
          "{\"index\":0,\"members\":[]}\n");
}

TEST_CASE("members: fields that a Serf agent lacks are null") {
    CHECK_THAT(api::to_json(serf_members()),
               StartsWith("{\"index\":null,\"members\":[{\"name\":\"node-a\","
                          "\"addr\":\"127.0.50.1\",\"port\":7946,\"status\":\"alive\","
                          "\"tags\":{\"dc\":\"east\",\"role\":\"web\"},\"incarnation\":null,"
                          "\"since\":null,\"held_out\":null,\"drained\":false,"
                          "\"protocol\":{\"min\":2,\"max\":5,\"version\":5}},"));
    CHECK_THAT(
        members_text(serf_members(), /*detailed=*/true),
        Contains("node-b  127.0.50.2:7946  alive   -      -            5 (2 to 5)  role=db"));
}

TEST_CASE("members: JSON adds base64 for invalid UTF-8") {
    api::MemberInfo member = muster_member();
    member.name = "a\xff";
    member.tags = {{"k", "\xfe"}};
    const std::string json = api::to_json(api::MembersReply{.index = 1, .members = {member}});
    CHECK_THAT(json, Contains("\"name\":\"a\xef\xbf\xbd\",\"name_base64\":\"Yf8=\""));
    CHECK_THAT(json,
               Contains("\"tags\":{\"k\":\"\xef\xbf\xbd\"},\"tags_base64\":{\"aw==\":\"/g==\"}"));
    CHECK(api::parse_json(json, {}));
}

TEST_CASE("replies: a decoding error names the field") {
    const auto json = [](const char* text) { return *api::parse_json(text, {}); };
    CHECK(api::decode<api::ResponseHeader>(json("[]"), "reply").error().text ==
          "reply: expected a map, found a list");
    CHECK(commands::members.decode_reply(json(R"({"Members":7})")).error().text ==
          "members reply: field Members: expected a list, found a number");
    CHECK(commands::members.decode_reply(json(R"({"Members":[{"Name":7}]})")).error().text ==
          "members reply: Members: field Name: expected text, found a number");
    CHECK(commands::join.decode_reply(json(R"({"Num":"x"})")).error().text ==
          "join reply: field Num: expected a whole number of at least 0, found text");
    CHECK(commands::stats.decode_reply(json(R"({"serf":{"members":3}})")).error().text ==
          "stats reply: field serf: expected a map of strings, found a number");
    CHECK(commands::members.decode_reply(json(R"({"Members":[{"Port":99999,"Addr":"x"}]})")));
}

TEST_CASE("members: the agent applies the filters") {
    Agent agent;
    agent.start();
    CHECK(muster_at(agent, {"members"}).output ==
          "NAME  ADDRESS        STATUS  TAGS\n"
          "n1    10.0.0.1:7946  alive   role=web\n"
          "n2    10.0.0.2:7946  alive   role=db\n");
    const Outcome filtered =
        muster_at(agent, {"members", "--tag", "role=d.", "--status", "alive|left"});
    CHECK(filtered.status == ExitStatus::Done);
    CHECK_THAT(filtered.output, Contains("n2"));
    CHECK_THAT(filtered.output, !Contains("n1"));
    // The first regex of a repeated key applies.
    CHECK(muster_at(agent, {"members", "--tag", "role=db", "--tag", "role=web"}).output ==
          filtered.output);
    CHECK_THAT(muster_at(agent, {"members", "--name", "n1", "--format", "json"}).output,
               StartsWith("{\"index\":3,\"members\":[{\"name\":\"n1\","));
}

TEST_CASE("members: an invalid regex fails with the agent's error") {
    Agent agent;
    agent.start();
    const Outcome outcome = muster_at(agent, {"members", "--name", "("});
    CHECK(outcome.status == ExitStatus::Error);
    CHECK(outcome.errors == "muster: the regex for the name, '(', is not valid: missing ): (\n");
    CHECK(outcome.output.empty());
}

TEST_CASE("members: --watch prints the list after each change") {
    Agent agent;
    agent.backend.on_list = [&] {
        agent.later([&] {
            ++agent.backend.table[1].incarnation;
            agent.backend.publish_member(MemberEvent::Kind::Update, agent.backend.table[1]);
        });
    };
    agent.start();
    RecordingTerminal terminal;
    terminal.fails_at = 3;  // standard output is closed
    const std::string path = agent.config.path;
    CHECK(run({"members", "--watch", "--format", "json"}, {.muster_api = path.c_str()}, terminal) ==
          ExitStatus::Error);
    CHECK(std::ranges::count(terminal.output, '\n') == 3);
    CHECK_THAT(terminal.output, Contains("{\"index\":3,"));
    RecordingTerminal screen;
    screen.fails_at = 2;
    screen.interactive = true;
    run({"members", "--watch"}, {.muster_api = path.c_str()}, screen);
    CHECK_THAT(screen.output, StartsWith("\x1b[H\x1b[2JNAME"));
}

TEST_CASE("join: the output lists the seeds that failed") {
    const api::JoinReply some{.joined = 2, .failed = {{{.seed = "h3", .error = "no\nroute"}}}};
    CHECK(join_text(some) == "joined through 2 agents\nfailed to join h3: no\\x0aroute\n");
    CHECK(api::to_json(some) ==
          "{\"joined\":2,\"failed\":[{\"seed\":\"h3\",\"error\":\"no\\nroute\"}]}\n");
    const api::JoinReply of_serf =
        *commands::join.decode_reply(parse(api::captured("join").server.at(1)));
    CHECK(api::to_json(of_serf) == "{\"joined\":2,\"failed\":null}\n");
    CHECK(join_text({.joined = 1, .failed = std::nullopt}) == "joined through 1 agent\n");
}

TEST_CASE("join: fails if no seed is reached") {
    Agent agent;
    agent.backend.join_outcome = {.joined = 2, .failed = {{"h3", "no route to host"}}};
    agent.start();
    const Outcome some = muster_at(agent, {"join", "h1", "h2", "h3", "--format", "json"});
    CHECK(some.status == ExitStatus::Done);
    CHECK(some.output ==
          "{\"joined\":2,\"failed\":[{\"seed\":\"h3\",\"error\":\"no route to host\"}]}\n");
    agent.later([&] { agent.backend.join_outcome = {.joined = 0, .failed = {{"h3", "no"}}}; });
    const Outcome none = muster_at(agent, {"join", "h3", "--format", "json"});
    CHECK(none.status == ExitStatus::Error);
    CHECK(none.output == "{\"joined\":0,\"failed\":[{\"seed\":\"h3\",\"error\":\"no\"}]}\n");
    CHECK(none.errors == "muster: no member was reached: h3: no\n");
    CHECK(muster_at(agent, {"join", "h3"}).output.empty());
}

TEST_CASE("leave, force-leave: report success or the agent's error") {
    Agent agent;
    agent.start();
    CHECK(muster_at(agent, {"force-leave", "n2", "--prune"}).output ==
          "n2 was removed from the member list\n");
    CHECK(muster_at(agent, {"force-leave", "n2"}).output == "n2 was marked as left\n");
    CHECK(muster_at(agent, {"leave", "--format", "json"}).output == "{\"left\":true}\n");
    agent.later([&] { agent.backend.error = "timed out"; });
    const Outcome failed = muster_at(agent, {"force-leave", "n2"});
    CHECK(failed.status == ExitStatus::Error);
    CHECK(failed.errors == "muster: timed out\n");
}

TEST_CASE("release: names the member, or this agent, and reports the agent's error") {
    Agent agent;
    agent.start();
    CHECK(muster_at(agent, {"release", "n2"}).output ==
          "asked all agents to stop holding n2 out\n");
    CHECK(muster_at(agent, {"release", "--format", "json"}).output == "{\"released\":true}\n");
    CHECK(agent.backend.calls == std::vector<std::string>{"release-hold n2", "release-hold n1"});
    agent.later([&] { agent.backend.error = "no member is named x"; });
    CHECK(muster_at(agent, {"release", "x"}).errors == "muster: no member is named x\n");
}

TEST_CASE("tags: the text and the JSON show what the agent reports") {
    CHECK(own_tags_text({.index = 42, .tags = format::TextMap{{"dc", "e"}, {"role", "w\n"}}}) ==
          "tags updated: dc=e,role=w\\x0a\n");
    CHECK(own_tags_text({.index = 42, .tags = format::TextMap()}) == "tags updated: none\n");
    CHECK(own_tags_text({}) == "tags updated\n");
    CHECK(api::to_json(api::TagsReply{.index = 42, .tags = format::TextMap{{"dc", "e"}}}) ==
          "{\"tags\":{\"dc\":\"e\"},\"index\":42}\n");
    CHECK(api::to_json(api::TagsReply{}) == "{\"tags\":null,\"index\":null}\n");
    CHECK(own_tags_text({.tags = format::TextMap{{"dc", "e"}, {"muster", "x"}}}) ==
          "tags updated: dc=e\n");
}

TEST_CASE("tags: set and delete print the resulting tags") {
    Agent agent;
    agent.backend.own_tags = {{"role", "web"}};
    agent.start();
    CHECK(muster_at(agent, {"tags", "set", "dc=east", "role=db=2"}).output ==
          "tags updated: dc=east,role=db=2\n");
    CHECK(muster_at(agent, {"tags", "delete", "dc", "--format", "json"}).output ==
          "{\"tags\":{\"role\":\"db=2\"},\"index\":3}\n");
}

TEST_CASE("rtt: the estimate is in milliseconds") {
    CHECK(rtt_text({"n1", "n2", 640us}) ==
          "estimated round-trip time between n1 and n2: 0.640 ms\n");
    CHECK(api::to_json(RttEstimate{"n1", "n2", 640us}) ==
          "{\"a\":\"n1\",\"b\":\"n2\",\"rtt_ms\":0.64}\n");
}

TEST_CASE("rtt: the second member defaults to the agent") {
    Agent agent;
    cluster::Coordinate here, there;
    here.vec[0] = 0.001;
    there.vec[0] = 0.004;
    agent.backend.member_coordinates = {{"n1", here}, {"n2", there}};
    agent.backend.sections = {{"agent", {{"name", "n1"}}}};
    agent.start();
    CHECK(muster_at(agent, {"rtt", "n1", "n2", "--format", "json"}).output ==
          "{\"a\":\"n1\",\"b\":\"n2\",\"rtt_ms\":3.02}\n");
    CHECK(muster_at(agent, {"rtt", "n2"}).output ==
          "estimated round-trip time between n2 and n1: 3.020 ms\n");
    const Outcome unknown = muster_at(agent, {"rtt", "n9"});
    CHECK(unknown.status == ExitStatus::Error);
    CHECK_THAT(unknown.errors, StartsWith("muster: no network coordinate for n9: "));
}

TEST_CASE("tags: only the JSON shows the tag of the election priority") {
    const api::TagsReply reply{.tags =
                                   format::TextMap{{"muster.priority", "5"}, {"priority", "1"}}};
    CHECK(own_tags_text(reply) == "tags updated: priority=1\n");
    CHECK_THAT(api::to_json(reply), Catch::Contains(R"("muster.priority":"5")"));
}
