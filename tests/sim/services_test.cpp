// How service state travels in tags (docs/services.md).
#include "agent/features/services/announcer.h"
#include "agent/features/services/driver/publication.h"
#include "tests/sim/sim.h"
#include "tests/sim/voters.h"

namespace muster::sim {
namespace {

std::vector<services::Offer> web_instance(bool up) {
    return {{{.name = {"web"}, .port = 80, .up = up}}};
}

Options offering_web() {
    Options options = lan();
    options.disks = true;
    options.node.services = web_instance(false);
    return options;
}

Bytes web_seen_by(const Sim& sim, HostId observer, HostId subject) {
    const std::optional<MemberView> member = sim.node(observer).member(sim.name(subject));
    return member ? cluster::decode_tags(member->tags)["svc.web"] : Bytes();
}

void announce_web(Sim& sim, HostId host, bool up) {
    sim.set_services(host, web_instance(up));
    REQUIRE(sim.run_until(
        [&] { return sim.node(host).feature<Publication>().announcer().is_up({"web"}) == up; },
        65s));
}

TEST_CASE("Services: down fits although the tags were filled while the instance was up") {
    Sim sim{1, offering_web()};
    sim.start(2);
    announce_web(sim, 1, true);
    REQUIRE(sim.run_until([&] { return web_seen_by(sim, 0, 1) == "80/up"; }, repair));
    std::size_t size = cluster::max_tags_size;
    while (!sim.set_tags(1, {{"fill", Bytes(size, 'x')}}))
        --size;
    sim.drain(1, Duration::max());
    announce_web(sim, 1, false);
    CHECK(sim.run_until([&] { return web_seen_by(sim, 0, 1) == "80/down"; }, repair));
    CHECK(sim.node(0).member(sim.name(1))->tags.size() == cluster::max_tags_size);
    CHECK_FALSE(
        sim.node(1).feature<Publication>().check_services({{{.name = {"web", "b"}, .port = 80}}}));

    // The room of a removed instance is free at once, even that of the counter.
    sim.set_services(1, {});
    REQUIRE(sim.set_tags(1, {{"fill", Bytes(size + 30, 'x')}}));
    CHECK(sim.run_until([&] { return web_seen_by(sim, 0, 1).empty(); }, repair));
}

TEST_CASE("Services: an announcement reaches a small cluster without relying on gossip") {
    Sim sim{GENERATE(from_range(seeds(3))), offering_web()};
    sim.start(10);
    sim.filter([](const SentDatagram& sent) { return sent.from != 1; });
    announce_web(sim, 1, true);
    sim.run_for(50ms);
    for (HostId observer = 0; observer < sim.size(); ++observer)
        CHECK(web_seen_by(sim, observer, 1) == "80/up");
}

TEST_CASE("Services: the node starts with the state that its owner passes") {
    Options options = offering_web();
    const bool was_set_by_hand = GENERATE(false, true);
    if (was_set_by_hand)
        options.node.services.clear();
    Sim sim{1, options};
    sim.start(2);
    if (was_set_by_hand) {
        REQUIRE(sim.set_tags(1, {{"svc.web", "80/up"}, {"role", "web"}}));
    } else {
        announce_web(sim, 1, true);
        CHECK_FALSE(sim.set_tags(1, {{"svc.web", "80/up"}}));
        REQUIRE(sim.set_tags(1, {{"role", "web"}}));
    }
    sim.run_for(5s);
    sim.config(1).services = web_instance(false);
    sim.restart(1);
    CHECK(web_seen_by(sim, 1, 1) == "80/down");
    CHECK(sim.node(1).tags() == cluster::Tags{{"role", "web"}});
    CHECK(sim.run_until([&] { return web_seen_by(sim, 0, 1) == "80/down"; }, repair));
}

TEST_CASE("Services: restarts of voters and other members cause no update or ring change") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = musterds();
    options.disks = true;
    options.node.services = web_instance(true);
    Sim sim{seed, options};
    const Election voters(sim, 4, 3);
    sim.run_for(1min);
    HostId restarted = 0;
    std::size_t changes = 0;
    sim.watch([&](HostId host, const Effects& effects) {
        for (const MemberEvent& event : effects.events)
            changes += one_if(event.kind == MemberEvent::Kind::Update);
        changes += host == restarted ? 0 : effects.ring_changes.size();
    });
    for (; restarted < 4; ++restarted) {
        sim.restart(restarted);
        sim.run_for(30s);
    }
    CHECK(changes == 0);
    CHECK(voters.leader());
}

TEST_CASE("Services: an observer that misses a down still sees changed tags") {
    const bool vanishes = GENERATE(false, true);
    Sim sim{1, lan()};
    sim.start(2);
    const auto set = [&](bool is_middle) {
        sim.set_services(1, vanishes && !is_middle ? std::vector<services::Offer>()
                                                   : web_instance(vanishes || !is_middle));
        sim.run_for(3s);
    };
    set(/*is_middle=*/false);
    for (int round = 0; round < 2; ++round) {
        const Bytes before(sim.node(0).member(sim.name(1))->tags);
        const std::size_t updates = sim.count(1, MemberEvent::Kind::Update);
        const std::uint64_t announced =
            sim.node(1).feature<Publication>().announcer().announcements();
        sim.block(1, 0, Traffic::Datagrams);
        set(/*is_middle=*/true);
        set(/*is_middle=*/false);
        sim.run_for(2s);
        sim.unblock(1, 0);
        sim.join(0, {1});
        sim.run_for(1s);
        REQUIRE(sim.node(1).feature<Publication>().announcer().announcements() >= announced + 2);
        // Equal tags with a higher incarnation would count as refutations.
        CHECK(sim.node(0).member(sim.name(1))->tags != before);
        CHECK(sim.node(0).member(sim.name(1))->tags == sim.node(1).member(sim.name(1))->tags);
        CHECK(sim.count(1, MemberEvent::Kind::Update) > updates);
    }
}

TEST_CASE("Services: a flapping check does not keep a returned member held out") {
    const auto seed = GENERATE(from_range(seeds(2)));
    Sim sim{seed, offering_web()};
    sim.start(4);
    sim.hold_out(3);
    // Each new instance changes the tags.
    for (int i = 0; i < 35; ++i) {
        sim.set_services(3, {{{.name = {"web", std::to_string(i)}, .port = 80, .up = true}}});
        sim.run_for(2s);
    }
    CHECK(sim.sees(0, 3, Status::Alive));
}

TEST_CASE("Services: a restarted agent has not joined until it has the member list") {
    const bool leaves = GENERATE(false, true);
    Sim sim{1, offering_web()};
    sim.start(3);
    CHECK(sim.node(0).serves_view());
    if (leaves) {
        sim.leave(0);
        sim.run_for(15s);
    }
    sim.cut_off(0);
    sim.restart(0);
    sim.run_for(3s);
    CHECK_FALSE(sim.node(0).serves_view());
    sim.heal();
    sim.join(1, {0});
    REQUIRE(sim.run_until([&] { return sim.node(0).serves_view(); }, 1min));
    CHECK(sim.sees(0, 2, Status::Alive));
}

// The experiment `checks` does this with 1,000 members.
TEST_CASE("Services: when all checks fail at once, all agree and no member is reported failed") {
    constexpr HostId members = 40;
    const auto seed = GENERATE(from_range(seeds(1)));
    Options options = lan();
    options.node.services = web_instance(true);
    Sim sim{seed, options};
    sim.start(members);
    for (HostId host = 0; host < members; ++host)
        sim.set_services(host, web_instance(false));
    sim.run_for(30s);
    std::size_t stale = 0;
    for (HostId observer = 0; observer < members; ++observer)
        for (HostId subject = 0; subject < members; ++subject)
            stale += one_if(web_seen_by(sim, observer, subject) != "80/down");
    CHECK(stale == 0);
    sim.settle(repair);
    CHECK(sim.count(Status::Failed) == 0);
}

}  // namespace
}  // namespace muster::sim
