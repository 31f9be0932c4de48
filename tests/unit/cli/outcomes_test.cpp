// Commands report what really happened, and do not disturb others while they wait.
#include <algorithm>

#include "cli/commands/wait.h"
#include "tests/unit/cli/agent.h"

namespace muster::cli {
namespace {

using Catch::Matchers::Contains;

TEST_CASE("wait: finds a change that no event reports, by polling or at the deadline") {
    Agent agent;
    agent.backend.on_list = [&, first = true]() mutable {
        if (!std::exchange(first, false))
            return;
        agent.later([&] {
            agent.backend.table[1].status = cluster::Status::Failed;
            ++agent.backend.view_index;  // or the server would reply from its cache
        });
    };
    agent.start();
    const char* const timeout = GENERATE("--timeout=1h", "--timeout=400ms");
    CHECK(muster_at(agent, {"wait", "--member", "n2=failed", timeout}).status == ExitStatus::Done);
}

TEST_CASE("wait: a voter that has left is not reachable, whatever the election last saw") {
    api::LeaderReply election;
    election.voters = {{"n1", "", true}};
    api::MembersReply list;
    api::MemberInfo& member = list.members.emplace_back();
    member.name = "n1";
    const WaitConditions wanted{.voters = 1};
    member.status.text = "alive";
    CHECK(wanted.unmet(list, election).empty());
    member.status.text = GENERATE("leaving", "left");
    CHECK(wanted.unmet(list, election) == "voter n1 is not reachable");
}

TEST_CASE("wait: subscribes to events, but not as a client that may answer queries") {
    Agent agent;
    bool is_subscribed = false;
    bool may_answer = false;
    agent.backend.on_list = [&] {
        for (const events::Subscriber* const subscriber : agent.backend.subscribers) {
            is_subscribed = true;
            may_answer = may_answer || subscriber->may_answer("load");
        }
    };
    agent.start();
    CHECK(muster_at(agent, {"wait", "--members=1", "--timeout=1h"}).status == ExitStatus::Done);
    CHECK(is_subscribed);
    CHECK_FALSE(may_answer);
}

TEST_CASE("leave --for-good: warns only if its host is still a voter") {
    Agent agent;
    const auto [name, option, warns] = GENERATE(table<const char*, const char*, bool>({
        {"n1", "--for-good", true},
        {"n4", "--for-good", false},
        {"n1", "--format=text", false},
    }));
    agent.backend.sections["agent"]["name"] = name;
    agent.backend.leader_view.mode = election::Mode::Quorum;
    agent.backend.leader_view.voters = {{"n1", true}, {"n2", true}, {"n3", true}};
    agent.start();
    const Outcome outcome = muster_at(agent, {"leave", option});
    CHECK(outcome.status == ExitStatus::Done);
    CHECK(outcome.output == "left the cluster; the agent is exiting\n");
    if (warns)
        CHECK_THAT(outcome.errors, Contains("n1 is still a voter") && Contains("wait --voters 3"));
    else
        CHECK(outcome.errors.empty());
}

TEST_CASE("members: a repeated --tag key warns, and its first regex applies") {
    Agent agent;
    agent.start();
    const Outcome once = muster_at(agent, {"members", "--tag", "role=web"});
    const Outcome twice = muster_at(agent, {"members", "--tag", "role=web", "--tag", "role=db"});
    CHECK(twice.status == ExitStatus::Done);
    CHECK(twice.output == once.output);
    CHECK(twice.errors ==
          "muster: warning: --tag: 'role=db' is ignored, because its key is repeated (to select "
          "both, write --tag 'role=web|db')\n");
    CHECK_THAT(muster_at(agent, {"members", "--tag", "role=web|db"}).output,
               Contains("n1") && Contains("n2"));
    for (const char* const other : {"role=web", "dc=east"})
        CHECK(muster_at(agent, {"members", "--tag", "role=web", "--tag", other}).errors.empty());
    CHECK_THAT(muster_at(agent, {"members", "--tag", "role=web,dc=east"}).errors,
               Contains("--tag: "));
}

}  // namespace
}  // namespace muster::cli
