#include "agent/frontends/consul/write_request.h"

#include <catch2/catch.hpp>

using namespace muster;

TEST_CASE("Consul writes: every route needs PUT, the token and no Origin") {
    const std::string route =
        GENERATE("service/register", "service/deregister/a", "service/maintenance/a",
                 "check/pass/a", "check/update/a", "check/register", "check/deregister/a");
    const auto status = [&route](consul::Request request, const registry::Config& config) {
        request.path = "/v1/agent/" + route;
        request.parameters.emplace_back("enable", "true");
        request.body = route == "check/update/a" ? R"({"Status":"passing"})" : "{}";
        if (route == "check/register")
            request.body = R"({"Name":"a","ServiceID":"a","TTL":"1s"})";
        const consul::Write write = consul::parse_write(request, config);
        const auto* const refusal = std::get_if<http::Response>(&write);
        return refusal != nullptr ? refusal->status : 200;
    };
    const registry::Config secured{.token = "Secret"};
    CHECK(status({.method = "PUT", .consul_token = "Secret"}, secured) == 200);
    CHECK(status({.method = "PUT", .authorization = "bearer  Secret"}, secured) == 200);
    CHECK(status({.method = "PUT", .parameters = {{"token", "Secret"}}}, secured) == 200);
    for (const char* const wrong : {"", "secret", "Secre", "SecretSecret"})
        CHECK(status({.method = "PUT", .consul_token = wrong}, secured) == 403);
    CHECK(status({.method = "PUT", .authorization = "Bearer "}, secured) == 403);
    CHECK(status({.method = "GET", .consul_token = "Secret"}, secured) == 405);
    CHECK(status({.method = "PUT"}, {}) == 403);
    CHECK(status({.method = "PUT"}, {.without_token = true}) == 200);
    CHECK(status({.method = "PUT", .origin = "null"}, {.without_token = true}) == 403);
}
