// Tests the election options and their validation.
#include <catch2/catch.hpp>

#include "daemon/config/load.h"

using namespace muster;
using namespace std::chrono_literals;

namespace {

LoadedConfig load_with(std::vector<std::string> arguments, const std::string& file = {}) {
    if (!file.empty())
        arguments.insert(arguments.begin(), "--config=m.toml");
    Environment environment;
    environment.variable = [](const char*) { return static_cast<const char*>(nullptr); };
    environment.read_file = [&](const std::string&) -> Result<std::string> { return file; };
    environment.read_keyring = [](const std::string&) -> Result<swim::Keyring> {
        return Error{"none"};
    };
    environment.host_name = "host";
    return load(arguments, environment);
}

std::string errors(const std::vector<std::string>& arguments, const std::string& file = {}) {
    std::string all;
    for (const std::string& error : load_with(arguments, file).errors)
        all += (all.empty() ? "" : "\n") + error;
    return all;
}

TEST_CASE("load: reads a voter's bootstrap options from flags and the file") {
    const LoadedConfig flags = load_with({"--voter", "--expect", "3", "--data-dir", "/d"});
    REQUIRE(flags.errors.empty());
    CHECK(flags.config.election().candidate);
    CHECK(flags.config.election().expect == 3);
    CHECK(flags.config.election().mode == election::Mode::Auto);
    CHECK(flags.config.election().timing.lease_ms == 800);
    const LoadedConfig file = load_with(
        {},
        "data_dir = \"/d\"\nvoter = true\n[election]\nmode = \"quorum\"\ntiming = \"fast\"\n"
        "voters = [\"a\", \"b\", \"c\"]\npriority = 0\nreplace_after = \"1h\"\n"
        "cluster = \"00000000000000ab\"\n");
    REQUIRE(file.errors.empty());
    const election::Config& e = file.config.election();
    CHECK(e.mode == election::Mode::Quorum);
    CHECK(e.timing.lease_ms == 150);
    CHECK(e.list == std::vector<Bytes>{"a", "b", "c"});
    CHECK(e.priority == 0);
    CHECK(e.replace_after == Duration(1h));
    CHECK(e.cluster == election::ClusterId{0xab});
}

TEST_CASE("load: rejects invalid voter options with a hint") {
    struct Row {
        const char* file;
        const char* error;
    };
    const auto row = GENERATE(values<Row>({
        {"voter = true\nephemeral = true\n",
         "m.toml:1: voter: a voter requires a data directory to store its votes (set --data-dir, "
         "or remove --voter)"},
        {"voter = true\n",
         "m.toml:1: voter: a voter requires a data directory to store its votes (set --data-dir, "
         "or remove --voter)"},
        {"voter = true\ndata_dir = \"/d\"\n[election]\nmode = \"view\"\n",
         "m.toml:1: voter: voter cannot be combined with election.mode = \"view\""},
        {"expect = 3\n", "m.toml:1: expect: applies only to voters (set --voter)"},
        {"[election]\nvoters = [\"a\"]\n",
         "m.toml:2: election.voters: applies only to voters (set --voter)"},
        {"voter = true\nexpect = 3\ndata_dir = \"/d\"\n[election]\nvoters = [\"a\"]\n",
         "m.toml:2: expect: expect and election.voters cannot be combined"},
        {"voter = true\ndata_dir = \"/d\"\n[election]\nvoters = [\"a\", \"b\", \"a\"]\n",
         "m.toml:4: election.voters: \"a\" is listed twice"},
        {"expect = 10\n", "m.toml:1: expect: must be an integer from 1 to 9, got '10'"},
        {"[election]\ntiming = \"slow\"\n",
         "m.toml:2: election.timing: must be standard, steady or fast, got 'slow'"},
        {"[election]\nmode = \"bully\"\n",
         "m.toml:2: election.mode: must be quorum, view or off, got 'bully'"},
        {"[election]\ncluster = \"12\"\n",
         "m.toml:2: election.cluster: must be a cluster id of 16 hex digits (see `muster leader`), "
         "got '12'"},
        {"[tag]\nmuster = \"1\"\n",
         "m.toml:1: tag: the tag 'muster' is reserved for musterd itself"},
    }));
    CHECK(errors({}, row.file) == row.error);
}

TEST_CASE("load: a voter error on the command line names the flag") {
    const LoadedConfig loaded = load_with({"--voter", "--ephemeral"});
    REQUIRE(loaded.errors.size() == 1);
    CHECK_THAT(loaded.errors[0], Catch::StartsWith("--voter: a voter requires a data directory"));
}

TEST_CASE("load: tags must leave room for the reserved tag") {
    CHECK(errors({"--tag", "k=" + std::string(495, 'v')}).empty());
    CHECK_FALSE(errors({"--tag", "k=" + std::string(496, 'v')}).empty());
    CHECK_FALSE(
        errors({"--voter", "--data-dir", "/d", "--tag", "k=" + std::string(495, 'v')}).empty());
}

}  // namespace
