// Leadership in the C++ client, against a fake agent that grants or refuses it.
#include <algorithm>

#include "agent/client/muster/client.h"
#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace std::chrono_literals;
using cli::Agent;
using client::Leadership;

namespace {

election::Reply granted(std::uint64_t term = 7) {
    election::Reply answer;
    answer.term = term;
    answer.cluster = election::ClusterId{0xabc};
    answer.lease_ms = answer.full_ms = 5000;
    return answer;
}

election::Reply refused() {
    election::Reply answer;
    answer.error = "n2 leads";
    answer.not_leader = true;
    return answer;
}

template <class Request>
std::size_t count(const Agent& agent) {
    return static_cast<std::size_t>(std::ranges::count_if(
        agent.backend.leader_requests,
        [](const election::Request& each) { return std::holds_alternative<Request>(each); }));
}

}  // namespace

TEST_CASE("client::Leadership: waits for the grant, renews it, and resigns when destroyed") {
    Agent agent;
    int asked = 0;
    agent.backend.on_leader_request = [&](const election::Request&) {
        return ++asked < 3 ? refused() : granted();
    };
    agent.start();
    {
        const auto lead = Leadership::wait("backup", 20s, {.socket = agent.config.path});
        REQUIRE(lead);
        CHECK(lead->term() == 7);
        CHECK(lead->cluster() == "0000000000000abc");
        CHECK(lead->left() > 0s);
        CHECK(lead->left() <= 4750ms);  // the lease minus a 5% margin
        CHECK_FALSE(lead->wait_lost(1s));
    }
    // The server has answered the last request, so its state is safe to read.
    REQUIRE(std::holds_alternative<election::Released>(agent.backend.leader_requests.back()));
    CHECK(std::get<election::Released>(agent.backend.leader_requests.back()).resign);
    CHECK(std::get<election::LeaseClaim>(agent.backend.leader_requests.front()).waits);
    CHECK(count<election::LeaseClaim>(agent) > 3);
}

TEST_CASE("client::Leadership: is lost on a refusal, a new term or an agent restart") {
    Agent agent;
    agent.backend.leader_reply = granted();
    agent.start();
    const auto lead = Leadership::wait("backup", 20s, {.socket = agent.config.path});
    REQUIRE(lead);
    const auto loses_it = [&](std::function<void()> what) {
        agent.later(std::move(what));
        CHECK(lead->wait_lost(20s));
        CHECK(lead->left() == 0s);
    };
    SECTION("the renewal is refused") {
        loses_it([&] { agent.backend.leader_reply = refused(); });
    }
    SECTION("the term changes") {
        loses_it([&] { agent.backend.leader_reply = granted(8); });
    }
    SECTION("the agent restarts, so the new connection is a different holder") {
        loses_it([&] { agent.restart(); });
    }
}

TEST_CASE("client::Leadership: returns nothing on timeout, and throws if waiting cannot help") {
    Agent agent;
    agent.backend.leader_reply = refused();
    agent.start();
    const client::Options options{.socket = agent.config.path};
    CHECK_FALSE(Leadership::wait("backup", 0s, options));
    agent.later([&] {
        agent.backend.leader_reply = {};
        agent.backend.leader_reply.error = "there are no voters, so that nothing is promised";
    });
    CHECK_THROWS_WITH(Leadership::wait("backup", 20s, options),
                      "there are no voters, so that nothing is promised");
    CHECK_THROWS_WITH(Leadership::wait("backup", 20s, {.socket = "/nowhere", .patience = 0s}),
                      "no agent answers at /nowhere (is musterd running?)");
}

TEST_CASE("client::Leadership: a zero timeout checks once, and returns if the agent hangs") {
    Agent agent;
    agent.backend.leader_reply = granted();
    agent.start();
    const client::Options options{.socket = agent.config.path, .patience = 60s};
    CHECK(Leadership::wait("backup", 0s, options));
    const cli::Pause pause(agent);
    CHECK_FALSE(Leadership::wait("backup", 0s, options));
    CHECK(pause.end());
}
