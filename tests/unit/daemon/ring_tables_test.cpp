// Tests the parsing of [[ring]] tables, including error messages.
#include <catch2/catch.hpp>

#include "daemon/config/load.h"

using namespace muster;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;

namespace {

LoadedConfig loaded(const std::string& file) {
    Environment environment;
    environment.variable = [](const char*) -> const char* { return nullptr; };
    environment.read_file = [&file](const std::string&) -> Result<std::string> { return file; };
    environment.read_keyring = [](const std::string&) -> Result<swim::Keyring> {
        return Error{"no keyring"};
    };
    environment.host_name = "host";
    return load({"--config=m.toml"}, environment);
}

}  // namespace

TEST_CASE("Ring tables: all keys are read, and rings keep their order") {
    const LoadedConfig ok = loaded(
        "node = \"n\"\n"
        "[[ring]]\nname = \"cache\"\nfilter = { role = \"cache\", \"a\" = \"b=c\" }\nvnodes = 100\n"
        "replicas = 3\nzone_tag = \"rack\"\nweight_tag = \"size\"\nsettle = \"1500ms\"\n"
        "[[ring]]\nname = \"all\"\nalgorithm = \"rendezvous\"\n"
        "[tag]\nrole = \"web\"\n");
    for (const std::string& error : ok.errors)
        UNSCOPED_INFO(error);
    REQUIRE(ok.errors.empty());
    REQUIRE(ok.config.agent.node.rings.size() == 2);
    const ring::RingConfig& cache = ok.config.agent.node.rings[0];
    CHECK(cache.name == "cache");
    CHECK(cache.filter == cluster::Tags{{"a", "b=c"}, {"role", "cache"}});
    CHECK(cache.placement == ring::Placement{ring::Algorithm::Vnodes, 100});
    CHECK(cache.replicas == 3);
    CHECK(cache.tags.zone == "rack");
    CHECK(cache.tags.weight == "size");
    CHECK(cache.settle == 1500ms);
    const ring::RingConfig& all = ok.config.agent.node.rings[1];
    CHECK(all.placement == ring::Placement{ring::Algorithm::Rendezvous, 0});
    CHECK(all.filter.empty());
    CHECK(all.settle == 3s);
    CHECK(loaded("node = \"n\"\n").config.agent.node.rings.empty());
}

TEST_CASE("Ring tables: an error names the file, line and key") {
    const auto [file, words] = GENERATE(table<const char*, const char*>({
        {"[[ring]]\n", "m.toml:1: a [[ring]] needs a name"},
        {"\n[[ring]]\nname = []\n", "m.toml:3: ring.name must be a string, not a list"},
        {"[[ring]]\nname = \"\"\n", "m.toml:2: ring '': name: '' is not valid"},
        {"[[ring]]\nname = \"a\"\nvnodes = 0\n", "m.toml:3: ring 'a': vnodes: '0' is not valid"},
        {"[[ring]]\nname = \"a\"\nvnodes = -1\n", "m.toml:3: ring 'a': vnodes: '-1' is not valid"},
        {"[[ring]]\nname = \"a\"\nvnodes = 1.5\n",
         "m.toml:3: ring.vnodes must be an integer, not a float"},
        {"[[ring]]\nname = \"a\"\nalgorithm = \"rendezvous\"\nvnodes = 3\n",
         "m.toml:4: ring 'a': vnodes: rendezvous has no virtual nodes"},
        {"[[ring]]\nname = \"a\"\nreplicas = 65\n", "m.toml:3: ring 'a': replicas: '65'"},
        {"[[ring]]\nname = \"a\"\nsettle = 3\n",
         "m.toml:3: ring.settle must be a duration in quotes"},
        {"[[ring]]\nname = \"a\"\nsettle = \"soon\"\n", "m.toml:3: ring.settle: "},
        {"[[ring]]\nname = \"a\"\nsettle = \"61s\"\n", "m.toml:3: ring 'a': settle: "},
        {"[[ring]]\nname = \"a\"\nfilter = 1\n", "m.toml:3: ring.filter must be a table"},
        {"[[ring]]\nname = \"a\"\nfilter = { role = [1] }\n",
         "m.toml:3: ring.filter.role must be a string"},
        {"[[ring]]\nname = \"a\"\nfilter = [\"role\"]\n",
         "m.toml:3: ring.filter: must be a table such as { role = \"web\" }, got 'role'"},
        {"[[ring]]\nname = \"a\"\nzone_tag = \"w\"\nweight_tag = \"w\"\n",
         "m.toml:4: ring 'a': weight_tag: 'w' must differ from zone_tag"},
        {"[[ring]]\nname = \"a\"\n[[ring]]\nname = \"b\"\n[[ring]]\nname = \"a\"\n",
         "m.toml:5: ring 'a': duplicate name (first defined at line 1)"},
        {"[[ring]]\nname = \"a\"\nreplica = 2\n",
         "m.toml:3: unknown key 'replica' in [ring] (did you mean 'replicas'?)"},
        {"[ring]\nname = \"a\"\n", "m.toml:1: ring must be an array of tables (write [[ring]])"},
        {"ring = 7\n", "m.toml:1: ring must be an array of tables"},
        {"rings = 7\n", "m.toml:1: unknown key 'rings' (did you mean 'ring'?)"},
    }));
    CAPTURE(file);
    const LoadedConfig wrong = loaded(file);
    REQUIRE(wrong.errors.size() == 1);
    CHECK_THAT(wrong.errors[0], Catch::Matchers::StartsWith(words));
}

TEST_CASE("Ring tables: all errors are reported, including too many rings") {
    const LoadedConfig two =
        loaded("[[ring]]\nname = \"a\"\nvnodes = 0\n[[ring]]\nname = \"b c\"\n");
    REQUIRE(two.errors.size() == 2);
    CHECK_THAT(two.errors[1], Catch::Matchers::StartsWith("m.toml:5: ring 'b c': name: "));
    std::string many;
    for (std::size_t i = 0; i <= ring::max_rings; ++i)
        many += "[[ring]]\nname = \"r" + std::to_string(i) + "\"\n";
    const LoadedConfig too_many = loaded(many);
    REQUIRE(too_many.errors.size() == 1);
    CHECK(too_many.errors[0] == "m.toml:33: at most 16 rings are allowed, got 17");
}

TEST_CASE("load: the muster tag is reserved") {
    const LoadedConfig wrong = loaded("[tag]\nmuster = \"1\"\n");
    REQUIRE(wrong.errors.size() == 1);
    CHECK_THAT(wrong.errors[0], Contains("the tag 'muster' is reserved for musterd itself"));
    // These tags fit only without the muster tag.
    const LoadedConfig large = loaded("[tag]\nt = \"" + std::string(500, 'x') + "\"\n");
    REQUIRE(large.errors.size() == 1);
    CHECK_THAT(large.errors[0], Contains("exceeds limit of 512 bytes by"));
}
