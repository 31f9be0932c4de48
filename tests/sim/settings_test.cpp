// The shared settings converge through every schedule of their design (docs/internals/settings.md).
#include "tests/sim/settings.h"

#include "agent/core/node/join_coordinator.h"
#include "agent/features/data/tag.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

using Catch::Matchers::Contains;

struct Shared {
    explicit Shared(std::size_t count) : sim(GENERATE(from_range(seeds(2))), with_disks()) {
        sim.start(count);
        sim.run_for(5s);
    }
    static Options with_disks() {
        Options options = lan();
        options.disks = true;
        return options;
    }
    void put(HostId host, BytesView key, const std::optional<Bytes>& value,
             std::chrono::milliseconds clock_error = {}) {
        REQUIRE(settings.write(host, key, value, clock_error));
    }
    // Returns the value on which the hosts agree within `limit`.
    Bytes agreed(BytesView key, Duration limit) {
        REQUIRE(sim.run_until([this] { return settings.agree(); }, limit));
        for (HostId host = 0; host < sim.size(); ++host)
            if (sim.running(host))
                settings.store(host);
        return settings.get(0, key);
    }

    Sim sim;
    Settings settings{sim};
};

kv::Record merged_write(kv::Map& map, const Bytes& key, const std::optional<Bytes>& value,
                        kv::Stamp stamp) {
    const Result<kv::Record> record = map.prepare(key, value, "n1", stamp);
    REQUIRE(record);
    std::vector<Bytes> changed;
    map.merge(*record, changed);
    return *record;
}

void pull(kv::Map& to, const kv::Map& from) {
    std::vector<Bytes> changed;
    const auto records = kv::decode_response(kv::encode_response(from, to.bucket_hashes()));
    REQUIRE(records);
    for (const kv::Record& record : *records)
        to.merge(record, changed);
}

TEST_CASE("Settings: a write reaches 40 members within a second") {
    Shared shared(40);
    shared.put(7, "release", "v1");
    CHECK(shared.agreed("release", 1s) == "v1");
}

TEST_CASE("Settings: a cluster that never writes has no tag and no push/pull key") {
    Shared shared(3);
    shared.sim.run_for(startup_period);
    CHECK(shared.settings.get(1, "release") == "-");
    CHECK(shared.settings.driver(1).sync_state().empty());
    CHECK(!shared.sim.node(0).member(shared.sim.name(1))->tags.contains(data::settings_tag_name));
}

TEST_CASE("Settings: both sides of a partition write or delete one key, and the later one wins") {
    Shared shared(5);
    shared.sim.partition({0, 1, 2}, {3, 4});
    shared.sim.run_for(1min);
    const std::optional<Bytes> last = GENERATE(std::optional<Bytes>("minority"), std::nullopt);
    shared.put(0, "key", "majority");
    shared.sim.run_for(1min);
    shared.put(4, "key", last, 1h);
    shared.sim.run_for(1min);
    CHECK(shared.settings.get(3, "key") == last.value_or("-"));
    shared.sim.heal();
    CHECK(shared.agreed("key", 5s) == last.value_or("-"));
}

TEST_CASE("Settings: a correction wins over a write from a clock that is a year ahead") {
    Shared shared(3);
    shared.put(1, "key", "wrong", 365 * 24h);
    CHECK(shared.agreed("key", 1s) == "wrong");
    shared.put(2, "key", "right");
    CHECK(shared.agreed("key", 1s) == "right");
    CHECK(shared.settings.get(2, "key") == "right");
}

TEST_CASE("Settings: a stamp from the far future is ignored, so the key can still be written") {
    Shared shared(3);
    shared.put(1, "key", "forged", 200 * 365 * 24h);
    shared.sim.run_for(2min);
    CHECK(shared.settings.get(0, "key") == "-");
    shared.put(2, "key", "right");
    shared.sim.run_for(1s);
    CHECK(shared.settings.get(0, "key") == "right");
}

TEST_CASE("Settings: a key stays deleted when a host returns with it") {
    Shared shared(3);
    shared.put(0, "key", "old");
    CHECK(shared.agreed("key", 1s) == "old");
    shared.sim.kill(2);
    shared.put(0, "key", std::nullopt);
    shared.sim.run_for(1h);
    shared.sim.boot(2);
    CHECK(shared.settings.get(2, "key") == "old");
    CHECK(shared.agreed("key", 5s) == "-");
}

TEST_CASE("Settings: a write spreads although its writer dies after one member has pulled") {
    Shared shared(5);
    for (const HostId host : {2U, 3U, 4U})
        shared.sim.block(host, 0, Traffic::Streams);
    shared.put(0, "key", "value");
    shared.sim.run_for(500ms);
    REQUIRE(shared.settings.get(1, "key") == "value");
    shared.sim.kill(0);
    REQUIRE(shared.sim.run_until([&] { return shared.settings.agree(); }, 3min));
    CHECK(shared.settings.get(4, "key") == "value");
}

TEST_CASE("Settings: the values stay when every host restarts, and reach a new host") {
    Shared shared(3);
    shared.put(2, "key", "value");
    CHECK(shared.agreed("key", 1s) == "value");
    for (const HostId host : {0U, 1U, 2U})
        shared.sim.kill(host);
    shared.sim.boot(0);
    CHECK(shared.settings.get(0, "key") == "value");
    const HostId added = shared.sim.add();
    shared.sim.set_seeds(added, {0});
    shared.sim.boot(added);
    CHECK(shared.agreed("key", 2s) == "value");
}

TEST_CASE("Settings: a new host never reports a key as absent, even through another new host") {
    Shared shared(2);
    shared.put(0, "key", "value");
    CHECK(shared.agreed("key", 1s) == "value");
    Sim& sim = shared.sim;
    if (GENERATE(false, true)) {  // A restart removes the writer's tag, which also shows the root.
        sim.restart(0);
        sim.run_for(10s);
    }
    const HostId first = sim.add();
    const HostId second = sim.add();
    sim.set_seeds(first, {0});
    sim.set_seeds(second, {first});
    sim.boot(first);
    REQUIRE(sim.run_until([&] { return sim.node(first).serves_view(); }, 1s));
    for (const HostId from : {first, second})
        for (const HostId to : {0U, 1U})
            sim.block(from, to, Traffic::Streams);
    REQUIRE(shared.settings.get(first, "key") == "?");
    sim.boot(second);
    const auto is_absent = [&] {
        return shared.settings.get(first, "key") == "-" ||
               shared.settings.get(second, "key") == "-";
    };
    CHECK_FALSE(sim.run_until(is_absent, 1min));
    sim.heal();
    CHECK(shared.agreed("key", 15s) == "value");
}

TEST_CASE("Settings: new hosts that reach only each other report no key as absent") {
    Shared shared(2);
    shared.put(0, "key", "value");
    CHECK(shared.agreed("key", 1s) == "value");
    Sim& sim = shared.sim;
    const HostId first = sim.add();
    const HostId second = sim.add();
    sim.partition({0, 1}, {first, second});
    for (const HostId host : {first, second}) {
        sim.set_seeds(host, {0, 1, first});
        sim.boot(host);
        sim.run_for(GENERATE(1ms, 30000ms));
    }
    REQUIRE(sim.run_until([&] { return sim.node(first).serves_view(); }, 1s));
    const auto is_absent = [&] {
        return shared.settings.get(first, "key") == "-" ||
               shared.settings.get(second, "key") == "-";
    };
    CHECK_FALSE(sim.run_until(is_absent, 2min));
    sim.heal();
    CHECK_FALSE(sim.run_until(is_absent, 3min));
    CHECK(shared.settings.get(second, "key") == "value");
}

TEST_CASE("Settings: two rebuilt seeds that meet first report no key as absent") {
    Shared shared(4);
    shared.put(3, "key", "value");
    CHECK(shared.agreed("key", 1s) == "value");
    Sim& sim = shared.sim;
    const HostId blank = sim.add();
    sim.partition({0, 1}, {2, 3});
    sim.run_for(1min);
    for (const HostId host : {0U, 1U}) {
        sim.kill(host);
        sim.copy_disk(blank, host);
        sim.config(host).kv.clear();
        sim.set_seeds(host, {0, 1});
    }
    sim.boot(0);
    sim.boot(1);
    sim.heal();
    CHECK_FALSE(sim.run_until([&] { return shared.settings.get(1, "key") == "-"; }, 1min));
    CHECK(shared.settings.get(1, "key") == "value");
}

TEST_CASE("Settings: a new cluster with a silent seed starts with that seed or with a write") {
    Shared shared(1);
    Sim& sim = shared.sim;
    const Hosts hosts{sim.add(), sim.add(), sim.add()};
    for (const HostId host : hosts)
        sim.set_seeds(host, hosts);
    sim.boot(hosts[0]);
    sim.boot(hosts[1]);
    sim.run_for(1min);
    CHECK(shared.settings.get(hosts[1], "key") == "?");
    REQUIRE(shared.settings.driver(hosts[0]).accepts_writes());
    if (GENERATE(false, true))
        shared.put(hosts[0], "other", "value");
    else
        sim.boot(hosts[2]);
    sim.run_for(1s);
    CHECK(shared.settings.get(hosts[1], "key") == "-");
}

TEST_CASE("Settings: a silent seed delays nobody in an existing cluster without settings") {
    Shared shared(3);
    Sim& sim = shared.sim;
    sim.run_for(startup_period);
    const HostId gone = sim.add();
    const HostId added = sim.add();
    sim.set_seeds(added, {gone, 0});
    sim.boot(added);
    sim.run_for(1s);
    CHECK(shared.settings.get(added, "key") == "-");

    sim.run_for(5s);
    for (const HostId host : {0U, 1U, 2U, added})
        sim.kill(host);
    sim.boot(0);
    sim.boot(added);
    sim.run_for(1s);
    CHECK(shared.settings.get(added, "key") == "-");
}

TEST_CASE("Settings: a first host that is rebuilt without seeds reports no key as absent") {
    Shared shared(3);
    shared.put(1, "key", "value");
    CHECK(shared.agreed("key", 1s) == "value");
    Sim& sim = shared.sim;
    sim.kill(0);
    const HostId blank = sim.add();
    sim.copy_disk(blank, 0);
    sim.config(0).kv.clear();
    sim.boot(0);
    CHECK_FALSE(sim.run_until([&] { return shared.settings.get(0, "key") == "-"; }, 1min));
    CHECK(shared.settings.get(0, "key") == "value");
}

TEST_CASE(
    "Settings: a host that restarts between a move and its first pull reports no absent key") {
    Shared shared(2);
    shared.put(0, "key", "value");
    CHECK(shared.agreed("key", 1s) == "value");
    Sim& sim = shared.sim;
    sim.kill(1);
    sim.config(1).kv = kv::encode_stored("", kv::Map());
    sim.stored_snapshot(1).awaited_settings = "waiting";
    sim.boot(1);
    CHECK_FALSE(sim.run_until([&] { return shared.settings.get(1, "key") == "-"; }, 1min));
    CHECK(shared.settings.get(1, "key") == "value");
}

TEST_CASE("Settings: if every copy is lost, no key counts as absent until the next write") {
    Shared shared(2);
    for (const HostId host : {0U, 1U}) {
        shared.sim.config(host).kv_was_lost = true;
        shared.sim.restart(host);
    }
    shared.sim.run_for(1min);
    CHECK(shared.settings.get(1, "key") == "?");
    shared.put(0, "other", "value");
    shared.sim.run_for(1s);
    CHECK(shared.settings.get(1, "key") == "-");
}

TEST_CASE("Settings: eight large writes in a row spread at once, and a ninth within a second") {
    Shared shared(6);
    const Bytes large(2000, 'v');
    for (int round = 0; round < 8; ++round) {
        shared.put(0, "key", large + std::to_string(round));
        CHECK(shared.agreed("key", 50ms) == large + std::to_string(round));
    }
    shared.put(0, "key", large);
    CHECK_FALSE(shared.sim.run_until([&] { return shared.settings.agree(); }, 500ms));
    CHECK(shared.agreed("key", 600ms) == large);
}

TEST_CASE("Settings: a loop that writes as fast as it can causes one announcement a second") {
    Shared shared(10);
    const std::size_t before = shared.sim.count(0, MemberEvent::Kind::Update);
    // A value that is too large for a direct copy asks for its announcement at once.
    const Bytes padding(GENERATE(0U, 2000U), ' ');
    for (int round = 0; round < 2000; ++round) {
        shared.put(0, "key", std::to_string(round) + padding);
        shared.sim.run_for(5ms);
    }
    CHECK(shared.agreed("key", 2s) == "1999" + padding);
    constexpr std::size_t after_the_first = 7;  // of the burst
    CHECK(shared.sim.count(0, MemberEvent::Kind::Update) - before <=
          (12 + after_the_first) * shared.sim.size());
    CHECK(shared.sim.count(Status::Failed) == 0);
}

TEST_CASE("Settings map: copies of one disk that write in the same millisecond converge") {
    kv::Map a;
    merged_write(a, "key", "old", {1, 1});
    kv::Map b = a;
    merged_write(a, "key", "a", {5, 2});
    merged_write(b, "key", "b", {5, 3});
    pull(a, b);
    pull(b, a);
    CHECK(a.root() == b.root());
    CHECK(a.find("key")->entry->value == "b");
}

TEST_CASE("Settings map: a replayed response takes no value back") {
    kv::Map map;
    const kv::Record old = merged_write(map, "key", "old", {1, 9});
    merged_write(map, "key", "new", {1, 1});
    std::vector<Bytes> changed;
    CHECK_FALSE(map.merge(old, changed));
    CHECK(map.find("key")->entry->value == "new");
}

TEST_CASE("Settings map: two full maps merge whole, and then allow deletions but no growth") {
    kv::Map a;
    kv::Map b;
    const Bytes value(kv::max_value_size - 2, 'v');
    for (const char digit : BytesView("01234567")) {
        merged_write(a, Bytes("a") + digit, value, {1, 1});
        merged_write(b, Bytes("b") + digit, value, {1, 1});
    }
    CHECK_THAT(a.prepare("new", "123", "n1", {}).error().text, Contains("6 bytes over"));
    CHECK(a.excess().empty());
    pull(a, b);
    pull(b, a);
    CHECK(a.key_count() == 16);
    CHECK(a.excess() == "524288 bytes");
    CHECK_FALSE(a.prepare("new", "", "n1", {}));
    merged_write(a, "b0", std::nullopt, {2, 1});
    pull(b, a);
    CHECK((b.key_count() == 15 && a.root() == b.root()));
}

TEST_CASE("Settings map: a merge stops at 4 MiB, and continues after a deletion") {
    kv::Map all;
    for (int host = 0; host < 70; ++host) {
        kv::Map one;
        merged_write(one, std::to_string(host), Bytes(kv::max_value_size, 'v'), {1, 1});
        pull(all, one);
    }
    CHECK((all.is_full() && all.size() <= kv::max_merged_size));
    merged_write(all, "0", std::nullopt, {2, 1});
    CHECK_FALSE(all.is_full());
}

TEST_CASE("Settings map: a deletion from a slow clock survives a full set of tombstones") {
    kv::Map map;
    merged_write(map, "key", "value", {1, 1});
    kv::Map other = map;
    for (std::uint64_t i = 0; i < kv::max_tombstones + 10; ++i)
        merged_write(map, std::to_string(i), std::nullopt, {1000 + i, i});
    merged_write(map, "key", std::nullopt, {2, 1});
    pull(map, other);
    pull(other, map);
    CHECK(map.records().size() == kv::max_tombstones);
    CHECK((other.key_count() == 0 && other.root() == map.root()));
}

TEST_CASE("Settings map: each limit names the excess") {
    kv::Map map;
    CHECK_THAT(map.prepare(Bytes(257, 'k'), "", "n1", {}).error().text, Contains("2 bytes over"));
    CHECK_THAT(map.prepare("k", Bytes(kv::max_value_size + 1, 'v'), "n1", {}).error().text,
               Contains("1 byte over"));
    for (std::size_t i = 0; i < kv::max_keys; ++i)
        merged_write(map, std::to_string(i), "", {1, 1});
    CHECK_THAT(map.prepare("k", "", "n1", {}).error().text, Contains("1 more than"));
    CHECK(map.prepare("7", "changed", "n1", {}));
}

}  // namespace
}  // namespace muster::sim
