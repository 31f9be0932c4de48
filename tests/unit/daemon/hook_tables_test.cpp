// Tests the parsing of [[hook]] tables and --event-handler, including error messages.
#include <catch2/catch.hpp>
#include <map>

#include "daemon/config/load.h"

using namespace muster;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using Catch::Matchers::StartsWith;
using hooks::Spec;

namespace {

LoadedConfig loaded(const std::string& file, std::vector<std::string> arguments = {},
                    const std::map<std::string, std::string>& variables = {}) {
    Environment environment;
    environment.variable = [&](const char* name) -> const char* {
        const auto found = variables.find(name);
        return found == variables.end() ? nullptr : found->second.c_str();
    };
    environment.read_file = [&file](const std::string&) -> Result<std::string> { return file; };
    environment.read_keyring = [](const std::string&) -> Result<swim::Keyring> {
        return Error{"no keyring"};
    };
    environment.host_name = "host";
    arguments.insert(arguments.begin(), "--config=m.toml");
    return load(arguments, environment);
}

std::vector<Spec> hooks_of(const LoadedConfig& ok) {
    for (const std::string& error : ok.errors)
        UNSCOPED_INFO(error);
    REQUIRE(ok.errors.empty());
    return ok.config.agent.hooks;
}

std::string only_error(const LoadedConfig& wrong) {
    for (const std::string& error : wrong.errors)
        UNSCOPED_INFO(error);
    REQUIRE(wrong.errors.size() == 1);
    return wrong.errors[0];
}

// A valid three-line start of a hook table.
const std::string begun = "[[hook]]\nname = \"a\"\nrun = [\"x\"]\n";
const std::string good = begun + "on = \"*\"\n";

}  // namespace

TEST_CASE("Hook tables: all keys are read, and hooks keep their order") {
    const std::vector<Spec> hooks = hooks_of(loaded(
        "[[hook]]\nname = \"pages\"\non = \"member-failed, conflict\"\nrun = [\"/bin/page\", "
        "\"-x\", "
        "\"a b\"]\nmember = \"web-.*\"\ntags = { role = \"web|db\" }\nwhose = \"others\"\nonly = "
        "\"leader\"\ntimeout = \"5s\"\nretries = 0\nconcurrency = 4\nqueue = 100\n"
        "debounce = \"1500ms\"\njson = \"fd3\"\nenvironment = { WHO = \"a=b\", _x1 = \"\" "
        "}\ndirectory = \"/srv\"\n"
        "[[hook]]\nname = \"log\"\non = [\"user:a,b\", \"gap\"]\nshell = \"cat >>log; true\"\n"
        "batch = \"2s\"\n"
        "[hook.tags]\n\n"));
    REQUIRE(hooks.size() == 2);
    const Spec& pages = hooks[0];
    CHECK(pages.name == "pages");
    CHECK(pages.on_text == "member-failed,conflict");
    CHECK(pages.on == *hooks::EventSet::parse("member-failed,conflict"));
    CHECK(pages.arguments == std::vector<std::string>{"/bin/page", "-x", "a b"});
    CHECK_FALSE(pages.shell);
    CHECK(pages.member == "web-.*");
    CHECK(pages.tags == std::map<std::string, std::string>{{"role", "web|db"}});
    CHECK(pages.whose == Spec::Whose::Others);
    CHECK(pages.only == Spec::Only::Leader);
    CHECK(pages.timeout == 5s);
    CHECK(pages.retries == 0);
    CHECK(pages.concurrency == 4);
    CHECK(pages.queue == 100);
    CHECK(pages.batch == 0s);
    CHECK(pages.debounce == 1500ms);
    CHECK(pages.json == hooks::Json::Fd3);
    CHECK(pages.environment == std::map<std::string, std::string>{{"WHO", "a=b"}, {"_x1", ""}});
    CHECK(pages.directory == "/srv");
    CHECK_FALSE(pages.serf);
    Spec log;
    log.name = "log";
    log.on_text = "user:a,b,gap";
    log.on = *hooks::EventSet::parse(std::vector<std::string>{"user:a,b", "gap"});
    log.arguments = {"/bin/sh", "-c", "cat >>log; true"};
    log.shell = true;
    log.batch = 2s;
    CHECK(hooks[1] == log);
    CHECK(loaded("node = \"n\"\n").config.agent.hooks.empty());
}

TEST_CASE("Hook tables: an invalid value is reported with its file, line and key") {
    const auto [line, words] = GENERATE(table<const char*, const char*>({
        {"retries = 101", "retries: must be an integer from 0 to 100, got '101'"},
        {"retries = -1", "retries: must be an integer from 0 to 100, got '-1'"},
        {"concurrency = 0", "concurrency: must be an integer from 1 to 64, got '0'"},
        {"queue = 0", "queue: must be an integer from 1 to 1000000, got '0'"},
        {"timeout = \"0s\"", "timeout: must be from 1ms to 24h, got '0s'"},
        {"timeout = \"25h\"", "timeout: must be from 1ms to 24h, got '25h'"},
        {"timeout = \"soon\"", "timeout: 'soon' is not a duration"},
        {"whose = \"mine\"", "whose: must be one of anybody, self, others, got 'mine'"},
        {"only = \"boss\"", "only: must be one of always, leader, quorum, majority, got 'boss'"},
        {"json = \"yes\"", "json: must be one of stdin, fd3, got 'yes'"},
        {"member = \"(\"", "member: the regex for the name, '(', is not valid: missing ): ("},
        {"tags = { role = \"[\" }", "tags: the regex for tag 'role', '[', is not valid"},
        {"tags = [\"role\"]", "tags: must be a table such as { role = \"web|db\" }, got 'role'"},
        {"environment = [\"A:secret\"]", "environment: must be a table such as { NAME "},
        {"environment = { \"1A\" = \"x\" }", "environment: '1A' is not a valid variable name"},
        {"environment = { \"A B\" = \"x\" }", "environment: 'A B' is not a valid variable name"},
        {"environment = { MUSTER_KEY = \"x\" }", "environment: 'MUSTER_KEY' is reserved"},
        {"environment = { SERF_EVENT = \"x\" }", "environment: 'SERF_EVENT' is reserved"},
        {"environment = { A = \"\\u0000\" }", "environment: 'A' has a NUL byte in its value"},
        {"directory = \"srv\"", "directory: must be an absolute path, got 'srv'"},
        {"shell = \"true\"", "shell: cannot be combined with run"},
        {"batch = \"1s\"", "batch: cannot be used with queries"},
        {"debounce = \"1s\"", "debounce: cannot be used with queries"},
        {"json = \"stdin\"", "json: cannot be used with queries"},
    }));
    CAPTURE(line);
    const LoadedConfig wrong = loaded(good + line + "\n");
    CHECK_THAT(only_error(wrong), StartsWith(std::string("m.toml:5: hook 'a': ") + words));
}

TEST_CASE("Hook tables: wrong types and unknown keys are rejected") {
    const auto [line, words] = GENERATE(table<const char*, const char*>({
        {"retries = true", "hook.retries must be an integer, not a boolean"},
        {"timeout = 3", "hook.timeout must be a duration in quotes"},
        {"on = 3", "hook.on must be a string or a list of strings, not an integer"},
        {"on = [[]]", "each element of hook.on must be a string, not a list"},
        {"environment = { PORT = [80] }", "hook.environment.PORT must be a string, not a list"},
        {"run = \"x -y\"", "hook.run: one string is not split into arguments"},
        {"environment = { \"A=B\" = \"x\" }", "hook.environment: a name must not contain '='"},
        {"tags = { \"A=B\" = \"x\" }", "hook.tags: the name 'A=B' must not contain '='"},
        {"tags = 1", "hook.tags must be a table of strings"},
        {"retrys = 3", "unknown key 'retrys' in [hook] (did you mean 'retries'?)"},
    }));
    CAPTURE(line);
    CHECK_THAT(
        only_error(loaded("[[hook]]\nname = \"a\"\nshell = \"y\"\n" + std::string(line) + "\n")),
        StartsWith(std::string("m.toml:4: ") + words));
}

TEST_CASE("Hook tables: required keys must be present and valid") {
    const auto [keys, words] = GENERATE(table<const char*, const char*>({
        {"run = [\"x\"]\non = \"*\"\n", "m.toml:1: hook '': name: is required"},
        {"name = \"a b\"\nrun = [\"x\"]\non = \"*\"\n",
         "m.toml:2: hook 'a b': name: must be 1 to 64"},
        {"name = \"-a\"\nrun = [\"x\"]\non = \"*\"\n",
         "m.toml:2: hook '-a': name: must be 1 to 64"},
        {"name = \"\"\nrun = [\"x\"]\non = \"*\"\n", "m.toml:2: hook '': name: must be 1 to 64"},
        {"name = \"event-handler-1\"\nrun = [\"x\"]\non = \"*\"\n",
         "m.toml:2: hook 'event-handler-1': name: the prefix 'event-handler-' is reserved"},
        {"name = \"a\"\non = \"*\"\n", "m.toml:1: hook 'a': run: a command is required"},
        {"name = \"a\"\non = \"*\"\nrun = []\n", "m.toml:4: hook 'a': run: the command is empty"},
        {"name = \"a\"\non = \"*\"\nrun = [\"\"]\n",
         "m.toml:4: hook 'a': run: the command is empty"},
        {"name = \"a\"\non = \"*\"\nshell = \" \"\n",
         "m.toml:4: hook 'a': shell: the command is empty"},
        {"name = \"a\"\non = \"*\"\nrun = [\"x\", \"\\u0000\"]\n",
         "m.toml:4: hook 'a': run: the command contains a NUL byte"},
        {"name = \"a\"\nrun = [\"x\"]\n", "m.toml:1: hook 'a': on: is required"},
        {"name = \"a\"\nrun = [\"x\"]\non = \"member-jion\"\n",
         "m.toml:4: hook 'a': on: unknown event 'member-jion' (did you mean 'member-join'?"},
        {"name = \"a\"\nrun = [\"x\"]\non = []\n", "m.toml:4: hook 'a': on: no events given"},
        {"name = \"a\"\nrun = [\"x\"]\non = \"\"\n", "m.toml:4: hook 'a': on: no events given"},
    }));
    CAPTURE(keys);
    CHECK_THAT(only_error(loaded("[[hook]]\n" + std::string(keys))), StartsWith(words));
}

TEST_CASE("Hook tables: filters and conditions that cannot apply are rejected") {
    const auto [lines, words] = GENERATE(table<const char*, const char*>({
        {"on = \"user\"\nmember = \"x\"\n",
         "m.toml:5: hook 'a': member: applies only to member events"},
        {"on = \"user\"\nwhose = \"self\"\n",
         "m.toml:5: hook 'a': whose: applies only to member events"},
        {"on = \"conflict\"\ntags = { a = \"b\" }\n",
         "m.toml:5: hook 'a': tags: applies only to member events"},
        {"on = \"service-tags\"\ntags = { a = \"b\" }\n",
         "m.toml:5: hook 'a': tags: applies only to member events"},
        {"on = \"start\"\ndebounce = \"1s\"\n",
         "m.toml:5: hook 'a': debounce: applies only to member events"},
        {"on = \"user, member-join\"\nbatch = \"1s\"\ndebounce = \"1s\"\n",
         "m.toml:6: hook 'a': debounce: cannot be combined with batch"},
        {"on = \"member-join\"\nonly = \"leader\"\ndebounce = \"1m\"\n",
         "m.toml:6: hook 'a': debounce: must be less than 1m with only = \"leader\", got 1m"},
        {"on = \"member-join\"\nonly = \"leader\"\n[election]\nmode = \"off\"\n",
         "m.toml:5: hook 'a': only: the hook would never run, because there is no leader with "
         "election.mode = "
         "\"off\""},
        {"on = \"member-join\"\nonly = \"quorum\"\n[election]\nmode = \"view\"\n",
         "m.toml:5: hook 'a': only: the hook would never run, because there is no quorum with "
         "election.mode = "
         "\"view\""},
    }));
    CAPTURE(lines);
    CHECK_THAT(only_error(loaded(begun + lines)), StartsWith(words));
}

TEST_CASE("Hook tables: filters and conditions that can apply are accepted") {
    const auto* const lines = GENERATE(values<const char*>({
        "on = \"conflict\"\nmember = \"x\"\nwhose = \"self\"\n",
        "on = \"service-tags\"\nmember = \"x\"\nwhose = \"self\"\n",
        "on = \"user, member-join\"\nmember = \"x\"\n",
        "on = \"*\"\nbatch = \"0s\"\n",
        "on = \"member-join\"\nonly = \"leader\"\n[election]\nmode = \"view\"\n",
        "on = \"member-join\"\nonly = \"majority\"\n[election]\nmode = \"off\"\n",
        "on = \"query\"\nretries = 3\n",
    }));
    CAPTURE(lines);
    CHECK(hooks_of(loaded(begun + lines)).size() == 1);
}

TEST_CASE("Hook tables: all errors are reported in line order") {
    const LoadedConfig wrong = loaded(good + "timeout = \"x\"\nretries = 101\n" + good);
    REQUIRE(wrong.errors.size() == 2);
    CHECK_THAT(wrong.errors[0], StartsWith("m.toml:5: hook 'a': timeout: "));
    CHECK_THAT(wrong.errors[1], StartsWith("m.toml:6: hook 'a': retries: "));
    CHECK(only_error(loaded(good + good)) ==
          "m.toml:6: hook 'a': name: duplicate name (first defined at line 1)");
    std::string many;
    for (std::size_t i = 0; i <= hooks::max_hooks; ++i)
        many += "[[hook]]\nname = \"h" + std::to_string(i) + "\"\nrun = [\"x\"]\non = \"*\"\n";
    CHECK(only_error(loaded(many)) == "m.toml:257: at most 64 hooks are allowed, got 65");
    CHECK_THAT(only_error(loaded("hook = 7\n")), StartsWith("m.toml:1: hook must be an array"));
    CHECK_THAT(only_error(loaded("[hook]\nname = \"a\"\n")),
               StartsWith("m.toml:1: hook must be an array of tables (write [[hook]])"));
    CHECK_THAT(only_error(loaded("hooks = 7\n")), Contains("did you mean 'hook'?"));
}

TEST_CASE("event_handler: each Serf specification becomes a hook") {
    struct Row {
        const char* text;
        const char* on;
        const char* command;
    };
    const auto row = GENERATE(values<Row>({
        {"h.sh", "*", "h.sh"},
        {"member-join,member-leave=h.sh", "member-join,member-leave", "h.sh"},
        {"user:deploy=h.sh -x", "user:deploy", "h.sh -x"},
        {"query:load=uptime", "query:load", "uptime"},
        {"*=FOO=1 cmd", "*", "FOO=1 cmd"},
        {"=cmd", "*", "cmd"},
        {"[ -e x ] || y", "*", "[ -e x ] || y"},
        {"*=[a,b]", "*", "[a,b]"},
        {"[a,b]", "*", "[a,b]"},
        {"*=a\n-b 'c' \"d\" \\", "*", "a\n-b 'c' \"d\" \\"},
        {"leader-acquired=echo \"$MUSTER_TERM\"; true", "leader-acquired",
         "echo \"$MUSTER_TERM\"; true"},
    }));
    CAPTURE(row.text);
    const std::vector<Spec> hooks = hooks_of(loaded("", {"--event-handler", row.text}));
    REQUIRE(hooks.size() == 1);
    CHECK(hooks[0].name.starts_with("event-handler-"));
    CHECK(hooks[0].serf);
    CHECK(hooks[0].shell);
    CHECK(hooks[0].on_text == row.on);
    CHECK(hooks[0].on == *hooks::EventSet::parse(row.on));
    CHECK(hooks[0].arguments == std::vector<std::string>{"/bin/sh", "-c", row.command});
    CHECK(hooks[0].timeout == 24h);
    CHECK(hooks[0].retries == 0);
    CHECK(hooks[0].concurrency == 1);
}

TEST_CASE("event_handler: is read from flags, the file or a variable, before hook tables") {
    const std::string file = "event_handler = [\"user=a,b\", \"c\"]\n" + good;
    const auto commands = [](const LoadedConfig& ok) {
        std::string out;
        for (const Spec& hook : hooks_of(ok))
            out += hook.arguments.back() + " ";
        return out;
    };
    CHECK(commands(loaded(file)) == "a,b c x ");
    CHECK(commands(loaded("event_handlers = [\"c\"]\n")) == "c ");
    CHECK(commands(loaded(file, {}, {{"MUSTER_EVENT_HANDLER", "user,query=d e,f"}})) == "d e,f x ");
    CHECK(commands(loaded(file, {"--event-handler", "user,query=g", "--event-handler=h"})) ==
          "g h x ");
}

TEST_CASE("event_handler: a handler's name depends only on its specification") {
    const auto names = [](const std::string& handlers) {
        std::vector<std::string> out;
        for (const Spec& hook : hooks_of(loaded("event_handler = [" + handlers + "]\n")))
            out.push_back(hook.name);
        return out;
    };
    // Pending deliveries are stored under these names, so they must be stable across restarts and
    // versions.
    const std::string a = "event-handler-a5cf1456";
    const std::string b = "event-handler-7338bb8a";
    CHECK(names("'user:a=x', 'user:b=x'") == std::vector{a, b});
    CHECK(names("'user:b=x', 'user:a=x'") == std::vector{b, a});
    CHECK(names("'user:b=x'") == std::vector{b});
    CHECK(names("'user:b=x', 'user:a=x', 'user:b=x', 'user:b=x'") ==
          std::vector{b, a, b + "-2", b + "-3"});
}

TEST_CASE("event_handler: an error quotes the events and gives the cause") {
    const LoadedConfig wrong = loaded("", {"--event-handler", "bogus=x"});
    CHECK_THAT(only_error(wrong),
               StartsWith("--event-handler: 'bogus=...': unknown event 'bogus' (valid events:"));
    CHECK_THAT(only_error(wrong), Contains("if the '=' is part of the command, write *=COMMAND"));
    CHECK_THAT(only_error(loaded("event_handler = [\"a\", \"member-jion=x\"]\n")),
               StartsWith("m.toml:1: event_handler: 'member-jion=...': unknown event 'member-jion' "
                          "(did you mean 'member-join'?"));
    CHECK_THAT(only_error(loaded("", {}, {{"MUSTER_EVENT_HANDLER", "user="}})),
               StartsWith("MUSTER_EVENT_HANDLER: 'user=': the command is empty"));
    CHECK_THAT(only_error(loaded("event_handler = [\"user=\\u0000\"]\n")),
               Contains("the command contains a NUL byte"));
}

TEST_CASE("load: an error about a command does not repeat its arguments") {
    const std::string file =
        GENERATE(R"(event_handler = "curl -u T0KEN https://a/?b=c")",
                 R"(event_handler = "usr=curl T0KEN")", R"(event_handler = "USER=T0KEN deploy")",
                 "event_handler = curl T0KEN", "[[hook]]\nshell = curl T0KEN");
    CAPTURE(file);
    CHECK_THAT(only_error(loaded(file + "\n")), !Contains("T0KEN"));
}

TEST_CASE("hook tables: only an agent with a runner, or root, accepts user") {
    const std::string file = good + "user = \" www-data \"\n";
    CHECK_THAT(only_error(loaded(file)),
               StartsWith("m.toml: hook 'a': user: this agent cannot switch users"));
    const LoadedConfig service = loaded(file, {}, {{"MUSTER_RUNNER_SOCKET", "/run/r.sock"}});
    CHECK(hooks_of(service).at(0).user == "www-data");
    CHECK(hooks_of(service).at(0).file == "m.toml");
    CHECK(service.config.agent.runner_socket == "/run/r.sock");
    CHECK(service.warnings.empty());
    CHECK(hooks_of(loaded(file, {"--validate"})).size() == 1);
}

TEST_CASE("hook tables: an empty user is an error, and does not mean the agent's") {
    CHECK_THAT(only_error(loaded(good + "user = \" \"\n")),
               Contains("user: must be a user's name"));
}

TEST_CASE("hook tables: debounce applies to service events, but not together with batch") {
    const std::string file = begun + "on = \"service-up, service-down\"\ndebounce = \"2s\"\n";
    CHECK(hooks::debounces_services(hooks_of(loaded(file)).at(0)));
    CHECK_THAT(only_error(loaded(file + "batch = \"1s\"\n")), Contains("cannot be combined"));
}
