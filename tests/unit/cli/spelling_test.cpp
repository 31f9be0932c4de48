// Each idea has one spelling in all commands, and the released spellings still work.
#include <set>

#include "cli/command_line.h"
#include "swim/base/lists.h"
#include "tests/unit/cli/agent.h"

namespace muster::cli {
namespace {

using Catch::Matchers::Contains;

// Returns the usage error, or an empty string.
std::string spelling_error(const std::vector<std::string>& arguments) {
    const auto outcome = parse_command_line(all_commands(), arguments);
    return std::holds_alternative<Usage>(outcome) ? std::get<Usage>(outcome).text : "";
}

TEST_CASE("Spelling: the help shows only the first spelling of each option") {
    // These name a command or select events, not a member.
    const std::set<std::string> other_ideas{"run --name", "watch --name", "watch --on",
                                            "init --node"};
    const CommandTable table = all_commands();
    for (const CommandSpec& spec : table.all()) {
        FlagSet flags;
        const std::unique_ptr<Command> command = spec.make != nullptr ? spec.make() : nullptr;
        if (command)
            command->declare(flags);
        for (const Flag& flag : flags.all()) {
            const std::string option = std::string(spec.name) + " " + std::string(flag.name);
            if (flag.name.empty() || flag.is_hidden || other_ideas.contains(option))
                continue;
            CAPTURE(option);
            for (const char* released : {"--name", "--node", "--filter-node", "--on", "--follow"})
                CHECK(flag.name != released);
            CHECK((flag.name == "--member" || flag.placeholder != "MEMBER" ||
                   spec.name == "ring diff"));
            CHECK((flag.name != "--tag" || flag.placeholder.starts_with("KEY=")));
        }
    }
}

TEST_CASE("Spelling: commands remove, and a noun that can be listed needs no verb") {
    const CommandTable table = all_commands();
    for (const CommandSpec& spec : table.all()) {
        CAPTURE(spec.name);
        CHECK((spec.word() != "delete" && spec.word() != "drop"));
        if (spec.word() == "list")
            CHECK(spelling_error({std::string(spec.parent())}).empty());
    }
}

TEST_CASE("Spelling: both the first and the released spellings are accepted") {
    const std::vector<std::vector<std::string>> lines{
        {"members", "--member", "a"},
        {"members", "--name", "a"},
        {"query", "q", "--member", "a", "--filter-node", "b"},
        {"wait", "--service", "s", "--member", "a", "--instance-tag", "t", "--timeout", "1s"},
        {"wait", "--service", "s", "--on", "a", "--member", "b=left", "--timeout", "1s"},
        {"service", "run", "s", "--instance-tag", "a", "--tag", "b", "--", "true"},
        {"explain", "--member", "a"},
        {"leader", "transfer", "--member", "a"},
        {"history", "--watch"},
        {"history", "--follow"},
        {"tags", "remove", "a"},
        {"tags", "delete", "a"},
        {"data", "remove", "a"},
        {"data", "delete", "a"},
        {"hooks", "remove", "a", "--all"},
        {"hooks", "drop", "a", "--all"},
        {"service", "drain", "on", "s", "--for", "1m"},
        {"service", "drain", "off", "s"},
        {"service", "drain", "s"},
        {"service", "undrain", "s"}};
    for (const std::vector<std::string>& line : lines) {
        CAPTURE(line);
        CHECK(spelling_error(line).empty());
    }
}

TEST_CASE("Spelling: other tools' commands get a hint") {
    for (const char* word : {"exec", "maint", "template", "remove", "events"})
        CHECK_THAT(spelling_error({word}), Contains("; use 'muster "));
}

TEST_CASE("Spelling: a regex is warned about where a tag must match exactly") {
    const auto warnings = [](const char* command, const char* tag) {
        return std::get<Invocation>(
                   parse_command_line(all_commands(), {command, "web", "--tag", tag}))
            .warnings.size();
    };
    CHECK(warnings("services", "role=web|db") == 1);
    CHECK(warnings("pick", "role=web.*") == 1);
    CHECK(warnings("pick", "version=1.2") == 0);
}

// Returns the warnings about a command line that must be accepted.
std::string spelling_warnings(const std::vector<std::string>& arguments) {
    const auto outcome = parse_command_line(all_commands(), arguments);
    REQUIRE(std::holds_alternative<Invocation>(outcome));
    return join(std::get<Invocation>(outcome).warnings, "\n");
}

TEST_CASE("Spelling: typographic dashes and quotes are named, and cause no new error") {
    CHECK_THAT(spelling_error({"members", "–status", "alive"}), Contains("type --status"));
    CHECK_THAT(spelling_error({"members", "--format", "“json”"}), Contains("curly quotes"));
    CHECK_THAT(spelling_warnings({"event", "deploy", "–coalesce"}), Contains("type --coalesce"));
    CHECK_THAT(spelling_warnings({"tags", "set", "role=“web”"}), Contains("curly quotes"));
    CHECK(spelling_warnings({"lock", "a", "--", "echo", "–n", "“a”"}).empty());
}

TEST_CASE("Spelling: a filter that will probably never match gets a warning") {
    CHECK_THAT(spelling_warnings({"watch", "--on", "user:deploy # note"}), Contains("comment"));
    CHECK(spelling_warnings({"watch", "--on", "user:deploy,member-*"}).empty());
    CHECK_THAT(spelling_warnings({"query", "q", "--tag", "role=web*"}), Contains("'role=web.*'"));
    CHECK(spelling_warnings({"query", "q", "--tag", "role=web.*"}).empty());
}

}  // namespace
}  // namespace muster::cli
