#include "cli/command_line.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <sstream>

#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace muster::cli;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using Catch::Matchers::EndsWith;
using Catch::Matchers::StartsWith;

namespace {

using Arguments = std::vector<std::string>;
using Values = std::map<std::string, Arguments>;  // by the flag's label

Arguments split_at(std::string_view text, char separator = ' ') {
    Arguments parts;
    std::istringstream stream{std::string(text)};
    for (std::string part; std::getline(stream, part, separator);)
        parts.push_back(part);
    return parts;
}

Invocation accepted(const Arguments& arguments, const CommandTable& table = all_commands()) {
    CAPTURE(arguments);
    auto outcome = parse_command_line(table, arguments);
    if (const auto* usage = std::get_if<Usage>(&outcome))
        FAIL(usage->text);
    return std::get<Invocation>(std::move(outcome));
}

Usage usage_of(const Arguments& arguments) {
    CAPTURE(arguments);
    const auto outcome = parse_command_line(all_commands(), arguments);
    REQUIRE(std::holds_alternative<Usage>(outcome));
    return std::get<Usage>(outcome);
}

std::string help_of(std::string_view command) {
    const Usage help = usage_of(split_at(std::string(command) + " --help"));
    CHECK(help.status == ExitStatus::Done);
    return help.text;
}

// Declares the flags of a real command, and records the text that the parser passes to each.
struct FlagRecorder final : Command {
    static inline std::unique_ptr<Command> (*make_real)() = nullptr;

    std::unique_ptr<Command> real = make_real();
    Values values;
    bool placeholder = false;

    void declare(FlagSet& flags) override {
        FlagSet declared;
        real->declare(declared);
        for (const Flag& flag : declared.all()) {
            Flag& copy = flags.toggle({}, placeholder, {});
            copy = flag;
            copy.check([this, label = std::string(flag.label())](const std::string& text) {
                values[label].push_back(text);
                return std::string();
            });
        }
    }
    Result<void> validate(bool json) override { return real->validate(json); }
    ExitStatus run(const Context& /*context*/) override { return ExitStatus::Error; }
};

// Returns the values that the flags of `command` receive from `arguments`.
Values values_of(std::string_view command, const Arguments& arguments) {
    const CommandTable real = all_commands();
    CommandTable table;
    for (const CommandSpec& spec : real.all()) {
        if (spec.name == command) {
            FlagRecorder::make_real = spec.make;
            table.add<FlagRecorder>(spec);
        } else {
            table.add_group(spec);
        }
    }
    Arguments line = split_at(command);
    line.append_range(arguments);
    return dynamic_cast<FlagRecorder&>(*accepted(line, table).command).values;
}

}  // namespace

TEST_CASE("command line: global options may come before or after the command") {
    for (const char* line :
         {"--api /s --format json info", "info --api /s --format json",
          "--api=/s info --format=json", "tags --api /s set a=b --format json"}) {
        const GlobalOptions options = accepted(split_at(line)).options;
        CHECK(options.api == "/s");
        CHECK(options.json());
    }
    CHECK_FALSE(accepted({"info"}).options.json());
    const GlobalOptions rpc = accepted(split_at("members --rpc-addr h:1 --rpc-auth t")).options;
    CHECK(rpc.rpc_addr == "h:1");
    CHECK(rpc.rpc_auth == "t");
}

TEST_CASE("command line: MUSTER_RPC_AUTH applies unless --rpc-auth is given") {
    const auto token = [](const Arguments& line) { return accepted(line).options.rpc_auth; };
    ::setenv("MUSTER_RPC_AUTH", "secret", 1);  // NOLINT(concurrency-mt-unsafe)
    CHECK(token({"members"}) == "secret");
    CHECK(token({"members", "--rpc-auth=t"}) == "t");
    CHECK(token({"members", "--rpc-auth", ""}).empty());
    CHECK(token({"watch", "--", "tool", "--rpc-auth", "t"}) == "secret");
    ::unsetenv("MUSTER_RPC_AUTH");  // NOLINT(concurrency-mt-unsafe)
}

TEST_CASE("command line: a value may be the name of a command") {
    CHECK(values_of("explain", {"members"}) == Values{{"MEMBER", {"members"}}});
    CHECK(values_of("force-leave", {"doctor"}) == Values{{"MEMBER", {"doctor"}}});
    CHECK(values_of("event", {"help", "help"}) ==
          Values{{"NAME", {"help"}}, {"PAYLOAD", {"help"}}});
    CHECK(values_of("hooks test", {"list"}) == Values{{"HOOK", {"list"}}});
    CHECK(accepted(split_at("--api members info --all")).options.api == "members");
    CHECK(usage_of({"members", "info"}).status == ExitStatus::Usage);
    CHECK(help_of("--api members") == usage_of({"--help"}).text);
}

TEST_CASE("command line: members takes filters, --detailed and --watch") {
    CHECK(values_of("members", split_at("--status alive|failed --name n.* --tag role=web=1 --tag "
                                        "dc= --watch --detailed")) ==
          Values{{"--status", {"alive|failed"}},
                 {"--member", {"n.*"}},
                 {"--tag", {"role=web=1", "dc="}}});
    Agent agent;
    agent.backend.add("n3", "10.0.0.3:7946", {{"role", "web=1"}});
    agent.backend.add("n4", "10.0.0.4:7946", {{"role", "web=1"}, {"dc", "east"}});
    agent.start();
    CHECK_THAT(
        muster_at(agent, split_at("members --tag role=web=1 --tag dc= --detailed")).output,
        Contains("INCARNATION") && Contains("\nn3") && !Contains("\nn1") && !Contains("\nn4"));
}

TEST_CASE("command line: join, leave and force-leave pass on their arguments") {
    Agent agent;
    agent.backend.join_outcome.joined = 1;
    agent.start();
    for (const char* line :
         {"join h1 h2:7946 --replay", "join h1 --format json", "join --replay h1",
          "force-leave --prune n2", "force-leave n2", "leave"}) {
        CHECK(muster_at(agent, split_at(line)).status == ExitStatus::Done);
    }
    CHECK(agent.backend.calls == Arguments{"join, replay h1 h2:7946", "join h1", "join, replay h1",
                                           "force-leave n2 prune", "force-leave n2", "leave"});
}

TEST_CASE("command line: wait takes several conditions and a timeout") {
    CHECK(values_of("wait", split_at("--voters 3 --timeout 1m30s")) ==
          Values{{"--voters", {"3"}}, {"--timeout", {"1m30s"}}});
    Agent agent;
    agent.start();
    const Outcome outcome = muster_at(
        agent,
        split_at("wait --members 3 --voters 5 --member n1=failed --member a=b=left --timeout 0s"));
    CHECK(outcome.status == ExitStatus::NotReached);
    CHECK_THAT(outcome.output, Contains("2 of 3 members") && Contains("0 of 5 voters") &&
                                   Contains("n1 is alive, not failed; a=b is unknown, not left"));
}

TEST_CASE("command line: tags are split at the first equals sign") {
    Agent agent;
    agent.backend.own_tags = {{"zone", "a"}};
    agent.start();
    CHECK(muster_at(agent, split_at("tags set role=web=1 dc= [k]=[v]")).output ==
          "tags updated: [k]=[v],dc=,role=web=1,zone=a\n");
    CHECK(muster_at(agent, split_at("tags delete role dc")).output ==
          "tags updated: [k]=[v],zone=a\n");
}

TEST_CASE("command line: an event keeps its payload, and a dash reads standard input") {
    Agent agent;
    agent.start();
    for (const char* line : {"event e v1 --coalesce", "event e -", "event -- e -v", "event e",
                             "event e ++", "event e [a,b]"}) {
        CHECK(muster_at(agent, split_at(line), "input").status == ExitStatus::Done);
    }
    CHECK(agent.backend.calls == Arguments{"event e v1 coalesce", "event e input", "event e -v",
                                           "event e ", "event e ++", "event e [a,b]"});
}

TEST_CASE("command line: query passes on its options") {
    Agent agent;
    agent.backend.on_query = [&](std::size_t query) {
        agent.later([&, query] { agent.backend.answer(query, cluster::QueryReply::Kind::Done); });
    };
    agent.start();
    muster_at(agent, split_at("query load 15m --filter-node n1 --filter-node n2 --filter-tag "
                              "role=a|b --timeout 1m30s --no-ack --relay-factor 255"));
    muster_at(agent, {"query", "load"});
    const cluster::QueryRequest& query = agent.backend.queries.at(0).wanted;
    CHECK(query.name == "load");
    CHECK(query.payload == "15m");
    CHECK(query.filter_nodes == Arguments{"n1", "n2"});
    CHECK(query.filter_tags == std::vector<std::pair<Bytes, Bytes>>{{"role", "a|b"}});
    CHECK(query.timeout == 90s);
    CHECK_FALSE(query.wants_acks);
    CHECK(query.relay_factor == 255);
    CHECK(agent.backend.queries.at(1).wanted.timeout == cluster::QueryRequest{}.timeout);
}

// keys_test.cpp and keygen_test.cpp check the effect of each option.
TEST_CASE("command line: each keys subcommand selects its own operation") {
    const std::string key = "T9jncgl9mbLus+baTTa7q7nPSUrXwbDi2dhbtqir37s=";
    for (const std::string action : {"list", "status", "install", "use", "remove"}) {
        const bool lists = action == "list" || action == "status";
        Agent agent;
        agent.start();
        muster_at(agent, lists ? Arguments{"keys", action} : Arguments{"keys", action, key});
        CHECK_THAT(agent.backend.calls.at(0), StartsWith("keys " + (lists ? "list" : action)));
        if (!lists)
            CHECK(values_of("keys " + action, {"QQ=="}) == Values{{"KEY", {"QQ=="}}});
    }
    CHECK(values_of("keys rotate", split_at("--resume --force --show --to 1a2b3c4d")) ==
          Values{{"--to", {"1a2b3c4d"}}});
    CHECK(values_of("keygen", {"--keyring", "/f"}) == Values{{"--keyring", {"/f"}}});
    CHECK(values_of("keygen", {}).empty());
}

TEST_CASE("command line: CMD gets exactly the words after the separator") {
    CHECK(values_of("services", split_at("--write f --watch -- systemctl reload -- x")) ==
          Values{{"--write", {"f"}}, {"CMD", {"systemctl", "reload", "--", "x"}}});
    CHECK(values_of("services", split_at("--write f --watch -- true")) ==
          Values{{"--write", {"f"}}, {"CMD", {"true"}}});
    CHECK(values_of("service run", split_at("run --port 80 -- run --port 81")) ==
          Values{{"NAME[.ID]", {"run"}}, {"--port", {"80"}}, {"CMD", {"run", "--port", "81"}}});
    CHECK_THAT(usage_of(split_at("services web reboot --write f --watch")).text,
               Contains("unexpected argument 'reboot'"));
    CHECK_THAT(usage_of(split_at("service run -- web x")).text, Contains("NAME[.ID] is required"));
}

TEST_CASE("command line: rtt takes one or two members") {
    CHECK(values_of("rtt", {"a", "b"}) == Values{{"MEMBER", {"a", "b"}}});
    CHECK(values_of("rtt", {"a"}) == Values{{"MEMBER", {"a"}}});
}

TEST_CASE("command line: version is both a command and an option") {
    const Agent agent;
    for (const char* word : {"version", "--version", "-v"}) {
        CHECK(muster_at(agent, {word}).output == "muster " MUSTER_VERSION "\n");
        CHECK_THAT(muster_at(agent, {word, "--format", "json"}).output,
                   StartsWith("{\"version\":"));
    }
}

TEST_CASE("command line: numbers use the C syntax") {
    for (const auto& [text, expected] : std::map<std::string, std::uint64_t>{
             {"10", 10}, {"+10", 10}, {"0x10", 16}, {"0X10", 16}, {"010", 8}, {"", 0}}) {
        CAPTURE(text);
        std::uint64_t number = 1;
        CHECK(parse_value(text, number).empty());
        CHECK(number == expected);
    }
}

TEST_CASE("command line: an error names the problem and points to the help") {
    const auto [line, text] = GENERATE(table<const char*, const char*>({
        {"bogus", "unknown command 'bogus' (see muster --help)"},
        {"members --bogus", "unknown option '--bogus' (see muster members --help)"},
        {"members extra", "unexpected argument 'extra'"},
        {"members --name", "--name needs a value"},
        {"members --name a --name b", "--member can be given only once"},
        {"members --tag role", "--tag: expected KEY=REGEX, got 'role'"},
        {"members --format xml", "--format: expected text or json, got 'xml'"},
        {"members --status fail", "left or failed, got 'fail'"},
        {"members --status left|dead", "left or failed, got 'dead'"},
        {"members --status dead.*", "left or failed, got 'dead.*'"},
        {"members --status drained", "--exclude-drained"},
        {"leader check-token 18446744073709551616", "expected a whole number"},
        {"members --at earlier", "--at: invalid time 'earlier'"},
        {"history --member --follow", "--member has no value before --follow"},
        {"join", "HOST[:PORT] is required"},
        {"force-leave", "MEMBER is required"},
        {"force-leave a b", "unexpected argument 'b'"},
        {"wait --timeout 1s", "a condition is required"},
        {"wait --service Web --timeout 1s", "--service"},
        {"wait --service web --count 0 --timeout 1s", "--count"},
        {"wait --members 2 --count 2 --timeout 1s", "--service"},
        {"wait --members 2 --on n1 --timeout 1s", "--service"},
        {"wait --members 2", "--timeout is required"},
        {"wait --members x --timeout 1s", "'x' is not a non-negative integer"},
        {"wait --members -1 --timeout 1s", "'-1' is not a non-negative integer"},
        {"wait --members 2 --timeout 1x", "'1x' is not a duration"},
        {"wait --member n1= --timeout 1s", "or none, got 'n1='"},
        {"wait --member n1=bogus --timeout 1s", "or none, got 'n1=bogus'"},
        {"wait --member =alive --timeout 1s", "or none, got '=alive'"},
        {"monitor --log-level loud", "got 'loud'"},
        {"info --api /s --rpc-addr h:1", "--rpc-addr cannot be combined with --api"},
        {"members --\x1b[2J", "\\x1b[2J"},
        {"tags set", "KEY=VALUE is required"},
        {"tags set role", "expected KEY=VALUE, got 'role'"},
        {"tags set a=1 a=2", "'a' is given twice"},
        {"event", "NAME is required"},
        {"query q --timeout soon", "'soon' is not a duration"},
        {"query q --filter-tag =x", "expected KEY=REGEX, got '=x'"},
        {"query q --relay-factor 256", "from 0 to 255, got '256'"},
        {"keys install", "KEY is required (see muster keys install --help)"},
        {"keys rotate --to 1a2b3c4d", "--to requires --resume"},
        {"leader check-token 7x", "got '7x'"},
        {"rtt", "MEMBER is required"},
        {"services --format nginx", "--format nginx requires NAME"},
        {"--format json services web --format nginx", "--format can be given only once"},
        {"services a;b --format nginx", "invalid service name 'a;b'"},
        {"services web --write f -- true", "CMD requires --watch"},
        {"services --local --write f", "--local cannot be combined with --write"},
        {"pick web --key k --by random", "--key cannot be combined with --by"},
        {"service run web --port 0 -- x", "from 1 to 65535, got '0'"},
        {"service run web --linger 2h -- x", "--linger: must be at most 1h"},
        {"service pass web.", "invalid instance ID ''"},
        {"info [a]", "unexpected argument '[a]' (see"},
        {"info --format [a]", "got '[a]' (see"},
        {"wait --timeout 1s --member [a=b]", "got '[a=b]' (see"},
        {"membrs", "unknown command 'membrs'; did you mean 'members'?"},
        {"status", "unknown command 'status'; use 'muster info'"},
        {"nodes --json", "use 'muster members'"},
        {"logs -f", "use 'muster monitor'"},
        {"help logs", "use 'muster monitor'"},

        {"members ls", "unexpected argument 'ls'; use 'muster members'"},
        {"members --json --format text", "--json cannot be combined with --format"},
        {"hel", "did you mean 'help'?"},
        {"ring owner k",
         "unknown command 'owner'; did you mean 'owners'? (see muster ring --help)"},
        {"leader resgn", "did you mean 'resign'?"},
        {"members --detaled", "unknown option '--detaled'; did you mean '--detailed'?"},
        {"ring show --formt=json", "unknown option '--formt'; did you mean '--format'?"},
        {"--verson", "did you mean '--version'?"},
        {"help membrs", "did you mean 'members'?"},
        {"help ring owner", "did you mean 'owners'?"},
    }));
    CAPTURE(line);
    const Usage error = usage_of(split_at(line));
    CHECK(error.status == ExitStatus::Usage);
    CHECK_THAT(error.text, StartsWith("muster: ") && Contains(text) && Contains("(see muster") &&
                               EndsWith(" --help)\n"));
}

TEST_CASE("command line: --json selects JSON, unless it belongs to a wrapped command") {
    for (const char* line : {"--json members", "ring show --json", "services --json", "-v --json"})
        CHECK(accepted(split_at(line)).options.json());
    CHECK_FALSE(accepted(split_at("lock a -- report --json")).options.json());
}

TEST_CASE("command line: keywords have any letter case, and doubtful values get a warning") {
    CHECK(accepted({"members", "--format", "JSON\n"}).options.json());
    CHECK(accepted({"wait", "--member", "n1=Left", "--members", " 10", "--timeout", "5 min"})
              .warnings.empty());
    CHECK_THAT(accepted({"wait", "--members", "010", "--timeout", "1s"}).warnings.at(0),
               StartsWith("--members: '010' is read as the octal number 8"));
    CHECK_THAT(accepted({"tags", "set", "role=web,zone=a"}).warnings.at(0),
               Contains("single tag 'role'"));
}

TEST_CASE("command line: ++ is an ordinary payload") {
    CHECK(values_of("event", {"e", "++"}) == Values{{"NAME", {"e"}}, {"PAYLOAD", {"++"}}});
}

TEST_CASE("command line: arguments with brackets or dashes are kept as they are") {
    const Arguments command{"[", "-e", "/etc/a,b",        "]",   "[]",    "[a,b]", "[[x]]",
                            "",  "++", "[ -e /etc/a,b ]", "CMD", "--help"};
    Arguments line{"--name", "n", "--"};
    line.append_range(command);
    CHECK(values_of("watch", line) == Values{{"--name", {"n"}}, {"CMD", command}});
    line[1] = "[n]";
    line.insert(line.begin(), "--as-leader");
    CHECK(values_of("run", line) == Values{{"--name", {"[n]"}}, {"CMD", command}});
    CHECK(values_of("ring owners", {"[user:42]", "[]"}) == Values{{"KEY", {"[user:42]", "[]"}}});
    CHECK(values_of("members", split_at("--name [ab] --tag [k]=[v]")) ==
          Values{{"--member", {"[ab]"}}, {"--tag", {"[k]=[v]"}}});
    CHECK(values_of("explain", {"[a]"}) == Values{{"MEMBER", {"[a]"}}});
}

TEST_CASE("help: the overview lists every command and the exit codes") {
    const Usage overview = usage_of({"--help"});
    CHECK(overview.status == ExitStatus::Done);
    CHECK_THAT(overview.text, Contains("Exit codes: 0 success or yes") && Contains("\n  help "));
    const CommandTable table = all_commands();
    for (const CommandSpec& spec : table.all()) {
        CHECK_THAT(spec.parent().empty() ? overview.text : help_of(spec.parent()),
                   Contains("\n  " + std::string(spec.word()) + "  "));
    }
    CHECK_THAT(help_of("members"), Contains("\n  --status REGEX "));
    CHECK_THAT(help_of("keys rotate"), Contains("\n  --resume "));
}

TEST_CASE("help: every command has a usage line, valid examples and no parser internals") {
    const CommandTable table = all_commands();
    for (const CommandSpec& spec : table.all()) {
        const std::string name(spec.name);
        CAPTURE(name);
        const std::string help = help_of(name);
        CHECK_THAT(help, StartsWith("Usage: muster " + name + " "));
        CHECK_THAT(help, Contains("\nExamples:\n  muster " + name));
        for (const std::string& example : split_at(spec.examples, '\n')) {
            CHECK_THAT(example + " ", StartsWith(name + " "));
            const std::size_t redirection =
                std::min({example.find(" | "), example.find(" > "), example.find(" < ")});
            CHECK(accepted(split_at(example.substr(0, redirection))).command != nullptr);
        }
        for (const char* internal : {"TEXT", "UINT", ":INT", "REQUIRED", "Needs:", "Excludes:",
                                     "Env:", "Positionals:", "SUBCOMMAND", "arg0", ":{"}) {
            CHECK_THAT(help + usage_of({"--help"}).text, !Contains(internal));
        }
    }
}

TEST_CASE("help: `help COMMAND` prints the same as `COMMAND --help`") {
    const Agent agent;
    const Outcome overview = muster_at(agent, {"help"});
    CHECK(overview.status == ExitStatus::Done);
    CHECK(std::ranges::count(overview.output, '\n') < 24);
    CHECK_THAT(overview.output, Contains("\n  leader ") && Contains("\n  enrol "));
    CHECK(usage_of({"help", "--all"}).text == usage_of({"-h"}).text);
    const CommandTable table = all_commands();
    for (const CommandSpec& spec : table.all()) {
        const Usage help = usage_of(split_at("help " + std::string(spec.name)));
        CHECK(help.status == ExitStatus::Done);
        CHECK(help.text == help_of(spec.name));
    }
    CHECK_THAT(help_of("help"), StartsWith("Usage: muster help "));
    CHECK(usage_of({"help", "help"}).text == help_of("help"));
}

TEST_CASE("help: a missing command or subcommand prints the help as a usage error") {
    const Agent agent;
    for (const char* group : {"", "ring", "drain"}) {
        CAPTURE(group);
        const Outcome outcome = muster_at(agent, split_at(group));
        CHECK(outcome.status == ExitStatus::Usage);
        CHECK(outcome.output.empty());
        CHECK(outcome.errors == usage_of(split_at("help " + std::string(group))).text);
    }
}
