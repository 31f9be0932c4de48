#include "agent/frontends/api/handlers/instance_list.h"

#include <catch2/catch.hpp>

#include "agent/features/services/published.h"
#include "agent/features/services/roster.h"

using namespace muster;
using namespace muster::api;

namespace {

// Twenty members offer 250 instances of "web". The section of the member "late" is missing.
std::shared_ptr<const services::Catalog> catalog_with_late_member() {
    std::vector<services::Offer> offers;
    for (std::uint16_t port = 1; port <= 250; ++port) {
        offers.push_back({{{"web", std::to_string(port)}, port, true},
                          {{port == 99 ? "canary" : "stable"}},
                          true});
    }
    const services::Roster roster = services::Roster().with(offers, {});
    const auto published = [&roster](const data::Section& section) {
        return std::make_shared<const services::Published>(
            services::Published().updated({.services = section, .health = roster.health()}));
    };
    const Bytes tags = *cluster::encode_tags({{"svc.db", "1/up"}});
    services::Host host{.name = "late",
                        .endpoint = *Endpoint::parse("10.0.0.1", 1),
                        .tags = tags,
                        .published = published({data::State::Missing})};
    std::vector<services::Host> hosts{host};
    host.published =
        published({data::State::Current, std::make_shared<const Bytes>(roster.section())});
    for (BytesView rest = "abcdefghijklmnopqrst"; !rest.empty(); rest.remove_prefix(1))
        hosts.emplace_back(host).name = rest.substr(0, 1);
    return std::make_shared<const services::Catalog>(hosts);
}

}  // namespace

TEST_CASE("InstanceList: a long list takes many steps") {
    InstanceList list(catalog_with_late_member(), {}, {}, format::Encoding::Extended);
    int steps = 1;
    while (!list.advance())
        ++steps;
    CHECK(steps > 5);
}

TEST_CASE("InstanceList: only answers that need a missing section wait, as in select_instances") {
    const auto catalog = catalog_with_late_member();
    ServicesReply all{.index = 7, .incomplete = {"late"}, .loading = GENERATE(true, false)};
    for (const services::Instance& instance : catalog->all())
        all.instances.emplace_back(InstanceInfo::of(instance)).tags = *instance.tags;
    const std::tuple<ServicesRequest, bool, std::size_t> cases[] = {
        {{}, false, all.instances.size()},
        {{.name = "db"}, false, 21},
        {{.name = "db", .described = true}, true, 20},
        {{.name = "cache"}, true, 0},
        {{.instance_tags = {"canary"}}, true, 20},
        {{.meta = {{"k", "v"}}}, true, 0}};
    for (const auto& [request, waits, count] : cases) {
        const Result<ServicesReply> expected = select_instances(all, request);
        REQUIRE(expected.has_value() == !(waits && all.loading));
        for (const auto encoding : {format::Encoding::Extended, format::Encoding::Json}) {
            InstanceList list(catalog, request, {.index = 7, .loading = all.loading}, encoding);
            while (!list.advance()) {
            }
            const Result<SharedBytes>& body = *list.advance();
            if (expected) {
                CHECK(expected->instances.size() == count);
                CHECK((**body == encode(*expected, encoding)));
            } else {
                CHECK(body.error().code == ErrorCode::NotJoined);
            }
        }
    }
}
