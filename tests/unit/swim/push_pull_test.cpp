// Tests push/pull on one member with scripted peers (docs/protocol/memberlist.md sections 4.3 and
// 9.4).
#include "swim/push_pull.h"

#include <algorithm>

#include "tests/unit/swim/script.h"

using namespace muster;
using namespace muster::swim;
using namespace muster::swim::script;

TEST_CASE("PushPull: replies with the local state before merging the request") {
    Script s(quiet());
    s.alive(2);
    PushPullMessage remote;
    remote.join = true;
    remote.nodes = {{"n9", endpoint(9).ip(), 7946, "meta", 3, 0, vsn}};
    remote.user_state = "theirs";
    s.swim().receive_stream(s.now, {4, true}, endpoint(9), remote, s.out);
    REQUIRE(s.out.replies.size() == 1);
    StreamDecoder decoder;
    REQUIRE(decoder.feed(s.out.replies[0].bytes) == StreamDecoder::Progress::Done);
    const auto* reply = std::get_if<PushPullMessage>(&decoder.message());
    REQUIRE(reply != nullptr);
    CHECK(reply->join);
    CHECK(reply->user_state == "user state");
    CHECK(reply->nodes.size() == 2);
    CHECK(s.state(9) == State::Alive);
    REQUIRE(s.out.user_states.size() == 1);
    CHECK(s.out.user_states[0].payload == "theirs");
    CHECK_FALSE(s.out.user_states[0].our_join);
}

TEST_CASE("PushPull: merges a large state in batches and acks pings between them") {
    Script s(quiet());
    const Endpoint where = *Endpoint::from_bytes(BytesView("\x0a\x01\x00\x01", 4), 7946);
    std::vector<Bytes> names;
    names.reserve(2'500);
    for (unsigned i = 0; i < 2'500; ++i)
        names.push_back("crowd" + std::to_string(i));
    const auto met = [&] { return s.swim().table().size() - 1; };
    const StreamId ours = s.swim().push_pull(s.now, endpoint(2), /*join=*/true, s.out);
    {
        PushPullMessage remote;
        for (const Bytes& each : names)
            remote.nodes.push_back({each, where.ip(), where.port(), "meta", 1, /*state=*/0, vsn});
        const Bytes told = "theirs";
        remote.user_state = told;
        SECTION("the response to a join is merged at once") {
            s.swim().receive_stream(s.now, ours, endpoint(2), remote, s.out);
            CHECK(met() == 2'500);
            REQUIRE(s.out.user_states.size() == 1);
            CHECK_FALSE(s.out.push_pulls.at(0).rest_follows);
            return;
        }
        SECTION("any other response is merged in batches and sets rest_follows") {
            const StreamId asked = s.swim().push_pull(s.now, endpoint(2), /*join=*/false, s.out);
            s.swim().receive_stream(s.now, asked, endpoint(2), remote, s.out);
            CHECK(met() == 1'000);
            CHECK(s.out.user_states.empty());
            CHECK(s.out.push_pulls.at(0).rest_follows);
            return;
        }
        s.swim().receive_stream(s.now, {4, true}, endpoint(9), remote, s.out);
        // The remaining batches must not refer to the original buffers.
        std::ranges::fill(names, "gone");
    }
    for (const std::size_t known : {std::size_t{1'000}, std::size_t{2'000}}) {
        CHECK(met() == known);
        CHECK(s.out.user_states.empty());
        s.out.clear();
        s.receive(Ping{1, name(1), {}});
        CHECK(s.sent_of<Ack>().size() == 1);
        CHECK(s.swim().next_deadline() == s.now);
        s.swim().tick(s.now, s.out);
    }
    CHECK(met() == 2'500);
    CHECK(s.swim().table().find("crowd2499") != nullptr);
    CHECK(s.swim().next_deadline() > s.now);
    REQUIRE(s.out.user_states.size() == 1);
    CHECK(s.out.user_states[0].payload == "theirs");
}

TEST_CASE("PushPull: a restarted member refutes its old entry in the response") {
    Script s(quiet());
    const auto state = GENERATE(0, 1, 2, 3);
    const StreamId id = s.swim().push_pull(s.now, endpoint(2), /*join=*/true, s.out);
    REQUIRE(s.out.opens.size() == 1);
    PushPullMessage remote;
    remote.join = true;
    remote.nodes = {{"n2", endpoint(2).ip(), 7946, "meta", 1, 0, vsn},
                    {"n1", endpoint(1).ip(), 7946, "former life", 8, state, vsn}};
    s.swim().receive_stream(s.now, id, endpoint(2), remote, s.out);
    CHECK(s.swim().self().incarnation == 9);
    REQUIRE(s.out.push_pulls.size() == 1);
    CHECK(s.out.push_pulls[0].error.empty());
}

TEST_CASE("PushPull: a join that reaches only this node fails") {
    Script s(quiet());
    const StreamId id = s.swim().push_pull(s.now, endpoint(1), /*join=*/true, s.out);
    PushPullMessage remote;
    remote.nodes = {{"n1", endpoint(1).ip(), 7946, "meta", 1, 0, vsn}};
    s.swim().receive_stream(s.now, id, endpoint(1), remote, s.out);
    REQUIRE(s.out.push_pulls.size() == 1);
    CHECK(s.out.push_pulls[0].error == "that address leads back to this agent");
    // A peer that omits itself from its state gets a different error (swim/address_change.h).
    const StreamId silent = s.swim().push_pull(s.now, endpoint(2), /*join=*/true, s.out);
    s.swim().receive_stream(s.now, silent, endpoint(2), PushPullMessage{}, s.out);
    REQUIRE(s.out.push_pulls.size() == 2);
    CHECK(s.out.push_pulls[1].error.contains("has not announced itself yet"));
}

TEST_CASE("PushPull: a join tells its own reply from that of a moving peer that lists only it") {
    Script s(quiet());
    PushPullMessage own;
    own.join = true;
    own.nodes = {{"n1", endpoint(1).ip(), 7946, "meta", 1, 0, vsn}};
    PushPullMessage of_peer = own;
    of_peer.user_state = "the peer's state";
    const auto error_of = [&](const PushPullMessage& reply) {
        const StreamId id = s.swim().push_pull(s.now, endpoint(2), /*join=*/true, s.out);
        s.swim().receive_stream(s.now, id, endpoint(2), reply, s.out);
        return s.out.push_pulls.back().error;
    };
    using Catch::Matchers::Contains;
    CHECK_THAT(error_of(of_peer), Contains("has not announced itself yet"));
    // The request arrives here through another address of this host.
    s.swim().receive_stream(s.now, {4, true}, endpoint(2), own, s.out);
    own.user_state = "user state";
    CHECK(error_of(own) == "that address leads back to this agent");
    CHECK_THAT(error_of(of_peer), Contains("has not announced itself yet"));
}

TEST_CASE("PushPull: reports a stream failure, a remote error or an unexpected response") {
    Script s(quiet());
    const StreamId id = s.swim().push_pull(s.now, endpoint(2), /*join=*/true, s.out);
    const auto check_ended = [&](const std::string& reason) {
        REQUIRE(s.out.push_pulls.size() == 1);
        CHECK(s.out.push_pulls[0].error == reason);
    };
    SECTION("failure") {
        s.swim().stream_failed(s.now, id, Error{"connection refused"}, s.out);
        check_ended("connection refused");
    }
    SECTION("remote error") {
        s.swim().receive_stream(s.now, id, endpoint(2), RemoteError{"remote state is encrypted"},
                                s.out);
        check_ended("remote error: remote state is encrypted");
    }
    SECTION("unexpected message type") {
        s.swim().receive_stream(s.now, id, endpoint(2), Ping{1, "n1", {}}, s.out);
        check_ended("the peer responded with an unexpected message type");
    }
}

TEST_CASE("PushPull: the periodic ones keep their phase through early ones and failures") {
    Config config = quiet();
    config.push_pull_interval = 30s;
    Script s(config);
    s.alive(2);
    while (s.out.opens.empty())
        s.pass(100ms);
    CHECK(s.out.opens[0].to == endpoint(2));
    s.pass(10s);
    s.swim().stream_failed(s.now, s.out.opens[0].id, Error{"timed out"}, s.out);
    s.add_members(12);
    s.pass(19800ms);
    CHECK(s.out.opens.size() == 2);
    s.pass(400ms);
    CHECK(s.out.opens.size() == 3);
}

TEST_CASE("PushPull: reconnects run one at a time, and end once their members are back") {
    Script s(quiet());
    for (unsigned i = 2; i <= 5; ++i)
        s.swim().reconnect(s.now, name(i), endpoint(i), /*join=*/false, s.out);
    s.pass(100ms);
    REQUIRE(s.out.opens.size() == 1);
    SECTION("a peer that does not respond delays the next only briefly") {
        s.pass(500ms);
        REQUIRE(s.out.opens.size() == 2);
        CHECK(s.out.opens[1].to == endpoint(3));
    }
    SECTION("only the member that the reply lacks needs another") {
        PushPullMessage state;
        state.nodes = {{"n2", endpoint(2).ip(), 7946, "meta", 1, 0, vsn},
                       {"n3", endpoint(3).ip(), 7946, "meta", 1, 0, vsn},
                       {"n5", endpoint(5).ip(), 7946, "meta", 1, 0, vsn}};
        s.swim().receive_stream(s.now, s.out.opens[0].id, endpoint(2), state, s.out);
        CHECK(s.out.push_pulls.at(0).name == "n2");
        s.pass(10s);
        REQUIRE(s.out.opens.size() == 2);
        CHECK(s.out.opens[1].to == endpoint(4));
    }
}

TEST_CASE("PushPull: a burst of joins triggers an extra push/pull") {
    Config config = quiet();
    config.push_pull_interval = 24h;
    config.gossip_interval = 200ms;
    config.exchange_floods = GENERATE(true, false);
    const unsigned members = GENERATE(9U, 10U);
    const Duration apart = GENERATE(100ms, 2s);
    Script s(config);
    for (unsigned i = 2; i < 2 + members; ++i) {
        CHECK(s.out.opens.empty());
        s.alive(i);
        s.pass(apart);
    }
    s.pass(400ms);
    const bool asks = config.exchange_floods && members == 10 && apart == 100ms;
    CHECK(s.out.opens.size() == (asks ? 1 : 0));
    s.pass(10s);
    CHECK(s.out.opens.size() == (asks ? 1 : 0));
}

TEST_CASE("PushPull: repeats after a burst of joins until it finds no new member") {
    Config config = quiet();
    config.push_pull_interval = 24h;
    config.gossip_interval = GENERATE(200ms, 500ms);
    Script s(config);
    for (unsigned i = 2; i < 12; ++i)
        s.alive(i);
    std::size_t exchanges = 0;
    for (int step = 0; step < 4'000; ++step) {
        s.pass(100ms);
        for (const StreamOpen& open : std::exchange(s.out.opens, {})) {
            const unsigned next = 12 + static_cast<unsigned>(exchanges++);
            const Bytes who = name(next);
            PushPullMessage state;
            if (exchanges <= 6) {
                state.nodes.push_back(
                    {who, endpoint(next).ip(), endpoint(next).port(), "meta", 1, 0, vsn});
            }
            s.swim().receive_stream(s.now, open.id, open.to, state, s.out);
        }
    }
    CHECK(s.state(17) == State::Alive);
    CHECK(exchanges == 7);
}

TEST_CASE("PushPull: backs off under repeated bursts of joins") {
    Config config = quiet();
    config.push_pull_interval = 60s;
    config.gossip_interval = 200ms;
    Script s(config);
    unsigned next = 2;
    const auto ten_come = [&] {
        for (const unsigned end = next + 10; next < end; ++next)
            s.alive(next);
    };
    for (int batch = 0; batch < 20; ++batch) {
        ten_come();
        s.pass(5s);
        // Each of the first bursts triggers one. The periodic push/pull may also have run.
        CHECK((batch > 2 || s.out.opens.size() > static_cast<std::size_t>(batch)));
    }
    CHECK(s.out.opens.size() <= 8);
    s.pass(120s);
    s.out.opens.clear();
    ten_come();
    s.pass(400ms);
    CHECK(s.out.opens.size() == 1);
}

TEST_CASE("PushPull: members learned in this node's own join trigger no extra push/pull") {
    Config config = quiet();
    config.push_pull_interval = 24h;
    Script s(config);
    const StreamId id = s.swim().push_pull(s.now, endpoint(2), /*join=*/true, s.out);
    std::vector<Bytes> names;
    std::vector<Endpoint> places;
    for (unsigned i = 2; i < 50; ++i) {
        names.push_back(name(i));
        places.push_back(endpoint(i));
    }
    PushPullMessage state;
    for (std::size_t i = 0; i < names.size(); ++i) {
        state.nodes.push_back(
            {names[i], places[i].ip(), places[i].port(), "meta", 1, /*state=*/0, vsn});
    }
    s.swim().receive_stream(s.now, id, endpoint(2), state, s.out);
    s.out.opens.clear();
    s.pass(10s);
    CHECK(s.state(49) == State::Alive);
    CHECK(s.out.opens.empty());
}

TEST_CASE("PushPull: repeats while there are more updates than gossip can carry") {
    Config config = quiet();  // gossip is off, so the backlog remains
    config.push_pull_interval = 600s;
    config.exchange_floods = GENERATE(true, false);
    Script s(config);
    s.add_members(200);
    std::size_t exchanges = 0;
    for (int second = 0; second < 600; ++second) {
        s.pass(1s);
        for (const StreamOpen& open : std::exchange(s.out.opens, {})) {
            // Only the first ten bring new tags. The others back off.
            const auto incarnation = static_cast<std::uint32_t>(2 + exchanges);
            const Bytes meta = std::to_string(incarnation);
            PushPullMessage state;
            if (++exchanges <= 10)
                state.nodes.push_back({"n2", endpoint(2).ip(), 7946, meta, incarnation, 0, vsn});
            s.swim().receive_stream(s.now, open.id, open.to, state, s.out);
        }
        if (second == 30 && config.exchange_floods)
            CHECK(exchanges > 10);
    }
    CHECK(exchanges <= (config.exchange_floods ? 22 : 1));
}
