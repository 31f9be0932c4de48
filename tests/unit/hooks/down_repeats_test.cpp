#include "agent/features/hooks/down_repeats.h"

#include <catch2/catch.hpp>

#include "tests/support/sample_cluster.h"

namespace muster::services {
namespace {

// This agent, a, runs a hook. Its only peer, b, offers web.
struct HookedPair : SampleCluster {
    HookedPair() {
        members.push_back({"a", *Endpoint::parse("10.0.0.1", 7946), {}});
        members.push_back({"b", *Endpoint::parse("10.0.0.2", 7946), {sample_offer("web")}});
    }
    void run_hook() {
        history::Change down;
        down.seq = 7;
        down.subject = "b";
        down.payload = "web";
        repeats.on_run("hook", down, *table()->catalog);
    }
    std::size_t repeats_after(Duration time) {
        now += time;
        return repeats.take_due(*table()->catalog, [&](auto&, auto&) { return is_pending; }).size();
    }

    hooks::DownRepeats repeats;
    bool is_pending = false;
};

TEST_CASE_METHOD(HookedPair, "DownRepeats: the end of a reserve repeats the event once") {
    set_status("b", cluster::Status::Left);
    run_hook();
    CHECK(repeats_after(RoutingView::leave_time / 2) == 0);
    is_pending = true;
    CHECK(repeats_after(RoutingView::leave_time) == 0);
    is_pending = false;
    CHECK(repeats_after({}) == 1);
    run_hook();
    CHECK(repeats_after(RoutingView::leave_time) == 0);
    CHECK(repeats.empty());
}

TEST_CASE_METHOD(HookedPair, "DownRepeats: a hook that has read the final list runs only once") {
    const std::string reason = GENERATE("another instance", "quick return", "certain failure");
    CAPTURE(reason);
    if (reason == "another instance")
        member("a").offers.push_back(sample_offer("web"));
    set_status("b", reason == "certain failure" ? cluster::Status::Failed : cluster::Status::Left);
    run_hook();
    if (reason == "quick return")
        set_status("b", cluster::Status::Alive);
    CHECK(repeats_after(2 * RoutingView::leave_time) == 0);
}

TEST_CASE_METHOD(HookedPair,
                 "DownRepeats: each new result of a connection test repeats the event") {
    state.connectivity = swim::Connectivity::Isolated;
    set_status("b", cluster::Status::Failed);
    for (const bool connects : {false, true, false}) {
        run_hook();
        CHECK(repeats_after(std::chrono::minutes(1)) == 0);
        for (const Endpoint& endpoint : view().tick(now, state).tests) {
            view().on_test(
                now, endpoint,
                connects ? services::TestResult::Connected : services::TestResult::Refused);
        }
        CHECK(repeats_after({}) == 1);
    }
}

}  // namespace
}  // namespace muster::services
