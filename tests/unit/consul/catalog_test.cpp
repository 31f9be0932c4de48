#include "agent/consul/catalog.h"

#include <catch2/catch.hpp>

#include "agent/consul/render.h"
#include "tests/unit/consul/sample_view.h"

namespace muster::consul {
namespace {

using Catch::Contains;

struct SampleCatalog : SampleView {
    SampleCatalog() { update(); }
    void update() { catalog.update(1000, members, instances); }
    std::uint64_t index(const char* service) const {
        return catalog.index({Route::HealthService, service});
    }
    std::string body(const Selection& selection) const {
        return render_catalog(catalog, selection, "dc1");
    }

    Catalog catalog;
};

TEST_CASE_METHOD(SampleCatalog, "Consul catalog: a change raises only its own service's index") {
    instances[2].port = 81;
    members[1].tags = {{"svc.web", "81/up"}, {"muster.svc", "01"}, {"muster.data", "x"}};
    update();
    CHECK(index("WEB") == 1001);
    CHECK(index("db") == 1000);
    CHECK(index("unknown") == 1000);
    CHECK_THAT(body({Route::HealthState, "any"}),
               Contains(R"("CreateIndex":1000,"ModifyIndex":1001)"));
    instances[2].suspect = true;
    update();
    CHECK(catalog.index() == 1001);
}

TEST_CASE_METHOD(SampleCatalog, "Consul catalog: a node's change raises its services' indexes") {
    members[0].tags["zone"] = "east";
    update();
    CHECK(index("web") == 1001);
    CHECK(index("db") == 1000);
}

TEST_CASE_METHOD(SampleCatalog, "Consul catalog: a vanished service's index never falls") {
    instances.erase(instances.begin());
    update();
    update();
    CHECK(index("db") == 1001);
    CHECK(index("unknown") == 1000);
    CHECK(body({Route::HealthService, "db"}) == "[]");
    CHECK(body({Route::CatalogServices}) == R"({"web":[]})");

    for (std::size_t i = 0; i < Catalog::max_vanished_services; ++i)
        instances.push_back(instance("job" + std::to_string(i), "c"));
    update();
    instances.resize(2);
    update();
    CHECK(catalog.services().size() == 1);
    CHECK(index("db") == 1003);
    CHECK(index("job0") == 1003);
    CHECK(index("web") == 1000);
}

TEST_CASE_METHOD(SampleCatalog, "Consul catalog: a healthy instance has no critical check") {
    set_status("b", "failed");
    update();
    CHECK_THAT(body({Route::HealthState, "critical"}),
               Contains("serfHealth") && Contains("service:db"));
    CHECK(body({.route = Route::HealthService, .name = "db", .passing = true}) == "[]");

    instances[0] = instance("db", "b");
    if (GENERATE(false, true))
        members.resize(1);  // the agent has forgotten the member
    update();
    CHECK_THAT(body({Route::HealthService, "db"}), Contains("passing") && !Contains("critical"));
    CHECK_THAT(body({Route::HealthService, "web"}), Contains("critical"));
}

TEST_CASE_METHOD(SampleCatalog, "Consul catalog: shows registered names, drains and leaves") {
    instances[0].set_description(
        {.tags = {"a\"b"}, .name = "My_DB", .id = "DB:1", .host = "db.example"});
    members[2].tags["muster"] = "1d";
    set_status("a", "left");
    update();
    CHECK_THAT(body({Route::CatalogService, "my_db"}),
               Contains(R"("ServiceName":"My_DB","ServiceID":"DB:1","ServiceTags":["a\"b"])") &&
                   Contains(R"("ServiceAddress":"db.example")"));
    CHECK_THAT(body({Route::HealthNode, "c"}), Contains("_node_maintenance"));
    CHECK(body({Route::CatalogNode, "a"}) == "null");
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
