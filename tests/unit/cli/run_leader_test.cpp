// `muster` on the leader and its voters, against a server of ours.
#include "cli/options.h"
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

election::LeaderStatus nobody() {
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

TEST_CASE("who leads is shown, and the exit status says whether anybody does") {
    Agent agent;
    agent.backend.leader_view = led_by("n1", false);
    agent.start();
    const Outcome text = muster_at(agent, {"leader"});
    CHECK(text.status == ExitStatus::Done);
    CHECK(text.output ==
          "n1 leads\n"
          "  address  10.0.0.1:7946\n"
          "  mode     quorum, term 7\n"
          "  heard    0 ms ago\n"
          "  voters   n1, n2 reachable; not n3 (2 needed)\n"
          "  cluster  0000000000000abc\n");
    CHECK(muster_at(agent, {"leader", "--format", "json"}).output ==
          R"({"mode":"quorum","fenced":true,"leader":"n1","addr":"10.0.0.1:7946","self":false,)"
          R"("term":7,"lease_ms":812,"needed":2,"reachable":2,"voters":[)"
          R"({"name":"n1","reachable":true},{"name":"n2","reachable":true},)"
          R"({"name":"n3","reachable":false}],"cluster_id":"0000000000000abc","age_ms":0})"
          "\n");
    agent.later([&] { agent.backend.leader_view = nobody(); });
    const Outcome none = muster_at(agent, {"leader"});
    CHECK(none.status == ExitStatus::No);
    CHECK_THAT(none.output, StartsWith("none: 1 of 3 voters reachable\n"));
    CHECK_THAT(muster_at(agent, {"leader", "--format", "json"}).output,
               Contains(R"("leader":null,"reason":"1 of 3 voters reachable")"));
}

TEST_CASE("a wait for voters asks for them") {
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

TEST_CASE("--am-i is yes on the leader's own host alone") {
    Agent agent;
    agent.backend.leader_view = led_by("n1", true);
    agent.start();
    CHECK(muster_at(agent, {"leader", "--am-i"}).status == ExitStatus::Done);
    agent.later([&] { agent.backend.leader_view = led_by("n2", false); });
    CHECK(muster_at(agent, {"leader", "--am-i"}).status == ExitStatus::No);
    agent.later([&] { agent.backend.leader_view = nobody(); });
    CHECK(muster_at(agent, {"leader", "--am-i"}).status == ExitStatus::No);
}

TEST_CASE("--am-i refuses a leader that nothing fences, with the remedy") {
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
    CHECK_THAT(muster_at(agent, {"leader"}).output, Contains("by this agent's own view alone"));
}

TEST_CASE("a wait for a leader ends when one is told of, or when its time is over") {
    Agent agent;
    agent.backend.leader_view = nobody();
    agent.start();
    const Outcome late = muster_at(agent, {"leader", "--wait", "--timeout", "10ms"});
    CHECK(late.status == ExitStatus::NotReached);
    // It tells when somebody asks for the second time.
    agent.later([&] {
        agent.backend.when_led = [&, asked = 0](const election::Request&) mutable {
            if (++asked == 2)
                agent.backend.leader_view = led_by("n2", false);
            agent.backend.hear(
                election::Event{election::Event::Kind::NewLeader, election::ClusterId{5}, 8, "n2"});
            return election::Reply{};
        };
    });
    CHECK(muster_at(agent, {"leader", "--wait"}).status == ExitStatus::Done);
}

TEST_CASE("leadership is given up and handed over, and who does not lead says who does") {
    Agent agent;
    agent.backend.led.term = 7;
    agent.start();
    CHECK(muster_at(agent, {"leader", "resign", "--hold-off", "5s"}).output ==
          "this host leads no longer, term 7 is over\n");
    CHECK(std::get<election::Resign>(agent.backend.leads.back()).hold_off == 5s);
    CHECK(muster_at(agent, {"leader", "transfer", "n2", "--format", "json"}).output ==
          "{\"term\":7}\n");
    CHECK(std::get<election::Resign>(agent.backend.leads.back()).target == "n2");
    agent.later([&] {
        agent.backend.led.error = "this agent does not lead; n2 leads: ask there";
        agent.backend.led.not_leader = true;
    });
    const Outcome refused = muster_at(agent, {"leader", "resign"});
    CHECK(refused.status == ExitStatus::No);
    CHECK(refused.errors == "muster: this agent does not lead; n2 leads: ask there\n");
}

TEST_CASE("a token is the newest, old, or nobody can say") {
    using election::TokenVerdict;
    const auto [verdict, status, json] = GENERATE(table<TokenVerdict, ExitStatus, const char*>(
        {{TokenVerdict::Newest, ExitStatus::Done, "{\"newest\":true,\"term\":8}\n"},
         {TokenVerdict::Old, ExitStatus::No, "{\"newest\":false,\"term\":8}\n"},
         {TokenVerdict::Unknown, ExitStatus::NotReached, "{\"newest\":null,\"term\":8}\n"}}));
    Agent agent;
    agent.backend.led.verdict = verdict;
    agent.backend.led.term = 8;
    agent.start();
    const Outcome outcome = muster_at(agent, {"leader", "check-token", "8", "--format", "json"});
    CHECK(outcome.status == status);
    CHECK(outcome.output == json);
    CHECK(std::get<election::CheckToken>(agent.backend.leads.back()).token == 8);
}

TEST_CASE("of a token that nobody has given out it is said which one is the newest") {
    Agent agent;
    agent.backend.led.verdict = election::TokenVerdict::Unknown;
    agent.backend.led.term = 8;
    agent.start();
    CHECK(muster_at(agent, {"leader", "check-token", "999"}).output ==
          "token 999 is greater than any that is known: the newest is 8\n");
    CHECK(muster_at(agent, {"leader", "check-token", "8"}).output ==
          "token 8: no leader can be asked, so nobody can say\n");
}

TEST_CASE("voters are listed and changed") {
    Agent agent;
    agent.backend.leader_view = led_by("n1", true);
    agent.start();
    CHECK(muster_at(agent, {"voters", "list"}).output ==
          "n1  0000000000000001  reachable  leads\n"
          "n2  0000000000000002  reachable\n"
          "n3  0000000000000003  not reachable\n");
    CHECK(muster_at(agent, {"voters", "replace", "n3", "n4", "--format", "json"}).output ==
          R"({"version":4,"target":3,"voters":[)"
          R"({"name":"n1","id":"0000000000000001","reachable":true},)"
          R"({"name":"n2","id":"0000000000000002","reachable":true},)"
          R"({"name":"n3","id":"0000000000000003","reachable":false}]})"
          "\n");
    const auto change = [&] {
        for (std::size_t i = agent.backend.leads.size(); i > 0; --i) {
            if (const auto* found =
                    std::get_if<election::ChangeVoters>(&agent.backend.leads[i - 1]))
                return *found;
        }
        return election::ChangeVoters{};
    };
    CHECK(change().name == "n4");
    CHECK(change().old == "n3");
    muster_at(agent, {"voters", "target", "5"});
    CHECK(change().target == 5);
    CHECK(muster_at(agent, {"voters", "target", "10"}).status == ExitStatus::Usage);
    CHECK(muster_at(agent, {"voters"}).status == ExitStatus::Usage);
    muster_at(agent, {"voters", "recover", "n1", "n2"});
    const auto recovered = std::find_if(
        agent.backend.leads.begin(), agent.backend.leads.end(),
        [](const auto& each) { return std::holds_alternative<election::Recover>(each); });
    REQUIRE(recovered != agent.backend.leads.end());
    CHECK(std::get<election::Recover>(*recovered).names == std::vector<Bytes>{"n1", "n2"});
}

TEST_CASE("a reset tells the new id, and what it waits for") {
    Agent agent;
    agent.backend.led.id = election::VoterId{0x2a};
    agent.backend.led.waits_ms = 820;
    agent.start();
    CHECK(muster_at(agent, {"leader", "reset", "--force", "--format", "json"}).output ==
          "{\"id\":\"000000000000002a\",\"waits_ms\":820}\n");
    CHECK(std::get<election::Reset>(agent.backend.leads.back()).force);
}

TEST_CASE("a command that is not run says why, but to cron where another host leads") {
    Agent agent;
    agent.backend.leader_view = led_by("n2", false);
    agent.backend.led.error = "n2 leads";
    agent.backend.led.not_leader = true;
    agent.start();
    const std::vector<std::string> waits = {"run", "--as-leader", "--wait", "10ms", "--", "true"};
    const std::vector<std::string> cron = {"run", "--as-leader", "--no-wait", "--", "true"};
    const Outcome late = muster_at(agent, waits);
    CHECK(late.status == ExitStatus::No);
    CHECK(late.errors == "muster: not run: this host did not lead within 10ms: n2 leads\n");
    const Outcome elsewhere = muster_at(agent, cron);
    CHECK(elsewhere.status == ExitStatus::No);
    CHECK(elsewhere.errors.empty());
    agent.later([&] {
        agent.backend.leader_view = nobody();
        agent.backend.led.error = "nobody leads: 1 of 3 voters reachable";
    });
    const Outcome nowhere = muster_at(agent, cron);
    CHECK(nowhere.status == ExitStatus::No);
    CHECK(nowhere.errors == "muster: not run: nobody leads: 1 of 3 voters reachable\n");
}

TEST_CASE("who waits to lead goes on waiting while its agent is restarted, and says so once") {
    Agent agent;
    agent.backend.when_led = [&, asked = 0](const election::Request&) mutable {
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
    CHECK_THAT(late.errors, Contains("has closed the connection") &&
                                Contains("; trying again\nmuster: not run: this host did not lead "
                                         "within 500ms: n2 leads\n"));
    agent.later([&] { agent.stop(); });
    const Outcome nobody =
        muster_at(agent, {"run", "--as-leader", "--wait", "300ms", "--", "/bin/false"});
    CHECK(nobody.status == ExitStatus::Error);
    CHECK_THAT(nobody.errors, Contains("; trying again\nmuster: no agent answers at "));
    CHECK(std::count(nobody.errors.begin(), nobody.errors.end(), '\n') == 2);
}

TEST_CASE("who waits for a name that another command holds says so once") {
    Agent agent;
    agent.backend.led.error = "\"job\" is held by another command";
    agent.backend.led.held = true;
    agent.start();
    const Outcome late =
        muster_at(agent, {"run", "--as-leader", "--wait", "300ms", "--name", "job", "--", "true"});
    CHECK(late.status == ExitStatus::No);
    CHECK(late.errors ==
          "muster: \"job\" is held by another command; trying again\n"
          "muster: not run: this host did not lead within 300ms: \"job\" is held by another "
          "command\n");
}

TEST_CASE("two scripts of one interpreter are told how they get names of their own") {
    Agent agent;
    agent.backend.led.error = "\"sh\" is held by another command";
    agent.backend.led.held = true;
    agent.start();
    const Outcome taken = muster_at(agent, {"run", "--as-leader", "--no-wait", "--", "sh", "a.sh"});
    CHECK(taken.errors ==
          "muster: not run: \"sh\" is held by another command (--name gives this one a name of its "
          "own)\n");
    // Who had it may still act, under the token that another name would have, too.
    agent.later([&] { agent.backend.led.error = "the last holder of \"sh\" vanished"; });
    CHECK(muster_at(agent, {"run", "--as-leader", "--no-wait", "--", "sh", "a.sh"}).errors ==
          "muster: not run: the last holder of \"sh\" vanished\n");
}

TEST_CASE("a key whose commit takes longer than the lease does not keep its command from running") {
    Agent agent;
    agent.backend.when_led = [used = false](const election::Request& wanted) mutable {
        used = used || std::holds_alternative<election::UseOnce>(wanted);
        election::Reply answer;
        answer.term = 7;
        answer.full_ms = 60000;
        answer.lease_ms = used ? 60000 : 1;  // is over when the key is committed
        return answer;
    };
    agent.start();
    const Outcome ran =
        muster_at(agent, {"run", "--as-leader", "--no-wait", "--once", "nightly", "--", "true"});
    CHECK(ran.errors.empty());
    CHECK(ran.status == ExitStatus::Done);
}

TEST_CASE("a key is used up for nothing only where another term has begun") {
    Agent agent;
    agent.backend.when_led = [term = election::Term{7}](const election::Request& wanted) mutable {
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
          "muster: not run, though its key is used, since this host leads no longer: another term "
          "has begun\n");
}

TEST_CASE("where no voters remember a key, a command that needs one is an error") {
    Agent agent;
    agent.backend.led.lease_ms = agent.backend.led.full_ms = 2000;  // and no term
    agent.start();
    const Outcome unfenced =
        muster_at(agent, {"run", "--as-leader", "--unfenced", "--once", "nightly", "--", "true"});
    CHECK(unfenced.status == ExitStatus::Error);
    CHECK_THAT(unfenced.errors, StartsWith("muster: --once needs voters"));
}

TEST_CASE("a command whose key is used says so") {
    Agent agent;
    agent.backend.when_led = [](const election::Request& wanted) {
        election::Reply answer;
        answer.term = 7;
        answer.lease_ms = answer.full_ms = 60000;
        if (std::holds_alternative<election::UseOnce>(wanted))
            answer.error = "this key is used";
        return answer;
    };
    agent.start();
    const Outcome again = muster_at(
        agent, {"run", "--as-leader", "--no-wait", "--once", "nightly", "--", "/bin/false"});
    CHECK(again.status == ExitStatus::No);
    CHECK(again.errors == "muster: not run: this key is used\n");
}

TEST_CASE("a program that is not here does not use its key up") {
    const auto [program, status] = GENERATE(table<const char*, int>({{"/no/such/program", 127},
                                                                     {"no-such-program", 127},
                                                                     {"/etc/passwd", 126},
                                                                     {"/tmp", 126}}));
    Agent agent;
    agent.backend.led.term = 7;
    agent.backend.led.lease_ms = agent.backend.led.full_ms = 60000;
    agent.start();
    const Outcome outcome =
        muster_at(agent, {"run", "--as-leader", "--once", "nightly", "--", program});
    CHECK(static_cast<int>(outcome.status) == status);
    CHECK_THAT(outcome.errors, StartsWith("muster: not run, and its key is not used: cannot run " +
                                          std::string(program) + ": "));
    CHECK(std::none_of(
        agent.backend.leads.begin(), agent.backend.leads.end(),
        [](const auto& each) { return std::holds_alternative<election::UseOnce>(each); }));
}

TEST_CASE("a command's own options are not taken for ours") {
    const auto parsed = parse_options({"run", "--as-leader", "--once", "nightly", "--grace", "50ms",
                                       "--", "/usr/bin/backup", "--format", "x", "--", "-v"});
    REQUIRE(std::holds_alternative<Options>(parsed));
    const auto options = std::get<RunOptions>(std::get<Options>(parsed).command);
    CHECK(options.command ==
          std::vector<std::string>{"/usr/bin/backup", "--format", "x", "--", "-v"});
    CHECK(options.name == "backup");
    CHECK(options.once == "nightly");
    CHECK(options.grace == Duration(50ms));
    CHECK(options.hold_off == Duration(10s));
    CHECK(options.lost_status == 4);
    // A variable that is empty takes no safeguard away, and none of what follows.
    for (const std::vector<std::string>& wrong :
         {std::vector<std::string>{"run", "--as-leader", "--once", "", "--", "true"},
          {"run", "--as-leader", "--once=", "--", "true"},
          {"run", "--as-leader", "--hold-off", "25h", "--", "true"},
          {"drain", "on", "--for", ""}}) {
        CHECK(std::holds_alternative<Usage>(parse_options(wrong)));
    }
    CHECK(std::holds_alternative<Options>(
        parse_options({"run", "--as-leader", "--", "true", "--once="})));
    CHECK(std::holds_alternative<Usage>(parse_options({"run", "--", "true"})));
    CHECK(std::holds_alternative<Usage>(parse_options({"run", "--as-leader"})));
}
