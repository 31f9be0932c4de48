// Direct copies make small writes fast, and nothing depends on them (docs/internals/settings.md).
#include "agent/features/kv/messages.h"
#include "tests/sim/settings.h"
#include "tests/sim/sim.h"

namespace muster::sim::settings_copies_test {

const Bytes copy_start{static_cast<char>(swim::MessageType::User), kv::message_type};

// Host 0 has made one write, so all others have asked it for copies.
struct Subscribed {
    explicit Subscribed(std::size_t count) : sim(GENERATE(from_range(seeds(2))), with_disks()) {
        sim.start(count);
        sim.run_for(15s);
        put(0, "first", "value");
        sim.run_for(10s);
        REQUIRE(settings.agree());
        sim.tap([this](const SentDatagram& sent) {
            if (sent.packet.starts_with(copy_start))
                ++copies[*sent.to];
        });
    }
    static Options with_disks() {
        Options options = lan();
        options.disks = true;
        return options;
    }
    void put(HostId host, BytesView key, const std::optional<Bytes>& value) {
        REQUIRE(settings.write(host, key, value));
    }
    bool agrees_within(Duration limit) {
        return sim.run_until([this] { return settings.agree(); }, limit);
    }
    void drop_copies_to(std::set<HostId> hosts) {
        sim.filter([all = std::move(hosts)](const SentDatagram& sent) {
            return sent.packet.starts_with(copy_start) && all.contains(*sent.to);
        });
    }
    void block_streams() {
        for (HostId from = 0; from < sim.size(); ++from) {
            for (HostId to = 0; to < sim.size(); ++to)
                if (from != to)
                    sim.block(from, to, Traffic::Streams);
        }
    }
    // Delivers a copy that fits the receiver's map. Returns true if the receiver takes it.
    bool takes_copy(HostId to, const Bytes& writer, const Endpoint& source) {
        const kv::Map& map = settings.driver(to).map();
        const kv::Copy copy{writer, map.root(), {*map.prepare("injected", "v", writer, {1, 1})}};
        sim.inject(to, source, copy_start[0] + kv::encode_copy(copy));
        return map.find("injected") != nullptr;
    }

    std::map<HostId, std::size_t> copies;  // by receiver
    Sim sim;
    Settings settings{sim};
};

TEST_CASE("Settings copies: small writes and deletions in a row arrive without a pull") {
    Subscribed cluster(6);
    cluster.block_streams();
    for (int round = 0; round < 12; ++round) {
        cluster.put(0, "key", round % 3 == 2 ? std::nullopt : std::optional(std::to_string(round)));
        CHECK(cluster.agrees_within(10ms));
    }
    cluster.sim.run_for(1s);
    CHECK(cluster.settings.driver(3).puller().waiting_since() == never);
}

TEST_CASE("Settings copies: twenty writes in a row share copies, and one announcement") {
    Subscribed cluster(6);
    const std::size_t before = cluster.sim.count(0, MemberEvent::Kind::Update);
    for (int round = 0; round < 20; ++round) {
        cluster.put(0, std::to_string(round), "value");
        cluster.sim.run_for(500us);
    }
    CHECK(cluster.agrees_within(10ms));
    cluster.sim.run_for(5s);
    CHECK(cluster.copies[1] <= 6);
    CHECK(cluster.sim.count(0, MemberEvent::Kind::Update) - before == cluster.sim.size());
}

TEST_CASE("Settings copies: a loop that writes as fast as it can causes 20 copies a second") {
    Subscribed cluster(10);
    for (int round = 0; round < 5000; ++round) {
        cluster.put(0, "key", std::to_string(round));
        cluster.sim.run_for(1ms);
    }
    CHECK(cluster.agrees_within(100ms));
    constexpr std::size_t burst = 16;
    CHECK(cluster.copies[1] <= 5 * 20 + burst + 1);
    CHECK(cluster.sim.count(Status::Failed) == 0);
}

TEST_CASE("Settings copies: a large write is announced at once instead") {
    Subscribed cluster(6);
    cluster.put(0, "key", Bytes(2000, 'v'));
    CHECK(cluster.agrees_within(30ms));
    CHECK(cluster.copies.empty());
}

TEST_CASE("Settings copies: a write never arrives without an earlier one that was lost") {
    Subscribed cluster(4);
    cluster.drop_copies_to({2});
    cluster.put(0, "config", "new");
    cluster.sim.run_for(10ms);
    cluster.drop_copies_to({});
    cluster.put(0, "release", "new");
    const auto has_release = [&] { return cluster.settings.get(2, "release") == "new"; };
    REQUIRE(cluster.sim.run_until(has_release, 100ms));
    CHECK(cluster.settings.get(2, "config") == "new");
}

TEST_CASE("Settings copies: a lost copy is repaired although the writes continue") {
    Subscribed cluster(4);
    cluster.drop_copies_to({2});
    for (int round = 0; round < 30; ++round) {
        cluster.put(0, "key", std::to_string(round));
        cluster.sim.run_for(20ms);
    }
    CHECK(cluster.settings.get(2, "key") != "-");
}

TEST_CASE("Settings copies: two hosts that write in turn keep getting each other's copies") {
    Subscribed cluster(4);
    cluster.put(1, "second", "value");
    cluster.sim.run_for(5s);
    cluster.put(0, "third", "value");
    cluster.sim.run_for(5s);
    cluster.block_streams();
    for (HostId round = 0; round < 6; ++round) {
        cluster.put(round % 2, "key", std::to_string(round));
        CHECK(cluster.agrees_within(10ms));
        cluster.sim.run_for(2s);
    }
}

// The new run may be a version that counts a copy as a rejected message.
TEST_CASE("Settings copies: a member that has restarted gets none until it asks again") {
    Subscribed cluster(4);
    Sim& sim = cluster.sim;
    cluster.settings.store(3);
    sim.block(3, 0, Traffic::Streams);
    sim.block(0, 3, Traffic::Streams);
    sim.stop_for_restart(3);
    sim.boot(3);
    if (GENERATE(false, true)) {  // Its announcement must not renew its request.
        sim.run_for(GENERATE(0s, 2s));
        cluster.put(3, "own", "value");
    }
    sim.run_for(2s);
    cluster.put(0, "key", "1");
    sim.run_for(1s);
    CHECK(cluster.copies[3] == 0);
    CHECK(cluster.copies[1] > 0);

    sim.heal();
    sim.run_for(10s);
    cluster.put(0, "key", "2");
    REQUIRE(cluster.agrees_within(1s));
    sim.run_for(10s);
    cluster.put(0, "key", "3");
    CHECK(cluster.agrees_within(10ms));
    CHECK(cluster.copies[3] > 0);
}

TEST_CASE("Settings copies: only a live member delivers one, from its own address") {
    Subscribed cluster(3);
    Sim& sim = cluster.sim;
    sim.kill(2);
    REQUIRE(sim.run_until([&] { return sim.all_see(2, Status::Failed); }, 1min));
    CHECK_FALSE(cluster.takes_copy(1, sim.name(2), sim.endpoint(2)));
    CHECK_FALSE(cluster.takes_copy(1, "stranger", sim.endpoint(0)));
    CHECK_FALSE(cluster.takes_copy(1, sim.name(0), sim.endpoint(2)));
    CHECK(cluster.takes_copy(1, sim.name(0), sim.endpoint(0)));
    CHECK(cluster.takes_copy(0, sim.name(1), sim.endpoint(1).with_port(40000)));  // behind NAT
}

TEST_CASE("Settings copies: a host that is not ready, or may have moved, takes none") {
    Subscribed cluster(3);
    Sim& sim = cluster.sim;
    cluster.settings.store(2);
    sim.kill(2);
    if (GENERATE(false, true))
        sim.config(2).kv.clear();
    else
        sim.config(2).kv_has_other_label = true;
    cluster.block_streams();
    sim.boot(2);
    const Endpoint source = sim.endpoint(0);
    const std::array numbers = sim.node(0).member(sim.name(0))->versions.to_bytes();
    const BytesView versions(numbers);
    Bytes alive;
    swim::encode(swim::Alive{1000, sim.name(0), source.ip(), source.port(), {}, versions}, alive);
    sim.inject(2, source, alive);
    REQUIRE(sim.sees(2, 0, Status::Alive));
    CHECK_FALSE(cluster.takes_copy(2, sim.name(0), source));
}

TEST_CASE("Settings copies: a write that waits for its copy still spreads when its host leaves") {
    Subscribed cluster(6);
    cluster.put(0, "key", "1");
    cluster.put(0, "key", "2");
    cluster.sim.leave(0);
    cluster.sim.run_for(1s);
    CHECK(cluster.settings.get(3, "key") == "2");
}

// A member of an earlier version gets no copies, so a mixed cluster is one in which only some do.
TEST_CASE("Settings copies: all converge through loss, partitions and restarts, with or without") {
    Subscribed cluster(6);
    Sim& sim = cluster.sim;
    using Set = std::set<HostId>;
    cluster.drop_copies_to(GENERATE(Set{}, Set{1, 4}, Set{0, 1, 2, 3, 4, 5}));
    sim.set_loss(GENERATE(0.0, 0.2));
    Random random(sim.seed());
    for (int round = 0; round < 300; ++round) {
        const auto host = static_cast<HostId>(random.below(sim.size()));
        if (round % 100 == 30)
            sim.partition({0, 1, 2}, {3, 4, 5});
        if (round % 100 == 60)
            sim.heal();
        if (random.chance(0.03))
            sim.restart(host);
        const Bytes key = std::to_string(random.below(8));
        cluster.put(host, key, random.chance(0.25) ? std::nullopt : std::optional(key));
        sim.run_for(random.below(random.chance(0.2) ? Duration(3s) : Duration(5ms)));
        for (HostId each = 0; each < sim.size(); ++each)
            cluster.settings.store(each);
    }
    CHECK(cluster.agrees_within(3min));
    CHECK_FALSE(cluster.settings.has_gone_back());
    CHECK(cluster.copies.size() == sim.size());
}

TEST_CASE("Settings copies: the messages of an earlier version ask for none") {
    const Bytes pull = kv::encode_pull({});
    CHECK(pull == kv::message_type + Bytes(kv::bucket_count, '\0'));
    CHECK_FALSE(kv::decode_pull(pull)->subscription);
    CHECK_FALSE(kv::decode_root("\xA2n1\x07")->incarnation);
    CHECK(kv::decode_root("\xA2n1\x07\x03")->incarnation == 3U);
}

}  // namespace muster::sim::settings_copies_test
