// The nginx and HAProxy formats of `muster services`. tests/services feeds them to the real
// proxies.
#include "cli/commands/services/proxy_config.h"

#include <catch2/catch.hpp>
#include <vector>

using namespace muster;
using namespace muster::cli;

namespace {

api::InstanceInfo server_at(const Bytes& address, std::uint64_t port, std::uint64_t weight = 1,
                            bool healthy = true) {
    return {.service = "web", .addr = address, .port = port, .weight = weight, .healthy = healthy};
}

}  // namespace

TEST_CASE("proxy config: servers are sorted by address, and unhealthy ones are disabled") {
    const std::vector instances{server_at("fd00::1", 80), server_at("10.0.0.200", 80, 100),
                                server_at("10.0.0.9", 81, 5, false),
                                server_at("10.0.0.9", 80, 0, false)};
    CHECK(nginx_upstream("web", instances) ==
          "upstream web {\n"
          "    server 10.0.0.9:80 down;\n"
          "    server 10.0.0.9:81 down;\n"
          "    server 10.0.0.200:80 weight=100;\n"
          "    server [fd00::1]:80 weight=1;\n"
          "}\n");
    CHECK(haproxy_backend("web", instances) ==
          "backend web\n"
          "    server 10.0.0.9_80 10.0.0.9:80 disabled\n"
          "    server 10.0.0.9_81 10.0.0.9:81 disabled\n"
          "    server 10.0.0.200_80 10.0.0.200:80 weight 100\n"
          "    server fd00::1_80 [fd00::1]:80 weight 1\n");
}

TEST_CASE("proxy config: an endpoint that several members announce appears once") {
    const std::vector instances{server_at("10.0.0.1", 80, 9, false), server_at("10.0.0.1", 80, 3),
                                server_at("::ffff:10.0.0.1", 80, 2)};
    CHECK(haproxy_backend("web", instances) ==
          "backend web\n    server 10.0.0.1_80 10.0.0.1:80 weight 3\n");
}

TEST_CASE("proxy config: backups are marked") {
    std::vector instances{server_at("10.0.0.1", 80), server_at("10.0.0.2", 80)};
    instances[1].backup = true;
    CHECK(nginx_servers(instances) ==
          "    server 10.0.0.1:80 weight=1;\n    server 10.0.0.2:80 weight=1 backup;\n");
    CHECK(haproxy_backend("web", instances) ==
          "backend web\n"
          "    option allbackups\n"
          "    server 10.0.0.1_80 10.0.0.1:80 weight 1\n"
          "    server 10.0.0.2_80 10.0.0.2:80 weight 1 backup\n");
}

TEST_CASE("proxy config: a service without instances gets a disabled placeholder") {
    CHECK_THAT(nginx_upstream("web", {}), Catch::Contains("\n    server 127.0.0.1:1 down;"));
    CHECK_THAT(haproxy_backend("web", {}), Catch::Contains(" 127.0.0.1:1 disabled"));

    api::InstanceInfo worker = server_at("10.0.0.1", 1);
    worker.no_port = true;
    CHECK(nginx_upstream("web", {&worker, 1}) == nginx_upstream("web", {}));
    CHECK(haproxy_backend("web", {&worker, 1}) == haproxy_backend("web", {}));
}

TEST_CASE("proxy config: no text from another member reaches the output") {
    const Bytes hostile = "x;\n}\nserver { listen 81; } #";
    api::InstanceInfo instance = server_at("10.0.0.1", 80);
    const std::vector plain{instance};
    instance.service = instance.id = instance.member = instance.reason.text = hostile;
    instance.tags = format::TextMap{{hostile, hostile}};
    CHECK(nginx_upstream("web", {&instance, 1}) == nginx_upstream("web", plain));
    CHECK(haproxy_backend("web", {&instance, 1}) == haproxy_backend("web", plain));
}
