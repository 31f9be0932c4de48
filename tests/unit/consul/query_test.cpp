#include "agent/frontends/consul/query.h"

#include <catch2/catch.hpp>

namespace muster::consul {
namespace {

Request health_request(decltype(Request::parameters) parameters) {
    return {.path = "/v1/health/service/web", .parameters = std::move(parameters)};
}

Query health_query(decltype(Request::parameters) parameters) {
    return std::get<Query>(parse_query(health_request(std::move(parameters))));
}

TEST_CASE("Consul query: accepts the forms that clients send") {
    CHECK(health_query({{"passing", GENERATE("", "1", "true", "True")}}).selection.passing);
    CHECK(!health_query({{"passing", "false"}, {"stale", ""}, {"new", "x"}}).selection.passing);
    CHECK(health_query({{"wait", "120000ms"}}).wait == std::chrono::minutes(2));
    CHECK(health_query({{"wait", "0s"}, {"index", ""}}).wait == default_wait);
    CHECK(health_query({{"wait", "1h"}}).wait == max_wait);
    CHECK(health_query({{"node-meta", "url:a:b"}}).selection.node_meta.at(0).second == "a:b");
    CHECK(!refuse_unsupported(health_request({{"dc", "DC1"}, {"filter", ""}, {"ns", "default"}}),
                              "dc1"));
}

TEST_CASE("Consul query: a malformed request gets a 4xx") {
    const auto status = [](const Request& request) {
        return std::get<http::Response>(parse_query(request)).status;
    };
    for (const char* const name : {"index", "wait", "passing"})
        CHECK(status(health_request({{name, "-1"}})) == 400);
    CHECK(status(health_request({max_filters + 1, {"tag", "a"}})) == 400);
    CHECK(status({.path = "/v1/health/service/"}) == 400);
    CHECK(status({.path = "/v1/catalog/servicesx"}) == 400);
    CHECK(status({.method = "PUT", .path = "/v1/catalog/nodes"}) == 405);
}

}  // namespace
}  // namespace muster::consul
