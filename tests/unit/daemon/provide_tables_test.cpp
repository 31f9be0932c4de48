#include <catch2/catch.hpp>

#include "daemon/config/load.h"

using namespace muster;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;

namespace {

LoadedConfig load_provides(const std::string& file) {
    Environment environment;
    environment.variable = [](const char*) -> const char* { return nullptr; };
    environment.read_file = [&file](const std::string&) -> Result<std::string> { return file; };
    environment.host_name = "host";
    environment.find_user = [](const std::string& name) {
        return name == "www-data" ? std::optional(33U) : std::nullopt;
    };
    return load({"--config=m.toml"}, environment);
}

}  // namespace

TEST_CASE("Provide tables: every key is read") {
    const LoadedConfig loaded = load_provides(R"(
provide = [
  {name="web", port=80},
  {name="web", id="b", port=81, address="fd00::1", weight=0, check="http", path="/up?a=b"},
  {name="db", port=82, check="command", run=["a", "b"], interval="5s", timeout="3s", rise=3, fall=1},
  {name="job", port=83, check="ttl", ttl="1m", user="www-data"},
  {name="app", port=84, check="attached", user="1000"}]
)");
    CAPTURE(loaded.errors);
    REQUIRE(loaded.errors.empty());
    using enum services::CheckKind;
    const std::vector<services::Spec> expected{
        {.name = {"web"}, .port = 80, .checks = {{.id = "tcp"}}},
        {.name = {"web", "b"},
         .port = 81,
         .address = *Endpoint::parse("fd00::1", 0),
         .weight = 0,
         .checks = {{.id = "http", .kind = Http, .path = "/up?a=b"}}},
        {.name = {"db"},
         .port = 82,
         .checks = {{.id = "command",
                     .kind = Command,
                     .arguments = {"a", "b"},
                     .interval = 5s,
                     .timeout = 3s,
                     .rise = 3,
                     .fall = 1}}},
        {.name = {"job"},
         .port = 83,
         .checks = {{.id = "ttl", .kind = Ttl, .ttl = 1min}},
         .uid = 33},
        {.name = {"app"},
         .port = 84,
         .checks = {{.id = "attached", .kind = Attached}},
         .uid = 1000}};
    CHECK(loaded.config.agent.services == expected);
    CHECK(loaded.entries.back().key == "provide.app");
}

TEST_CASE("Provide tables: an error names the file, the line and the key") {
    const std::string web = "[[provide]]\nname = 'web'\nport = 80\n";
    const auto [file, error] = GENERATE_COPY(table<std::string, std::string>({
        {"[[provide]]\nport = 1", "m.toml:1: provide '': name: is required"},
        {"[[provide]]\nname = 'a'", "m.toml:1: provide 'a': port: is required"},
        {"[[provide]]\nname = 'A'\nport = 1", "m.toml:2: provide 'A': name: invalid service name"},
        {"[[provide]]\nname = 'a'\nport = 65536",
         "m.toml:3: provide 'a': port: must be an integer"},
        {"[[provide]]\nname = 'a'\nport = 0",
         "m.toml:3: provide 'a': port: must be from 1 to 65535 for check = \"tcp\""},
        {web + "consul_name = 'Web_App'",
         "consul_name: belongs to another service: set name = \"web-app\""},
        {web + web + "id = 'b'\nconsul_id = 'web'", "give each a different consul_id"},
        {web + "follow_redirects = true", "follow_redirects: applies only"},
        {web + "id = 'a.b'", "m.toml:4: provide 'web': id: invalid instance ID"},
        {web + "weight = 101", "m.toml:4: provide 'web': weight: must be an integer from 0 to 100"},
        {web + "address = 'host:80'", "m.toml:4: provide 'web': address: must be an IP address"},
        {web + "check = 'udp'", "m.toml:4: provide 'web': check: must be one of tcp, http"},
        {web + "interval = '199ms'", "m.toml:4: provide 'web': interval: must be from 200ms"},
        {web + "path = '/'", "m.toml:4: provide 'web': path: applies only to check = \"http\""},
        {web + "check = 'http'\npath = \"/\\r\\nX: y\"", "m.toml:5: provide 'web': path: must"},
        {web + "check = 'command'", "m.toml:1: provide 'web': run: a command is required"},
        {web + "check = 'ttl'", "m.toml:1: provide 'web': ttl: is required"},
        {web + "check = 'attached'\nuser = 'x'", "m.toml:5: provide 'web': user: this host has no"},
        {web + "check_address = 'a:80'", "m.toml:4: provide 'web': check_address: must be an IP"},
        {web + "check = 'http'\nmethod = 'GET /'", "m.toml:5: provide 'web': method: must be"},
        {web + "check = 'http'\nca_file = '/a'", "m.toml:5: provide 'web': ca_file: applies only"},
        {web + "check = 'https'\nca_file = 'a'",
         "m.toml:5: provide 'web': ca_file: must be an abs"},
        {web + "meta = {a = '" + std::string(513, 'x') + "'}", "m.toml:4: provide 'web': meta: "},
        {web + "[[provide.check]]", "m.toml:4: provide.check must be a string (for several"},
        {web + "fall = 1\n[[provide.checks]]", "(move it into a [[provide.checks]] table)"},
        {web + "extra_instances = true", "in [provide] (it belongs at the top of the file"},
        {web + "[[provide.checks]]\nconsul_addr = '::1'", "(it belongs at the top of the file"},
        {web + "tag = 'primary'", "(did you mean 'tags'?)"},
        {web + "[[provide.checks]]\nweight = 2", "(it belongs in [[provide]], before the first"},
        {web + "[[provide.checks]]\nport = 2", "(did you mean 'check_port'?)"},
        {web + "[[provide.checks]]\nrise = 0", "m.toml:5: provide 'web': rise: must be"},
        {web + "checks = [{id = 'a'}, {id = 'a'}]", "id: another check of this instance has"},
        {web + "checks = [{}, {}, {}, {}, {}, {}, {}, {}, {}]", "at most 8 checks"},
        {web + web, "m.toml:5: provide 'web': name: duplicate instance (first declared at line 1"},
        {web + "[tag]\n'svc.web' = '1'", "tag: the tag 'svc.web' cannot"},
        {web + "[tag]\na = '" + std::string(470, 'x') + "'",
         "tag: Encoded length of tags exceeds limit of 512 bytes by 5:"},
        {web + "[tag]\na = '" + std::string(570, 'x') + "'",
         "tag: Encoded length of tags exceeds limit of 512 bytes by 105:"},
    }));
    const LoadedConfig loaded = load_provides(file);
    REQUIRE(loaded.errors.size() == 1);
    CHECK_THAT(loaded.errors.front(), Contains(error));
}

TEST_CASE("Provide tables: a file with far too many instances gets a bounded number of errors") {
    std::string file = GENERATE("", "extra_instances = true\n");
    for (int number = 0; number < 2000; ++number)
        file += "[[provide]]\nname = 'web" + std::to_string(number) + "'\nport = 80\n";
    const LoadedConfig loaded = load_provides(file);
    REQUIRE_FALSE(loaded.errors.empty());
    CHECK(loaded.errors.size() <= 100);
    CHECK_THAT(loaded.errors.front(), Contains("provide 'web"));
}

TEST_CASE("Provide tables: tags, meta and several checks are read") {
    const LoadedConfig loaded = load_provides(R"(
[[provide]]
name = "web"
port = 80
tags = ["b", "a=1,2"]
meta = { version = 1.10 }
check = "tcp"
[[provide.checks]]
check_address = "Admin.test"
check_port = 81
)");
    REQUIRE(loaded.errors.empty());
    const services::Spec& spec = loaded.config.agent.services.at(0);
    CHECK(spec.description == services::Description{{"b", "a=1,2"}, {{"version", "1.10"}}});
    CHECK(spec.checks == std::vector<services::CheckSpec>{
                             {.id = "tcp"}, {.id = "tcp-2", .host = "admin.test", .port = 81}});
}

TEST_CASE("Provide tables: a loopback address gets a warning unless the agent is on loopback") {
    const std::string db = "[[provide]]\nname = 'db'\nport = 1\naddress = '::1'\n";
    CHECK_THAT(load_provides(db).warnings.at(0), Contains("the address ::1 sends clients"));
    CHECK(load_provides("bind = '127.0.0.1'\n" + db).warnings.empty());
}

TEST_CASE("Provide tables: only a default check of an untested port is half-open") {
    const auto [file, is_half_open] = GENERATE(table<std::string, bool>({
        {R"(provide = [{name="a", port=3306}])", true},
        {R"(provide = [{name="a", port=80, check_port=3306}])", true},
        {R"(provide = [{name="a", port=3306, checks=[{interval="5s"}]}])", true},
        {"untested_ports = [80]\nprovide = [{name=\"a\", port=80}]", true},
        {"untested_ports = [80]\nprovide = [{name=\"a\", port=3306}]", false},
        {R"(provide = [{name="a", port=3306, check="tcp"}])", false},
        {R"(provide = [{name="a", port=3306, check_port=80}])", false},
    }));
    const LoadedConfig loaded = load_provides(file);
    CAPTURE(file, loaded.errors);
    REQUIRE(loaded.errors.empty());
    CHECK(loaded.config.agent.services.at(0).checks.at(0).is_half_open == is_half_open);
}
