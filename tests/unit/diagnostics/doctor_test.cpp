// Each finding, with its evidence and its remedy.
#include "agent/features/diagnostics/doctor.h"

#include <catch2/catch.hpp>

#include "agent/features/diagnostics/election_findings.h"
#include "agent/features/diagnostics/hook_findings.h"

using namespace muster;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using Catch::Matchers::EndsWith;

namespace {

struct Facts : diagnostics::Facts, diagnostics::ElectionFacts, diagnostics::HookFacts {};

diagnostics::Report report(const Facts& facts) {
    diagnostics::Report out;
    diagnostics::diagnose(static_cast<const diagnostics::Facts&>(facts), out);
    diagnostics::diagnose(static_cast<const diagnostics::ElectionFacts&>(facts), out);
    diagnostics::diagnose(static_cast<const diagnostics::HookFacts&>(facts), out);
    return out;
}

std::vector<api::Finding> diagnose(const Facts& facts) {
    return report(facts).findings;
}

std::vector<std::string> warnings(const Facts& facts) {
    return report(facts).ranked_warnings();
}

Facts healthy() {
    Facts facts;
    facts.advertise = *Endpoint::parse("10.0.0.1:17946", 0);
    facts.bind = *Endpoint::parse("10.0.0.1:7946", 0);
    facts.paths.others = 20;
    facts.paths.responded = 9;
    facts.recent.probes = 300;
    facts.worst_lag = 20ms;
    return facts;
}

// Returns the finding for `facts`, and requires that there is exactly one.
api::Finding only(const Facts& facts) {
    const auto all = diagnose(facts);
    for (const api::Finding& each : all)
        UNSCOPED_INFO(each.finding);
    REQUIRE(all.size() == 1);
    return all.front();
}

}  // namespace

TEST_CASE("diagnose: reports a capped receive buffer after drops or in a large cluster") {
    Facts facts = healthy();
    facts.socket.requested_buffer = 2097152;
    facts.socket.granted_buffer = 212992;
    facts.socket.members = 184;
    CHECK(diagnose(facts).empty());
    CHECK(warnings(facts).empty());

    facts.socket.members = 185;
    CHECK_THAT(only(facts).evidence,
               Contains("208 KiB instead of the 2048 KiB") && Contains("185 members"));
    CHECK_THAT(only(facts).remedy, Contains("net.core.rmem_max=2097152"));

    facts.recent.packets_dropped = 7;
    CHECK_THAT(only(facts).evidence, Contains("dropped 7 incoming packets") && Contains("208 KiB"));
    CHECK_THAT(only(facts).remedy, Contains("net.core.rmem_max=2097152"));
    CHECK(warnings(facts).size() == 1);

    facts.socket.granted_buffer = facts.socket.requested_buffer;
    CHECK_THAT(only(facts).remedy, Contains("floods UDP port 7946") && !Contains("rmem_max"));
}

TEST_CASE("diagnose: repeated send errors are reported with their cause") {
    Facts facts = healthy();
    facts.socket.send_error = "sending to 10.0.0.2:7946 failed: network is unreachable";
    facts.socket.send_advice = "check the route";
    facts.recent.packets_unsent = 2;
    CHECK(diagnose(facts).empty());
    facts.recent.packets_unsent = 3;
    CHECK_THAT(only(facts).evidence, Contains("3 packets") && EndsWith("network is unreachable"));
    CHECK(only(facts).remedy == "check the route");
    facts.socket.has_regained_route = true;
    CHECK(diagnose(facts).empty());
}

TEST_CASE("diagnose: reports nothing for a healthy agent or minor packet loss") {
    CHECK(diagnose(healthy()).empty());
    CHECK(diagnose({}).empty());
    Facts facts = healthy();
    facts.paths.streamed = 4;
    facts.recent.probes_failed = 99;
    facts.recent.refutations = 2;
    facts.recent.stalls = 2;
    facts.worst_lag = 999ms;
    CHECK(diagnose(facts).empty());
}

TEST_CASE("diagnose: suggests a smaller packet budget if large packets are lost") {
    Facts facts = healthy();
    facts.large_packet_loss = {"web-1", 1024, 1400};
    CHECK(only(facts).evidence == "web-1 answered every ping of 1024 bytes and none of 1400");
    CHECK_THAT(only(facts).remedy, Contains("packet_budget = 1200"));
    facts.large_packet_loss->lost_size = 1200;
    CHECK_THAT(only(facts).remedy, Contains("packet_budget = 1024"));
}

TEST_CASE("diagnose: reports why an agent is alone") {
    Facts facts = healthy();
    facts.unreachable_seeds = {"10.0.0.9:7946: connection refused"};
    CHECK_THAT(only(facts).finding, !Contains("alone"));
    facts.alone = true;
    const api::Finding seed = only(facts);
    CHECK_THAT(seed.finding, Contains("alone"));
    CHECK(seed.evidence == "10.0.0.9:7946: connection refused");
    CHECK_THAT(seed.remedy, Contains("its port is open for UDP and TCP"));
    facts.unreachable_seeds.clear();
    facts.left_without_seeds = true;
    CHECK_THAT(only(facts).remedy, Contains("muster join ADDRESS"));
}

TEST_CASE("diagnose: a merge must be requested on the side that has declined it") {
    Facts facts = healthy();
    facts.declined_seeds = {{"10.0.0.9:7946: any text", ErrorCode::SeedDeclined}};
    CHECK_THAT(only(facts).remedy, Contains("muster join here"));
    facts.declined_seeds.front().code = ErrorCode::JoinRefused;
    CHECK_THAT(only(facts).remedy, Contains("muster join on that host"));
}

TEST_CASE("diagnose: a DNS failure does not imply that the agent is alone") {
    Facts facts = healthy();
    facts.unresolved_seeds = {"n2: Host not found"};
    CHECK(only(facts).finding == "a seed's name cannot be resolved");
    CHECK_THAT(only(facts).remedy, Contains("getent hosts"));
    facts.alone = true;
    CHECK_THAT(only(facts).finding, Contains("alone"));
}

TEST_CASE("diagnose: reports an advertised address that belongs to another host") {
    Facts facts = healthy();
    facts.own_seed = "10.0.0.1:7946";
    CHECK(only(facts).finding == "this agent is alone: every seed is its own advertised address");
    CHECK(only(facts).evidence == "10.0.0.1:7946 is not an address of this host");
    CHECK_THAT(only(facts).remedy, Contains("--advertise"));
    facts = healthy();
    facts.members_at_own_address = {"n1"};
    CHECK(only(facts).finding == "n1 and this agent advertise the same address");
    CHECK(only(facts).evidence == "10.0.0.1:17946");
}

TEST_CASE("diagnose: names stale conntrack entries only if UDP fails behind NAT") {
    Facts facts = healthy();
    facts.is_behind_nat = true;
    CHECK(diagnose(facts).empty());
    if (GENERATE(false, true))
        facts.paths.streamed = 5;
    else
        facts.paths.cut = {"n3"};
    CHECK_THAT(only(facts).remedy, Contains("conntrack -D -p udp --dport 17946"));
    CHECK_THAT(only(facts).remedy, Contains("correct `advertise`"));
    facts.is_behind_nat = false;
    CHECK_THAT(only(facts).remedy, !Contains("conntrack"));
}

TEST_CASE("diagnose: an isolated host that lacks its advertised address suspects that first") {
    Facts facts = healthy();
    facts.connectivity = swim::Connectivity::Isolated;
    CHECK(only(facts).remedy.starts_with("check for a network partition"));
    facts.is_behind_nat = true;
    CHECK(only(facts).remedy.starts_with("this host does not have the address"));
}

TEST_CASE("diagnose: reports blocked UDP, a cut pair and a slow link") {
    Facts facts = healthy();
    facts.paths.streamed = 5;
    const api::Finding blocked = only(facts);
    CHECK(blocked.finding == "UDP probes fail, but TCP works");
    CHECK(blocked.evidence == "5 of 9 members answered recent probes only over TCP");
    CHECK_THAT(blocked.remedy, Contains("open UDP port 7946 in both directions"));
    facts.paths.streamed = 1;
    facts.paths.cut = {"n3"};
    CHECK(only(facts).finding == "this agent cannot reach n3 directly");
    facts.paths = {.slow = {"n4"}};
    CHECK(only(facts).finding == "the link to n4 is slow");
    CHECK_THAT(only(facts).remedy, Contains("36 s"));
    facts.paths = {.others = 1, .responded = 1, .streamed = 1};
    CHECK_THAT(only(facts).evidence, Contains("1 of 1 member answered"));
    // If only one of two peers is affected, the problem may be that peer's.
    facts.paths = {.others = 2, .responded = 2, .streamed = 1};
    CHECK(diagnose(facts).empty());
    // Too few peers have been probed to draw a conclusion.
    facts.paths = {.others = 2, .responded = 1, .streamed = 1};
    CHECK(diagnose(facts).empty());
    facts.paths = {.others = 200, .responded = 4, .streamed = 4};
    CHECK(diagnose(facts).empty());
    facts.paths = {.others = 200, .responded = 5, .streamed = 5};
    CHECK_FALSE(diagnose(facts).empty());
}

TEST_CASE("diagnose: reports repeated suspicions, with and without inbound loss") {
    Facts facts = healthy();
    facts.recent.refutations = 3;
    facts.recent.probes_failed = 4;
    const api::Finding unheard = only(facts);
    CHECK(unheard.finding == "other members keep suspecting this agent");
    CHECK(unheard.evidence == "it refuted 3 suspicions recently; 4 of its own 300 probes failed");
    CHECK_THAT(unheard.remedy, Contains("other members can reach 10.0.0.1:17946 over UDP"));
    facts.recent.probes_failed = 200;
    CHECK(only(facts).finding ==
          "other members keep suspecting this agent, and many of its own probes fail");
    facts.recent.probes = facts.recent.probes_failed = 0;
    CHECK(only(facts).finding == "other members keep suspecting this agent");
}

TEST_CASE("diagnose: reports a high rate of failed probes") {
    Facts facts = healthy();
    facts.recent.probes_failed = 100;
    CHECK(only(facts).finding == "many of this agent's probes fail");
    CHECK(only(facts).evidence == "100 of 300 probes failed recently");
    facts.recent.probes = 19;
    facts.recent.probes_failed = 19;
    CHECK(diagnose(facts).empty());  // the sample is too small
}

TEST_CASE("diagnose: reports missed user events") {
    Facts facts = healthy();
    facts.recent.missed_events = 7;
    CHECK(only(facts).evidence ==
          "at least 7 events recently did not arrive before the event buffer overflowed");
    facts.missed_events = 9;
    CHECK_THAT(warnings(facts).at(0), Contains("missed at least 9 user events"));
}

TEST_CASE("doctor: rpc_addr without a token exposes the cluster key") {
    Facts facts = healthy();
    facts.rpc_without_token = *Endpoint::parse("127.0.0.1:7373", 0);
    CHECK(only(facts).evidence == "rpc_addr 127.0.0.1:7373 has no token");
    CHECK_THAT(warnings(facts).at(0), Contains("rpc_auth"));
}

TEST_CASE("diagnose: reports local stalls") {
    Facts facts = healthy();
    facts.recent.stalls = 3;
    CHECK(only(facts).finding == "this agent has stalled");
    CHECK(only(facts).evidence == "3 recent stalls; the worst event loop lag was 20ms");
    facts.recent.stalls = 1;
    facts.worst_lag = 1500ms;
    CHECK(only(facts).evidence == "1 recent stall; the worst event loop lag was 1s500ms");
    CHECK_THAT(only(facts).remedy, Contains("CPUQuota"));
}

TEST_CASE("diagnose: reports a bad health score") {
    Facts facts = healthy();
    facts.health = 2;
    CHECK(only(facts).finding == "this agent's health score is 2 (0 is healthy)");
    CHECK_THAT(only(facts).evidence, Contains("no answer to probes"));
}

TEST_CASE("doctor: reports that this agent is held out, why and by whom") {
    Facts facts = healthy();
    facts.held_out = {cluster::HoldReason::CrashLoop, {"n1", "n2"}, std::chrono::seconds(25)};
    CHECK_THAT(only(facts).finding, Contains("this agent is held out"));
    CHECK_THAT(only(facts).evidence, Contains("crash loop") && Contains("n1, n2"));
    CHECK_THAT(only(facts).remedy, Contains("ends in 25s") && Contains("muster release"));
}

TEST_CASE("diagnose: reports that most members are unreachable") {
    Facts facts = healthy();
    facts.missing_since = "3 of 10 known members reachable since 03:12";
    CHECK(only(facts).finding == "fewer than half of the known members are reachable");
    CHECK(only(facts).evidence == "3 of 10 known members reachable since 03:12");
    CHECK_THAT(only(facts).remedy, Contains("muster force-leave"));
    facts.is_enrolled = true;
    CHECK_THAT(only(facts).remedy, Contains("muster evict") && !Contains("force-leave"));
}

TEST_CASE("diagnose: explains the connectivity before any member has failed") {
    Facts facts = healthy();
    facts.connectivity = swim::Connectivity::Checking;
    CHECK(diagnose(facts).empty());
    facts.connectivity = swim::Connectivity::Isolated;
    CHECK(only(facts).finding == "this agent is isolated");
    facts.connectivity = swim::Connectivity::Minority;
    CHECK(only(facts).finding == "this agent is in a minority");
    CHECK_THAT(only(facts).remedy, Contains("muster reachability"));
    facts.connectivity = swim::Connectivity::Degraded;
    facts.slowdown = 4;
    CHECK_THAT(only(facts).evidence, Contains("4 times more slowly"));
}

TEST_CASE("diagnose: reports decryption failures for each sender") {
    Facts facts = healthy();
    facts.decrypt_failures = {{"10.0.0.7 (n3)", 5}};
    CHECK(only(facts).finding == "packets from 10.0.0.7 (n3) cannot be decrypted");
    CHECK(only(facts).evidence == "5 packets matched no key in this agent's keyring");
    CHECK_THAT(only(facts).remedy, Contains("muster keys status"));
    facts.decrypt_failures.push_back({"10.0.0.8", 1});
    REQUIRE(diagnose(facts).size() == 2);
    CHECK(diagnose(facts)[1].evidence == "1 packet matched no key in this agent's keyring");
}

TEST_CASE("diagnose: reports an advertised address that may be unreachable") {
    Facts facts = healthy();
    facts.advertise_warning = "advertising 127.0.0.1: only this host reaches it";
    CHECK(only(facts).evidence == facts.advertise_warning);
    CHECK_THAT(only(facts).remedy, Contains("--advertise"));
}

TEST_CASE("diagnose: advises a restart if the interface has lost the bind address") {
    Facts facts = healthy();
    facts.bind = *Endpoint::parse("10.0.0.2:7946", 0);
    facts.interface_without_bind = "eth1";
    facts.recent.packets_unsent = 10;
    CHECK(only(facts).finding == "this agent's address is gone");
    CHECK_THAT(only(facts).evidence, Contains("10.0.0.2") && Contains("eth1"));
    CHECK_THAT(only(facts).remedy, Contains("restart musterd"));
}

TEST_CASE("diagnose: reports a second voter set") {
    Facts facts = healthy();
    facts.other_clusters = {"a voter set led by n9 in term 4"};
    CHECK(only(facts).finding == "the members have more than one voter set");
    CHECK(only(facts).evidence == "found a voter set led by n9 in term 4");
    CHECK_THAT(only(facts).remedy, EndsWith("muster leader reset"));
    CHECK_THAT(only(facts).remedy, Contains("each voter and spare"));
}

TEST_CASE("doctor: reports a command that has a standby but does not run on the leader") {
    Facts facts = healthy();
    facts.stranded_commands = {{"web", "n2", "n1"}};
    CHECK(only(facts).finding == "the command web is running nowhere");
    CHECK_THAT(only(facts).remedy, Contains("on n1, or run muster leader transfer n2"));
}

TEST_CASE("diagnose: reports that the voters cannot elect a leader") {
    Facts facts = healthy();
    facts.no_leader = {"03:12", {"n2", "n3"}, 3, "1 of 3 voters reachable"};
    CHECK(only(facts).finding == "no leader can be elected: too many voters are unreachable");
    CHECK(only(facts).evidence ==
          "no election possible since 03:12; 2 of 3 voters unreachable: n2, n3");
    CHECK_THAT(only(facts).remedy, Contains("muster voters recover in docs/maintain.md"));
    facts.no_leader = {"03:12", {}, 0, "not founded yet: 2 of 3 voters are there", true};
    CHECK(only(facts).finding == "there is no leader: the voter set is not bootstrapped");
    CHECK(only(facts).evidence == "not founded yet: 2 of 3 voters are there (since 03:12)");
    facts.no_leader = {"03:12", {"n1"}, 0, "waiting for n1", GENERATE(false, true), true};
    CHECK(only(facts).finding == "there is no leader: no voter of the earlier voter set responds");
    CHECK_THAT(only(facts).remedy,
               Contains("leader reset") && Contains("--prune") && !Contains("recover"));
    CHECK_THAT(only(facts).remedy, Contains("If no voter survives"));
}

TEST_CASE("diagnose: gives the real reason when a reachable majority has no leader") {
    Facts facts = healthy();
    facts.no_leader = {"03:12", {}, 3, "this voter lacks the annex"};
    CHECK(only(facts).finding == "this agent finds no leader");
    CHECK_THAT(only(facts).evidence, Contains("lacks the annex"));
    facts.no_leader = {"03:12", {"n1"}, 3, "none of them can lead (priority 0)"};
    CHECK_THAT(only(facts).finding, EndsWith("no reachable voter may lead"));
}

TEST_CASE("diagnose: reports a hook's backlog only if its settings do not explain it") {
    Facts facts = healthy();
    hooks::Spec& spec = facts.hook_specs.emplace_back();
    hooks::HookStatus& hook = facts.hooks.emplace_back();
    hook.name = "page";
    hook.waiting = hook.running = 1;
    hook.oldest = 10min;
    CHECK(diagnose(facts).empty());
    hook.waiting = 5;
    CHECK(only(facts).finding == "hook page is falling behind");
    spec.batch = 10min;
    CHECK(diagnose(facts).empty());
}

TEST_CASE("diagnose: reports that TCP fails while UDP works") {
    Facts facts = healthy();
    facts.recent.push_pulls = 12;
    facts.recent.push_pulls_failed = 7;
    CHECK(diagnose(facts).empty());
    facts.recent.push_pulls_failed = 8;
    CHECK(only(facts).finding == "push/pull over TCP fails, but probes succeed");
    CHECK(only(facts).evidence == "8 of 12 push/pulls failed recently");
    facts.recent.push_pulls = facts.recent.push_pulls_failed = 3;
    CHECK(diagnose(facts).empty());
}

TEST_CASE("diagnose: reports members in an address family that is not bound") {
    Facts facts = healthy();
    facts.other_family_members = {"n2 at [fd07::1]:7946", "n3 at [fd07::2]:7946"};
    CHECK(only(facts).finding ==
          "members advertise IPv6 addresses, but this agent is bound only to IPv4");
    CHECK(only(facts).evidence == "n2 at [fd07::1]:7946, n3 at [fd07::2]:7946");
    facts.bind = *Endpoint::parse("[fd07::3]:7946", 0);
    CHECK(only(facts).finding ==
          "members advertise IPv4 addresses, but this agent is bound only to IPv6");
}

TEST_CASE("diagnose: a dual-stack agent reports the address family that its host lacks") {
    Facts facts = healthy();
    facts.bind = *Endpoint::parse("[::]:7946", 0);
    facts.advertise = Endpoint::parse("10.0.0.1:7946", 0)->mapped();
    facts.other_family_members = {"n2 at [fd07::1]:7946"};
    facts.recent.packets_unsent = 10;
    facts.socket.send_error_to = *Endpoint::parse("[fd07::1]:7946", 0);
    CHECK(only(facts).finding ==
          "members advertise IPv6 addresses, but this host has no IPv6 address");
    // That does not explain errors for IPv4 members.
    facts.socket.send_error_to = *Endpoint::parse("10.0.0.3:7946", 0);
    CHECK(diagnose(facts).size() == 2);
}

TEST_CASE("diagnose: does not advise replacing a voter without a majority") {
    Facts facts = healthy();
    facts.reduced_quorum = {"03:12", {"n2", "n3"}, 3, 2};
    CHECK_THAT(only(facts).remedy, !Contains("voters replace") && Contains("voters recover"));
}

TEST_CASE("diagnose: reports an unreachable voter") {
    Facts facts = healthy();
    facts.reduced_quorum = {"03:12", {"n3"}, 3, 2};
    CHECK(only(facts).finding == "1 voter is unreachable: one more failure loses the quorum");
    CHECK(only(facts).evidence ==
          "2 of 3 voters reachable, 2 needed; degraded since 03:12; unreachable: n3");
    CHECK_THAT(only(facts).remedy, Contains("muster voters replace"));
    facts.reduced_quorum = {"03:12", {"n3"}, 5, 3};
    CHECK(only(facts).finding == "1 voter is unreachable");
    facts.reduced_quorum = {"03:12", {"n3", "n4"}, 7, 4};
    CHECK(only(facts).finding == "2 voters are unreachable");
}

TEST_CASE("diagnose: reports name conflicts") {
    Facts facts = healthy();
    facts.conflicts = {{"n3", "10.0.0.3:7946", "10.0.0.9:7946", false}};
    CHECK(only(facts).finding == "two hosts use the name n3");
    CHECK(only(facts).evidence == "10.0.0.9:7946 recently claimed the name of 10.0.0.3:7946");
    CHECK_THAT(only(facts).remedy, Contains("two minutes after the old one fails"));
    facts.conflicts[0].own = true;
    CHECK(only(facts).finding == "another host uses this agent's name, n3");
    CHECK_THAT(only(facts).remedy, Contains("rename one") && Contains("was replaced, wait"));
}

TEST_CASE("diagnose: reports that the members list this agent's name at another address") {
    Facts facts = healthy();
    facts.advertise = *Endpoint::parse("10.0.0.9:7946", 0);
    facts.name_holder = *Endpoint::parse("10.0.0.3:7946", 0);
    CHECK(only(facts).finding == "the other members have not accepted this agent");
    CHECK(only(facts).evidence ==
          "they list its name at 10.0.0.3:7946, but it is at 10.0.0.9:7946");
    CHECK_THAT(only(facts).remedy, Contains("was replaced, wait"));
}

TEST_CASE("diagnose: advises a new invitation for a name conflict among invited hosts") {
    Facts facts = healthy();
    facts.is_enrolled = true;
    facts.conflicts = {{"n3", "10.0.0.3:7946", "10.0.0.9:7946", false}};
    CHECK_THAT(only(facts).remedy, Contains("muster invite") && !Contains("--node"));
}

TEST_CASE("diagnose: reports a wall clock step") {
    Facts facts = healthy();
    facts.clock_step = 90s;
    CHECK(only(facts).evidence == "it jumped forward by 1m30s in the last hour");
    facts.clock_step = -2s - 3us;
    CHECK(only(facts).evidence == "it jumped back by 2s in the last hour");
}

TEST_CASE("diagnose: reports write failures") {
    Facts facts = healthy();
    facts.store_error = "cannot write /d/state.db: disk full";
    CHECK(only(facts).finding == "this agent cannot save its state");
    CHECK(only(facts).evidence == facts.store_error);
    facts = healthy();
    facts.journal_error = "cannot write /d/journal.db: disk full";
    CHECK(only(facts).finding == "the history cannot be written");
    facts = healthy();
    facts.vote_error = "cannot write /d/election.state: read-only file system";
    CHECK(only(facts).finding == "this agent does not vote");
    facts = healthy();
    facts.recent.journal_lost = 7;
    CHECK(only(facts).evidence == "7 recent changes could not be written");
    facts = healthy();
    facts.recent.log_dropped = 1;
    CHECK(only(facts).evidence == "1 line dropped recently");
}

TEST_CASE("diagnose: reports a hook that is stopped, has dead letters or missed events") {
    Facts facts = healthy();
    facts.hooks.resize(2);
    facts.hooks[0].name = "fine";
    facts.hooks[0].failed = 3;
    CHECK(diagnose(facts).empty());
    hooks::HookStatus& bad = facts.hooks[1];
    bad.name = "page";
    bad.last_why = "exit status 3";
    bad.waiting = 4;
    SECTION("stopped") {
        bad.breaker = hooks::CircuitBreaker::State::Open;
        CHECK(only(facts).finding == "hook page is stopped because it keeps failing");
        CHECK(only(facts).evidence == "exit status 3; 4 events queued");
    }
    SECTION("dead letters") {
        bad.dead = 1;
        CHECK(only(facts).evidence == "1 event was given up; last error: exit status 3");
        bad.last_why.clear();  // the agent was restarted since
        CHECK(only(facts).evidence == "1 event was given up");
    }
    SECTION("missed events") {
        bad.unreported = 9;
        CHECK(only(facts).finding == "hook page has missed events");
    }
}

TEST_CASE("diagnose: lists likely causes before their symptoms") {
    Facts facts = healthy();
    facts.recent.stalls = 5;
    facts.health = 3;
    facts.missing_since = "1 of 9 known members reachable since 03:12";
    const auto all = diagnose(facts);
    REQUIRE(all.size() == 3);
    CHECK(all[0].finding == "this agent has stalled");
    CHECK_THAT(all[1].finding, Contains("health score"));
    CHECK_THAT(all[2].finding, Contains("fewer than half"));
}

TEST_CASE("warnings: muster info lists its conditions in a fixed order") {
    Facts facts = healthy();
    CHECK(warnings(facts).empty());
    facts.advertise_warning = "<address>";
    facts.decrypt_failures = {{"<member>", 2, true}, {"<other>", 1, false}};
    facts.key_warnings = {"<keys>"};
    facts.health = 71;
    facts.missing_since = "<partition>";
    facts.store_error = "<store>";
    facts.vote_error = "<vote>";
    facts.journal_error = "<journal>";
    facts.journal_lost = 72;
    hooks::HookStatus& hook = facts.hooks.emplace_back();
    hook.breaker = hooks::CircuitBreaker::State::Open;
    hook.last_why = "<breaker>";
    hook.dead = 73;
    facts.log_dropped = 74;
    const std::vector<std::string> expected{"<address>",   "<member>",  "<keys>", "71",
                                            "<partition>", "<store>",   "<vote>", "<journal>",
                                            "72",          "<breaker>", "73",     "74"};
    const std::vector<std::string> all = warnings(facts);
    REQUIRE(all.size() == expected.size());
    for (std::size_t i = 0; i < all.size(); ++i)
        CHECK_THAT(all[i], Contains(expected[i]));
}

TEST_CASE("diagnose: tells an agent that is alone how to end a name conflict") {
    Facts facts = healthy();
    facts.alone = GENERATE(false, true);
    facts.conflicts = {{"n3", "10.0.0.3:7946", "10.0.5.3:7946", false}};
    CHECK(Contains("muster join 10.0.5.3:7946").match(only(facts).remedy) == facts.alone);
    facts.conflicts.clear();
    facts.name_holder = *Endpoint::parse("10.0.0.3:7946", 0);
    CHECK(Contains("restart musterd").match(only(facts).remedy) == facts.alone);
}
