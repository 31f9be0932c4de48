// Tests loading settings from the file, environment and flags, including error messages.
#include "daemon/config/load.h"

#include <catch2/catch.hpp>
#include <map>

#include "agent/features/hosts/identity.h"
#include "daemon/config/options.h"
#include "tests/support/keys.h"

using namespace muster;
using namespace std::chrono_literals;

namespace {

struct World {
    std::map<std::string, std::string> variables;
    std::string file;  // the content of m.toml
    std::map<std::string, swim::Keyring> keyrings;
    bool is_root = false;

    LoadedConfig load(std::vector<std::string> arguments = {}) const {
        if (!file.empty())
            arguments.insert(arguments.begin(), "--config=m.toml");
        Environment environment;
        environment.variable = [this](const char* name) -> const char* {
            const auto found = variables.find(name);
            return found == variables.end() ? nullptr : found->second.c_str();
        };
        environment.read_file = [this](const std::string& path) -> Result<std::string> {
            if (path != "m.toml" || file.empty())
                return Error{"cannot read " + path};
            return file;
        };
        environment.read_keyring = [this](const std::string& path) -> Result<swim::Keyring> {
            const auto found = keyrings.find(path);
            return found == keyrings.end() ? Result<swim::Keyring>(Error{path + ": no keyring"})
                                           : found->second;
        };
        environment.variables = [this] {
            std::vector<std::string> names;
            names.reserve(variables.size());
            for (const auto& [name, value] : variables)
                names.push_back(name);
            return names;
        };
        environment.host_name = "host";
        environment.is_root = is_root;
        return muster::load(arguments, environment);
    }

    DaemonConfig config(std::vector<std::string> arguments = {}) const {
        const LoadedConfig loaded = load(std::move(arguments));
        for (const std::string& error : loaded.errors)
            UNSCOPED_INFO(error);
        REQUIRE(loaded.errors.empty());
        return loaded.config;
    }

    // Returns all errors, one per line.
    std::string errors(std::vector<std::string> arguments = {}) const {
        std::string all;
        for (const std::string& error : load(std::move(arguments)).errors)
            all += (all.empty() ? "" : "\n") + error;
        return all;
    }
};

World with_file(std::string file) {
    World world;
    world.file = std::move(file);
    return world;
}

}  // namespace

TEST_CASE("load: an empty configuration gives the defaults") {
    const DaemonConfig s = World{}.config();
    CHECK(s.agent.node.swim.name == "host");
    CHECK(s.agent.bind == Endpoint().with_port(7946));
    CHECK_FALSE(s.agent.advertise);
    CHECK(s.agent.seeds.empty());
    CHECK(s.agent.node.tags.empty());
    CHECK(s.agent.api.path == "/run/muster/muster.sock");
    CHECK_FALSE(s.agent.api.rpc);
    CHECK(s.profile == swim::Profile::Lan);
    CHECK(s.agent.label.empty());
    CHECK(s.log.level == LogLevel::Info);
    CHECK(s.log.format == LogFormat::Text);
    CHECK(s.agent.node.swim.probe_interval == 1s);
}

TEST_CASE("load: untested_ports is one port or a list, with or without quotes") {
    World world;
    world.file = std::string("untested_ports = ") + GENERATE("53", "[53]", R"("53")", R"(["53"])");
    CHECK(world.config().agent.routing.untested_ports == std::vector<std::uint16_t>{53});
}

TEST_CASE("load: only root and systemd services have a default data directory") {
    World world;
    world.is_root = GENERATE(true, false);
    CHECK(world.config().agent.data_dir == (world.is_root ? "/var/lib/muster" : ""));
    CHECK(world.config({"--data-dir", "/d"}).agent.data_dir == "/d");
    // A service uses systemd's state directory, regardless of its user.
    world.variables["STATE_DIRECTORY"] = "/var/lib/service:/var/lib/other";
    CHECK(world.config().agent.data_dir == "/var/lib/service");
    CHECK(world.config({"--data-dir", "/d"}).agent.data_dir == "/d");
    world.variables.erase("STATE_DIRECTORY");
    CHECK(world.config({"--ephemeral"}).agent.data_dir.empty());
    CHECK(world.config({"--ephemeral"}).ephemeral);
    CHECK(world.config().ephemeral == !world.is_root);
    // A rehearsal stores nothing, and its report does not depend on the user.
    CHECK_FALSE(world.config({"rehearse"}).ephemeral);
    CHECK(world.config({"rehearse", "--ephemeral"}).ephemeral);
}

TEST_CASE("load: the default socket path depends on the user") {
    World world;
    world.variables["XDG_RUNTIME_DIR"] = "/run/user/7";
    CHECK(world.config().agent.api.path == "/run/user/7/muster.sock");
    world.is_root = true;
    CHECK(world.config().agent.api.path == "/run/muster/muster.sock");
    world.variables["MUSTER_API"] = "/x/a.sock";
    CHECK(world.config().agent.api.path == "/x/a.sock");
    CHECK(world.config({"--api", "/y/b.sock"}).agent.api.path == "/y/b.sock");
}

TEST_CASE("load: flags override variables, which override the file") {
    World world = with_file("node = \"of-file\"\nlog_level = \"warn\"\nlabel = \"of-file\"\n");
    world.variables["MUSTER_NODE"] = "of-variable";
    world.variables["MUSTER_LABEL"] = "of-variable";
    const DaemonConfig s = world.config({"--node", "of-flag"});
    CHECK(s.agent.node.swim.name == "of-flag");
    CHECK(s.agent.label == "of-variable");
    CHECK(s.log.level == LogLevel::Warn);
}

TEST_CASE("load: lists are replaced, and tags are merged by key") {
    World world = with_file(
        "join = [\"a\", \"b\"]\n[tags]\nrole = \"web\"\nzone = \"1\"\n\"with.dot\" = \"x=y\"\n");
    CHECK(world.config().agent.seeds == std::vector<std::string>{"a", "b"});
    CHECK(world.config().agent.node.tags ==
          cluster::Tags{{"role", "web"}, {"with.dot", "x=y"}, {"zone", "1"}});
    world.variables["MUSTER_JOIN"] = "c,d";
    world.variables["MUSTER_TAG"] = "zone=2";
    CHECK(world.config().agent.seeds == std::vector<std::string>{"c", "d"});
    CHECK(world.config().agent.node.tags["zone"] == "2");
    const DaemonConfig s =
        world.config({"--join", "e", "--join=f:1", "--tag", "zone=3", "--tag=a=b=c"});
    CHECK(s.agent.seeds == std::vector<std::string>{"e", "f:1"});
    CHECK(s.agent.node.tags ==
          cluster::Tags{{"a", "b=c"}, {"role", "web"}, {"with.dot", "x=y"}, {"zone", "3"}});
}

TEST_CASE("load: accepts tags as a table under either name, or as a list") {
    const std::string text = GENERATE(as<std::string>{}, "[tag]\nk = \"v\"", "[tags]\nk = \"v\"",
                                      "tag = { k = \"v\" }", "tag = [\"k=v\"]");
    CHECK(with_file(text).config().agent.node.tags == cluster::Tags{{"k", "v"}});
    CHECK(with_file("[tag]\nnode = \"a\"\n").config().agent.node.tags ==
          cluster::Tags{{"node", "a"}});
    CHECK(with_file("tag = { voter = \"b\" }\n").config().agent.node.tags ==
          cluster::Tags{{"voter", "b"}});
}

TEST_CASE("load: explicit options override the profile, whatever their source") {
    World world = with_file("[swim]\nprobe_timeout = \"700ms\"\n");
    const DaemonConfig s = world.config({"--profile=wan"});
    CHECK(s.agent.node.swim.probe_timeout == 700ms);
    CHECK(s.agent.node.swim.probe_interval == 5s);
    CHECK(s.agent.node.swim.suspicion_mult == 6);
}

TEST_CASE("load: tunables can be set by key or by variable") {
    World world = with_file(
        "[swim]\nindirect_checks = 7\ncompression = false\npush_pull_interval = \"1m30s\"\n"
        "[cluster]\nforget_after = \"2d\"\nqueue_max = 99\n");
    world.variables["MUSTER_SWIM_GOSSIP_NODES"] = "9";
    world.variables["MUSTER_SWIM_ACCUSE_FIRST"] = "false";
    world.variables["MUSTER_CLUSTER_RETRY_MAX"] = "5m";
    const DaemonConfig s = world.config();
    CHECK(s.agent.node.swim.indirect_checks == 7);
    CHECK_FALSE(s.agent.node.swim.compression);
    CHECK(s.agent.node.swim.push_pull_interval == 90s);
    CHECK(s.agent.node.swim.gossip_nodes == 9);
    CHECK_FALSE(s.agent.node.swim.accuse_first);
    CHECK(s.agent.node.cluster.forget_after == 48h);
    CHECK(s.agent.node.cluster.queue_max == 99);
    CHECK(s.agent.node.cluster.retry_max == 5min);
}

TEST_CASE("load: an error in the file names the file, line and key") {
    struct Row {
        const char* file;
        const char* error;
    };
    const auto row = GENERATE(values<Row>({
        {"\nnodes = \"a\"\n", "m.toml:2: unknown key 'nodes' (did you mean 'node'?)"},
        {"colour = 1\n", "m.toml:1: unknown key 'colour'"},
        {"[swim]\nprobe_intervall = \"1s\"\n",
         "m.toml:2: unknown key 'probe_intervall' in [swim] (did you mean 'probe_interval'?)"},
        {"probe_interval = \"1s\"\n",
         "m.toml:1: unknown key 'probe_interval' (it belongs in [swim])"},
        {"[swim]\nbind = \"::\"\n",
         "m.toml:2: unknown key 'bind' in [swim] (it belongs at the top of the file, before any "
         "[table])"},
        {"[tag]\nrole = \"web\"\nhttp_addr = \"127.0.0.1:7374\"\n",
         "m.toml:3: 'http_addr' in [tag] (it belongs at the top of the file, before any [table]; "
         "to set a tag with this name, write tag = { http_addr = \"...\" } there)"},
        {"[tag]\njoin = [\"n1\"]\n",
         "m.toml:2: 'join' in [tag] (it belongs at the top of the file, before any [table]; to set "
         "a tag with this name, write tag = { join = \"...\" } there)"},
        {"[swimm]\n", "m.toml:1: unknown key 'swimm' (did you mean 'swim'?)"},
        {"swim = 1\n", "m.toml:1: swim must be a table, not an integer"},
        {"node = false\n", "m.toml:1: node must be a string, not a boolean"},
        {"join = 1\n", "m.toml:1: join must be a list of strings, not an integer"},
        {"join = [\"a\",\n[]]\n", "m.toml:2: each element of join must be a string, not a list"},
        {"[tag]\nrole = \"web\"\nweight = [2]\n",
         "m.toml:3: tag.weight must be a string, not a list"},
        {"ephemeral = \"maybe\"\n", "m.toml:1: ephemeral: must be true or false, got 'maybe'"},
        {"tags = 7\n",
         "m.toml:1: tag must be a table of strings, such as { role = \"web\" }, not an integer"},
        {"[swim]\nprobe_interval = 7\n",
         "m.toml:2: swim.probe_interval must be a duration in quotes, such as \"500ms\", not an "
         "integer"},
        {"[swim]\nprobe_interval = \"soon\"\n",
         "m.toml:2: swim.probe_interval: 'soon' is not a duration (examples: 500ms, 3s, 2m, 1h "
         "or 1h30m)"},
        {"[swim]\ngossip_nodes = 1.5\n",
         "m.toml:2: swim.gossip_nodes must be an integer, not a float"},
        {"[swim]\nawareness_max = 0\n",
         "m.toml:2: swim.awareness_max: must be an integer from 1 to 64, got '0'"},
        {"[swim]\ngossip_nodes = -1\n",
         "m.toml:2: swim.gossip_nodes: must be an integer from 1 to 64, got '-1'"},
        {"node = \"\"\n", "m.toml:1: node: must not be empty (omit it to use the host name)"},
        {"bind = \"7946\"\n",
         "m.toml:1: bind: '7946' is not an address (examples: 10.0.0.1, 10.0.0.1:7946, "
         "[::1]:7946, host.example.org or :7946)"},
        {"advertise = \"0.0.0.0:7946\"\n",
         "m.toml:1: advertise: '0.0.0.0:7946' is a wildcard address, which other members cannot "
         "connect to (use an address of this host, or omit it)"},
        {"join = [\"h1\", \"h 2\"]\n",
         "m.toml:1: join: 'h 2' is not a seed (use HOST, HOST:PORT, an IP address or [IPV6]:PORT)"},
        {"tag = [\"role\"]\n", "m.toml:1: tag: must be KEY=VALUE, got 'role'"},
        {"profile = \"slow\"\n", "m.toml:1: profile: must be lan, wan, local or fast, got 'slow'"},
        {"log_level = \"loud\"\n",
         "m.toml:1: log_level: must be trace, debug, info, warn or error, got 'loud'"},
        {"log_format = \"xml\"\n", "m.toml:1: log_format: must be text or json, got 'xml'"},
    }));
    CHECK(with_file(row.file).errors() == row.error);
}

TEST_CASE("load: a conflict is reported at the option that was set") {
    struct Row {
        const char* file;
        const char* error;
    };
    const auto row = GENERATE(values<Row>({
        {"[swim]\nprobe_interval = \"1s\"\nprobe_timeout = \"2s\"\n",
         "m.toml:3: swim.probe_timeout: probe_timeout (2s) must be shorter than probe_interval "
         "(1s) to leave time for indirect probes"},
        {"[swim]\nprobe_interval = \"500ms\"\n",
         "m.toml:2: swim.probe_interval: probe_timeout (500ms) must be shorter than probe_interval "
         "(500ms) to leave time for indirect probes"},
        {"[swim]\nprobe_timeout = \"0s\"\n",
         "m.toml:2: swim.probe_timeout: must be greater than 0"},
        {"[cluster]\nbroadcast_timeout = \"999ms\"\n",
         "m.toml:2: cluster.broadcast_timeout: broadcast_timeout (999ms) must be at least 1s"},
        {"join_command = \"cat hosts\"\n",
         "m.toml:1: join_command: one string is not split into arguments (write a list such as "
         R"(["PROGRAM", "ARGUMENT"], or ["sh", "-c", "COMMAND"]))"},
        {"[cluster]\nretry_max = \"1s\"\n",
         "m.toml:2: cluster.retry_max: retry_first (2s) must not be longer than retry_max (1s)"},
        {"data_dir = \"/d\"\nephemeral = true\n",
         "m.toml:2: ephemeral: ephemeral and data_dir cannot be combined"},
        {"rpc_addr = \"10.0.0.1:7373\"\n",
         "m.toml:1: rpc_addr: 10.0.0.1:7373 is not a loopback address, so it requires a token (set "
         "rpc_auth)"},
        {"rpc_auth = \"secret\"\n", "m.toml:1: rpc_auth: has no effect without rpc_addr"},
        {"bind = \"10.0.0.1\"\nadvertise = \"2001:db8::1\"\n",
         "m.toml:2: advertise: the advertise address [2001:db8::1]:0 and the bind address "
         "10.0.0.1:7946 must both be IPv4 or both be IPv6"},
        {"advertise = \"2001:db8::1\"\nbind = \"0.0.0.0\"\n",
         "m.toml:1: advertise: the advertise address [2001:db8::1]:0 and the bind address "
         "0.0.0.0:7946 must both be IPv4 or both be IPv6"},
    }));
    CHECK(with_file(row.file).errors() == row.error);
}

TEST_CASE("load: rejects values over the wire limits and reports their size") {
    CHECK(World{}.errors({"--label", std::string(256, 'x')}) ==
          "--label: must be at most 255 bytes, got 256");
    CHECK(World{}.config({"--label", std::string(255, 'x')}).agent.label.size() == 255);
    CHECK(World{}.errors({"--node", std::string(256, 'x')}) ==
          "--node: must be at most 255 bytes, got 256");
    CHECK(World{}.errors({"--api", "/" + std::string(107, 'x')}) ==
          "--api: must be at most 107 bytes, got 108");
    const std::string too_many_tags = World{}.errors({"--tag", "k=" + std::string(510, 'v')});
    CHECK_THAT(too_many_tags, Catch::StartsWith("--tag: ") && Catch::Contains("512"));
}

TEST_CASE("load: reports all errors") {
    CHECK(with_file("nodee = 1\nbind = []\n[swim]\nprobe_interval = \"x\"\n").errors() ==
          "m.toml:1: unknown key 'nodee' (did you mean 'node'?)\n"
          "m.toml:2: bind must be a string, not a list\n"
          "m.toml:4: swim.probe_interval: 'x' is not a duration (examples: 500ms, 3s, 2m, 1h or "
          "1h30m)");
}

TEST_CASE("load: rejects an unreadable file and invalid TOML") {
    CHECK(World{}.errors({"--config=other.toml"}) == "cannot read other.toml (see --config)");
    CHECK_THAT(with_file("node = \n").errors(), Catch::StartsWith("m.toml:1: invalid TOML: "));
    CHECK_THAT(with_file("\n\n[swim\n").errors(), Catch::StartsWith("m.toml:3: invalid TOML: "));
    CHECK_THAT(with_file("bind = i\ti\n").errors(), Catch::Contains("i\\x09i"));
}

TEST_CASE("load: shows the right form of a value without straight quotes") {
    const auto [file, advice] = GENERATE(table<std::string, std::string>({
        {"node = n2", R"(m.toml:1: invalid TOML: text needs quotes (write node = "n2"))"},
        {"voter = true\r\nnode=test # a note\r\n", R"(write node = "test")"},
        {"bind = 10.0.0.1:7946\n", R"(write bind = "10.0.0.1:7946")"},
        {"bind = [::1]:7946\n", R"(write bind = "...")"},
        {"[swim]\nprobe_interval = 5s\n", R"(write probe_interval = "5s")"},
        {"join = [\n  'a',\n  b,\n]", R"(write join = ["...", "..."])"},
        {"tag = { rack = 7, role = web }", R"(write role = "...")"},
        {"encrypt_key = secret", R"(write encrypt_key = "...")"},
        {"voter = yes", "write voter = true"},
        {"voter = maybe", "voter must be true or false"},
        {"expect = three", "expect must be an integer"},
        {"[journal]\nmax_size = 64MB", R"(write max_size = "64MB")"},
        {"voter = False", "write voter = false"},
        {"node = “n2”", "curly quotes"},
        {"node = \"n2”\nbind = \"a\"", "curly quotes"},
        {"node = 'n2’", "curly quotes"},
        {"[[hook]]\nenvironment = { A = \"b }\n", "closing quote"},
        {"[[hook]]\nenvironment = { A = 99999999999999999999 }", "quotes"},
        {"[[hook]]\nenvironment = {\nA = 'b' }", "on one line"},
    }));
    CHECK_THAT(with_file(file).errors(), Catch::Contains(advice));
}

TEST_CASE("load: no error repeats a part of a secret, however it is mistyped") {
    const std::string hook = "[[hook]]\nname = 'h'\non = 'user'\nshell = ':'\n";
    const std::string check = "[[provide]]\nname = 'web'\nport = 80\ncheck = 'http'\n";
    // The secret takes the place of the percent sign. `label` and `bind` are also options.
    const std::vector<std::string> places{"rpc_auth = %",
                                          "rpc_auth = 'a'\nrpc_auth = %",
                                          "encrypt_key = %",
                                          "consul_token = %",
                                          "consul_token_file = %",
                                          "join_command = %",
                                          "join_command = curl -u %",
                                          "join_command = ['curl', %]",
                                          hook + "environment = %",
                                          hook + "environment = [%]",
                                          hook + "environment = { label = % }",
                                          hook + "environment = { A = 'a', bind = % }",
                                          hook + "environment.label = %",
                                          hook + "[hook.environment]\nlabel = %",
                                          check + "headers = [%]",
                                          check + "headers = { label = % }",
                                          check + "[provide.headers]\nlabel = %"};
    const std::vector<std::string> secrets{"zq77",           "tzq77",
                                           "zq77 zq77",      "zq77==",
                                           "'zq77",          "'zq'zq77=zq77",
                                           R"("zq77\zq77")", "'A: zq77=='",
                                           "'A=a, zq77!=b'", "{ 'A=zq77' = '' }",
                                           "tzq77 = a",      "777777777777777777777777",
                                           "7e7777 = a",     "0x77777777777777777 = a"};
    for (const std::string& place : places) {
        for (const std::string& secret : secrets) {
            const std::string file = std::string(place).replace(place.find('%'), 1, secret);
            CAPTURE(file);
            const LoadedConfig loaded = with_file(file).load();
            for (const auto* const messages : {&loaded.errors, &loaded.warnings})
                for (const std::string& message : *messages)
                    CHECK_THAT(message, !Catch::Contains("zq") && !Catch::Contains("77"));
        }
    }
}

TEST_CASE("load: a secret in place of the path of its file is not repeated, but a path is") {
    const std::string key = "enE3N3pxNzd6cTc3enE3N3pxNzd6cTc3";
    const std::string identity =
        hosts::write_identity({"n1", *swim::Key::from_base64(key + "enE3N3pxNzc=")});
    const auto [option, secret] = GENERATE_COPY(table<std::string, std::string>({
        {"keyring", key},
        {"keyring", "[\"" + key + "\"]"},
        {"identity", identity},
        {"consul_token_file", key},
    }));
    const std::string part = secret.substr(secret.size() / 2, 8);
    CHECK_THAT(with_file(option + " = '" + secret + "'").errors(),
               Catch::Contains("not the secret itself") && !Catch::Contains(part));
    CHECK_THAT(with_file(option + " = " + secret).errors(), !Catch::Contains(part));
    CHECK_THAT(with_file(option + " = '/etc/none'").errors(),
               Catch::Contains("/etc/none") && !Catch::Contains("not the secret itself"));
}

TEST_CASE("load: a syntax error still names the key or the character at fault") {
    const auto [file, text] = GENERATE(table<std::string, std::string>({
        {"rpc_auth = 'a'\nrpc_auth = 'b'", "'rpc_auth"},
        {"voter = true;", "saw ';'"},
        {"node\n", "saw '\\n'"},
        {"[[hook]]\nenvironment = { TOKEN = a }", R"(write TOKEN = "...")"},
        {"[[hook]]\n[ swim ] # [a]\nprobe_interval = 5s", R"(write probe_interval = "5s")"},
        {"tag = { a = 'b' }\nnode = n2", R"(write node = "n2")"},
    }));
    CHECK_THAT(with_file(file).errors(), Catch::Contains(text));
}

TEST_CASE("load: does not blame quotes for other syntax errors") {
    for (const char* file :
         {"voter = true\nvoter = true", "voter = true;", "expect = 03", "= a",
          "join = ['a',\nnode = 'b'", "node '“a”' # “b”", "node =\nbind", "[swim"}) {
        CAPTURE(file);
        CHECK_THAT(with_file(file).errors(),
                   Catch::Contains("invalid TOML") && !Catch::Contains("quotes"));
    }
    CHECK(with_file("tag = { a = '“b”' } # it’s c = d").errors().empty());
}

TEST_CASE("load: non-ASCII text keeps its meaning in every kind of TOML string") {
    const World world = with_file(R"(# it's für "tags
[tag]
"ä" = "\\ö\"😀"  # é
'ü\' = 'C:\ß"'
basic = """\
    あ"""""
literal = ''''é\
"""'''''
)");
    CHECK(world.config().agent.node.tags == cluster::Tags{{"ä", "\\ö\"😀"},
                                                          {"ü\\", "C:\\ß\""},
                                                          {"basic", "あ\"\""},
                                                          {"literal", "'é\\\n\"\"\"''"}});
    for (const std::string line : {"ä = 1", "node = “a”", "node = 1ä", "node = 1'ä'", "node = 'ä",
                                   "node = \"\\ä\"", "[ä]", "[/"}) {
        CAPTURE(line);
        CHECK_THAT(with_file("# é\n" + line).errors(), Catch::StartsWith("m.toml:2: invalid TOML"));
    }
    CHECK_THAT(with_file("ä = 1").errors(), Catch::Contains("non-ASCII characters are shown as ?"));
    CHECK_THAT(with_file("node = 'ä\xff'").errors(), Catch::Contains("invalid TOML"));
}

TEST_CASE("load: names a no-break space only if it causes the error") {
    CHECK_THAT(with_file("profile = 'lan\u00a0'").errors(), Catch::Contains("no-break space"));
    for (const std::string line : {"\u00a0node = 'a'", "node\u00a0= 'a'", "node =\u00a0'a'",
                                   "node = 'a'\u200b", "expect = 3\u00a0", "\u00a0"}) {
        CAPTURE(line);
        CHECK_THAT(with_file("# \u00a0\n" + line + "\n").errors(),
                   Catch::StartsWith("m.toml:2: invalid TOML: the line has a no-break space"));
    }
    for (const std::string text : {"node '\u00a0'", "node = # \u00a0", "node\n\u00a0"}) {
        CAPTURE(text);
        CHECK_THAT(with_file(text).errors(),
                   Catch::Contains("invalid TOML") && !Catch::Contains("no-break"));
    }
}

TEST_CASE("load: a line-ending backslash also trims non-ASCII spaces") {
    const World world = with_file("[tag]\na = \"\"\"x\\\r\n\u00a0 \u3000y\u00a0z\"\"\"");
    CHECK(world.config().agent.node.tags == cluster::Tags{{"a", "xy\u00a0z"}});
}

TEST_CASE("load: input that violates an assertion of toml++ is an ordinary error") {
    for (const char* file : {"[[/", "a = [}", "a = [1,}]", "a = 1979-05-27T:"})
        CHECK_THAT(with_file(file).errors(), Catch::StartsWith("m.toml:1: invalid TOML"));
}

TEST_CASE("load: MUSTER_CONFIG selects the file") {
    World world;
    world.file = "node = \"of-file\"";
    world.variables["MUSTER_CONFIG"] = "m.toml";
    CHECK(world.config().agent.node.swim.name == "of-file");
}

TEST_CASE("load: an error in a variable names the variable") {
    World world;
    world.variables["MUSTER_BIND"] = "10.0.1";
    world.variables["MUSTER_EPHEMERAL"] = "maybe";
    world.variables["MUSTER_SWIM_GOSSIP_NODES"] = "many";
    CHECK_THAT(world.errors(),
               Catch::Contains("MUSTER_BIND: '10.0.1' is not an address") &&
                   Catch::Contains("MUSTER_EPHEMERAL: must be true or false, got 'maybe'") &&
                   Catch::Contains(
                       "MUSTER_SWIM_GOSSIP_NODES: must be an integer from 1 to 64, got 'many'"));
    // A key's alias also works as a variable.
    world.variables = {{"MUSTER_TAGS", "a=1,b=2"}};
    CHECK(world.config().agent.node.tags == cluster::Tags{{"a", "1"}, {"b", "2"}});
    // An empty variable counts as unset.
    world.variables = {{"MUSTER_BIND", ""}};
    CHECK(world.errors().empty());
}

TEST_CASE("load: warns if rpc_addr without a token exposes a key") {
    const std::string rpc = "rpc_addr = \"127.0.0.1:7373\"\n";
    const std::string key = "encrypt_key = \"AAECAwQFBgcICQoLDA0ODw==\"\n";
    CHECK(with_file(rpc + key).load().warnings ==
          std::vector<std::string>{"rpc_addr 127.0.0.1:7373 has no token: every local user can "
                                   "read the cluster key (set rpc_auth)"});
    CHECK(with_file(rpc + key + "rpc_auth = \"secret\"\n").load().warnings.empty());
    CHECK(with_file(rpc).load().warnings.empty());
    CHECK(with_file(key).load().warnings.empty());
}

TEST_CASE("load: warns about a misspelt variable, but not about those of Kubernetes") {
    World world;
    world.variables = {{"MUSTER_ADVERTSE", "10.0.0.1"},
                       {"MUSTER_RPC_ADDR", "127.0.0.1:7373"},
                       // Kubernetes sets these for a service named muster.
                       {"MUSTER_PORT", "tcp://10.96.0.7:7946"},
                       {"MUSTER_PORT_7946_TCP_ADDR", "10.96.0.7"},
                       {"MUSTER_SERVICE_HOST", "10.96.0.7"},
                       {"MUSTER_SERVICE_PORT", "7946"}};
    CHECK(world.load().warnings ==
          std::vector<std::string>{"MUSTER_ADVERTSE is ignored: unknown variable (did you "
                                   "mean MUSTER_ADVERTISE?)"});
}

TEST_CASE("load: discover is off by default, and warns unless gossip has a key") {
    CHECK(World{}.config().agent.discover.empty());
    CHECK(with_file("discover = ''").config().agent.discover.empty());
    CHECK_THAT(World{}.load({"--discover=prod"}).warnings.at(0), Catch::Contains("has no key"));
    CHECK(with_file("discover = 'prod'\nencrypt_key = 'AAECAwQFBgcICQoLDA0ODw=='")
              .load()
              .warnings.empty());
    CHECK_THAT(World{}.errors({"--discover=a b"}), Catch::StartsWith("--discover: must be a name"));
}

TEST_CASE("load: reports command line errors") {
    struct Row {
        std::vector<std::string> arguments;
        const char* error;
    };
    const auto row = GENERATE(values<Row>({
        {{"--bnd=::1"}, "unknown flag --bnd (did you mean --bind?)"},
        {{"--join", "--ephemeral"},
         "--join has no value before --ephemeral (to use that as the value, write "
         "--join=--ephemeral)"},
        {{"--config", ""}, "--config has no value (check for an empty shell variable)"},
        {{"--keyring", ""}, "--keyring has no value (check for an empty shell variable)"},
        {{"--join", "a", "--join", ""}, "--join has no value (check for an empty shell variable)"},
        {{"--config=a", "--config=b"}, "--config can be given only once (see --help)"},
        {{"rehearse", "--format=xml"}, "--format: must be text or json, got 'xml' (see --help)"},
        {{"rehearse", "--seed=1", "--seed=2"}, "--seed can be given only once (see --help)"},
        {{"--validate", "--validate", "--node=a", "--node=b", "--tag"}, "--tag requires a value"},
        {{"--version=x"}, "invalid value: --version"},
        {{"--colour"}, "unknown flag --colour (see --help)"},
        {{"start"}, "unexpected argument 'start' (see --help)"},
        {{"--rpc-auth", "x"},
         "there is no flag --rpc-auth (set rpc_auth in the file, or MUSTER_RPC_AUTH)"},
        {{"--probe-interval=1s"},
         "there is no flag --probe-interval (set swim.probe_interval in the file, or "
         "MUSTER_SWIM_PROBE_INTERVAL)"},
        {{"--bind=a b"},
         "--bind: 'a b' is not an address (examples: 10.0.0.1, 10.0.0.1:7946, [::1]:7946, "
         "host.example.org or :7946)"},
        {{"--ephemeral", "--data-dir=/d"},
         "--ephemeral: --ephemeral and --data-dir cannot be combined"},
    }));
    CHECK_THAT(World{}.errors(row.arguments), Catch::StartsWith(row.error));
}

TEST_CASE("load: warns about every variable that it ignores") {
    const auto [name, text] = GENERATE(table<std::string, std::string>({
        {"MUSTER_TAG_ROLE", "set tags with MUSTER_TAGS="},
        {"MUSTER_PORT", "unknown variable"},
        {"MUSTER_RETRY_JOIN_WAN", "unknown variable"},
        {"MUSTER_TAGS", "MUSTER_TAG is set"},
    }));
    World world;
    world.variables = {{"MUSTER_TAG", "a=1"}, {name, "b=2"}};
    CHECK_THAT(world.load().warnings.at(0),
               Catch::StartsWith(name + " is ignored: ") && Catch::Contains(text));
}

TEST_CASE("load: warns about a subnet given as a seed") {
    for (const std::string seed :
         {"10.0.0.0/24", "10.0.0.0/8:1", "10.0.0.0/255.0.0.0", "fd00::/64"}) {
        const LoadedConfig loaded = World{}.load({"--join", seed});
        CHECK(loaded.errors.empty());
        CHECK_THAT(loaded.warnings.at(0), Catch::StartsWith("join: " + seed + " is ignored"));
    }
    CHECK(World{}.load({"--join=10.0.0.1/10.0.0.1:1,10.0.0.1/2001:db8::1,n1/h1"}).warnings.empty());
}

TEST_CASE("load: a service in a table of another name gets a hint") {
    for (const char* file : {"[[service]]\nname = 'web'", "[service]\nport = 80", "[[services]]",
                             "[service]\n[[service]]\n", "[[service]]\n[service]\n"}) {
        CHECK_THAT(with_file(file).errors(), Catch::Contains("write [[provide]]"));
    }
}

TEST_CASE("load: rejects a flag without its value") {
    const LoadedConfig loaded = World{}.load({"--bind"});
    REQUIRE(loaded.errors.size() == 1);
    CHECK(loaded.errors[0] == "--bind requires a value (see --help)");
}

TEST_CASE("load: source precedence decides between data_dir and ephemeral") {
    World world = with_file("data_dir = \"/d\"\n");
    CHECK(world.config({"--ephemeral"}).agent.data_dir.empty());
    world.file = "ephemeral = true\n";
    CHECK(world.config({"--data-dir=/e"}).agent.data_dir == "/e");
    CHECK_FALSE(world.config({"--data-dir=/e"}).ephemeral);
}

TEST_CASE("load: the command line selects the action") {
    using Action = LoadedConfig::Action;
    CHECK(World{}.load().action == Action::Run);
    CHECK(World{}.load({"--validate"}).action == Action::Validate);
    CHECK(World{}.load({"--version"}).action == Action::Version);
    // --version ignores errors in other flags.
    CHECK(World{}.load({"--version", "--bind=a b"}).errors.empty());
    const LoadedConfig help = World{}.load({"--help"});
    CHECK(help.action == Action::Help);
    for (const Option& option : all_options())
        if (option.has_flag())
            CHECK_THAT(help.help, Catch::Contains(option.flag() + " "));
}

TEST_CASE("load: reads a keyring or a single key under any alias") {
    World world;
    world.keyrings["/k"] = test::ring_of("ab");
    CHECK(world.config().agent.keyring.empty());
    for (const char* key : {"keyring", "keyring_file"}) {
        world.file = std::string(key) + " = '/k'";
        CHECK(test::order(world.config().agent.keyring) == "ab");
        CHECK(world.config().agent.keyring_file == "/k");
    }
    world.file.clear();
    CHECK(test::order(world.config({"--keyring", "/k"}).agent.keyring) == "ab");
    world.variables["MUSTER_KEYRING"] = "/k";
    CHECK(test::order(world.config().agent.keyring) == "ab");

    const World single = with_file("encrypt_key = 'YmJiYmJiYmJiYmJiYmJiYg=='");
    CHECK(test::order(single.config().agent.keyring) == "b");
    CHECK(single.config().agent.keyring_file.empty());
}

TEST_CASE("load: verify_incoming and verify_outgoing are on unless disabled") {
    CHECK(World{}.config().agent.verify.incoming);
    CHECK(World{}.config().agent.verify.outgoing);
    const DaemonConfig s =
        with_file("[swim]\nverify_incoming = false\nverify_outgoing = false").config();
    CHECK_FALSE(s.agent.verify.incoming);
    CHECK_FALSE(s.agent.verify.outgoing);
}

TEST_CASE("load: rejects invalid keys without printing them") {
    World world = with_file("encrypt_key = 'c2VjcmV0IHNlY3JldA=='");
    world.keyrings["/k"] = test::ring_of("a");
    CHECK(world.errors() == "m.toml:1: encrypt_key: key size must be 16, 24 or 32 bytes");
    world.file = "encrypt_key = 'secretsecret!'";
    CHECK(world.errors() ==
          "m.toml:1: encrypt_key: expected a key of 16, 24 or 32 bytes in padded base64");
    world.file = "encrypt_key = ['c2VjcmV0IHNlY3JldA==']";
    CHECK(!world.errors().contains("c2Vj"));
    world.file = "encrypt_key = 'YmJiYmJiYmJiYmJiYmJiYg=='\nkeyring = '/k'";
    CHECK(world.errors() == "m.toml:1: encrypt_key: encrypt_key and keyring cannot be combined");
    CHECK(world.errors({"--keyring", "/k"}).find("--keyring: ") == 0);
    CHECK(World{}.errors({"--keyring", "/absent"}) == "/absent: no keyring");
    CHECK(World{}.errors({"--encrypt-key", "c2VjcmV0"}).find("there is no flag --encrypt-key") ==
          0);
}

TEST_CASE("load: a number or boolean is a tag value exactly as it is written") {
    const World world = with_file(
        "\xef\xbb\xbftag = { a = 1.10, \"\xc3\xbc\" = 0x1F, c = true, d = -1_000}\r\nlabel = 2026 "
        "# x\r\n");
    CHECK(world.config().agent.node.tags ==
          cluster::Tags{{"a", "1.10"}, {"\xc3\xbc", "0x1F"}, {"c", "true"}, {"d", "-1_000"}});
    CHECK(world.config().agent.label == "2026");
}

TEST_CASE("load: the file, variables and flags accept the same ordinary forms") {
    const auto check = [](const DaemonConfig& config) {
        CHECK(config.agent.seeds == std::vector<std::string>{"a", "b"});
        CHECK(config.agent.node.tags == cluster::Tags{{"role", "web"}, {"zone", "1"}});
        CHECK(config.profile == swim::Profile::Wan);
        CHECK(config.log.level == LogLevel::Warn);
        CHECK(config.log.format == LogFormat::Json);
        CHECK_FALSE(config.election().candidate);
    };
    check(with_file("join = 'a, b'\ntag = 'role=web, zone = 1'\nprofile = 'WAN'\n"
                    "log_level = 'Warning'\nlog_format = ' JSON'\nvoter = 'no'\n")
              .config());
    World world;
    world.variables = {{"MUSTER_JOIN", "a, b,\r"},
                       {"MUSTER_TAG", "role=web, zone=1\r"},
                       {"MUSTER_PROFILE", "Wan\r"},
                       {"MUSTER_LOG_LEVEL", "WARN"},
                       {"MUSTER_LOG_FORMAT", "json\n"},
                       {"MUSTER_VOTER", "0"},
                       {"MUSTER_BIND", "\r"}};
    check(world.config());
    check(World{}.config({"--join=a, b", "--tag=role = web", "--tag=zone=1\r", "--profile=WAN",
                          "--log-level=WARN", "--log-format=Json", "--voter=off"}));
}

TEST_CASE("load: sizes have units, and zero needs none") {
    const DaemonConfig config =
        with_file("[journal]\nmax_size = '64MB'\n[swim]\npush_pull_interval = 0\n").config();
    CHECK(config.agent.retention.max_size == 64U << 20U);
    CHECK(config.agent.node.swim.push_pull_interval == 0s);
}

TEST_CASE("load: a blank key or keyring is an error, and does not turn encryption off") {
    const auto refused = [](const std::string& variable) {
        World world;
        world.variables[variable] = "\n";
        return !world.errors({"--validate"}).empty();
    };
    CHECK(refused("MUSTER_ENCRYPT_KEY"));
    CHECK(refused("MUSTER_KEYRING"));
    CHECK_FALSE(World{}.errors({"--validate", "--keyring", " "}).empty());
    CHECK_FALSE(with_file("keyring = ' '").errors({"--validate"}).empty());
}

TEST_CASE("load: a switch flag takes a value") {
    CHECK_FALSE(
        with_file("ephemeral = true").config({"--ephemeral=false", "--data-dir=/d"}).ephemeral);
    CHECK(World{}.config({"--voter=yes", "--data-dir=/d"}).election().candidate);
    CHECK(World{}.errors({"--voter=maybe"}) == "--voter: must be true or false, got 'maybe'");
}

TEST_CASE("load: a doubtful value keeps its meaning and gets a warning") {
    const LoadedConfig tag = World{}.load({"--tag", "role=web,zone=a"});
    CHECK(tag.config.agent.node.tags == cluster::Tags{{"role", "web,zone=a"}});
    CHECK_THAT(tag.warnings.at(0), Catch::StartsWith("--tag: 'role=web,zone=a' is the single tag"));
    const LoadedConfig label = with_file("[tag]\nlabel = 'prod'\n").load();
    CHECK(label.config.agent.node.tags == cluster::Tags{{"label", "prod"}});
    CHECK_THAT(label.warnings.at(0), Catch::StartsWith("m.toml:2: this sets a tag"));
    CHECK(with_file("[tag]\ninterface = 'eth0'\n").errors().empty());
    CHECK(with_file("tag = { label = 'prod', dn = 'a,b=c' }").load().warnings.empty());
    const LoadedConfig node = World{}.load({"--node", "n1\r"});
    CHECK(node.config.agent.node.swim.name == "n1\r");
    CHECK_THAT(node.warnings.at(0), Catch::Contains("white space"));
    CHECK_THAT(World{}.load({"--ephemeral=false"}).warnings.at(0), Catch::Contains("--data-dir"));
    CHECK_THAT(World{}.load({"rehearse", "--nodes=010"}).warnings.at(0), Catch::Contains("octal"));
    CHECK_THAT(World{}.errors({"--event-handler=USER=deploy run"}), Catch::Contains("*=COMMAND"));
}

TEST_CASE("load: a key with too many dotted parts is refused before it is parsed") {
    std::string key;
    const char* const part = GENERATE("a.", "\"a\" . ", "'='.");
    for (int i = 0; i < 100'000; ++i)
        key += part;
    key += "a";
    for (const std::string& line :
         {key + " = 1", "[" + key + "]", R"(x = {y = """\""""", )" + key + " = 1}"}) {
        CHECK_THAT(with_file("# it's\n" + line).errors(),
                   Catch::StartsWith("m.toml:2: a key must have at most 8"));
    }
    CHECK(with_file("# ..........\nlabel = '''\n'..........''''\nnode = \"\\\"..........\"")
              .errors()
              .empty());
}

TEST_CASE("load: deeply nested values are refused") {
    const std::string nested = std::string(17, '[') + std::string(17, ']');
    CHECK_THAT(with_file("join = " + nested).errors(), Catch::Contains("nested value depth"));
}

TEST_CASE("load: names typographic dashes and quotes in flags and variables") {
    CHECK(World{}.errors({"–rpc-auth", "secret"}) ==
          "'–rpc-auth' has a typographic dash (type --rpc-auth with the hyphen key)");
    CHECK_THAT(World{}.errors({"--profile", "“lan”"}), Catch::Contains("curly quotes"));
    World world;
    world.variables["MUSTER_NODE"] = "“n2”";
    const LoadedConfig loaded = world.load({"--tag", "role=“web”"});
    CHECK(loaded.errors.empty());
    REQUIRE(loaded.warnings.size() == 2);
    CHECK_THAT(loaded.warnings[0], Catch::StartsWith("MUSTER_NODE: curly quotes"));
    CHECK(World{}.load({"--tag", "hours=9–17"}).warnings.empty());
}

TEST_CASE("load: warns about shell patterns in a hook's filters") {
    const std::string hook = "[[hook]]\nname = 'h'\non = 'member-join'\nshell = 'true'\n";
    const LoadedConfig loaded = with_file(hook + "member = 'web-*'\ntags = { dc = 'eu*' }").load();
    CHECK(loaded.errors.empty());
    REQUIRE(loaded.warnings.size() == 2);
    CHECK_THAT(loaded.warnings[0], Catch::StartsWith("hook 'h': member: 'web-*'"));
    CHECK_THAT(loaded.warnings[1], Catch::StartsWith("hook 'h': tags.dc: 'eu*'"));
    CHECK(with_file(hook + "member = 'web-.*'\ntags = { dc = 'a,b' }").load().warnings.empty());
}
