// Descriptions and extra instances between whole nodes (docs/services.md).
#include <map>

#include "agent/core/ring/rings.h"
#include "agent/features/services/announcer.h"
#include "agent/features/services/driver/publication.h"
#include "agent/features/services/driver/service_directory.h"
#include "agent/features/services/marks.h"
#include "agent/features/services/picker.h"
#include "agent/features/services/routing_view.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

using Catch::Matchers::Contains;
using services::Offer;

// Three members, of which `owner` offers web.100, web.101 and so on, each at the port in its name.
struct InstanceCluster {
    static constexpr HostId reader = 0;
    static constexpr HostId owner = 1;
    static constexpr HostId third = 2;

    static Offer web(std::size_t port) {
        return {{{"web", std::to_string(port)}, static_cast<std::uint16_t>(port), /*up=*/true}};
    }
    static Options options(bool extra_instances = true) {
        Options result = lan();
        result.disks = true;
        result.node.extra_instances = extra_instances;
        return result;
    }

    explicit InstanceCluster(std::uint64_t seed, std::size_t count = 40,
                             const Options& chosen = options())
        : sim(seed, chosen) {
        sim.start(3);
        while (offers.size() < count)
            offers.push_back(web(100 + offers.size()));
        announce();
    }

    void announce() {
        sim.config(owner).services = offers;
        sim.set_services(owner, offers);
        sim.run_for(5s);
    }
    void block_fetches() {
        sim.block(reader, owner, Traffic::Streams);
        sim.block(reader, third, Traffic::Streams);
    }
    void allow_fetches() {
        sim.heal();
        sim.settle(repair);
    }

    services::Catalog catalog(HostId host = reader) const {
        return services::Catalog(hosts_of(sim.node(host)));
    }
    // Returns the healthy instances at the reader, by port.
    std::map<unsigned, services::Instance> healthy() const {
        std::map<unsigned, services::Instance> found;
        for (const services::Instance& each : catalog().all())
            if (each.healthy())
                found.emplace(each.endpoint.port(), each);
        return found;
    }
    // Returns the instances that the tags alone describe.
    std::vector<cluster::ServiceTag> tagged() const {
        return cluster::service_tags(
            cluster::decode_tags(sim.node(reader).member(sim.name(owner))->tags));
    }
    services::Picked pick(const services::Pick& request, HostId host = reader) const {
        services::Picker picker(sim.name(host), {}, 1);
        picker.set_catalog(std::make_shared<const services::Catalog>(catalog(host)));
        return picker.pick(request);
    }

    Sim sim;
    std::vector<Offer> offers;
};

TEST_CASE("Instances: 256 are announced, and their health changes without a fetch") {
    InstanceCluster c{GENERATE(from_range(seeds(2))), 256};
    CHECK(c.healthy().size() == 256);
    c.block_fetches();
    for (const bool up : {false, true}) {
        c.offers.back().tag.up = up;
        c.announce();
        CHECK(c.healthy().contains(355) == up);
        CHECK(c.catalog().incomplete().empty());
    }
    c.offers.push_back(InstanceCluster::web(999));
    CHECK_THAT(c.sim.node(1).feature<Publication>().check_services(c.offers).error().text,
               Contains("at most 256"));
}

TEST_CASE("Instances: a filter omits a new instance until its description arrives") {
    InstanceCluster c{GENERATE(from_range(seeds(2))), 1};
    c.block_fetches();
    c.offers.push_back({InstanceCluster::web(200).tag, {.tags = {"traefik.enable=false"}}});
    c.announce();
    CHECK_FALSE(c.healthy().at(200).description);
    CHECK(c.healthy().at(100).description == services::Description());
    const services::Pick described{.service = "web", .count = 9, .filter = {.described = true}};
    CHECK(c.pick(described).instances.size() == 1);
    c.allow_fetches();
    CHECK(c.pick(described).instances.size() == 2);
    CHECK(c.healthy().at(200).description == c.offers.back().description);
}

TEST_CASE("Instances: a first key or a changed description hides no instance") {
    InstanceCluster c{GENERATE(from_range(seeds(2))), 2};
    c.block_fetches();
    REQUIRE(c.sim.set_data(1, {{"k", "v"}}));
    c.sim.run_for(5s);
    CHECK(c.healthy().at(100).description);
    c.offers[0].description.tags = {"primary"};
    c.announce();
    c.allow_fetches();
    c.block_fetches();
    c.offers[0].description.tags = {"replica"};
    c.announce();
    CHECK(c.healthy().at(100).description == services::Description{.tags = {"primary"}});
    CHECK(c.healthy().at(101).description);
}

TEST_CASE("Instances: one recovers while another is being added") {
    InstanceCluster c{GENERATE(from_range(seeds(2)))};
    c.offers.back().tag.up = false;
    c.announce();
    c.block_fetches();
    c.offers.back().tag.up = true;
    c.offers.push_back(InstanceCluster::web(200));
    c.announce();
    CHECK(c.healthy().at(139).extra);
    CHECK(c.catalog().incomplete() == std::vector{c.sim.name(1)});
}

TEST_CASE("Instances: a reused slot sends no traffic to its previous port") {
    InstanceCluster c{GENERATE(from_range(seeds(2)))};
    c.block_fetches();
    for (std::uint16_t port = 1000; port < 1300; ++port) {
        c.offers.back().tag.port = port;
        c.sim.set_services(1, c.offers);
        c.sim.run_for(1s);
        REQUIRE_FALSE(c.healthy().contains(139));
    }
    CHECK(c.healthy().size() == 39);
    c.offers[38].tag.up = false;
    c.announce();
    CHECK_FALSE(c.healthy().contains(138));
    c.allow_fetches();
    CHECK(c.healthy().contains(1299));
}

TEST_CASE("Instances: the slots of an owner with an empty disk raise no earlier instance") {
    Options options = InstanceCluster::options();
    options.disks = false;
    InstanceCluster c{GENERATE(from_range(seeds(2))), 40, options};
    c.offers.back().tag.up = false;
    c.announce();
    c.block_fetches();
    c.sim.config(1).services.back() = InstanceCluster::web(200);
    c.sim.restart(1);
    c.sim.join(1, {2});
    REQUIRE(c.sim.run_until([&] { return !c.sim.node(0).member("n1")->published->is_current; },
                            repair));
    CHECK(c.healthy().size() == 39);
}

TEST_CASE("Instances: a restart of the owner changes no tag, slot or section") {
    InstanceCluster c{GENERATE(from_range(seeds(2)))};
    c.offers.push_back({{{"web", "0"}, 99, true}, {.meta = {{"sorts", "first"}}}});
    c.announce();
    const std::size_t updates = c.sim.count(1, MemberEvent::Kind::Update);
    c.sim.restart(1);
    CHECK_FALSE(c.sim.run_until([&] { return c.healthy().size() != 41; }, 10s));
    CHECK(c.sim.count(1, MemberEvent::Kind::Update) == updates);
}

TEST_CASE("Instances: no tag is moved to make room, until the owner has left") {
    InstanceCluster c{1, 0, InstanceCluster::options(/*extra_instances=*/false)};
    while (c.sim.node(1).feature<Publication>().check_services(c.offers)) {
        c.announce();
        c.offers.push_back(InstanceCluster::web(100 + c.offers.size()));
    }
    CHECK_THAT(c.sim.node(1).feature<Publication>().check_services(c.offers).error().text,
               Contains("extra_instances"));
    CHECK_FALSE(c.sim.set_data(1, {{"k", "v"}}));
    const std::vector<cluster::ServiceTag> before = c.tagged();

    c.sim.config(1).extra_instances = true;
    c.sim.config(1).services = c.offers;
    c.sim.restart(1);
    c.announce();
    CHECK(c.tagged() == before);
    CHECK_THAT(data_status(c.sim.node(1)).blocked, Contains("muster leave"));

    c.sim.leave(1);
    c.sim.run_for(30s);
    c.sim.restart(1);
    c.sim.join(1, {0});
    c.sim.settle(repair);
    CHECK(c.healthy().size() == c.offers.size());
}

TEST_CASE("Instances: one that returns in a deploy gets its tag back") {
    InstanceCluster c{1};
    for (const char letter : Bytes("abcdefgh"))
        c.offers.push_back({{{Bytes(20, letter)}, 80, true}});
    c.announce();
    const std::vector<cluster::ServiceTag> before = c.tagged();
    c.sim.set_services(1, {c.offers.begin() + 1, c.offers.end()});
    c.sim.run_for(5s);
    CHECK(c.tagged().size() == before.size() - 1);
    c.announce();
    CHECK(c.tagged() == before);
}

TEST_CASE("Instances: rings and picks by key agree with and without the document") {
    Options options = InstanceCluster::options();
    ring::RawRingConfig raw;
    raw.name = "web";
    raw.service = "web";
    options.node.rings = {*ring::parse_config(raw)};
    InstanceCluster c{GENERATE(from_range(seeds(2))), 0, options};
    c.block_fetches();
    for (std::size_t port = 100; port < 140; ++port)
        c.offers.push_back(InstanceCluster::web(port));
    c.announce();
    const std::size_t tagged = c.tagged().size();
    for (const char* key : {"a", "b", "c", "d", "e", "f"}) {
        const services::Pick request{"web", services::Strategy::Key, key};
        const services::Picked fetched = c.pick(request, 2);
        CHECK(c.catalog().instance(c.pick(request).instances.at(0)).name ==
              c.catalog(2).instance(fetched.instances.at(0)).name);
        CHECK(fetched.ignored_extras == 40 - tagged);
    }
    for (const bool up : {true, false}) {
        for (std::size_t i = 0; i < tagged; ++i)
            c.offers[i].tag.up = up;
        c.announce();
        c.sim.run_for(1min);
        for (HostId host = 0; host < 3; ++host)
            CHECK(c.sim.node(host).rings().find("web")->in_use()->members().size() == one_if(up));
    }
}

TEST_CASE("Instances: a restarted reader serves tags while a member's TCP port is blocked") {
    InstanceCluster c{GENERATE(from_range(seeds(2)))};
    c.sim.block(0, 1, Traffic::Streams);
    c.sim.block(2, 1, Traffic::Streams);
    c.offers.back().description.tags = {"never fetched"};
    c.announce();
    c.sim.restart(0);
    const Node& node = c.sim.node(0);
    REQUIRE(c.sim.run_until([&] { return node.serves_view() && c.sim.sees(0, 1, Status::Alive); },
                            10s));
    CHECK(c.healthy().size() == c.tagged().size());
    c.sim.run_for(ServiceDirectory::loading_time / 2);
    CHECK(membership_state(node).is_loading);
    const std::uint64_t index = node.index();
    c.sim.run_for(ServiceDirectory::loading_time / 2 + 1ms);
    CHECK_FALSE(membership_state(node).is_loading);
    CHECK(node.index() > index);
    CHECK(c.catalog().incomplete() == std::vector{c.sim.name(1)});
    c.allow_fetches();
    CHECK(c.healthy().size() == 40);
}

TEST_CASE("Instances: a drain is marked, even if the marks of earlier drains fill the tags") {
    InstanceCluster c{GENERATE(from_range(seeds(2)))};
    for (Offer& offer : c.offers) {
        offer.tag.up = false;
        offer.drained = true;
        c.announce();
        const auto owner = c.sim.node(InstanceCluster::reader).member(c.sim.name(1));
        const Bytes counter =
            services::split_tags({owner->name, owner->endpoint, owner->tags}).counter;
        CHECK(services::has_mark(counter, services::Mark::Drained, offer.tag.name));
    }
    CHECK(c.healthy().empty());
}

TEST_CASE("Instances: a changing one keeps its announcement while the others change") {
    InstanceCluster c{GENERATE(from_range(seeds(2))), 2};
    c.offers[0].description.tags = {"old"};
    c.announce();
    c.offers[0] = {.tag = {c.offers[0].tag.name, 200}, .is_changing = true};
    c.offers[1].tag.up = false;
    c.announce();
    REQUIRE(c.healthy().size() == 1);
    CHECK(c.healthy().at(100).description == services::Description{.tags = {"old"}});

    c.offers[0].is_changing = false;
    c.offers[0].tag.up = GENERATE(false, true);
    c.announce();
    CHECK_FALSE(c.healthy().contains(100));
    CHECK(c.healthy().contains(200) == c.offers[0].tag.up);
}

TEST_CASE("Instances: the old announcement of a changing one gives way to new tags") {
    InstanceCluster c{GENERATE(from_range(seeds(2))), 1};
    c.offers[0].tag.address = *cluster::parse_service_address("192.0.2.100");
    c.announce();
    c.offers[0] = {.tag = {c.offers[0].tag.name, 200}, .is_changing = true};
    c.announce();
    REQUIRE(c.healthy().contains(100));
    cluster::Tags tags{{"fill", Bytes(cluster::max_tags_size, 'x')}};
    while (!c.sim.set_tags(InstanceCluster::owner, tags))
        tags["fill"].pop_back();
    c.sim.run_for(5s);
    CHECK(c.healthy().empty());

    c.offers[0] = {.tag = {c.offers[0].tag.name, 200, /*up=*/true}};
    c.announce();
    CHECK(c.healthy().contains(200));
}

}  // namespace
}  // namespace muster::sim
