// `muster leader`, `muster voters` and `muster run`, against a fake agent.
#include <algorithm>
#include <atomic>
#include <thread>

#include "agent/core/election/once.h"
#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace muster::cli;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using Catch::Matchers::EndsWith;
using Catch::Matchers::StartsWith;

namespace {

election::LeaderStatus led_by(const Bytes& name, bool self) {
    election::LeaderStatus view;
    view.mode = election::Mode::Quorum;
    view.fenced = true;
    view.leader = name;
    view.self = self;
    view.address = *Endpoint::parse("10.0.0.1:7946", 7946);
    view.term = 7;
    view.lease_ms = 812;
    view.needed = 2;
    view.reachable = 2;
    view.version = 4;
    view.target = 3;
    view.cluster = election::ClusterId{0xabc};
    view.voters = {{"n1", true, election::VoterId{1}},
                   {"n2", true, election::VoterId{2}},
                   {"n3", false, election::VoterId{3}}};
    return view;
}

election::LeaderStatus no_leader_status() {
    election::LeaderStatus view = led_by("", false);
    view.leader.reset();
    view.address.reset();
    view.term.reset();
    view.lease_ms = 0;
    view.reachable = 1;
    view.reason = "1 of 3 voters reachable";
    return view;
}

}  // namespace

TEST_CASE("leader: shows the leader, and exits 4 if there is none") {
    Agent agent;
    agent.backend.leader_view = led_by("n1", false);
    agent.start();
    const Outcome text = muster_at(agent, {"leader"});
    CHECK(text.status == ExitStatus::Done);
    CHECK(text.output ==
          "n1 is the leader\n"
          "  address  10.0.0.1:7946\n"
          "  mode     quorum, term 7\n"
          "  contact  0 ms ago\n"
          "  voters   n1, n2 reachable; n3 unreachable (2 needed)\n"
          "  cluster  0000000000000abc\n");
    CHECK(muster_at(agent, {"leader", "--format", "json"}).output ==
          R"({"mode":"quorum","fenced":true,"leader":"n1","addr":"10.0.0.1:7946","self":false,)"
          R"("term":7,"lease_ms":812,"needed":2,"reachable":2,"voters":[)"
          R"({"name":"n1","reachable":true},{"name":"n2","reachable":true},)"
          R"({"name":"n3","reachable":false}],"cluster_id":"0000000000000abc","age_ms":0})"
          "\n");
    agent.later([&] { agent.backend.leader_view = no_leader_status(); });
    const Outcome none = muster_at(agent, {"leader"});
    CHECK(none.status == ExitStatus::No);
    CHECK_THAT(none.output, StartsWith("no leader: 1 of 3 voters reachable\n"));
    CHECK_THAT(muster_at(agent, {"leader", "--format", "json"}).output,
               Contains(R"("leader":null,"reason":"1 of 3 voters reachable")"));
}

TEST_CASE("wait: --voters requires reachable voters") {
    Agent agent;
    agent.backend.leader_view = led_by("n1", false);
    agent.start();
    const auto wait = [&](const char* time) {
        return muster_at(agent, {"wait", "--leader", "--voters", "3", "--timeout", time});
    };
    const Outcome late = wait("10ms");
    CHECK(late.status == ExitStatus::NotReached);
    CHECK_THAT(late.output, EndsWith(": voter n3 is not reachable\n"));
    agent.later([&] { agent.backend.leader_view.voters[2].reachable = true; });
    CHECK(wait("20s").status == ExitStatus::Done);
}

TEST_CASE("leader: --am-i succeeds only on the leader") {
    Agent agent;
    agent.backend.leader_view = led_by("n1", true);
    agent.start();
    CHECK(muster_at(agent, {"leader", "--am-i"}).status == ExitStatus::Done);
    agent.later([&] { agent.backend.leader_view = led_by("n2", false); });
    CHECK(muster_at(agent, {"leader", "--am-i"}).status == ExitStatus::No);
    agent.later([&] { agent.backend.leader_view = no_leader_status(); });
    CHECK(muster_at(agent, {"leader", "--am-i"}).status == ExitStatus::No);
}

TEST_CASE("leader: --am-i rejects an unfenced leader, and names the remedy") {
    Agent agent;
    election::LeaderStatus view;
    view.mode = election::Mode::View;
    view.leader = "n1";
    view.self = true;
    agent.backend.leader_view = view;
    agent.start();
    const Outcome refused = muster_at(agent, {"leader", "--am-i"});
    CHECK(refused.status == ExitStatus::Error);
    CHECK_THAT(refused.errors, Contains("--voter --expect N") && Contains("--unfenced"));
    CHECK(muster_at(agent, {"leader", "--am-i", "--unfenced"}).status == ExitStatus::Done);
    CHECK_THAT(muster_at(agent, {"leader"}).output, Contains("view, not fenced"));
}

TEST_CASE("leader: --wait ends when there is a leader or the timeout expires") {
    Agent agent;
    agent.backend.leader_view = no_leader_status();
    agent.start();
    const Outcome late = muster_at(agent, {"leader", "--wait", "--timeout", "10ms"});
    CHECK(late.status == ExitStatus::NotReached);
    // The leader appears at the second request.
    agent.later([&] {
        agent.backend.on_leader_request = [&, asked = 0](const election::Request&) mutable {
            if (++asked == 2)
                agent.backend.leader_view = led_by("n2", false);
            agent.backend.publish(
                election::Event{election::Event::Kind::NewLeader, election::ClusterId{5}, 8, "n2"});
            return election::Reply{};
        };
    });
    CHECK(muster_at(agent, {"leader", "--wait"}).status == ExitStatus::Done);
}

TEST_CASE("leader resign, transfer: end the term, and exit 4 on another host") {
    Agent agent;
    agent.backend.leader_reply.term = 7;
    agent.start();
    CHECK(muster_at(agent, {"leader", "resign", "--hold-off", "5s"}).output ==
          "this host resigned as leader; term 7 has ended\n");
    CHECK(std::get<election::Resign>(agent.backend.leader_requests.back()).hold_off == 5s);
    CHECK(muster_at(agent, {"leader", "transfer", "n2", "--format", "json"}).output ==
          "{\"term\":7}\n");
    CHECK(std::get<election::Resign>(agent.backend.leader_requests.back()).target == "n2");
    agent.later([&] {
        agent.backend.leader_reply.error = "this agent does not lead; n2 leads: ask there";
        agent.backend.leader_reply.not_leader = true;
    });
    const Outcome refused = muster_at(agent, {"leader", "resign"});
    CHECK(refused.status == ExitStatus::No);
    CHECK(refused.errors == "muster: this agent does not lead; n2 leads: ask there\n");
}

TEST_CASE("leader check-token: a token is the newest, stale or unconfirmed") {
    using election::TokenVerdict;
    const auto [verdict, status, json] = GENERATE(table<TokenVerdict, ExitStatus, const char*>(
        {{TokenVerdict::Newest, ExitStatus::Done, "{\"newest\":true,\"term\":8}\n"},
         {TokenVerdict::Old, ExitStatus::No, "{\"newest\":false,\"term\":8}\n"},
         {TokenVerdict::Unknown, ExitStatus::NotReached, "{\"newest\":null,\"term\":8}\n"}}));
    Agent agent;
    agent.backend.leader_reply.verdict = verdict;
    agent.backend.leader_reply.term = 8;
    agent.start();
    const Outcome outcome = muster_at(agent, {"leader", "check-token", "8", "--format", "json"});
    CHECK(outcome.status == status);
    CHECK(outcome.output == json);
    CHECK(std::get<election::CheckToken>(agent.backend.leader_requests.back()).token == 8);
}

TEST_CASE("leader check-token: explains an unconfirmed token") {
    Agent agent;
    agent.backend.leader_reply.verdict = election::TokenVerdict::Unknown;
    agent.backend.leader_reply.term = 8;
    agent.start();
    CHECK(muster_at(agent, {"leader", "check-token", "999"}).output ==
          "token 999 is higher than the newest known term, 8\n");
    CHECK(muster_at(agent, {"leader", "check-token", "8"}).output ==
          "token 8 cannot be checked: no leader confirmed it\n");
}

TEST_CASE("voters: list, replace, target and recover") {
    Agent agent;
    agent.backend.leader_view = led_by("n1", true);
    agent.start();
    CHECK(muster_at(agent, {"voters", "list"}).output ==
          "NAME  ID                REACHABLE  ROLE\n"
          "n1    0000000000000001  yes        leader\n"
          "n2    0000000000000002  yes        voter\n"
          "n3    0000000000000003  no         voter\n");
    CHECK(muster_at(agent, {"voters", "replace", "n3", "n4", "--format", "json"}).output ==
          R"({"version":4,"target":3,"voters":[)"
          R"({"name":"n1","id":"0000000000000001","reachable":true},)"
          R"({"name":"n2","id":"0000000000000002","reachable":true},)"
          R"({"name":"n3","id":"0000000000000003","reachable":false}],"spares":[]})"
          "\n");
    const auto change = [&] {
        for (std::size_t i = agent.backend.leader_requests.size(); i > 0; --i) {
            if (const auto* found =
                    std::get_if<election::ChangeVoters>(&agent.backend.leader_requests[i - 1])) {
                return *found;
            }
        }
        return election::ChangeVoters{};
    };
    CHECK(change().name == "n4");
    CHECK(change().old == "n3");
    muster_at(agent, {"voters", "target", "5"});
    CHECK(change().target == 5);
    CHECK(muster_at(agent, {"voters", "target", "10"}).status == ExitStatus::Usage);
    CHECK(muster_at(agent, {"voters"}).output == muster_at(agent, {"voters", "list"}).output);
    muster_at(agent, {"voters", "recover", "n1", "n2"});
    const auto recovered = std::ranges::find_if(
        agent.backend.leader_requests,
        [](const auto& each) { return std::holds_alternative<election::Recover>(each); });
    REQUIRE(recovered != agent.backend.leader_requests.end());
    CHECK(std::get<election::Recover>(*recovered).names == std::vector<Bytes>{"n1", "n2"});
}

TEST_CASE("leader reset: prints the new id and the waiting time") {
    Agent agent;
    agent.backend.leader_reply.id = election::VoterId{0x2a};
    agent.backend.leader_reply.waits_ms = 820;
    agent.start();
    CHECK(muster_at(agent, {"leader", "reset", "--force", "--format", "json"}).output ==
          "{\"id\":\"000000000000002a\",\"waits_ms\":820}\n");
    CHECK(std::get<election::Reset>(agent.backend.leader_requests.back()).force);
}

TEST_CASE("run: explains why it did not run, except with --no-wait if another host is leader") {
    Agent agent;
    agent.backend.leader_view = led_by("n2", false);
    agent.backend.leader_reply.error = "n2 leads";
    agent.backend.leader_reply.not_leader = true;
    agent.start();
    const std::vector<std::string> waits = {"run", "--as-leader", "--wait", "10ms", "--", "true"};
    const std::vector<std::string> cron = {"run", "--as-leader", "--no-wait", "--", "true"};
    const Outcome late = muster_at(agent, waits);
    CHECK(late.status == ExitStatus::No);
    CHECK(late.errors == "muster: not run: timed out after 10ms: n2 leads\n");
    const Outcome elsewhere = muster_at(agent, cron);
    CHECK(elsewhere.status == ExitStatus::No);
    CHECK(elsewhere.errors.empty());
    agent.later([&] {
        agent.backend.leader_view = no_leader_status();
        agent.backend.leader_reply.error = "nobody leads: 1 of 3 voters reachable";
    });
    const Outcome nowhere = muster_at(agent, cron);
    CHECK(nowhere.status == ExitStatus::No);
    CHECK(nowhere.errors == "muster: not run: nobody leads: 1 of 3 voters reachable\n");
}

TEST_CASE("run: keeps waiting across an agent restart, and reports that once") {
    Agent agent;
    agent.backend.on_leader_request = [&, asked = 0](const election::Request&) mutable {
        if (++asked == 1)
            agent.later([&] { agent.restart(); });
        election::Reply answer;
        answer.error = "n2 leads";
        answer.not_leader = true;
        return answer;
    };
    agent.start();
    const Outcome late =
        muster_at(agent, {"run", "--as-leader", "--wait", "500ms", "--", "/bin/false"});
    CHECK(late.status == ExitStatus::No);
    CHECK_THAT(late.errors,
               Contains("has closed the connection") &&
                   Contains("; retrying\nmuster: not run: timed out after 500ms: n2 leads\n"));
    agent.later([&] { agent.stop(); });
    const Outcome nobody =
        muster_at(agent, {"run", "--as-leader", "--wait", "300ms", "--", "/bin/false"});
    CHECK(nobody.status == ExitStatus::Error);
    CHECK_THAT(nobody.errors, Contains("; retrying\nmuster: no agent answers at "));
    CHECK(std::ranges::count(nobody.errors, '\n') == 2);
}

TEST_CASE("run: reports once that another command holds the name") {
    Agent agent;
    agent.backend.leader_reply.error = "\"job\" is held by another command";
    agent.backend.leader_reply.code = ErrorCode::LeadershipHeld;
    agent.backend.leader_reply.held = true;
    agent.start();
    const Outcome late =
        muster_at(agent, {"run", "--as-leader", "--wait", "300ms", "--name", "job", "--", "true"});
    CHECK(late.status == ExitStatus::No);
    CHECK(late.errors ==
          "muster: \"job\" is held by another command; retrying\n"
          "muster: not run: timed out after 300ms: \"job\" is held by another "
          "command\n");
}

TEST_CASE("run: suggests --name only if the default name is in use") {
    Agent agent;
    agent.backend.leader_reply.error = "\"sh\" is held by another command";
    agent.backend.leader_reply.code = ErrorCode::LeadershipHeld;
    agent.backend.leader_reply.held = true;
    agent.start();
    const Outcome taken = muster_at(agent, {"run", "--as-leader", "--no-wait", "--", "sh", "a.sh"});
    CHECK(taken.errors ==
          "muster: not run: \"sh\" is held by another command (use --name to give this command a "
          "different name)\n");
    // A vanished holder may still act, with the same token that a new name would get.
    agent.later([&] {
        agent.backend.leader_reply.error = "the last holder of \"sh\" vanished";
        agent.backend.leader_reply.code = ErrorCode::Other;
    });
    CHECK(muster_at(agent, {"run", "--as-leader", "--no-wait", "--", "sh", "a.sh"}).errors ==
          "muster: not run: the last holder of \"sh\" vanished\n");
}

TEST_CASE("run: the command runs even if committing its key outlasts the lease") {
    Agent agent;
    agent.backend.on_leader_request = [used = false](const election::Request& wanted) mutable {
        used = used || std::holds_alternative<election::UseOnce>(wanted);
        election::Reply answer;
        answer.term = 7;
        answer.full_ms = 60000;
        answer.lease_ms = used ? 60000 : 1;  // expires before the key is committed
        return answer;
    };
    agent.start();
    const Outcome ran =
        muster_at(agent, {"run", "--as-leader", "--no-wait", "--once", "nightly", "--", "true"});
    CHECK(ran.errors.empty());
    CHECK(ran.status == ExitStatus::Done);
}

TEST_CASE("run: the command does not run if the term changes while its key is committed") {
    Agent agent;
    agent.backend.on_leader_request =
        [term = election::Term{7}](const election::Request& wanted) mutable {
            election::Reply answer;
            answer.term = term;
            answer.full_ms = answer.lease_ms = 60000;
            term += std::holds_alternative<election::UseOnce>(wanted) ? 1U : 0U;
            return answer;
        };
    agent.start();
    const Outcome lost = muster_at(
        agent, {"run", "--as-leader", "--no-wait", "--once", "nightly", "--", "/bin/false"});
    CHECK(lost.status == ExitStatus::No);
    CHECK(lost.errors ==
          "muster: not run (the --once key was used) because this host lost leadership: a new term "
          "has started\n");
}

TEST_CASE("run: --once fails without voters") {
    Agent agent;
    agent.backend.leader_reply.lease_ms = agent.backend.leader_reply.full_ms = 2000;  // and no term
    agent.start();
    const Outcome unfenced =
        muster_at(agent, {"run", "--as-leader", "--unfenced", "--once", "nightly", "--", "true"});
    CHECK(unfenced.status == ExitStatus::Error);
    CHECK_THAT(unfenced.errors, StartsWith("muster: --once needs voters"));
}

TEST_CASE("run: asks again for a key only if --lasts has ended before the leader got to it") {
    const bool is_late = GENERATE(false, true);
    std::atomic<int> claims = 0;
    Agent agent;
    agent.backend.on_leader_request = [&](const election::Request& wanted) {
        election::Reply answer;
        answer.term = 7;
        answer.lease_ms = answer.full_ms = 60000;
        if (std::holds_alternative<election::UseOnce>(wanted) && ++claims == 1) {
            std::this_thread::sleep_for(is_late ? 1100ms : 0ms);
            answer.error = "too late";
            answer.code = ErrorCode::InvalidExpiry;
        }
        return answer;
    };
    agent.start();
    const Outcome outcome =
        muster_at(agent, {"run", "--as-leader", "--no-wait", "--once", "k",
                          is_late ? "--lasts=1ms" : "--lasts=1h", "--", "true"});
    CHECK((outcome.status == ExitStatus::Error) == !is_late);
    CHECK(claims == (is_late ? 2 : 1));
}

TEST_CASE("run: exits 4 for a claimed key, and does not report that its command ran") {
    const bool released_agent = GENERATE(false, true);
    Agent agent;
    agent.backend.on_leader_request = [released_agent](const election::Request& wanted) {
        election::Reply answer;
        answer.term = 7;
        answer.lease_ms = answer.full_ms = 60000;
        if (std::holds_alternative<election::UseOnce>(wanted)) {
            answer.error = released_agent ? "this key has run" : "this key is used";
            answer.key_used = !released_agent;
        }
        return answer;
    };
    agent.start();
    const Outcome again = muster_at(
        agent, {"run", "--as-leader", "--no-wait", "--once", "nightly", "--", "/bin/false"});
    CHECK(again.status == ExitStatus::No);
    CHECK(again.errors ==
          "muster: not run: the --once key was already claimed (whether that run started or "
          "succeeded is not recorded)\n");
}

TEST_CASE("run: exits 1 if the key is refused for any other reason") {
    Agent agent;
    agent.backend.on_leader_request = [](const election::Request& request) {
        election::Reply reply;
        reply.term = 7;
        reply.lease_ms = reply.full_ms = 60000;
        if (std::holds_alternative<election::UseOnce>(request))
            reply.error = "all slots are in use";
        return reply;
    };
    agent.start();
    const Outcome refused =
        muster_at(agent, {"run", "--as-leader", "--no-wait", "--once", "nightly", "--", "true"});
    CHECK(refused.status == ExitStatus::Error);
    CHECK(refused.errors == "muster: not run: all slots are in use\n");
    CHECK(std::get<election::LeaseClaim>(agent.backend.leader_requests.front()).one_off);
}

TEST_CASE("run: a program that cannot be started does not use the key") {
    const auto [program, status] = GENERATE(table<const char*, int>({{"/no/such/program", 127},
                                                                     {"no-such-program", 127},
                                                                     {"/etc/passwd", 126},
                                                                     {"/tmp", 126}}));
    Agent agent;
    agent.backend.leader_reply.term = 7;
    agent.backend.leader_reply.lease_ms = agent.backend.leader_reply.full_ms = 60000;
    agent.start();
    const Outcome outcome =
        muster_at(agent, {"run", "--as-leader", "--once", "nightly", "--", program});
    CHECK(static_cast<int>(outcome.status) == status);
    CHECK_THAT(outcome.errors,
               StartsWith("muster: not run (the --once key was not used): cannot run " +
                          std::string(program) + ": "));
    CHECK(std::ranges::none_of(agent.backend.leader_requests, [](const auto& each) {
        return std::holds_alternative<election::UseOnce>(each);
    }));
}

TEST_CASE("run: passes the command's own options through, and applies the defaults") {
    Agent agent;
    agent.backend.leader_reply.term = 7;
    agent.backend.leader_reply.lease_ms = agent.backend.leader_reply.full_ms = 60000;
    agent.start();
    const Outcome ran =
        muster_at(agent, {"run", "--as-leader", "--once", "nightly", "--", "/bin/sh", "-c",
                          R"(test "$*" = "--format x -- -v --once=")", "sh", "--format", "x", "--",
                          "-v", "--once="});
    CHECK(ran.status == ExitStatus::Done);
    CHECK(ran.errors.empty());
    const std::vector<election::Request>& requests = agent.backend.leader_requests;
    REQUIRE(requests.size() >= 4);
    CHECK(std::get<election::LeaseClaim>(requests[0]).name == "sh");
    CHECK(std::get<election::UseOnce>(requests[1]).key == "nightly");
    const auto released = std::ranges::find_if(requests, [](const auto& each) {
        return std::holds_alternative<election::Released>(each);
    });
    REQUIRE(released != requests.end());
    CHECK(std::get<election::Released>(*released).resign);
    CHECK(std::get<election::Released>(*released).hold_off == 10s);
}

TEST_CASE("run: fails if --grace does not fit into the lease") {
    Agent agent;
    agent.backend.leader_reply.term = 7;
    agent.backend.leader_reply.lease_ms = agent.backend.leader_reply.full_ms = 60000;
    agent.start();
    const Outcome outcome =
        muster_at(agent, {"run", "--as-leader", "--grace", "50s", "--", "true"});
    CHECK(outcome.status == ExitStatus::Error);
    CHECK_THAT(outcome.errors, StartsWith("muster: --grace 50s is too long for a lease of 1m"));
}

TEST_CASE("run: invalid arguments are usage errors") {
    const Agent agent;
    // An empty shell variable must not turn a safeguard off, or consume the next argument.
    const auto arguments = GENERATE(values<std::vector<std::string>>({
        {"run", "--as-leader", "--once", "", "--", "true"},
        {"run", "--as-leader", "--once=", "--", "true"},
        {"run", "--as-leader", "--hold-off", "25h", "--", "true"},
        {"run", "--", "true"},
        {"run", "--as-leader"},
    }));
    CAPTURE(arguments);
    CHECK(muster_at(agent, arguments).status == ExitStatus::Usage);
}

TEST_CASE("leader transfer: claims a handover only if that voter leads a later term") {
    const auto [leader, ended_term, text] = GENERATE(table<std::string, unsigned, std::string>({
        {"n3", 6, "handed over to n3; term 6 has ended"},
        {"n2", 6, "asked n3 to take over, but n2 won the election"},
        {"n1", 7, "asked n3 to take over, but no new leader is known yet"},
    }));
    Agent agent;
    agent.backend.leader_view = led_by(leader, false);
    agent.backend.leader_reply.term = ended_term;
    agent.start();
    const Outcome outcome = muster_at(agent, {"leader", "transfer", "n3"});
    CHECK(outcome.status == ExitStatus::Done);
    CHECK_THAT(outcome.output, StartsWith(text));
}
