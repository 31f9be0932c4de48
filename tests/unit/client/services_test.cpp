// Services in the C++ client, against a fake agent.
#include <poll.h>

#include <future>

#include "agent/client/muster/client.h"
#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace std::chrono_literals;

namespace {

// Returns true once the fake agent has received exactly these calls.
bool service_calls_become(cli::Agent& agent, const std::vector<std::string>& expected) {
    for (int attempt = 0; attempt < 3000; ++attempt) {
        const auto equal = std::make_shared<std::promise<bool>>();
        agent.later(
            [&, equal] { equal->set_value(*agent.backend.fake_services.calls == expected); });
        if (equal->get_future().get())
            return true;
        ::poll(nullptr, 0, 10);
    }
    return false;
}

}  // namespace

TEST_CASE("client::Agent: lists and picks instances, and throws if a request is rejected") {
    cli::Agent agent;
    agent.backend.add("a", "10.0.0.3:7946", {{"svc.web", "80/up/2"}, {"zone", "a"}});
    agent.backend.add("b", "[fd00::4]:7946", {{"svc.web.x", "81/up"}, {"svc.db", "5432/down"}});
    agent.start();
    client::Agent local({.socket = agent.config.path, .patience = client::forever});
    const std::vector<client::Instance> all = local.services();
    REQUIRE(all.size() == 3);
    CHECK(all[0].reason == "down");
    CHECK(all[1].weight == 2);
    CHECK(all[1].tags.at("zone") == "a");
    CHECK(all[2].id == "x");
    CHECK(all[2].endpoint() == "[fd00::4]:81");
    CHECK(local.pick("web", {.key = "k", .count = 5}).size() == 2);
    CHECK(local.pick("web", {.tags = {{"zone", "a"}}}).at(0).endpoint() == "10.0.0.3:80");
    CHECK(local.pick("db").empty());
    CHECK(local.services_with("web").size() == 2);
    CHECK(local.services_with("web", {.tags = {"blue"}}).empty());
    CHECK(local.pick_with("web", {.meta = {{"v", "2"}}}).empty());
    CHECK_THROWS_AS(local.pick("web", {.by = "chance"}), client::Error);
    CHECK_THROWS_AS(local.report("job.", true), client::Error);
    local.report("job", false);
    CHECK(service_calls_become(agent, {"fail job"}));
}

TEST_CASE("client::Agent: an agent that has not joined never yields an empty list") {
    cli::Agent agent;
    agent.backend.fake_services.joined = false;
    agent.start();
    client::Agent impatient({.socket = agent.config.path, .patience = 200ms});
    CHECK_THROWS_AS(impatient.services(), client::Error);
    CHECK_THROWS_AS(impatient.pick("web"), client::Error);
}

TEST_CASE("client::Attachment: attaches again after a restart, and detaches when destroyed") {
    cli::Agent agent;
    agent.start();
    {
        const client::Attachment attachment("web", 80, {}, {.socket = agent.config.path});
        CHECK(attachment.trouble().empty());
        agent.later([&] { agent.restart(); });
        CHECK(service_calls_become(agent, {"attach web", "detach web", "attach web"}));
    }
    CHECK(service_calls_become(agent, {"attach web", "detach web", "attach web", "stop web"}));
}

TEST_CASE("client::Agent: data keeps its bytes, spans pages, and is never silently stale") {
    cli::Agent agent;
    agent.backend.fake_data.members.push_back({.member = "b", .stale = true, .data = {{"k", "1"}}});
    agent.start();
    client::Agent local({.socket = agent.config.path, .patience = client::forever});
    for (const std::string& value : {std::string("\0\xff\n", 3), std::string()}) {
        local.set_data("k", value);
        CHECK(local.get_data("k") == value);
    }
    local.delete_data("k");
    CHECK_FALSE(local.get_data("k"));
    CHECK_THROWS_AS(local.get_data("k", "b"), client::Error);
    const std::vector<client::MemberData> all = local.list_data();
    REQUIRE(all.size() == 2);
    CHECK(all[1].stale);
    CHECK(all[1].values.at("k") == "1");
}
