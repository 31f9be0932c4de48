// Tests the journal's retention options.
#include <catch2/catch.hpp>

#include "daemon/config/load.h"

using namespace muster;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;

namespace {

LoadedConfig load_with(const std::string& file) {
    Environment environment;
    environment.variable = [](const char*) { return static_cast<const char*>(nullptr); };
    environment.read_file = [&](const std::string&) -> Result<std::string> { return file; };
    environment.read_keyring = [](const std::string&) -> Result<swim::Keyring> {
        return Error{"none"};
    };
    environment.host_name = "host";
    return load({"--config=m.toml"}, environment);
}

}  // namespace

TEST_CASE("load: journal retention defaults to 30 days and 64 MiB") {
    const LoadedConfig loaded = load_with("");
    REQUIRE(loaded.errors.empty());
    CHECK(loaded.config.agent.retention.keep == Duration(720h));
    CHECK(loaded.config.agent.retention.max_size == 67108864);
}

TEST_CASE("load: reads the journal's age and size limits") {
    const LoadedConfig loaded = load_with("[journal]\nkeep = \"7d\"\nmax_size = 5000000000\n");
    REQUIRE(loaded.errors.empty());
    CHECK(loaded.config.agent.retention.keep == Duration(168h));
    CHECK(loaded.config.agent.retention.max_size == 5'000'000'000);
}

TEST_CASE("load: rejects invalid journal limits with their location") {
    const auto [line, words] = GENERATE(table<const char*, const char*>({
        {"keep = \"0s\"", "keep: must be greater than 0"},
        {"keep = \"-1h\"", "keep"},
        {"keep = \"a month\"", "keep"},
        {"keep = 30", "keep"},
        {"max_size = 0", "must be an integer from 65536 to 1099511627776 (bytes), got '0'"},
        {"max_size = 65535", "from 65536"},
        {"max_size = -1", "max_size"},
        {"max_size = 1099511627777", "got '1099511627777'"},
        {"max_size = \"64X\"", "max_size"},
        {"kept = \"1h\"", "kept"},
    }));
    CAPTURE(line);
    const LoadedConfig loaded = load_with(std::string("[journal]\n") + line + "\n");
    REQUIRE(loaded.errors.size() == 1);
    CHECK_THAT(loaded.errors[0], Contains(words) && Contains("m.toml:2"));
}
