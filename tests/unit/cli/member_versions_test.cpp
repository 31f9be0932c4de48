// The members' versions in `muster hosts` and `muster doctor --all`.
#include "agent/frontends/api/protocol/status.h"
#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace muster::cli;
using Catch::Matchers::Contains;

namespace {

// Returns the output of `muster doctor --all` for members that run these builds.
std::string doctor_with_builds(const api::VersionReply& first, const api::VersionReply& second) {
    Agent agent;
    agent.backend.fake_remote.answer("n1", first);
    agent.backend.fake_remote.answer("n2", second);
    agent.start();
    return muster_at(agent, {"doctor", "--all"}).output;
}

}  // namespace

TEST_CASE("doctor --all: names the versions only while they differ") {
    const std::string healthy = "no problems found on 2 of 2 members\n";
    const std::string note = healthy + "note: the members run different versions: ";
    CHECK(doctor_with_builds({"1.0.0", "aa"}, {"1.0.0", "aa"}) == healthy);
    CHECK(doctor_with_builds({"1.0.0", "aa"}, {"1.0.0", ""}) == healthy);
    CHECK(doctor_with_builds({"1.1.0", "aa"}, {"1.0.0", "bb"}) ==
          note + "1.0.0 on n2; 1.1.0 on n1\n");
    CHECK(doctor_with_builds({"1.0.0", "aa"}, {"1.0.0", "bb"}) ==
          note + "1.0.0 (aa) on n1; 1.0.0 (bb) on n2\n");
}

TEST_CASE("hosts: a member that lacks the command `version` is old, and one that refuses is not") {
    Agent agent;
    agent.backend.sections["hosts"] = {{"key", "1a2b3c4d"}};
    api::HostsReply& reply = agent.backend.fake_hosts.reply;
    reply = {.enrolled = true, .self = "n1", .key = "1a2b3c4d", .lists = {"list"}};
    for (const char* name : {"n1", "n2", "n3"})
        reply.hosts.push_back({name, hosts::HostState::Current, "alive", "1a2b3c4d", true});
    api::FakeRemote& remote = agent.backend.fake_remote;
    remote.answer("n1", api::VersionReply{"1.0.0", "aa"});
    remote.replies["n2"] = {"n2", true, "only these commands can be forwarded: kv-status, doctor"};
    remote.replies["n3"] = {"n3", true, "it refuses requests from other members"};
    agent.start();
    CHECK(muster_at(agent, {"hosts"}).output ==
          "NAME  STATUS  LIST     KEY       VERSION         NOTE\n"
          "n1    alive   current  1a2b3c4d  1.0.0\n"
          "n2    alive   current  1a2b3c4d  0.7.0 or older\n"
          "n3    alive   current  1a2b3c4d  -\n");
    CHECK_THAT(muster_at(agent, {"hosts", "--json"}).output,
               Contains(R"("versions":{"n1":"1.0.0","n2":"0.7.0 or older"})"));
}
