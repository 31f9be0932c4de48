// The C++ client's watch, against a fake agent that restarts.
#include "agent/client/muster/client.h"

#include <sys/stat.h>
#include <unistd.h>

#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace std::chrono_literals;
using cli::Agent;
using client::Change;
using client::Gap;
using client::Watch;

namespace {

// A journal of user events, read on the server's thread.
struct Journal {
    explicit Journal(Agent& agent) {
        agent.backend.on_history = [this](const history::Query& question) {
            history::Page page;
            page.journal = id;
            page.newest = newest;
            std::uint64_t seq = std::min(std::max<std::uint64_t>(question.from, 1), newest + 1);
            for (; seq <= newest && page.changes.size() < question.limit; ++seq) {
                history::Change& change = page.changes.emplace_back();
                change.seq = seq;
                change.kind = history::Kind::UserEvent;
                change.subject = "e" + std::to_string(seq);
            }
            page.more = seq <= newest;
            page.next = page.more ? seq : std::max(question.from, newest + 1);
            return page;
        };
    }
    std::string id = "j1";
    std::uint64_t newest = 0;
};

client::Options at(const Agent& agent, client::Duration patience = 10s) {
    return {.socket = agent.config.path, .patience = patience};
}

std::uint64_t next_seq(Watch& watch) {
    const auto news = watch.next(20s);
    REQUIRE(news);
    return std::get<Change>(*news).seq;
}

}  // namespace

TEST_CASE("client::Watch: delivers each change once and in order across agent restarts") {
    Agent agent;
    Journal journal(agent);
    journal.newest = 100;
    agent.start();
    Watch watch("", "0", at(agent));
    for (std::uint64_t seq = 1; seq <= 100; ++seq) {
        CHECK(next_seq(watch) == seq);
        if (seq % 9 == 0)
            agent.later([&] { agent.restart(); });
    }
    CHECK(watch.cursor() == "j1:100");
    CHECK_FALSE(watch.next(0s));
    Watch another("", "j1:98", at(agent));
    CHECK(next_seq(another) == 99);
}

TEST_CASE("client::Watch: a new journal gives an open-ended gap, then its oldest change") {
    Agent agent;
    Journal journal(agent);
    journal.newest = 3;
    agent.start();
    Watch watch("", "j1:2", at(agent));
    CHECK(next_seq(watch) == 3);
    agent.later([&] {
        journal.id = "j2";
        agent.restart();
    });
    const auto news = watch.next(20s);
    REQUIRE(news);
    CHECK(std::get<Gap>(*news).from == 4);
    CHECK_FALSE(std::get<Gap>(*news).to);
    CHECK(next_seq(watch) == 1);
}

TEST_CASE("client::Watch: skips nothing in a new journal that is longer than the cursor") {
    Agent agent;
    Journal journal(agent);
    journal.newest = 100;
    agent.start();
    Watch watch("", "j0:40", at(agent));
    CHECK(watch.cursor() == "j0:40");  // a client that exits here gets the gap on its next run
    const auto news = watch.next(20s);
    REQUIRE(news);
    CHECK(std::get<Gap>(*news).from == 41);
    CHECK(watch.cursor() == "j1:0");
    for (std::uint64_t seq = 1; seq <= 100; ++seq)
        REQUIRE(next_seq(watch) == seq);
}

TEST_CASE("client::Watch: throws for an invalid request or an unreachable agent") {
    Agent agent;
    const Journal journal(agent);
    agent.start();
    CHECK_THROWS_WITH(Watch("query", "", at(agent)), Catch::Matchers::Contains("query"));
    CHECK_THROWS_WITH(Watch("", "x", at(agent)), Catch::Matchers::Contains("invalid cursor 'x'"));
    CHECK_THROWS_WITH(Watch("", "", {.socket = "/nowhere", .patience = 0s}),
                      "no agent answers at /nowhere (is musterd running?)");
}

TEST_CASE("client::Watch: throws at once if it has no permission to connect") {
    Agent agent;
    agent.start();
    REQUIRE(::chmod(agent.config.path.c_str(), 0) == 0);
    const uid_t user = ::geteuid();  // root ignores the socket's mode
    REQUIRE((user != 0 || ::seteuid(65534) == 0));
    std::string words;
    try {
        const Watch watch("", "", at(agent, 1h));
    } catch (const client::Error& error) {
        words = error.what();
    }
    REQUIRE(::seteuid(user) == 0);
    CHECK(words == "no permission to connect to " + agent.config.path +
                       " (use sudo, or join the group that owns it)");
}

TEST_CASE("client::Watch: a blocked next() can be stopped from another thread") {
    Agent agent;
    const Journal journal(agent);
    agent.start();
    Watch watch("", "", at(agent));
    std::thread other([&] { watch.stop(); });
    CHECK_FALSE(watch.next());
    other.join();
}

TEST_CASE("client::Watch: times out if the agent hangs, and then misses no change") {
    Agent agent;
    Journal journal(agent);
    journal.newest = 40;
    agent.start();
    Watch watch("", "0", at(agent, 60s));
    for (std::uint64_t seq = 1; seq <= 32; ++seq)  // one full batch
        CHECK(next_seq(watch) == seq);
    const cli::Pause pause(agent);
    CHECK_FALSE(watch.next(50ms));
    CHECK_FALSE(watch.next(50ms));
    CHECK(pause.end());
    CHECK(next_seq(watch) == 33);
}

TEST_CASE("client::Agent: requests succeed across agent restarts") {
    Agent agent;
    agent.backend.leader_view.reason = "2 of 5 voters reachable";
    agent.start();
    client::Agent asked(at(agent));
    for (int turn = 0; turn < 3; ++turn) {
        const std::vector<client::Member> members = asked.members();
        REQUIRE(members.size() == 2);
        CHECK((members[0].name == "n1" && members[0].self && members[0].is_up()));
        CHECK((members[1].address == "10.0.0.2" && members[1].port == 7946 && !members[1].self));
        CHECK(members[1].tags.at("role") == "db");
        const client::Leader leader = asked.leader();
        CHECK_FALSE(leader.name);
        CHECK(leader.reason == "2 of 5 voters reachable");
        agent.later([&] { agent.restart(); });
    }
}
