// Compares each formula with memberlist's results (tests/vectors/memberlist.json, group formula).
#include "swim/formulas.h"
#include "tests/support/vectors.h"

#include <catch2/catch.hpp>
#include <fstream>
#include <nlohmann/json.hpp>

using namespace muster;
using namespace muster::swim;

namespace {

nlohmann::json cases_of(const std::string& name) {
    std::ifstream file(muster::test::vectors_file("memberlist.json"));
    for (const auto& vector : nlohmann::json::parse(file))
        if (vector["name"] == "formula/" + name)
            return vector["means"]["cases"];
    FAIL("no vector formula/" << name);
    return {};
}

}  // namespace

TEST_CASE("retransmit_limit: matches memberlist") {
    const auto cases = cases_of("retransmit_limit");
    REQUIRE(cases.size() > 10);
    for (const auto& c : cases) {
        INFO(c.dump());
        CHECK(retransmit_limit(c["retransmit_mult"], c["n"]) == c["limit"].get<unsigned>());
    }
}

TEST_CASE("suspicion_timeout: matches memberlist") {
    const auto cases = cases_of("suspicion_timeout");
    REQUIRE(cases.size() > 10);
    for (const auto& c : cases) {
        INFO(c.dump());
        const Duration interval(c["probe_interval_ns"].get<std::int64_t>());
        CHECK(suspicion_timeout(c["suspicion_mult"], c["n"], interval).count() ==
              c["timeout_ns"].get<std::int64_t>());
    }
}

TEST_CASE("suspicion_lifetime: the remaining time matches memberlist") {
    const auto cases = cases_of("remaining_suspicion_time");
    REQUIRE(cases.size() > 10);
    for (const auto& c : cases) {
        INFO(c.dump());
        const Duration lifetime =
            suspicion_lifetime(c["n"], c["k"], Duration(c["min_ns"].get<std::int64_t>()),
                               Duration(c["max_ns"].get<std::int64_t>()));
        const Duration elapsed(c["elapsed_ns"].get<std::int64_t>());
        CHECK((lifetime - elapsed).count() == c["remaining_ns"].get<std::int64_t>());
    }
}

TEST_CASE("push_pull_scale: matches memberlist") {
    const auto cases = cases_of("push_pull_scale");
    REQUIRE(cases.size() > 10);
    for (const auto& c : cases) {
        INFO(c.dump());
        CHECK(push_pull_scale(Duration(c["interval_ns"].get<std::int64_t>()), c["n"]).count() ==
              c["scaled_ns"].get<std::int64_t>());
    }
}
