// How documents travel between whole nodes (docs/internals/data.md).
#include "agent/features/data/fetcher.h"
#include "agent/features/data/publisher.h"
#include "agent/features/services/driver/publication.h"
#include "tests/sim/availability/checker.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

using data::State;

Options with_disks() {
    Options options = lan();
    options.disks = true;
    return options;
}

Options all_publishing(std::size_t size = 1) {
    Options options = with_disks();
    options.node.data.saved = data::encode_values(1, {{"k", Bytes(size, 'a')}});
    return options;
}

services::Offer described(const Bytes& service, bool up) {
    return {.tag = {.name = {service}, .port = 80, .up = up},
            .description = {.tags = {"about-" + service}}};
}

data::Document copy_at(const Sim& sim, HostId reader, HostId owner) {
    const std::optional<MemberView> member = sim.node(reader).member(sim.name(owner));
    return member && member->data != nullptr ? *member->data : data::Document();
}

Bytes value_at(const Sim& sim, HostId reader, HostId owner) {
    return data::decode_values(copy_at(sim, reader, owner).values.bytes())->values["k"];
}

cluster::Tags tags_at(const Sim& sim, HostId reader, HostId owner) {
    return cluster::decode_tags(sim.node(reader).member(sim.name(owner))->tags);
}

std::uint64_t fetches(const Sim& sim, HostId host) {
    return data_status(sim.node(host)).fetches;
}

void publish(Sim& sim, HostId host, const Bytes& value) {
    REQUIRE(sim.set_data(host, {{"k", value}}));
    sim.run_for(data::values_interval);
    sim.settle(repair);
}

// Returns the size of the largest tag that the node accepts.
std::size_t fill_tags(Sim& sim, HostId host) {
    std::size_t size = cluster::max_tags_size;
    while (!sim.set_tags(host, {{"fill", Bytes(size, 'x')}}))
        --size;
    return size;
}

std::string refusal(Sim& sim, const data::Values& values) {
    const Result<void> result = sim.set_data(1, values);
    return result ? "" : result.error().text;
}

TEST_CASE("Member data: a value reaches an encrypted cluster with one request per member") {
    Options options = lan();
    options.label = "blue";
    REQUIRE(options.keyring.install(*swim::Key::from_bytes(Bytes(32, 'k'))));
    Sim sim{GENERATE(from_range(seeds(2))), options};
    sim.start(20);
    const Bytes value(10 * 1024, 'v');
    REQUIRE(sim.set_data(0, {{"k", value}}));
    sim.settle(5s);
    for (HostId host = 0; host < sim.size(); ++host) {
        CHECK(value_at(sim, host, 0) == value);
        CHECK(fetches(sim, host) == one_if(host != 0));
    }
}

TEST_CASE("Member data: an empty document changes no byte on the network") {
    const auto run = [](const Bytes& saved) {
        Options options = lan();
        options.node.data.saved = saved;
        Sim sim{1, options};
        sim.start(3);
        sim.run_for(1min);
        CHECK(fetches(sim, 0) == 0);
        CHECK(tags_at(sim, 0, 1) == cluster::Tags{{"muster", "1"}});
        return sim.transcript().hash();
    };
    CHECK(run("") == run(data::encode_values(7, {})));
}

TEST_CASE("Member data: writing the same values again changes nothing") {
    Sim sim{1, all_publishing()};
    sim.start(2);
    const std::uint64_t index = sim.node(0).index();
    publish(sim, 1, "a");
    CHECK(sim.node(0).index() == index);
}

TEST_CASE("Member data: a user's tag muster.data stays, and nobody waits for a document") {
    Options options = all_publishing();
    options.node.tags = {{"muster.data", "mine"}};
    Sim sim{1, options};
    sim.start(2);
    CHECK(tags_at(sim, 0, 1)["muster.data"] == "mine");
    CHECK(copy_at(sim, 0, 1).values.state == State::None);
    CHECK(fetches(sim, 0) == 0);
    CHECK_THAT(data_status(sim.node(1)).blocked, Catch::Contains("set by hand"));
    CHECK_THAT(sim.host(1).notices.at(0).text, Catch::Contains("not published"));
    CHECK_THAT(refusal(sim, {{"k", "b"}}), Catch::Contains("set by hand"));

    REQUIRE(sim.set_tags(1, {}));
    sim.settle(repair);
    CHECK(value_at(sim, 0, 1) == "a");
    CHECK_FALSE(sim.set_tags(1, options.node.tags));
}

TEST_CASE("Member data: tags and a document never displace each other") {
    Sim sim{1, with_disks()};
    sim.start(2);
    const std::size_t room = fill_tags(sim, 1);
    CHECK_THAT(refusal(sim, {{"k", "a"}}), Catch::Contains("512 bytes by 42"));
    REQUIRE(sim.set_tags(1, {}));
    publish(sim, 1, "a");
    CHECK(fill_tags(sim, 1) == room - 42);
    sim.drain(1, Duration::max());
    sim.settle(repair);
    CHECK(value_at(sim, 0, 1) == "a");

    // An agent whose configured tags leave no room still starts, and keeps its values.
    sim.config(1).tags = {{"fill", Bytes(room, 'x')}};
    sim.restart(1);
    sim.settle(repair);
    CHECK(copy_at(sim, 0, 1).values.state == State::None);
    CHECK_THAT(data_status(sim.node(1)).blocked, Catch::Contains("no room"));
    CHECK(sim.node(1).feature<Publication>().publisher().stored() == sim.config(1).data.saved);
    CHECK(sim.set_data(1, {}));
}

TEST_CASE("Member data: the largest document travels, and a larger one is refused") {
    Sim sim{1};
    sim.start(2);
    const Bytes largest(data::max_document_size - 8, 'v');
    publish(sim, 1, largest);
    CHECK_THAT(refusal(sim, {{"k", largest + "abc"}}), Catch::Contains("65536 bytes by 3"));
    sim.run_for(5s);
    CHECK(value_at(sim, 0, 1) == largest);
}

TEST_CASE("Member data: the muster tag of a drained member does not change") {
    Sim sim{1};
    sim.start(2);
    sim.drain(1, Duration::max());
    publish(sim, 1, "a");
    CHECK(tags_at(sim, 0, 1)["muster"] == "1d");
}

TEST_CASE("Member data: the tag is not saved, so an agent without its file announces no document") {
    Sim sim{1, with_disks()};
    sim.start(2);
    publish(sim, 1, "a");
    REQUIRE(sim.set_tags(1, {{"role", "db"}}));
    sim.run_for(5s);
    sim.config(1).data.saved.clear();
    sim.restart(1);
    sim.settle(repair);
    CHECK(tags_at(sim, 0, 1) == cluster::Tags{{"muster", "1"}, {"role", "db"}});
    CHECK(data_status(sim.node(0)).cluster_size == 0);
}

TEST_CASE("Member data: a restart of the owner does not disturb readers") {
    Sim sim{GENERATE(from_range(seeds(3))), with_disks()};
    sim.start(3);
    publish(sim, 1, "a");
    publish(sim, 1, "b");
    const data::Body body = copy_at(sim, 0, 1).values.body;
    const std::size_t updates = sim.count(1, MemberEvent::Kind::Update);
    sim.kill(1);
    sim.run_for(GENERATE(1s, 30s));
    sim.boot(1);
    sim.settle(repair);
    CHECK(copy_at(sim, 0, 1).values.body == body);
    CHECK(sim.count(1, MemberEvent::Kind::Update) == updates);
}

TEST_CASE("Member data: writes after a burst wait for a second, and health does not") {
    Sim sim{1};
    sim.start(2);
    sim.set_services(1, {described("web", true)});
    sim.run_for(5s);
    const TimePoint start = sim.now();
    for (std::uint32_t left = data::values_burst; left > 0; --left) {
        REQUIRE(sim.set_data(1, {{"k", std::to_string(left)}}));
        sim.run_for(50ms);
        CHECK(value_at(sim, 0, 1) == std::to_string(left));
    }
    REQUIRE(sim.set_data(1, {{"k", "b"}}));
    REQUIRE(sim.set_data(1, {{"k", "c"}}));
    sim.set_services(1, {described("web", false)});
    CHECK(tags_at(sim, 1, 1)["svc.web"] == "80/down");
    sim.run_for(start + data::values_interval - 1ms - sim.now());
    CHECK(value_at(sim, 0, 1) == "1");
    sim.run_for(1s);
    CHECK(value_at(sim, 0, 1) == "c");
    CHECK(fetches(sim, 0) == data::values_burst + 2);  // also the description and the last version
}

TEST_CASE("Member data: a write of a value leaves the descriptions current") {
    Options options = lan();
    options.node.services = {described("web", true)};
    Sim sim{1, options};
    sim.start(2);
    sim.block(0, 1, Traffic::Streams);
    REQUIRE(sim.set_data(1, {{"k", "a"}}));
    REQUIRE(sim.run_until([&] { return copy_at(sim, 0, 1).values.is_awaited(); }, 5s));
    CHECK(copy_at(sim, 0, 1).services.state == State::Current);
}

TEST_CASE("Member data: an instance is never announced before its description") {
    Sim sim{GENERATE(from_range(seeds(3)))};
    sim.start(3);
    const auto looks_undescribed = [&] {
        const data::Section section = copy_at(sim, 0, 1).services;
        return tags_at(sim, 0, 1).contains("svc.db") && !section.is_awaited() &&
               !section.bytes().contains("about-db");
    };
    REQUIRE(sim.set_data(1, {{"k", "a"}}));
    sim.set_services(1, {described("web", true)});
    sim.set_services(1, {described("web", true), described("db", true)});
    CHECK_FALSE(sim.run_until(looks_undescribed, 5s));
    CHECK(tags_at(sim, 0, 1).contains("svc.db"));
    CHECK(sim.converged());
}

TEST_CASE("Member data: a reader advances although each fetch outlasts the next write") {
    Sim sim{GENERATE(from_range(seeds(3)))};
    sim.start(2);
    sim.network().link().delay_min = sim.network().link().delay_mean = 400ms;
    Bytes seen;
    for (int write = 100; write < 140; ++write) {
        REQUIRE(sim.set_data(1, {{"k", std::to_string(write)}}));
        sim.run_for(1s);
        CHECK(value_at(sim, 0, 1) >= seen);
        seen = value_at(sim, 0, 1);
    }
    CHECK(seen >= "120");
    CHECK(copy_at(sim, 0, 1).values.state == State::Stale);
}

TEST_CASE("Member data: a slow response does not restore a deleted key") {
    Sim sim{GENERATE(from_range(seeds(3)))};
    sim.start(2);
    REQUIRE(sim.set_data(1, {{"k", "deleted"}}));
    REQUIRE(sim.run_until([&] { return data_status(sim.node(1)).served == 1; }, 5s));
    sim.block(1, 0, Traffic::Streams);
    REQUIRE(sim.set_data(1, {}));
    REQUIRE(sim.run_until([&] { return copy_at(sim, 0, 1).values.state == State::None; }, 5s));
    sim.heal();
    CHECK_FALSE(sim.run_until([&] { return !value_at(sim, 0, 1).empty(); }, 10s));
    CHECK(data_status(sim.node(0)).fetches_failed == 0);
}

TEST_CASE("Member data: a peer with an old copy does not restore it") {
    Sim sim{GENERATE(from_range(seeds(3))), all_publishing()};
    sim.start(3);
    sim.block(2, 0, Traffic::Streams);
    sim.block(2, 1, Traffic::Streams);
    REQUIRE(sim.set_data(1, {{"k", "b"}}));
    REQUIRE(sim.run_until([&] { return value_at(sim, 0, 1) == "b"; }, 5s));
    sim.block(0, 1, Traffic::Streams);
    REQUIRE(sim.set_data(1, {{"k", "c"}}));
    sim.run_for(20s);
    sim.unblock(2, 0);
    const std::uint64_t served = data_status(sim.node(2)).served;
    CHECK_FALSE(sim.run_until([&] { return value_at(sim, 0, 1) != "b"; }, 2min));
    CHECK(data_status(sim.node(2)).served > served);
}

TEST_CASE("Member data: an owner with an empty disk replaces a document with a higher version") {
    Sim sim{GENERATE(from_range(seeds(3)))};
    sim.start(3);
    for (const char* value : {"a", "b", "c"})
        publish(sim, 1, value);
    sim.config(1).data.saved.clear();
    sim.restart(1);
    REQUIRE(sim.set_data(1, {{"k", "new"}}));
    sim.join(1, {0});
    sim.settle(repair);
    CHECK(value_at(sim, 2, 1) == "new");
}

TEST_CASE("Member data: a document that no member can deliver is reported, and retried slowly") {
    Sim sim{GENERATE(from_range(seeds(3)))};
    sim.start(3);
    sim.block(0, 1, Traffic::Streams);
    sim.block(0, 2, Traffic::Streams);
    REQUIRE(sim.set_data(1, {{"k", "a"}}));
    sim.run_for(1min);
    CHECK(fetches(sim, 0) < 12);
    const data::Lag lag = data_status(sim.node(0)).lagging.at(0);
    CHECK(lag.member == sim.name(1));
    CHECK(lag.values == State::Missing);
    CHECK(lag.error == "timed out");

    const std::uint64_t index = sim.node(0).index();
    sim.heal();
    sim.settle(data::max_fetch_timeout + data::max_fetch_backoff);
    CHECK(sim.node(0).index() > index);
}

TEST_CASE("Member data: members without a document are not asked during the owner's restart") {
    Sim sim{GENERATE(from_range(seeds(3)))};
    sim.start(3);
    sim.network().link(0, 1).breakage = 1;
    REQUIRE(sim.set_data(1, {{"k", "a"}}));
    sim.run_for(3s);
    CHECK(fetches(sim, 0) > 1);
    CHECK(data_status(sim.node(2)).served == 0);
}

TEST_CASE("Member data: another member supplies the document of an unreachable owner") {
    Sim sim{GENERATE(from_range(seeds(5))), all_publishing()};
    sim.start(3);
    sim.block(0, 1, Traffic::Streams);
    REQUIRE(sim.set_data(1, {{"k", "b"}}));
    sim.settle(2 * data::min_fetch_timeout);
    REQUIRE(sim.set_data(1, {{"k", "c"}}));
    sim.settle(data::min_fetch_timeout);

    sim.kill(1);
    sim.run_for(30s);
    sim.restart(0);
    CHECK(sim.run_until([&] { return value_at(sim, 0, 1) == "c"; }, 10s));
    sim.force_leave(2, sim.name(1), /*prune=*/true);
    CHECK(sim.run_until([&] { return data_status(sim.node(0)).documents == 2; }, repair));
}

TEST_CASE("Member data: members with blocked ports do not delay the others") {
    Sim sim{GENERATE(from_range(seeds(3))), all_publishing()};
    sim.start(5);
    for (const HostId blocked : {2U, 3U, 4U}) {
        for (HostId host = 0; host < sim.size(); ++host)
            sim.block(host, blocked, Traffic::Streams);
        REQUIRE(sim.set_data(blocked, {{"k", "b"}}));
    }
    sim.run_for(20s);
    for (int write = 0; write < 10; ++write) {
        REQUIRE(sim.set_data(1, {{"k", std::to_string(write)}}));
        CHECK_FALSE(sim.run_until([&] { return data_status(sim.node(0)).lagging.size() < 3; }, 3s));
        CHECK(value_at(sim, 0, 1) == std::to_string(write));
    }
}

TEST_CASE("Member data: fetches that a pulled cable interrupts end soon after the repair") {
    Sim sim{GENERATE(from_range(seeds(20))), all_publishing()};
    Random random(sim.seed());
    sim.start(2 + random.below(7));
    for (HostId host = 0; host < sim.size(); ++host)
        REQUIRE(sim.set_data(host, {{"k", "b"}}));
    REQUIRE(sim.run_until([&] { return copy_at(sim, 0, 1).values.is_awaited(); }, 5s));
    sim.cut_off(0);
    sim.run_for(random.below(Duration(30s)));
    sim.heal();
    sim.run_for(max_exclusion);
    for (HostId host = 0; host < sim.size(); ++host)
        CHECK(data_status(sim.node(host)).lagging.empty());
}

TEST_CASE("Member data: a restarted member fetches many documents per request") {
    Sim sim{GENERATE(from_range(seeds(1))), all_publishing(8000)};
    sim.start(40);
    sim.restart(5);
    REQUIRE(sim.run_until([&] { return data_status(sim.node(5)).cluster_size > 39 * 8000; }, 2s));
    CHECK(fetches(sim, 5) < 30);
}

TEST_CASE("Member data: a document beyond the cluster's limit is fetched once there is room") {
    Options options = lan();
    options.node.data.max_cluster_size = 1500;
    Sim sim{1, options};
    sim.start(3);
    publish(sim, 1, Bytes(1000, 'a'));
    publish(sim, 2, Bytes(1000, 'b'));
    sim.run_for(1min);
    CHECK(data_status(sim.node(0)).lagging.at(0).values == State::Dropped);
    CHECK(fetches(sim, 0) == 2);
    publish(sim, 1, "a");
    CHECK(value_at(sim, 0, 2) == Bytes(1000, 'b'));
}

TEST_CASE("Member data: a member without a document supplies that of a failed owner") {
    Sim sim{GENERATE(from_range(seeds(3))), with_disks()};
    sim.start(4);
    publish(sim, 1, "a");
    sim.kill(1);
    sim.run_for(30s);
    sim.restart(0);
    CHECK(sim.run_until([&] { return value_at(sim, 0, 1) == "a"; }, 10s));
}

TEST_CASE("Member data: a write just before a leave reaches the other members") {
    Sim sim{GENERATE(from_range(seeds(3)))};
    sim.start(GENERATE(std::size_t{2}, std::size_t{15}));
    publish(sim, 1, "starting");
    for (int i = 0; i < 20; ++i)  // more than one burst of announcements
        REQUIRE(sim.set_data(1, {{"k", "serving " + std::to_string(i)}}));
    REQUIRE(sim.set_data(1, {{"k", "stopped"}}));  // this one has to wait for a second
    sim.leave(1);
    sim.run_for(10s);
    for (HostId host = 0; host < sim.size(); ++host) {
        if (host != 1) {
            CHECK(value_at(sim, host, 1) == "stopped");
            CHECK(sim.sees(host, 1, cluster::Status::Left));
        }
    }
}

}  // namespace
}  // namespace muster::sim
