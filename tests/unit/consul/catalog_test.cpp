#include "agent/frontends/consul/catalog.h"

#include <array>
#include <catch2/catch.hpp>

#include "agent/features/services/host_address.h"
#include "agent/features/services/spec.h"
#include "agent/frontends/consul/agent_routes.h"
#include "agent/frontends/consul/render.h"
#include "tests/support/sample_cluster.h"

namespace muster::consul {
namespace {

using Catch::Contains;

using cluster::Status;
using services::sample_offer;

// The members a, b and c, of which a is this agent. a and b offer web, and b also offers db.
struct SampleCatalog : services::SampleCluster {
    SampleCatalog() {
        const Endpoint address = *Endpoint::parse("10.0.0.1", 7946);
        members = {{"a", address, {sample_offer("web")}},
                   {"b", address, {sample_offer("db"), sample_offer("web")}},
                   {"c", address}};
        update();
    }
    void update() {
        services::RoutingTable next = *table();
        next.index = 1000;
        catalog.update(std::make_shared<const services::RoutingTable>(std::move(next)));
    }
    std::uint64_t index(const char* service) const {
        return catalog.index({Route::HealthService, service});
    }
    std::string body(const Selection& selection) const {
        return render_catalog(catalog, selection, "dc1");
    }

    Catalog catalog;
};

TEST_CASE_METHOD(SampleCatalog, "Consul catalog: a change raises only its own service's index") {
    members[1].offers[1].tag.port = 81;
    members[1].tags = {{"muster.svc", "01"}, {"muster.data", "x"}};
    update();
    CHECK(index("WEB") == 1001);
    CHECK(index("db") == 1000);
    CHECK(index("unknown") == 1000);
    CHECK_THAT(body({Route::HealthState, "any"}),
               Contains(R"("CreateIndex":1000,"ModifyIndex":1001)"));
    members[1].suspect = true;
    update();
    CHECK(catalog.index() == 1001);
}

TEST_CASE_METHOD(SampleCatalog, "Consul catalog: a lookup by tag outlasts its member's leave") {
    members[1].offers[1].description.tags = {"primary"};
    for (const Status status : {Status::Leaving, Status::Left}) {
        set_status("b", status);
        update();
    }
    Selection selection{Route::HealthService, "web"};
    selection.passing = true;
    CHECK_THAT(body(selection), !Contains(R"("Node":"b")"));
    selection.tags = {"primary"};
    CHECK_THAT(body(selection), Contains(R"("Node":"b")") && !Contains("critical"));

    members[0].offers[0].description.tags = {"primary"};
    update();
    CHECK_THAT(body({Route::CatalogService, "web"}), !Contains(R"("Node":"b")"));
}

TEST_CASE("Consul catalog: a series of updates gives the same answers as one") {
    constexpr std::array statuses{Status::Alive, Status::Leaving, Status::Left, Status::Failed};
    const auto answers = [](const SampleCatalog& sample) {
        std::string all = sample.body({Route::HealthState, "any"}) +
                          sample.body({Route::HealthService, "web"}) +
                          sample.body({Route::CatalogService, "db"});
        std::erase_if(all, [](char c) { return c >= '0' && c <= '9'; });  // the indexes differ
        return all;
    };
    const bool is_isolated = GENERATE(false, true);
    const bool has_tag = GENERATE(false, true);
    for (const Status first : statuses) {
        for (const Status second : statuses) {
            CAPTURE(is_isolated, has_tag, first, second);
            SampleCatalog sample;
            if (is_isolated)
                sample.state.connectivity = swim::Connectivity::Isolated;
            if (has_tag)
                sample.members[1].offers[1].description.tags = {"primary"};
            for (const Status status : {first, second}) {
                sample.set_status("b", status);
                sample.update();
            }
            const std::string updated = answers(sample);
            sample.catalog = {};
            sample.update();
            CHECK(updated == answers(sample));
        }
    }
}

TEST_CASE_METHOD(SampleCatalog, "Consul catalog: only the answers that need a section wait") {
    state.is_loading = true;
    members[2].offers = {sample_offer("api")};
    members[1].lacks_section = true;
    update();
    CHECK(catalog.is_loading({Route::CatalogServices}));
    CHECK(catalog.is_loading({Route::HealthService, "web"}));
    CHECK_FALSE(catalog.is_loading({Route::HealthService, "api"}));
    members[1].hides_extras = true;
    update();
    CHECK(catalog.is_loading({Route::HealthService, "api"}));
}

TEST_CASE_METHOD(SampleCatalog, "Consul catalog: a node's change raises its services' indexes") {
    members[0].tags["zone"] = "east";
    update();
    CHECK(index("web") == 1001);
    CHECK(index("db") == 1000);
}

TEST_CASE_METHOD(SampleCatalog, "Consul catalog: a vanished service's index never falls") {
    members[1].offers.erase(members[1].offers.begin());
    update();
    update();
    CHECK(index("db") == 1001);
    CHECK(index("unknown") == 1000);
    CHECK(body({Route::HealthService, "db"}) == "[]");
    CHECK(body({Route::CatalogServices}) == R"({"web":[]})");

    for (std::size_t i = 0; i < Catalog::max_vanished_services; ++i) {
        members.push_back({"n" + std::to_string(i),
                           members[0].endpoint,
                           {sample_offer("job" + std::to_string(i))}});
    }
    update();
    members.resize(3);
    update();
    CHECK(catalog.services().size() == 1);
    CHECK(index("db") == 1003);
    CHECK(index("job0") == 1003);
    CHECK(index("web") == 1000);
}

TEST_CASE_METHOD(SampleCatalog, "Consul catalog: a healthy instance has no critical check") {
    set_status("b", Status::Failed);
    update();
    CHECK_THAT(body({Route::HealthState, "critical"}),
               Contains("serfHealth") && Contains("service:db"));
    CHECK(body({.route = Route::HealthService, .name = "db", .passing = true}) == "[]");

    if (GENERATE(false, true))
        member("b").held_out = true;
    else
        set_status("b", Status::Left);
    update();
    CHECK_THAT(body({Route::HealthService, "db"}), Contains("passing") && !Contains("critical"));
    CHECK_THAT(body({Route::HealthState, "critical"}), !Contains("serfHealth"));
    CHECK_THAT(body({.route = Route::HealthService, .name = "web", .passing = true}),
               !Contains(R"("Node":"b")"));
}

TEST_CASE_METHOD(SampleCatalog, "Consul catalog: a reserve passes if no other has its tag") {
    member("b").offers[1].description.tags = {"primary"};
    set_status("b", Status::Failed);
    member("b").held_out = true;
    member("b").offers[0].tag.up = false;
    update();
    CHECK_THAT(body({Route::HealthService, "web", {"primary"}, {}, true}),
               Contains(R"("Node":"b")") && !Contains("critical"));
}

TEST_CASE_METHOD(SampleCatalog, "Consul catalog: hides an instance until its description arrives") {
    members[2].offers = {sample_offer("wiki", 80, {"traefik.enable=false"})};
    members[2].lacks_section = true;
    update();
    CHECK(body({Route::CatalogServices}) == R"({"db":[],"web":[]})");
    members[2].lacks_section = false;
    update();
    CHECK_THAT(body({Route::CatalogServices}), Contains(R"("wiki":["traefik.enable=false"])"));
}

TEST_CASE_METHOD(SampleCatalog, "Consul catalog: shows registered names, drains and leaves") {
    members[1].offers[0] = sample_offer("my-db");
    members[1].offers[0].description = {
        .tags = {"a\"b"}, .name = "My_DB", .id = "DB:1", .host = "db.example"};
    members[2].tags["muster"] = "1d";
    set_status("a", Status::Left);
    update();
    CHECK_THAT(body({Route::CatalogService, "my_db"}),
               Contains(R"("ServiceName":"My_DB","ServiceID":"DB:1","ServiceTags":["a\"b"])") &&
                   Contains(R"("ServiceAddress":"db.example")"));
    CHECK_THAT(body({Route::HealthNode, "c"}), Contains("_node_maintenance"));
    CHECK(body({Route::CatalogNode, "a"}) == "null");
}

TEST_CASE_METHOD(SampleCatalog, "Consul catalog: an instance passes without a port or an address") {
    const services::Spec worker{.name = {"worker"}, .weight = 3};
    const services::Spec named{.name = {"named"},
                               .port = 80,
                               .address = services::unresolved_address(),
                               .description = {.host = "db.test"}};
    members[2].offers = {named.offer(/*up=*/true), worker.offer(/*up=*/true)};
    update();
    CHECK_THAT(body({.route = Route::HealthService, .name = "worker", .passing = true}),
               Contains(R"("Port":0,"Weights":{"Passing":3)"));
    CHECK_THAT(body({.route = Route::HealthService, .name = "named", .passing = true}),
               Contains(R"("Address":"db.test","Port":80,"Weights":{"Passing":1)"));
    members[2].offers = {worker.offer(/*up=*/false)};
    update();
    CHECK(body({.route = Route::HealthService, .name = "worker", .passing = true}) == "[]");
}

TEST_CASE_METHOD(SampleCatalog,
                 "Consul catalog: maintenance of an instance that is down is a change") {
    members[1].offers[0].tag.up = false;
    update();
    const std::uint64_t before = index("db");
    CHECK_THAT(body({Route::HealthChecks, "db"}), !Contains("_service_maintenance"));
    members[1].offers[0].drained = true;
    update();
    CHECK(index("db") > before);
    CHECK_THAT(body({Route::HealthChecks, "db"}), Contains("_service_maintenance:db"));
}

TEST_CASE_METHOD(SampleCatalog,
                 "Consul catalog: a node's name matches in any case, but exactly first") {
    CHECK(body({Route::CatalogNode, "B"}) == body({Route::CatalogNode, "b"}));
    members.push_back({"B", members[0].endpoint});
    update();
    CHECK_THAT(body({Route::HealthNode, "B"}),
               Contains(R"("Node":"B")") && !Contains(R"("Node":"b")"));
    CHECK_THAT(body({Route::HealthNode, "b"}),
               Contains(R"("Node":"b")") && !Contains(R"("Node":"B")"));
}

TEST_CASE("Consul agent routes: declared checks get distinct IDs and show no output") {
    const api::CheckInfo checks{
        .all = {{.id = "tcp", .passing = true}, {.id = "command", .output = "private"}}};
    const std::vector<api::InstanceInfo> local{{.service = "web", .check = checks}};
    const auto respond = [&](const Selection& selection) {
        return local_response({selection}, {}, local);
    };
    CHECK_THAT(*respond({Route::AgentChecks}).body, Contains("service:web:tcp") &&
                                                        Contains("service:web:command") &&
                                                        !Contains("private"));
    CHECK(respond({Route::AgentHealthById, "web"}).status == 503);
    CHECK(respond({Route::AgentHealthByName, "db"}).status == 404);
}

TEST_CASE_METHOD(SampleCatalog, "Consul catalog: near sorts by round trip, unmeasured nodes last") {
    const api::CoordinatesReply coordinates{.self = "c", .all = {{"b", {}}, {"c", {}}}};
    const std::string nodes = render_catalog(catalog, {Route::CatalogNodes}, "dc1",
                                             distances_from("_agent", coordinates));
    CHECK(nodes.find(R"("Node":"c")") < nodes.find(R"("Node":"b")"));
    CHECK(nodes.find(R"("Node":"b")") < nodes.find(R"("Node":"a")"));
}

}  // namespace
}  // namespace muster::consul
