#include "agent/features/hooks/test_invocation.h"

#include <catch2/catch.hpp>
#include <string>

#include "tests/unit/hooks/support.h"

namespace muster::hooks {
namespace {

Invocation test_of_hook_on(const std::string& on) {
    history::MemberSnapshot members;
    members["n1"].endpoint = *Endpoint::parse("10.0.0.1", 7946);
    members["n1"].tags = encoded({{"bmc", "10.9.0.1"}});
    Spec tested = spec("h");
    tested.on = *EventSet::parse(on);
    return make_test_invocation(tested, caller(), members, /*wall_ns=*/0);
}

TEST_CASE("make_test_invocation: an event about a lost member says nothing of a real one") {
    const std::string on = GENERATE("member-leave", "member-failed", "member-reap",
                                    "member-suspect", "conflict", "service-down");
    CAPTURE(on);
    const Invocation invocation = test_of_hook_on(on);
    const auto given = variables(invocation);
    CHECK(given.at("MUSTER_EVENT") == on);
    CHECK(given.at("MUSTER_CAUSE") == "test");
    CHECK(given.at("MUSTER_MEMBER") == "test.invalid");
    CHECK(given.at(on == "conflict" ? "MUSTER_OTHER" : "MUSTER_ADDR") == "192.0.2.1:7946");
    CHECK(invocation.input == "test.invalid\t192.0.2.1\t\t\n");
}

TEST_CASE("make_test_invocation: other events are about this host") {
    const std::string on = GENERATE("member-join", "member-update", "member-cleared", "service-up",
                                    "start", "member-failed,member-join");
    CAPTURE(on);
    CHECK(test_of_hook_on(on).input == "n1\t10.0.0.1\t\tbmc=10.9.0.1\n");
}

}  // namespace
}  // namespace muster::hooks
