#include "agent/consul/stable_view.h"

#include <catch2/catch.hpp>

#include "tests/unit/consul/sample_view.h"

namespace muster::consul {
namespace {

struct ProxyAgent : SampleView {
    // Returns the healthy instances after `delay`, or "not ready".
    std::string shown(Duration delay = StableView::settle_time) {
        now += delay;
        if (!view.update(now, {.instances = instances}, {members}))
            return "not ready";
        std::string text;
        for (const api::InstanceInfo& each : view.instances())
            if (each.healthy)
                text += (text.empty() ? "" : " ") + each.service + "@" + each.member;
        return text;
    }
    void set_peers(const char* status) {
        set_status("b", status);
        set_status("c", status);
    }

    const std::string all = "db@b web@a web@b";
    TimePoint now{};
    StableView view{now};
};

TEST_CASE_METHOD(ProxyAgent, "StableView: waits for first checks, and briefly for descriptions") {
    CHECK(shown({}) == "not ready");
    instances[0].undescribed = true;
    CHECK(shown() == "not ready");
    CHECK(shown(StableView::peer_time) == "web@a web@b");
}

TEST_CASE_METHOD(ProxyAgent, "StableView: an agent that restarts cut off shows no empty list") {
    instances.erase(instances.begin() + 1);
    set_peers("failed");
    CHECK(shown(std::chrono::hours(1)) == "not ready");
    set_peers("alive");
    instances[0].undescribed = true;
    CHECK(shown() == "not ready");
    instances[0].undescribed = false;
    CHECK(shown() == "db@b web@b");
}

TEST_CASE_METHOD(ProxyAgent, "StableView: the only host that returns serves its own instances") {
    set_peers("failed");
    CHECK(shown(StableView::peer_time) == "not ready");
    CHECK(shown(StableView::survivor_time) == "web@a");
}

TEST_CASE_METHOD(ProxyAgent, "StableView: an agent without peers or instances becomes ready") {
    members.resize(1);
    instances.clear();
    CHECK(shown() == "not ready");
    CHECK(shown(StableView::peer_time).empty());
}

TEST_CASE_METHOD(ProxyAgent, "StableView: keeps backends while cut off, but drops a crashed one") {
    CHECK(shown() == all);
    set_peers("failed");
    CHECK(shown(std::chrono::hours(1)) == all);
    CHECK(view.instances().size() == 3);
    set_status("c", "alive");
    CHECK(shown() == all);
    CHECK(shown(api::IsolationGuard::return_time) == "web@a");
}

TEST_CASE_METHOD(ProxyAgent, "StableView: a pair of hosts fails over where it can") {
    set_status("c", "left");
    CHECK(shown() == all);
    set_status("b", "failed");
    CHECK(shown() == "db@b web@a");
}

TEST_CASE_METHOD(ProxyAgent, "StableView: a leaving agent keeps only a service's last instances") {
    instances.push_back(instance("wiki", "a"));
    CHECK(shown() == all + " wiki@a");
    for (const char* const status : {"leaving", "left"}) {
        set_status("a", status);
        CHECK(shown() == "db@b web@b wiki@a");
    }
}

TEST_CASE_METHOD(ProxyAgent, "StableView: no service is emptied when all agents leave together") {
    CHECK(shown() == all);
    const bool self_first = GENERATE(true, false);
    set_status(self_first ? "a" : "b", "left");
    CHECK(shown() == (self_first ? "db@b web@b" : "db@b web@a"));
    set_status(self_first ? "b" : "a", "leaving");
    CHECK(shown() == all);
    CHECK(shown(StableView::leave_time) == all);
}

TEST_CASE_METHOD(ProxyAgent, "StableView: the last instance goes soon after its member's leave") {
    CHECK(shown() == all);
    set_status("b", "left");
    CHECK(shown() == "db@b web@a");
    CHECK(view.keeps_instances());
    CHECK(shown(StableView::leave_time) == "web@a");
    CHECK(shown() == "web@a");
    CHECK(!view.keeps_instances());
}

TEST_CASE_METHOD(ProxyAgent, "StableView: hides an undescribed instance only if it is new") {
    instances[0].instance_tags = {"primary"};
    CHECK(shown() == all);
    instances.push_back(instance("wiki", "b"));
    instances[0].instance_tags.clear();
    instances[0].undescribed = instances[3].undescribed = true;
    CHECK(shown() == all);
    CHECK(view.instances()[0].instance_tags == std::vector<Bytes>{"primary"});
}

}  // namespace
}  // namespace muster::consul
