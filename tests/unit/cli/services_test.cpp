// `muster services`, `muster pick` and `muster service`, against a fake agent. The commands that
// keep running are tested in tests/e2e/cases_service_commands.py.
#include "agent/features/services/marks.h"
#include "cli/commands/services/incomplete.h"
#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace muster::cli;
using Catch::Matchers::Contains;

namespace {

void add_web_instances(Agent& agent) {
    agent.backend.add("a\x1b", "10.0.0.3:7946", {{"svc.web", "80/up/2"}, {"zone", "a"}});
    agent.backend.add("b", "[fd00::4]:7946", {{"svc.web.x", "81/up"}, {"svc.db", "5432/down"}});
}

api::InstanceInfo declared_web(const Bytes& check) {
    return {.service = "web",
            .member = "n1",
            .addr = "10.0.0.1",
            .port = 80,
            .weight = 1,
            .reason = services::Health::Down,
            .check = api::CheckInfo{.kind = check, .output = "one\ntwo\n"}};
}

}  // namespace

TEST_CASE("services: lists and filters instances, and escapes member names") {
    Agent agent;
    add_web_instances(agent);
    agent.start();
    CHECK(muster_at(agent, {"services"}).output ==
          "SERVICE  MEMBER  ADDRESS         WEIGHT  STATUS\n"
          "db       b       [fd00::4]:5432  1       down\n"
          "web      a\\x1b   10.0.0.3:80     2       healthy\n"
          "web.x    b       [fd00::4]:81    1       healthy\n");
    CHECK_THAT(muster_at(agent, {"services", "--healthy"}).output, !Contains("db"));
    CHECK(muster_at(agent, {"services", "web", "--tag", "zone=a", "--format", "nginx"}).output ==
          "upstream web {\n    server 10.0.0.3:80 weight=2;\n}\n");
    CHECK(muster_at(agent, {"services", "db", "--format", "nginx-servers"}).output ==
          "    server [fd00::4]:5432 down;\n");
    CHECK(muster_at(agent, {"services", "--format", "nginx-servers"}).status == ExitStatus::Usage);
    const std::string json = muster_at(agent, {"services", "db", "--format", "json"}).output;
    CHECK_THAT(json, Contains(R"("healthy":false,"reason":"down")"));
    CHECK(muster_at(agent, {"--format", "json", "services", "db"}).output == json);
}

TEST_CASE("services: JSON tells a drained instance from one that fails its check") {
    Agent agent;
    const Bytes counter = "1" + services::encode_mark(services::Mark::Drained, {"web", ""});
    agent.backend.add("a", "10.0.0.3:7946",
                      {{"svc.web", "80/down"}, {"svc.db", "5432/down"}, {"muster.svc", counter}});
    agent.start();
    CHECK_THAT(muster_at(agent, {"services", "web", "--json"}).output,
               Contains(R"("reason":"down")") && Contains(R"("drained":true)"));
    CHECK_THAT(muster_at(agent, {"services", "db", "--json"}).output,
               Contains(R"("reason":"down")") && !Contains("drained"));
}

TEST_CASE("services: before the agent has joined, only --local succeeds and no file is written") {
    Agent agent;
    agent.backend.fake_services.joined = false;
    agent.backend.fake_services.local = {declared_web("command")};
    agent.start();
    const std::string file = agent.config.path + ".conf";
    const Outcome write = muster_at(agent, {"services", "web", "--format=nginx", "--write", file});
    CHECK(write.status == ExitStatus::Error);
    CHECK_FALSE(std::filesystem::exists(file));
    CHECK(muster_at(agent, {"pick", "web"}).status == ExitStatus::Error);
    CHECK_THAT(muster_at(agent, {"services", "--local"}).output,
               Contains("down    command  one\\x0atwo\n"));
}

TEST_CASE(
    "services: an incomplete list replaces a file only after loading, with a healthy instance") {
    api::ServicesReply reply{.instances = {declared_web("tcp")}, .loading = true};
    CHECK_FALSE(is_too_incomplete_to_write(reply));
    reply.incomplete = {"n2"};
    reply.instances[0].healthy = true;
    CHECK(is_too_incomplete_to_write(reply));
    reply.loading = false;
    CHECK_FALSE(is_too_incomplete_to_write(reply));
    reply.instances[0].healthy = false;
    CHECK(is_too_incomplete_to_write(reply));
}

TEST_CASE("pick: prints one endpoint per line, and exits 4 if no instance is healthy") {
    Agent agent;
    add_web_instances(agent);
    agent.start();
    CHECK(muster_at(agent, {"pick", "web", "-n", "5"}).output == "10.0.0.3:80\n[fd00::4]:81\n");
    CHECK(muster_at(agent, {"pick", "web", "--key", "k", "--tag", "zone="}).output ==
          "[fd00::4]:81\n");
    CHECK_THAT(muster_at(agent, {"pick", "web", "--tag", "primary"}).errors,
               Contains("use --instance-tag"));
    const Outcome none = muster_at(agent, {"pick", "db"});
    CHECK(none.status == ExitStatus::No);
    CHECK(none.output.empty());
    CHECK(muster_at(agent, {"pick", "db", "--format=json"}).output == "{\"instances\":[]}\n");
}

TEST_CASE("service pass and fail: report to the agent") {
    Agent agent;
    agent.start();
    CHECK(muster_at(agent, {"service", "pass", "job"}).status == ExitStatus::Done);
    CHECK(muster_at(agent, {"service", "fail", "job.a", "--format=json"}).output ==
          "{\"passing\":false}\n");
    CHECK(muster_at(agent, {"service", "fail", "job", "--note", std::string(1025, 'x')}).status ==
          ExitStatus::Usage);
    CHECK(*agent.backend.fake_services.calls == std::vector<std::string>{"pass job", "fail job"});
}

TEST_CASE("service run: does not start a command whose instance contradicts the configuration") {
    Agent agent;
    agent.backend.fake_services.local = {declared_web("attached"), declared_web("tcp")};
    agent.backend.fake_services.local.back().id = "b";
    agent.start();
    const auto errors = [&](const char* instance, const char* option) {
        const Outcome outcome =
            muster_at(agent, {"service", "run", instance, option, "--", "true"});
        CHECK(outcome.status == ExitStatus::Error);
        return outcome.errors;
    };
    CHECK_THAT(errors("db", "--weight=1"),
               Contains("db\" is not declared on this agent: give its port"));
    CHECK_THAT(errors("web", "--port=81"), Contains("web\" is declared with port 80"));
    CHECK_THAT(errors("web", "--weight=2"), Contains("web\" is declared with weight 1"));
    CHECK_THAT(errors("web.b", "--port=80"), Contains("web.b\" has check = \"tcp\""));
}
