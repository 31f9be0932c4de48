#include "cli/commands/wait.h"

#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace muster::cli;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using Catch::Matchers::StartsWith;

namespace {

api::MemberInfo member(const char* name, const char* status, std::optional<bool> suspect = false) {
    api::MemberInfo member;
    member.name = name;
    member.status.text = status;
    member.suspect = suspect;
    return member;
}

const api::MembersReply found{
    .index = 1,
    .members = {member("n1", "alive"), member("n2", "alive", true), member("n3", "failed"),
                member("n4", "alive", std::nullopt)}};

std::string unmet_status(const char* name, const char* status) {
    return WaitConditions{.statuses = {{name, status}}}.unmet(found, {});
}

}  // namespace

TEST_CASE("wait: --members counts suspected members as alive") {
    const auto missing = [](std::uint64_t wanted) {
        return WaitConditions{.members = wanted}.unmet(found, {});
    };
    CHECK(missing(0).empty());
    CHECK(missing(3).empty());
    CHECK(missing(4) == "3 of 4 members are alive");
}

TEST_CASE("wait: --member compares the displayed status") {
    const auto [name, status, missing] = GENERATE(table<const char*, const char*, const char*>({
        {"n1", "alive", ""},
        {"n1", "failed", "n1 is alive, not failed"},
        {"n2", "suspect", ""},
        {"n2", "alive", "n2 is suspect, not alive"},
        {"n3", "failed", ""},
        {"n4", "alive", ""},
        {"n5", "none", ""},
        {"n1", "none", "n1 is alive, not none"},
        {"n5", "alive", "n5 is unknown, not alive"},
        {"n\x1b", "alive", "n\\x1b is unknown, not alive"},
    }));
    CHECK(unmet_status(name, status) == missing);
}

TEST_CASE("wait: every unmet condition is reported") {
    CHECK(WaitConditions{.members = 9, .statuses = {{"n1", "left"}, {"n3", "failed"}}}.unmet(
              found, {}) == "3 of 9 members are alive; n1 is alive, not left");
}

TEST_CASE("wait: --voters needs enough voters, all reachable") {
    api::LeaderReply leader;
    leader.leader = "n1";
    leader.voters = {{"n1", "", true}, {"n2", "", true}, {"n3", "", false}};
    WaitConditions wanted;
    CHECK(wanted.unmet(found, leader).empty());
    wanted.leader = true;
    CHECK(wanted.unmet(found, leader).empty());
    // The disk of n3 was replaced: it is alive but not yet a voter again.
    wanted.voters = 3;
    CHECK(wanted.unmet(found, leader) == "voter n3 is not reachable");
    leader.voters[2].reachable = true;
    CHECK(wanted.unmet(found, leader).empty());
    wanted.voters = 5;
    CHECK(wanted.unmet(found, leader) == "there are 3 of 5 voters");
    leader.leader.reset();
    leader.reason = "an election is under way";
    CHECK(wanted.unmet(found, leader) ==
          "no leader: an election is under way; there are 3 of 5 voters");
}

TEST_CASE("wait: the result is printed as text or JSON") {
    CHECK(wait_text(812'400us, "") == "reached after 812ms\n");
    CHECK(wait_text(10s, "2 of 3 members are alive") ==
          "timed out after 10s: 2 of 3 members are alive\n");
    CHECK(wait_json(812'400us, "") == "{\"reached\":true,\"after_ms\":812}\n");
    CHECK(wait_json(10s, "why") == "{\"reached\":false,\"after_ms\":10000,\"missing\":\"why\"}\n");
}

TEST_CASE("wait: returns at once if the condition holds") {
    Agent agent;
    agent.start();
    const Outcome outcome =
        muster_at(agent, {"wait", "--members", "2", "--timeout", "1h", "--format", "json"});
    CHECK(outcome.status == ExitStatus::Done);
    CHECK_THAT(outcome.output, StartsWith("{\"reached\":true,\"after_ms\":"));
}

TEST_CASE("wait: --service counts the healthy instances that match") {
    Agent agent;
    agent.backend.add("a", "10.0.0.3:7946", {{"svc.web", "80/up"}, {"svc.web.x", "81/up"}});
    agent.backend.add("b", "10.0.0.4:7946", {{"svc.web", "80/down"}, {"svc.db", "5432/up"}});
    agent.start();
    const auto [name, flag, missing] = GENERATE(table<const char*, const char*, std::string>({
        {"web", "--count=2", ""},
        {"web", "--count=3", "web has 2 of 3 healthy instances (b: down)"},
        {"web", "--on=a", ""},
        {"web", "--on=b", "web has 0 of 1 healthy instances on b (b: down)"},
        {"web.x", "--on=a", ""},
        {"web.x", "--count=2", "web.x has 1 of 2 healthy instances"},
        {"mail", "--members=9", "members are alive; mail has 0 of 1 healthy instances"},
    }));
    const Outcome outcome = muster_at(agent, {"wait", "--service", name, flag, "--timeout=0s"});
    CHECK(outcome.status == (missing.empty() ? ExitStatus::Done : ExitStatus::NotReached));
    CHECK_THAT(outcome.output, Contains(missing + "\n"));
}

TEST_CASE("wait: --service waits for the agent to join") {
    Agent agent;
    agent.backend.add("a", "10.0.0.3:7946", {{"svc.web", "80/up"}});
    agent.backend.fake_services.joined = false;
    agent.start();
    const Outcome outcome = muster_at(agent, {"wait", "--service=web", "--timeout=20ms"});
    CHECK(outcome.status == ExitStatus::NotReached);
    CHECK_THAT(outcome.output, Contains("has not joined"));
}

TEST_CASE("wait: an event triggers another check") {
    Agent agent;
    // The change happens after the first check, so only the stream reports it.
    agent.backend.on_list = [&, first = true]() mutable {
        if (!std::exchange(first, false))
            return;
        agent.later([&] {
            agent.backend.table[1].status = cluster::Status::Failed;
            agent.backend.publish_member(MemberEvent::Kind::Failed, agent.backend.table[1]);
        });
    };
    agent.start();
    const Outcome outcome = muster_at(agent, {"wait", "--member", "n2=failed", "--timeout", "1h"});
    CHECK(outcome.status == ExitStatus::Done);
    CHECK_THAT(outcome.output, StartsWith("reached after "));
}

TEST_CASE("wait: fetches the member list again only if its index has changed") {
    Agent agent;
    const bool index_rises = GENERATE(true, false);
    // No event reports this change, as for a member that has stopped leaving.
    agent.backend.on_list = [&, first = true]() mutable {
        if (!std::exchange(first, false))
            return;
        agent.later([&] {
            agent.backend.table[1].status = cluster::Status::Leaving;
            agent.backend.view_index += index_rises ? 1 : 0;
        });
    };
    agent.start();
    const Outcome outcome = muster_at(
        agent, {"wait", "--member=n2=leaving", index_rises ? "--timeout=1h" : "--timeout=600ms"});
    CHECK(outcome.status == (index_rises ? ExitStatus::Done : ExitStatus::NotReached));
}

TEST_CASE("wait: a timeout reports the unmet condition") {
    Agent agent;
    agent.start();
    const Outcome outcome =
        muster_at(agent, {"wait", "--members", "3", "--timeout", "20ms", "--format", "json"});
    CHECK(outcome.status == ExitStatus::NotReached);
    CHECK_THAT(outcome.output, StartsWith("{\"reached\":false,\"after_ms\":"));
    CHECK_THAT(outcome.output, Contains("\"missing\":\"2 of 3 members are alive\"}"));
}

TEST_CASE("wait: constant events do not delay the timeout") {
    Agent agent;
    int checks = 0;
    agent.backend.on_list = [&] {
        if (++checks < 100)
            agent.backend.publish_member(MemberEvent::Kind::Update, agent.backend.table[1]);
    };
    agent.start();
    CHECK(muster_at(agent, {"wait", "--members", "3", "--timeout", "0s"}).status ==
          ExitStatus::NotReached);
    CHECK(checks == 1);
}

TEST_CASE("wait: fails if the agent closes the connection") {
    Agent agent;
    agent.backend.on_list = [&] { agent.later([&] { agent.stop(); }); };
    agent.start();
    const Outcome outcome = muster_at(agent, {"wait", "--members", "9", "--timeout", "1h"});
    CHECK(outcome.status == ExitStatus::Error);
    CHECK(outcome.errors ==
          "muster: the agent at " + agent.config.path + " has closed the connection\n");
}

TEST_CASE("wait: times out if the agent hangs; a Unix socket ignores the token") {
    Agent agent;
    agent.start();
    CHECK(muster_at(agent, {"members", "--rpc-auth", "of another agent"}).status ==
          ExitStatus::Done);
    const Pause pause(agent);
    CHECK(muster_at(agent, {"wait", "--members", "1", "--timeout", "200ms"}).status ==
          ExitStatus::NotReached);
    CHECK(pause.end());
}
