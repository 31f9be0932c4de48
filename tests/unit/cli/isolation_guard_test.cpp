#include "agent/api/protocol/isolation_guard.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <sstream>

#include "cli/commands/services/proxy_config.h"

using namespace muster;
using namespace muster::cli;
using namespace std::chrono_literals;

namespace {

api::InstanceInfo instance_on(std::size_t peer) {
    const std::string name = std::to_string(peer);
    return {.service = "web", .member = name, .addr = "10.0.0." + name, .port = 80, .weight = 1};
}

struct GuardedProxy {
    // Shows the guard one view, a second after the last. Returns the numbers of the enabled peers.
    // Each letter is a peer: alive, suspect, failed, held out, down, left or unknown.
    // 'm' is a failed peer whose instance is missing from the list.
    std::string see(std::string_view peers) {
        api::PeerContact contact{.members = {{.name = "proxy", .status = "alive", .self = true}},
                                 .connectivity = connectivity};
        api::IsolationGuard::Instances listed;
        for (std::size_t i = 0; i < peers.size(); ++i) {
            const char state = peers[i];
            api::InstanceInfo instance = instance_on(i + 1);
            instance.suspect = state == 's';
            instance.reason = state == 'f'   ? "failed"
                              : state == 'h' ? "held-out"
                              : state == 'd' ? "down"
                                             : "";
            instance.healthy = instance.reason.empty();
            const char* status = state == 'f' || state == 'h' || state == 'm' ? "failed"
                                 : state == 'l'                               ? "left"
                                                                              : "alive";
            if (state != 'u') {
                contact.members.push_back(
                    {.name = instance.member, .status = status, .suspect = instance.suspect});
            }
            if (state != 'u' && state != 'l' && state != 'm')
                listed.push_back(instance);
        }
        if (!guard.needs_contact(listed))
            contact = {};
        now += 1s;
        std::string enabled;
        for (const api::InstanceInfo& instance : guard.apply(now, listed, contact))
            enabled += instance.healthy ? instance.member : "";
        std::sort(enabled.begin(), enabled.end());
        return enabled;
    }
    std::string see_connected(std::string_view peers) {
        connectivity = swim::Connectivity::Connected;
        return see(peers);
    }

    api::IsolationGuard guard;
    TimePoint now{1h};
    swim::Connectivity connectivity = swim::Connectivity::Connected;
};

}  // namespace

TEST_CASE_METHOD(GuardedProxy,
                 "IsolationGuard: keeps the list while peers fail and return in turn") {
    connectivity = swim::Connectivity::Isolated;
    for (const char* view : {"aaad", "saad", "faad", "fsad", "ffsd", "ffff", "uuuu", "ffff"}) {
        CAPTURE(view);
        CHECK(see(view) == "123");
    }
    now += 1h;
    for (const char* view : {"faff", "haff", "aafd", "fasd", "aaad"}) {
        CAPTURE(view);
        CHECK(see_connected(view) == "123");
    }
    CHECK(guard.kept_members() == 0);
}

TEST_CASE_METHOD(GuardedProxy, "IsolationGuard: drops a crashed member and never restores it") {
    see("aaa");
    SECTION("if the agent is not isolated") {
        using enum swim::Connectivity;
        connectivity = GENERATE(Connected, Degraded, Minority);
        CHECK(see("saa") == "123");
    }
    SECTION("once the agent has checked that it is not isolated") {
        connectivity = swim::Connectivity::Checking;
        see("saa");
        CHECK(see("faa") == "123");
        connectivity = swim::Connectivity::Connected;
    }
    SECTION("without a suspicion") {
        CHECK(see("aaa") == "123");
    }
    CHECK(see("faa") == "23");
    CHECK(see("fff") == "23");
}

TEST_CASE_METHOD(GuardedProxy,
                 "IsolationGuard: drops a member that does not return with the rest") {
    see("saa");
    connectivity = swim::Connectivity::Isolated;
    CHECK(see(GENERATE("fff", "faa")) == "123");
    CHECK(see_connected("faa") == "123");
    now += api::IsolationGuard::return_time;
    CHECK(see_connected("faa") == "23");
}

TEST_CASE_METHOD(GuardedProxy, "IsolationGuard: follows leaves and failed checks at once") {
    see("aaa");
    CHECK(see("fff") == "123");
    CHECK(see("lff") == "23");
    CHECK(see_connected("ldf") == "3");
    CHECK(see("lll").empty());
}

TEST_CASE_METHOD(GuardedProxy, "IsolationGuard: keeps an earlier file's servers only if isolated") {
    guard.assume_healthy(instance_on(1));
    const bool isolated = GENERATE(false, true);
    CHECK(see(isolated ? "ff" : "fa") == (isolated ? "1" : "2"));
}

TEST_CASE_METHOD(GuardedProxy,
                 "IsolationGuard: keeps instances whose documents a restart has lost") {
    see("aaa");
    CHECK(see("fmm") == "123");
    CHECK(see_connected("aam") == "123");
    now += api::IsolationGuard::return_time;
    CHECK(see_connected("aam") == "12");
}

TEST_CASE("enabled_servers: reads both proxy formats") {
    std::vector<api::InstanceInfo> instances{instance_on(1), instance_on(2), instance_on(3)};
    instances[0].healthy = instances[2].healthy = true;
    instances[2].addr = "fd00::3";
    for (const auto render : {nginx_upstream, haproxy_backend}) {
        std::istringstream config(render("web", instances));
        CHECK(enabled_servers(config) == std::set<std::string>{"10.0.0.1:80", "[fd00::3]:80"});
    }
}
