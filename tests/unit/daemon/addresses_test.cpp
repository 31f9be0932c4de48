#include "daemon/config/addresses.h"

#include <catch2/catch.hpp>
#include <map>

#include "daemon/config/load.h"

using namespace muster;

namespace {

using Arguments = std::vector<std::string>;

HostNetwork example_network() {
    const auto ip = [](const char* text) { return *Endpoint::parse(text, 0); };
    const std::map<std::string, std::vector<Endpoint>> names{
        {"localhost", {ip("::1"), ip("127.0.0.1")}},
        {"box", {ip("127.0.1.1"), ip("fd00::1"), ip("9.0.0.1"), ip("10.0.0.1")}},
        {"debian", {ip("127.0.1.1")}},
        {"nat", {ip("192.0.2.2"), ip("192.0.2.1")}},
        {"blocked", {ip("0.0.0.0")}}};
    return {{{ip("127.0.0.1"), "lo", 8},
             {ip("fd00::1"), "eth0", 64},
             {ip("10.0.0.1"), "eth0", 24},
             {ip("10.0.0.9"), "eth0:1", 24, true, net::HostAddress::Kind::Shared},
             {ip("fd01::1"), "eth1", 64}},
            /*has_ipv6=*/true,
            [names](const std::string& name) -> Result<std::vector<Endpoint>> {
                if (!names.contains(name))
                    return Error{"no such host"};
                return names.at(name);
            }};
}

LoadedConfig load_flags(const Arguments& arguments) {
    Environment environment;
    environment.variable = [](const char*) { return nullptr; };
    environment.host_name = "host";
    return load(arguments, environment);
}

Result<DaemonConfig> resolved(const Arguments& arguments,
                              const HostNetwork& host = example_network()) {
    LoadedConfig loaded = load_flags(arguments);
    if (!loaded.errors.empty())
        return Error{loaded.errors.front()};
    if (auto result = resolve_addresses(loaded.config, host); !result)
        return result.error();
    return loaded.config;
}

}  // namespace

TEST_CASE("resolve_addresses: finds the bind address") {
    const auto [arguments, bind] = GENERATE(table<Arguments, std::string>({
        {Arguments(), "[::]:7946"},
        {{"--bind=:1"}, "[::]:1"},
        {{"--bind=0.0.0.0"}, "0.0.0.0:7946"},
        {{"--bind=box:1"}, "10.0.0.1:1"},
        {{"--bind=box", "--advertise=fd09::1"}, "[fd00::1]:7946"},
        {{"--interface=eth0"}, "10.0.0.1:7946"},
        {{"--interface=eth0:1"}, "10.0.0.9:7946"},
        {{"--interface=eth0", "--bind=[::]:1"}, "[fd00::1]:1"},
        {{"--interface=eth0", "--bind=10.0.0.9"}, "10.0.0.9:7946"},
        {{"--interface=eth1", "--bind=0.0.0.0:1"}, "[fd01::1]:1"},
    }));
    CAPTURE(arguments);
    const Result<DaemonConfig> config = resolved(arguments);
    REQUIRE(config);
    CHECK(config->agent.bind.to_string() == bind);
}

TEST_CASE("resolve_addresses: the default bind prefers IPv4, and works without IPv6") {
    CHECK(resolved({})->agent.prefer_ipv4);
    CHECK_FALSE(resolved({"--bind=::"})->agent.prefer_ipv4);
    HostNetwork host = example_network();
    host.has_ipv6 = false;
    CHECK(resolved({}, host)->agent.bind.to_string() == "0.0.0.0:7946");
}

TEST_CASE("resolve_addresses: resolves the other addresses") {
    const Result<DaemonConfig> config =
        resolved({"--advertise=nat:1", "--rpc-addr=localhost", "--http-addr=Box"});
    REQUIRE(config);
    CHECK(config->agent.advertise->to_string() == "192.0.2.1:1");
    CHECK(config->agent.api.rpc->to_string() == "127.0.0.1:7373");
    CHECK(config->http.listen.to_string() == "10.0.0.1:7374");
    CHECK(config->http.names == Arguments{"box"});
    CHECK(config->notes.empty());
    CHECK(resolved({"--http-addr=:1"})->http.listen.to_string() == "[::]:1");
    CHECK(resolved({"--dns-addr=localhost"})->agent.dns.listen.to_string() == "127.0.0.1:8600");
    CHECK(resolved({"--dns-addr=:1"})->agent.dns.listen.to_string() == "[::]:1");
    CHECK(resolved({"--advertise=:1"})->agent.advertise == Endpoint().with_port(1));
    CHECK_THAT(resolved({"--bind=debian"})->notes.at(0), Catch::Contains("loopback"));
}

TEST_CASE("resolve_addresses: an error names the option and the cause") {
    const auto [arguments, text] = GENERATE(table<Arguments, std::string>({
        {{"--bind=nowhere"}, "bind: cannot resolve 'nowhere': no such host"},
        {{"--bind=eth0"}, "it is an interface (see --interface)"},
        {{"--http-addr=blocked"}, "http_addr: 'blocked' resolves to the wildcard address"},
        {{"--interface=eth9"}, "interface: 'eth9' does not exist"},
        {{"--interface=10.0.0.1"}, "must be an interface name"},
        {{"--interface=eth1", "--bind=10.0.0.1"}, "does not have the bind address 10.0.0.1"},
        {{"--interface=eth1", "--advertise=nat"}, "must both be IPv4 or both be IPv6"},
        {{"--rpc-addr=:7373"}, ":7373 is not a loopback address, so it requires a token"},
        {{"--rpc-addr=box"}, "requires a token"},
    }));
    const Result<DaemonConfig> config = resolved(arguments);
    REQUIRE_FALSE(config);
    CHECK_THAT(config.error().text, Catch::Contains(text));
}
