// `muster top` and its poller against a fake agent. tests/e2e/cases_top.py covers the terminal.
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

// Returns the first published model that satisfies `is_wanted`.
template <class Predicate>
std::shared_ptr<const Model> wait_for(Poller& poller, Predicate is_wanted) {
    constexpr int timeout_ms = 20'000;
    for (;;) {
        pollfd ready{.fd = poller.descriptor(), .events = POLLIN, .revents = 0};
        REQUIRE(poll(&ready, 1, timeout_ms) == 1);
        std::shared_ptr<const Model> model = poller.latest();
        if (is_wanted(*model))
            return model;
    }
}

bool is_answered(const Model& model) {
    return model.last_error.empty();
}

}  // namespace

TEST_CASE("top --once: prints one snapshot; other modes need a terminal") {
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

TEST_CASE("Poller: reports a stopped agent and reconnects when it is back") {
    Agent agent;
    agent.start();
    Poller poller(Target{.sockets = {agent.config.path}, .rpc_addr = {}, .rpc_auth = {}}, {});
    const auto before = wait_for(poller, is_answered);
    CHECK(before->members.members.size() == 2);
    CHECK(before->node() == "n1");
    agent.later([&] { agent.stop(); });
    const auto meanwhile = wait_for(poller, [](const Model& model) { return !is_answered(model); });
    CHECK_FALSE(meanwhile->last_error.empty());
    CHECK(meanwhile->members.members.size() == 2);
    CHECK(meanwhile->last_reply_ns >= before->last_reply_ns);
    agent.later([&] { agent.restart(); });
    wait_for(poller, is_answered);
}

TEST_CASE("Poller: fetches the requested explanation, or the reason why there is none") {
    Agent agent;
    agent.backend.live_statuses["n2"].state = history::MemberState::Failed;
    agent.start();
    Poller poller(Target{.sockets = {agent.config.path}, .rpc_addr = {}, .rpc_auth = {}}, {});
    const auto explanation_of = [&](BytesView name) {
        poller.explain(name);
        const auto model =
            wait_for(poller, [&](const Model& each) { return each.explanation.member == name; });
        CHECK(model->last_error.empty());
        return model->explanation;
    };
    const MemberExplanation known = explanation_of("n2");
    CHECK(known.error.empty());
    REQUIRE_FALSE(known.sentences.empty());
    CHECK_THAT(muster_at(agent, {"explain", "n2"}).output, StartsWith(known.sentences[0] + "\n"));
    CHECK_THAT(explanation_of("n9").error, StartsWith("no member 'n9'"));
    CHECK(explanation_of("").sentences.empty());
}

TEST_CASE("Poller: keeps the initial model if the first poll fails") {
    Model first;
    first.last_reply_ns = 7;
    first.members.members.resize(2);
    Poller poller(Target{.sockets = {"/nowhere/muster.sock"}, .rpc_addr = {}, .rpc_auth = {}},
                  first);
    const auto meanwhile = wait_for(poller, [](const Model& model) { return !is_answered(model); });
    CHECK(meanwhile->last_reply_ns == 7);
    CHECK(meanwhile->members.members.size() == 2);
}

TEST_CASE("Poller: stops without waiting for a hung agent") {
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
    {
        Poller poller(target, {});
        poller.explain("n2");
    }
    CHECK_FALSE(answered);
    goes_on = true;
    patient.join();
    CHECK(answered);
}
