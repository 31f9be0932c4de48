// The repair of missed gossip at one member: what it offers, requests and gives, and its limits.
#include "swim/repair.h"

#include <catch2/catch.hpp>
#include <set>

#include "tests/unit/swim/script.h"

namespace muster::swim::script {
namespace {

Bytes id_list(const MessageIds& ids) {
    Bytes list;
    for (const MessageId id : ids)
        append_id(id, list);
    return list;
}

MessageIds offered_at(RecentBroadcasts& recent, TimePoint now) {
    MessageIds ids;
    read_ids(recent.offer(now), ids);
    return ids;
}

template <class M>
Bytes encoded_message(const M& message) {
    Bytes bytes;
    encode(message, bytes);
    return bytes;
}

// Does not probe, so that silent peers stay alive.
Config passive_config() {
    Config config;
    config.probe_interval = 0s;
    config.push_pull_interval = 10000h;
    return config;
}

template <class M>
std::size_t count_sent_repair_messages(Script& s) {
    std::size_t count = 0;
    for (const auto& [to, user] : s.sent_of<User>()) {
        const auto message = decode_repair_message(user.payload);
        count += message && std::holds_alternative<M>(*message) ? 1U : 0U;
    }
    return count;
}

void receive_offer(Script& s, BytesView from, const MessageIds& ids) {
    s.receive(Ping{1, "n1", {endpoint(2).ip(), 7946, from}, id_list(ids)});
}

TEST_CASE("RecentBroadcasts: a broadcast is offered from 1 s to 9 s and is known for 30 s") {
    const Config config;
    const TimePoint start{1000s};
    RecentBroadcasts recent(config);
    recent.add_user("event");
    recent.advance(start);
    CHECK(offered_at(recent, start + 999ms).empty());
    CHECK(offered_at(recent, start + 1s) == MessageIds{message_id("event")});
    CHECK(offered_at(recent, start + 8999ms).size() == 1);
    CHECK(offered_at(recent, start + 9s).empty());
    recent.advance(start + 29s);
    CHECK(recent.knows(message_id("event")));
    CHECK_FALSE(recent.find(message_id("event")));
    recent.advance(start + 30s);
    CHECK_FALSE(recent.knows(message_id("event")));
}

TEST_CASE("RecentBroadcasts: an agent that reaps early remembers an ID while peers offer it") {
    const Config defaults;
    Config config;
    config.gossip_to_the_dead_time = 1s;
    RecentBroadcasts peer(defaults);
    RecentBroadcasts recent(config);
    const Bytes leave = encoded_message(Dead{1, "a", "a"});
    for (RecentBroadcasts* each : {&peer, &recent}) {
        each->add_update("a", leave);
        each->advance(TimePoint(100s));
        each->advance(TimePoint(108s));
    }
    REQUIRE(offered_at(peer, TimePoint(108s)) == MessageIds{message_id(leave)});
    CHECK(recent.knows(message_id(leave)));
}

TEST_CASE("RecentBroadcasts: offers a member's latest update only if it is an alive or leave") {
    const Config config;
    const TimePoint start{1000s};
    const Bytes alive = encoded_message(Alive{1, "n2", endpoint(2).ip(), 7946, "", vsn});
    const auto [later, is_offered] = GENERATE(table<Bytes, bool>({
        {encoded_message(Alive{2, "n2", endpoint(2).ip(), 7946, "", vsn}), true},
        {encoded_message(Dead{1, "n2", "n2"}), true},
        {encoded_message(Dead{1, "n2", "n3"}), false},
        {encoded_message(Suspect{1, "n2", "n3"}), false},
    }));
    RecentBroadcasts recent(config);
    recent.add_update("n2", alive);
    recent.add_update("n2", later);
    recent.advance(start);
    recent.check();
    CHECK(offered_at(recent, start + 2s) ==
          (is_offered ? MessageIds{message_id(later)} : MessageIds{}));
    CHECK(recent.find(message_id(alive)) == BytesView());
}

TEST_CASE("RecentBroadcasts: stays bounded in a flood, and offers the newest IDs and a sample") {
    const Config config;
    const TimePoint start{1000s};
    const std::size_t size = GENERATE(10U, 400U);
    const auto event = [&](int i) { return std::to_string(i) + Bytes(size, 'x'); };
    RecentBroadcasts recent(config);
    for (int i = 0; i < 5000; ++i)
        recent.add_user(event(i));
    recent.advance(start);
    recent.check();
    std::set<MessageId> seen;
    for (int i = 0; i < 10; ++i) {
        const MessageIds ids = offered_at(recent, start + 2s);
        REQUIRE(ids.size() == max_message_ids);
        CHECK(ids[32] == message_id(event(5000 - 32)));
        CHECK(ids.back() == message_id(event(4999)));
        seen.insert_range(ids);
    }
    CHECK(seen.size() > 2 * max_message_ids);
}

TEST_CASE("Repair: does not affect packets or timers 9 s after the last broadcast") {
    const auto idle_traffic = [](bool repair) {
        Config config;
        config.repair = repair;
        config.push_pull_interval = 0s;
        Script s(config);
        s.add_members(4);
        s.swim().broadcast(s.now, Tier::Event, "event", 0, s.out);
        std::vector<Bytes> traffic;
        for (int step = 0; step < 1200; ++step) {
            s.pass(50ms);
            s.receive(Ping{7, "n1", {endpoint(2).ip(), 7946, "n2"}});
            if (step >= 180) {
                traffic.push_back(s.out.bytes);
                traffic.push_back(
                    std::to_string(s.swim().next_deadline().time_since_epoch().count()));
            }
            for (const auto& [to, ping] : s.sent_of<Ping>())
                s.receive(Ack{ping.sequence, {}});
        }
        CHECK((s.swim().repair_status(s.now).counts.offers > 0) == repair);
        return traffic;
    };
    CHECK((idle_traffic(true) == idle_traffic(false)));
}

TEST_CASE("Repair: sends a Want only to a live member, and only for unknown IDs") {
    Script s(passive_config());
    s.add_members(3);
    s.fail(3, 1, 2);
    s.swim().broadcast(s.now, Tier::Event, "event", 0, s.out);
    receive_offer(s, "n3", {1});
    receive_offer(s, "stranger", {2});
    receive_offer(s, "n1", {3});
    receive_offer(s, "n2", {message_id(encoded_message(User{"event"}))});
    s.pass(2s);
    CHECK(count_sent_repair_messages<Want>(s) == 0);
    receive_offer(s, "n2", {4});
    s.pass(1ms);
    CHECK(count_sent_repair_messages<Want>(s) == 1);
    s.receive(Give{id_list({4, 5})});
    receive_offer(s, "n2", {4});
    s.pass(2s);
    CHECK(count_sent_repair_messages<Want>(s) == 0);
    // A Give settles only what was requested.
    receive_offer(s, "n2", {5});
    s.pass(1ms);
    CHECK(count_sent_repair_messages<Want>(s) == 1);
}

TEST_CASE("Repair: three unanswered Wants lead to a push/pull, and both are rate-limited") {
    Script s(passive_config());
    s.add_members(2);
    receive_offer(s, "n2", {1});
    s.pass(700ms);
    CHECK(count_sent_repair_messages<Want>(s) == 3);
    CHECK(s.out.opens.empty());
    s.pass(100ms);
    CHECK(s.out.opens.size() == 1);
    for (MessageId id = 2; id < 402; ++id) {
        receive_offer(s, "n2", {id});
        s.pass(10ms);
    }
    CHECK(count_sent_repair_messages<Want>(s) <= 17);
    CHECK(s.out.opens.size() == 1);
}

TEST_CASE("Repair: Gives are small, rate-limited, and sent only to live members") {
    Config config = passive_config();
    config.compression = false;
    Script s(config);
    s.add_members(2);
    MessageIds ids;
    for (char fill = 'a'; fill < 'k'; ++fill) {
        s.swim().broadcast(s.now, Tier::Event, Bytes(300, fill), 0, s.out);
        ids.push_back(message_id(encoded_message(User{Bytes(300, fill)})));
    }
    s.sent();
    s.receive(Want{"stranger", id_list(ids)});
    s.receive(Want{"n2", id_list({12345})});
    CHECK(s.out.datagrams.empty());
    for (int i = 0; i < 100; ++i)
        s.receive(Want{"n2", id_list(ids)}, /*from=*/9);
    CHECK(s.out.datagrams.size() == 7);
    for (const Datagram& datagram : s.out.datagrams) {
        CHECK(datagram.to == endpoint(2));
        CHECK(datagram.size > 900);
        CHECK(datagram.size <= small_packet_size);
    }
}

TEST_CASE("Repair: a malformed message is counted and not delivered") {
    Script s(passive_config());
    s.receive(User{"\x4E\x02\x01"});
    CHECK(s.swim().rejected(RejectReason::Body) == 1);
    CHECK(s.out.user_messages.empty());
}

}  // namespace
}  // namespace muster::swim::script
