#include "agent/frontends/registry/registry.h"

#include <catch2/catch.hpp>

#include "agent/features/services/foreign_name.h"
#include "agent/frontends/registry/definition.h"
#include "agent/frontends/registry/mapping.h"

using namespace muster;
using namespace std::chrono_literals;

namespace {

Result<services::Spec> spec_from(const std::string& body) {
    const Result<api::Registration> registration = registry::parse_registration(body);
    return registration ? registry::to_spec(*registration) : registration.error();
}

Result<services::Spec> web_with(const std::string& keys) {
    return spec_from(R"({"Name":"web","Port":80,)" + keys + "}");
}

Endpoint ip_of(const char* text) {
    return *Endpoint::parse(text, 0);
}

struct RegistryFixture {
    registry::Registry all{services::TargetLimit{{*services::IpNetwork::parse("10.1.0.0/16")}}};
};

}  // namespace

TEST_CASE("Definition: the spellings of clients and files give the same instance") {
    const auto expected =
        web_with(R"("Tags":["a"],"Check":{"TCP":"127.0.0.1:80","Interval":"5s"})");
    const auto spec = spec_from(GENERATE(
        R"({"name":"web","id":"web","port":"80","tags":"a","checks":[{"tcp":":80","interval":5000000000}]})",
        R"({"NAME":"web","ID":"","Port":80.0,"Tags":["a",null],"Meta":null,"Check":{},"Kind":"","Namespace":"default",
            "Connect":{"Native":false},"enable_tag_override":true,"Future":[],
            "Checks":[{"TCP":"0.0.0.0:80","TTL":"0s","Interval":"5s","Args":null,"Status":""}]})"));
    REQUIRE(spec);
    CHECK(*spec == *expected);
    CHECK(spec->checks.at(0).id == "service:web");
    CHECK(spec->checks.at(0).timeout == 10s);
    CHECK(spec->checks.at(0).fall == 1);
}

TEST_CASE("Definition: an error names the key or the feature") {
    const auto [keys, phrase] = GENERATE(table<std::string, std::string>({
        {R"("Check":{"Args":["true"],"TTL":"1s"})", "script checks"},
        {R"("Check":{"script":"true"})", "script checks"},
        {R"("Check":{"Args":["true"],"DockerContainerID":"a"})", "Docker checks"},
        {R"("Check":{"GRPC":"localhost:1","Interval":"1s"})", "gRPC checks"},
        {R"("Check":{"AliasService":"db"})", "alias checks"},
        {R"("Connect":{"SidecarService":{}})", "Connect"},
        {R"("service":{})", "configuration file"},
        {R"("Namespace":"a")", "namespaces"},
        {R"("Chek":{"TTL":"1s"})", "did you mean check?"},
        {R"("Check":{"TTL":10})", "it has no unit"},
        {R"("Check":{"TCP":":1"})", "Interval"},
        {R"("Check":{"TCP":":1","TTL":"1s"})", "exactly one"},
        {R"("Check":{"TCP":"localhost","Interval":"1s"})", "port"},
        {R"("Check":{"HTTP":"ftp://localhost:80","Interval":"1s"})", "http://"},
        {R"("Check":{"HTTP":"http://a/\r\nb","Interval":"1s"})", "control"},
        {R"("Check":{"HTTP":"http://a","Interval":"1s","Header":{"A":["b\nc"]}})", "header"},
        {R"("Checks":[{"ID":"a","TTL":"1s"},{"ID":"a","TTL":"1s"}])", "two checks"},
        {R"("Address":"10.0.0.1:80")", "without a port"},
        {R"("Port":65616)", "Port"},
        {R"("Name":"")", "Name"},
        {R"("Weights":{"Passing":101})", "at most 100"},
        {R"("Meta":{"version":1.10})", "in quotes"},
        {"\n\n]", "line 3"},
    }));
    CAPTURE(keys);
    const auto spec = web_with(keys);
    REQUIRE_FALSE(spec);
    CAPTURE(spec.error().text);
    CHECK(spec.error().text.contains(phrase));
}

TEST_CASE("Definition: a check's host may be in brackets, whatever its kind") {
    const std::string host = GENERATE("127.0.0.1", "localhost", "::1");
    const std::string target = GENERATE(R"("HTTP":"http://[)", R"("TCP":"[)");
    const auto spec = web_with(R"("Check":{"Interval":"1s",)" + target + host + R"(]:9998"})");
    REQUIRE(spec);
    CHECK(spec->checks.at(0).host == host);
    CHECK(spec->checks.at(0).port == 9998);
}

TEST_CASE("Definition: a URL gives the check's target, path and credentials") {
    const auto spec = web_with(
        R"("Check":{"HTTP":"HTTPS://u:p%40@[::1]?a b#c","Interval":"1s","Method":"head"})");
    const services::CheckSpec& check = spec->checks.at(0);
    CHECK(check.host == "::1");
    CHECK(check.port == 443);
    CHECK(check.path == "/?a%20b");
    CHECK(check.method == "HEAD");
    CHECK((check.tls && check.tls_verify));
    CHECK(check.headers == services::HttpHeaders{{"Authorization", "Basic dTpwQA=="}});
}

TEST_CASE("Definition: a URL may lack its scheme or its port, and HTTP takes precedence over TCP") {
    const auto check_of = [](const std::string& keys) {
        return web_with(R"("Check":{"Interval":"1s",)" + keys + "}")->checks.at(0);
    };
    const services::CheckSpec usual = check_of(R"("HTTP":"http://a.test/b?c=http://d")");
    CHECK(usual.follows_redirects);
    CHECK(check_of(R"("HTTP":"a.test/b?c=http://d")") == usual);
    CHECK(check_of(R"("HTTP":"http://a.test:/b?c=http://d","TCP":":1")") == usual);
    CHECK_FALSE(check_of(R"("HTTP":"a.test","DisableRedirects":true)").follows_redirects);
}

TEST_CASE("Definition: a check of its own needs a name and a service, and runs no command") {
    const auto parsed = registry::parse_check_registration(
        R"({"Name":"a","ServiceID":"web","TTL":"1s","Namespace":"default"})");
    REQUIRE(parsed);
    CHECK(parsed->id == "web");
    CHECK(parsed->check.id == "a");
    for (const char* const body :
         {R"({"Name":"a","TTL":"1s"})", R"({"ServiceID":"web","TTL":"1s"})",
          R"({"Name":"a","ServiceID":"web","Args":["true"]})", "[]", ""}) {
        CHECK_FALSE(registry::parse_check_registration(body));
    }
}

TEST_CASE_METHOD(RegistryFixture, "Registry: kept checks retain their IDs, and equal IDs replace") {
    REQUIRE(all.put({.name = "a", .checks = {{.ttl = 1s}}}));
    const auto checks_after = [&](std::vector<api::RegisteredCheck> checks, bool keep) {
        return all.with_kept_checks({.name = "a", .checks = std::move(checks), .keep_checks = keep})
            .checks;
    };
    using Checks = std::vector<api::RegisteredCheck>;
    const api::RegisteredCheck added{.id = "b", .ttl = 2s};
    CHECK(checks_after({added}, true) == Checks{{.id = "service:a", .ttl = 1s}, added});
    CHECK(checks_after({{.ttl = 3s}}, true) == Checks{{.id = "service:a", .ttl = 3s}});
    CHECK(checks_after({added}, false) == Checks{added});
}

TEST_CASE_METHOD(RegistryFixture,
                 "Registry: stores whether a host name is the member's or unresolved") {
    registry::Registry restored = all;
    for (const Endpoint& address : {Endpoint(), services::unresolved_address()}) {
        REQUIRE(all.put({.name = "a", .address = "a.test", .port = 1}, address));
        REQUIRE(restored.restore(all.save().at(0)));
        CHECK(restored.find("a")->spec.address == address);
        CHECK_FALSE(restored.find("a")->is_address_guessed);
    }
    REQUIRE(restored.restore(
        R"({"Registration":{"Name":"a","Address":"a.test","Port":1},"Resolved":""})"));
    CHECK(restored.find("a")->spec.address.is_unspecified());
    CHECK(restored.find("a")->is_address_guessed);
}

TEST_CASE("Definition: the description keeps what a tag cannot express") {
    CHECK(web_with(R"("Address":"[::1]")")->description.empty());
    const auto spec = web_with(R"("Name":"My_App","ID":"h:App:80","Address":"h.test")");
    CHECK(spec->name.service == "my-app");
    CHECK(spec->name.id.starts_with("h-app-80-"));
    CHECK(spec->name != web_with(R"("Name":"My_App","ID":"h:app:80")")->name);
    CHECK(spec->description ==
          services::Description{.name = "My_App", .id = "h:App:80", .host = "h.test"});
    for (const std::string& name :
         std::vector<std::string>{"_", "a.b", "\xc3\xa9", std::string(200, 'a')}) {
        CHECK(cluster::is_service_name(services::service_name_for(name)));
    }
}

TEST_CASE_METHOD(RegistryFixture, "Registry: replaces by ID, and refuses a name or check in use") {
    REQUIRE(all.put({.name = "a_b", .port = 1, .checks = {{.id = "c", .ttl = 1s}}}));
    REQUIRE(all.put({.name = "a_b", .port = 2, .checks = {{.id = "c", .ttl = 1s}}}));
    CHECK_FALSE(all.put({.name = "a-b", .port = 3}));
    CHECK_FALSE(all.put({.name = "d", .port = 4, .checks = {{.id = "c", .ttl = 1s}}}));
    CHECK(all.specs().size() == 1);
    CHECK(all.find_by_check("c")->spec.port == 2);
}

TEST_CASE_METHOD(RegistryFixture, "Registry: restores an instance with its resolved address") {
    registry::Registry restored = all;
    REQUIRE(
        all.put({.name = "A",
                 .address = "a.test",
                 .port = 1,
                 .tags = {"\"\n"},
                 .checks = {{.http = "http://a.test", .interval = 1s, .headers = {{"A", "b"}}}}},
                ip_of("10.0.0.7")));
    REQUIRE(restored.restore(all.save().at(0)));
    CHECK(restored.specs() == all.specs());
    CHECK(restored.specs().at(0).address == ip_of("10.0.0.7"));
}

TEST_CASE_METHOD(RegistryFixture,
                 "Registry: limits checks to this host and the configured networks") {
    const auto [target, is_allowed] =
        GENERATE(table<std::string, bool>({{"127.0.0.2:1", true},
                                           {"10.0.0.1:1", true},
                                           {"10.1.2.3:1", true},
                                           {"10.0.0.2:1", false},
                                           {"[::ffff:10.0.0.2]:1", false}}));
    REQUIRE(all.put({.name = "a", .port = 1, .checks = {{.tcp = target, .interval = 1s}}}));
    const services::Spec& spec = all.find("a")->spec;
    CHECK(all.check_targets(spec, {ip_of("10.0.0.1")}).has_value() == is_allowed);
    CHECK(spec.checks.at(0).limit.has_value());
}

TEST_CASE_METHOD(RegistryFixture,
                 "Registry: an instance expires after failing for at least a minute") {
    REQUIRE(all.put({.name = "a", .port = 1, .checks = {{.ttl = 1h, .deregister_after = 5s}}}));
    REQUIRE(all.put({.name = "b", .port = 2, .checks = {{.ttl = 1h}}}));
    services::LocalInstances instances(1);
    const TimePoint start = TimePoint() + 1h;
    REQUIRE(instances.set_registered(start, all.specs()));
    CHECK(all.expired(start + 59s, instances).empty());
    CHECK(all.expired(start + 60s, instances) == std::vector<Bytes>{"a"});
    REQUIRE(instances.report(start + 61s, {"a"}, {true}));
    REQUIRE(instances.report(start + 62s, {"a"}, {false}));
    CHECK(all.expired(start + 121s, instances).empty());
    CHECK(all.expired(start + 122s, instances).size() == 1);
}

TEST_CASE("Registry: a host name keeps its address until DNS gives only others") {
    const Endpoint self = ip_of("10.0.0.1");
    const Endpoint a = ip_of("10.0.0.2");
    const Endpoint b = ip_of("10.0.0.3");
    CHECK(services::choose_address({}, a, self) == a);
    CHECK(services::choose_address({b, a}, a, self) == a);
    CHECK(services::choose_address({b.with_port(1)}, a, self) == b);
    CHECK(services::choose_address({b, self}, a, self).is_unspecified());
    CHECK(services::choose_address({ip_of("127.0.1.1")}, {}, self).is_unspecified());
}
