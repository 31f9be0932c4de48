// Locks in the C++ client, against a fake agent.
#include <sys/wait.h>
#include <unistd.h>

#include <future>

#include "agent/client/muster/client.h"
#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace std::chrono_literals;

namespace {

constexpr locks::Token granted_token = (locks::Token{7} << 32) + 3;

locks::Reply lock_reply(locks::State state, locks::Reason reason = locks::Reason::None,
                        std::uint32_t ttl_ms = 60000) {
    locks::Reply reply;
    reply.state = state;
    reply.reason = reason;
    reply.place = 5;
    reply.cluster = election::ClusterId{0xabc};
    if (state == locks::State::Held) {
        reply.token = granted_token;
        reply.slot = 2;
        reply.ttl_ms = ttl_ms;
    }
    if (state == locks::State::Unavailable || state == locks::State::Refused)
        reply.error = "the fake agent's error";
    return reply;
}

// Makes the agent confirm releases and give `replies` to other requests. The last reply is
// repeated. REQUIRES: the agent is not started, or this is called in its loop.
void set_lock_replies(cli::Agent& agent, const std::vector<locks::Reply>& replies) {
    agent.backend.fake_locks.respond =
        [replies, next = std::size_t{0}](const locks::Request& request) mutable {
            if (std::holds_alternative<locks::Release>(request))
                return lock_reply(locks::State::Released);
            return replies[std::min(next++, replies.size() - 1)];
        };
}

std::vector<locks::Request> received_lock_requests(cli::Agent& agent) {
    const auto copy = std::make_shared<std::promise<std::vector<locks::Request>>>();
    agent.later([&agent, copy] { copy->set_value(agent.backend.fake_locks.requests); });
    return copy->get_future().get();
}

}  // namespace

TEST_CASE("client::Lock: waits in its place, reports the grant, and releases when destroyed") {
    cli::Agent agent;
    set_lock_replies(agent, {lock_reply(locks::State::Waiting, locks::Reason::Full),
                             lock_reply(locks::State::Unavailable, locks::Reason::NoLeader),
                             lock_reply(locks::State::Held)});
    agent.start();
    {
        const auto lock =
            client::Lock::wait("backup", {3, 60s}, 30s, {.socket = agent.config.path});
        REQUIRE(lock);
        CHECK(lock->token() == granted_token);
        CHECK(lock->slot() == 2);
        CHECK(lock->cluster() == "0000000000000abc");
        CHECK(lock->left() > 0s);
        CHECK(lock->left() <= 57s);
        CHECK_FALSE(lock->wait_lost(0s));
        CHECK(lock->trouble().empty());
    }
    const std::vector<locks::Request> requests = received_lock_requests(agent);
    const auto& granted = std::get<locks::Hold>(requests.at(2));
    CHECK(granted.limit == 3);
    CHECK(granted.ttl_ms == 60000);
    CHECK(granted.place == 5);
    CHECK(granted.id == std::get<locks::Hold>(requests.front()).id);
    CHECK(std::get<locks::Release>(requests.back()).id == granted.id);
}

TEST_CASE("client::Lock: renews with the same ID and token after the agent restarts") {
    cli::Agent agent;
    set_lock_replies(agent, {lock_reply(locks::State::Held, locks::Reason::None, 20000)});
    agent.start();
    const auto lock = client::Lock::wait("backup", {}, 30s, {.socket = agent.config.path});
    REQUIRE(lock);
    agent.later([&] {
        agent.restart();
        agent.backend.fake_locks.requests.resize(1);
    });
    while (received_lock_requests(agent).size() < 2)
        REQUIRE_FALSE(lock->wait_lost(20ms));
    const std::vector<locks::Request> requests = received_lock_requests(agent);
    const auto& renewal = std::get<locks::Hold>(requests.at(1));
    CHECK(renewal.id == std::get<locks::Hold>(requests.front()).id);
    CHECK(renewal.token == granted_token);
    CHECK(renewal.slot == 2);
    CHECK(renewal.cluster == election::ClusterId{0xabc});
}

TEST_CASE("client::Lock: is lost when the leader ends it or its lease runs out") {
    cli::Agent agent;
    const auto check_lost_after = [&](std::uint32_t ttl_ms, const locks::Reply& renewal) {
        set_lock_replies(agent, {lock_reply(locks::State::Held, locks::Reason::None, ttl_ms)});
        agent.start();
        const auto lock = client::Lock::wait("backup", {}, 30s, {.socket = agent.config.path});
        REQUIRE(lock);
        agent.later([&agent, renewal] { set_lock_replies(agent, {renewal}); });
        CHECK(lock->wait_lost(20s));
        CHECK(lock->left() == 0s);
        CHECK_FALSE(lock->trouble().empty());
    };
    SECTION("the leader ends it") {
        check_lost_after(30000, lock_reply(locks::State::Lost));
    }
    SECTION("there is no leader") {
        check_lost_after(2000, lock_reply(locks::State::Unavailable, locks::Reason::NoLeader));
    }
}

TEST_CASE("client::Lock: gives up when its timeout passes") {
    cli::Agent agent;
    set_lock_replies(agent, {lock_reply(locks::State::Waiting, locks::Reason::Full)});
    agent.start();
    const client::Options options{.socket = agent.config.path, .patience = 60s};
    CHECK_FALSE(client::Lock::wait("backup", {}, 0s, options));
    CHECK_FALSE(client::Lock::wait("backup", {}, 100ms, options));
    const cli::Pause pause(agent);
    CHECK_FALSE(client::Lock::wait("backup", {}, 100ms, options));
    CHECK(pause.end());
}

TEST_CASE("client::Lock: throws if waiting cannot help") {
    cli::Agent agent;
    set_lock_replies(agent, {lock_reply(locks::State::Unavailable, locks::Reason::NoVoters)});
    agent.start();
    const client::Options options{.socket = agent.config.path};
    CHECK_THROWS_WITH(client::Lock::wait("backup", {}, 30s, options), "the fake agent's error");
    CHECK_THROWS_AS(client::Lock::wait("", {}, 30s, options), client::Error);
    CHECK_THROWS_WITH(client::Lock::wait("backup", {0}, 30s, options),
                      "the limit must be 1 to 256, got 0");
    CHECK_THROWS_WITH(client::Lock::wait("backup", {1, 61s}, 30s, options),
                      "the TTL must be 2 to 60 seconds, got 61");
    CHECK_THROWS_WITH(client::Lock::wait("backup", {}, 30s, {.socket = "/nowhere", .patience = 0s}),
                      "no agent answers at /nowhere (is musterd running?)");
}

TEST_CASE("client::Agent: lists locks once there is a leader") {
    cli::Agent agent;
    locks::Reply listed = lock_reply(locks::State::Listed);
    listed.entries = {{.name = "backup", .member = "a", .slot = 1, .token = 9, .ttl_ms = 10000},
                      {.name = "backup", .member = "b", .state = locks::State::Waiting}};
    set_lock_replies(agent,
                     {lock_reply(locks::State::Unavailable, locks::Reason::NoLeader), listed});
    agent.start();
    const std::vector<client::LockInfo> all = client::Agent({.socket = agent.config.path}).locks();
    REQUIRE(all.size() == 1);
    CHECK(all[0].name == "backup");
    CHECK(all[0].limit == 1);
    REQUIRE(all[0].holders.size() == 1);
    CHECK(all[0].holders[0].member == "a");
    CHECK(all[0].holders[0].slot == 1);
    CHECK(all[0].holders[0].token == 9);
    CHECK(all[0].holders[0].ttl == 10s);
    CHECK(all[0].waiters == std::vector<std::string>{"b"});
}

TEST_CASE("client::Lock: a forked child neither holds nor releases the parent's lock") {
    cli::Agent agent;
    set_lock_replies(agent, {lock_reply(locks::State::Held)});
    agent.start();
    auto lock = client::Lock::wait("backup", {}, 30s, {.socket = agent.config.path});
    REQUIRE(lock);
    const pid_t child = fork();
    if (child == 0) {
        alarm(30);
        const bool holds = lock->left() > 0s || !lock->wait_lost(0s);
        lock.reset();
        _exit(holds ? 1 : 0);
    }
    int status = -1;
    waitpid(child, &status, 0);
    CHECK(status == 0);
    CHECK(lock->left() > 0s);
    for (const locks::Request& request : received_lock_requests(agent))
        CHECK_FALSE(std::holds_alternative<locks::Release>(request));
}
