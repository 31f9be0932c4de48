// `muster top` against a server of ours: what it asks, and what it does while nobody answers. The
// terminal is tests/e2e/cases_top.py's.
#include <poll.h>

#include <atomic>
#include <thread>

#include "cli/commands/top/poller.h"
#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace muster::cli;
using Catch::Matchers::Contains;
using Catch::Matchers::StartsWith;

namespace {

// The first of what is told for which `is_wanted` holds.
template <class Predicate>
std::shared_ptr<const Model> wait_for(Poller& asker, Predicate is_wanted) {
    constexpr int patience_ms = 20'000;
    for (;;) {
        pollfd news{.fd = asker.descriptor(), .events = POLLIN, .revents = 0};
        REQUIRE(poll(&news, 1, patience_ms) == 1);
        std::shared_ptr<const Model> facts = asker.latest();
        if (is_wanted(*facts))
            return facts;
    }
}

bool is_answered(const Model& facts) {
    return facts.last_error.empty();
}

}  // namespace

TEST_CASE("one picture is what the agent tells") {
    Agent agent;
    agent.start();
    const Outcome once = muster_at(agent, {"top", "--once"});
    CHECK(once.status == ExitStatus::Done);
    CHECK_THAT(once.output, StartsWith("n1 sees 2 members: 2 alive\n") &&
                                Contains("n2        alive") && Contains("role=db\n"));
    const Outcome drawn = muster_at(agent, {"top"});
    CHECK(drawn.status == ExitStatus::Error);
    CHECK_THAT(drawn.errors, Contains("muster top --once"));
    CHECK(muster_at(agent, {"top", "--format", "json"}).status == ExitStatus::Usage);
}

TEST_CASE("an agent that is gone is told of, and followed again once it is back") {
    Agent agent;
    agent.start();
    Poller asker(Target{.sockets = {agent.config.path}, .rpc_addr = {}, .rpc_auth = {}}, {});
    const auto before = wait_for(asker, is_answered);
    CHECK(before->members.members.size() == 2);
    CHECK(before->node() == "n1");
    agent.later([&] { agent.stop(); });
    const auto meanwhile = wait_for(asker, [](const Model& facts) { return !is_answered(facts); });
    CHECK_FALSE(meanwhile->last_error.empty());
    CHECK(meanwhile->members.members.size() == 2);
    CHECK(meanwhile->last_reply_ns >= before->last_reply_ns);
    agent.later([&] { agent.restart(); });
    wait_for(asker, is_answered);
}

TEST_CASE("the first picture stays if the agent is gone before it is asked again") {
    Model first;
    first.last_reply_ns = 7;
    first.members.members.resize(2);
    Poller asker(Target{.sockets = {"/nowhere/muster.sock"}, .rpc_addr = {}, .rpc_auth = {}},
                 first);
    const auto meanwhile = wait_for(asker, [](const Model& facts) { return !is_answered(facts); });
    CHECK(meanwhile->last_reply_ns == 7);
    CHECK(meanwhile->members.members.size() == 2);
}

TEST_CASE("who follows an agent that hangs ends at once, and before one who waits for its answer") {
    Agent agent;
    agent.start();
    const Target target{.sockets = {agent.config.path}, .rpc_addr = {}, .rpc_auth = {}};
    std::atomic<bool> hangs = false;
    std::atomic<bool> goes_on = false;
    agent.later([&] {
        hangs = true;
        while (!goes_on)
            std::this_thread::yield();
    });
    while (!hangs)
        std::this_thread::yield();
    std::atomic<bool> answered = false;
    std::thread patient([&] { answered = static_cast<bool>(Client::connect(target)); });
    { const Poller asker(target, {}); }
    CHECK_FALSE(answered);
    goes_on = true;
    patient.join();
    CHECK(answered);
}
