// The options for registration, and `musterd import-consul`.
#include <algorithm>
#include <catch2/catch.hpp>

#include "daemon/config/load.h"
#include "daemon/import/import_consul.h"

using namespace muster;

namespace {

LoadedConfig load_toml(const std::string& toml, const std::string& token_file = "") {
    Environment environment;
    environment.variable = [](const char*) { return nullptr; };
    environment.read_file = [&](const std::string& path) {
        return path == "token" ? token_file : toml;
    };
    environment.host_name = "host";
    return load({"--validate", "--config=a.toml"}, environment);
}

// Imports a directory that has `json` and an HCL file.
ImportResult import_json(const std::string& json) {
    Result<std::vector<std::string>> names = std::vector<std::string>{"a.json", "b.hcl"};
    return import_consul({"d"}, {[&](const std::string&) { return json; },
                                 [&](const std::string&) { return names; }});
}

bool mentions(const std::vector<std::string>& messages, const std::string& phrase) {
    return std::ranges::any_of(messages,
                               [&](const std::string& each) { return each.contains(phrase); });
}

}  // namespace

TEST_CASE("Registration options: a token file may have a line ending, but must have a token") {
    const std::string toml = "consul_addr = '127.0.0.1'\nconsul_token_file = 'token'\n";
    CHECK(load_toml(toml, "\xef\xbb\xbfsecret\r\n").config.agent.registration.token == "secret");
    CHECK(mentions(load_toml(toml, "\n").errors, "one line"));
    CHECK_FALSE(mentions(load_toml(toml, "secret\nsecret").errors, "secret"));
    CHECK(mentions(load_toml(toml + "consul_token = 'b'", "a").errors, "cannot be combined"));
    CHECK(mentions(changes_needing_restart(load_toml(toml, "a"), load_toml(toml, "b")),
                   "consul_token_file"));
}

TEST_CASE("Registration options: writes without a token need loopback") {
    const std::string toml = "consul_writes_without_token = true\n";
    const LoadedConfig local = load_toml(toml + "consul_addr = '127.0.0.1'");
    CHECK(local.errors.empty());
    CHECK(mentions(local.warnings, "every local user"));
    CHECK(mentions(load_toml(toml + "consul_addr = '0.0.0.0'").errors, "loopback"));
    CHECK(mentions(load_toml(toml + "consul_addr = ':8500'").errors, "loopback"));
    CHECK(mentions(load_toml(toml).errors, "without consul_addr"));
}

TEST_CASE("import_consul: accepts each layout of a file") {
    const std::string web = R"({"name":"web","port":80})";
    for (const std::string& json :
         {web, "[" + web + "]", "\xef\xbb\xbf{\"service\":" + web + "}\r\n",
          R"({"server":true,"Services":[)" + web + "]}"}) {
        CHECK(import_json(json).toml.ends_with("name = \"web\"\nport = 80\ncheck = \"none\"\n"));
    }
}

TEST_CASE("import_consul: the output loads with the same tags and checks") {
    const ImportResult result = import_json(R"({"check":{"service_id":"Web_1","id":"a","ttl":"1m"},
        "service":{"name":"web","id":"Web_1","port":80,"tags":["\"\n[x]"],"meta":{"a.b":"c=d"},"checks":[
        {"http":"https://localhost:81/up","interval":"9s","tls_skip_verify":true,"header":{"A":["b"]}},
        {"args":["a","b c"],"interval":"9s"},{"args":["a"],"docker_container_id":"c"}]}})");
    REQUIRE(result.errors.empty());
    const services::Spec spec = load_toml(result.toml).config.agent.services.at(0);
    CHECK(spec.name.to_string() == "web.web-1");
    CHECK(spec.description == services::Description{{"\"\n[x]"}, {{"a.b", "c=d"}}, "", "Web_1"});
    REQUIRE(spec.checks.size() == 4);
    CHECK(spec.checks[0].host == "localhost");
    CHECK(spec.checks[0].port == 81);
    CHECK((spec.checks[0].tls && !spec.checks[0].tls_verify && spec.checks[0].follows_redirects));
    CHECK(spec.checks[1].arguments == std::vector<std::string>{"a", "b c"});
    CHECK(spec.checks[2].kind == services::CheckKind::Tcp);
    CHECK(spec.checks[3].kind == services::CheckKind::Ttl);
}

TEST_CASE("import_consul: notes whatever it changes or leaves out") {
    const ImportResult result =
        import_json(R"({"check":{"ttl":"1s"},"services":[{"name":"a"},{"name":"b_c","port":1},
        {"name":"b_c","port":2,"weights":{"passing":500}},{"name":"d","port":1,"address":"d.test"}]})");
    for (const char* const phrase : {"b.hcl: not read", "whole node", "has no port", "same ID",
                                     "call it b-c", "lowered to 100", "finds for d.test"}) {
        CHECK(mentions(result.notes, phrase));
    }
    const std::vector<services::Spec> specs = load_toml(result.toml).config.agent.services;
    REQUIRE(specs.size() == 3);
    CHECK(specs[0].port == 0);
    CHECK(specs[1].description == services::Description{.name = "b_c", .id = "b_c"});
    CHECK(specs[2].description.host == "d.test");
}

TEST_CASE("import_consul: HTTP takes precedence over a command, as in Consul") {
    const ImportResult result = import_json(
        R"({"name":"a","port":1,"check":{"args":["b"],"http":"localhost:1","interval":"1ms"}})");
    for (const char* const phrase :
         {"does not run its command", "no scheme", "redirects", "interval"}) {
        CHECK(mentions(result.notes, phrase));
    }
    CHECK(load_toml(result.toml).config.agent.services.at(0).checks.at(0).kind ==
          services::CheckKind::Http);
}

TEST_CASE("import_consul: adds no check that connects to an untested port") {
    const ImportResult result = import_json(R"({"services":[
        {"name":"a","port":3306,"check":{"docker_container_id":"a","args":["b"],"interval":"9s"}},
        {"name":"b","port":3306,"check":{"tcp":"localhost:3306","interval":"9s"}}]})");
    const std::vector<services::Spec> specs = load_toml(result.toml).config.agent.services;
    CHECK(specs.at(0).checks.at(0).is_half_open);
    CHECK_FALSE(specs.at(1).checks.at(0).is_half_open);
}

TEST_CASE("import_consul: allows extra instances if the tags are too small") {
    std::string json;
    for (int i = 0; i < 77; ++i)
        json += R"(,{"port":1,"name":"service-)" + std::to_string(i) + "\"}";
    const ImportResult result = import_json("[" + json.substr(1) + "]");
    CHECK(mentions(result.notes, "extra_instances"));
    CHECK(load_toml(result.toml).config.agent.services.size() == 77);
}

TEST_CASE("import_consul: an error names its file, and there is no output") {
    const ImportResult result =
        import_json(GENERATE("service {}", "{,}", R"({"service":1})",
                             R"([{"name":"a","port":1},{"name":"b","port":"http"}])"));
    CHECK(mentions(result.errors, "d/a.json: "));
    CHECK(result.toml.empty());
}
