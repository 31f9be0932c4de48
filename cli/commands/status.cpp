#include "cli/commands/status.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "agent/platform/format/escape.h"
#include "agent/platform/format/input.h"
#include "agent/platform/format/timestamp.h"
#include "cli/table.h"
#include "swim/base/build_commit.h"
#include "swim/base/lists.h"

namespace muster::cli {

namespace {

using format::printable;

// ---- info ----

// Returns `describe(key, value)` for each entry of a section, separated by commas. Returns "none"
// if all descriptions are empty, and an empty string if the agent has no such section.
template <class Describe>
std::string section_list(const api::StatsReply& stats, std::string_view name, Describe describe) {
    const auto section = stats.sections.find(name);
    if (section == stats.sections.end())
        return {};
    std::string list;
    for (const auto& [key, value] : section->second)
        if (const std::string item = describe(key, value); !item.empty())
            append_item(list, item);
    return list.empty() ? "none" : list;
}

std::string info_members(const api::StatsReply& stats) {
    const format::TextMap counts = api::member_counts(stats);
    std::string list;
    for (const std::string_view status : {"alive", "suspect", "leaving", "left", "failed"}) {
        const auto count = counts.find(status);
        if (count != counts.end() && (count->second != "0" || status == "alive"))
            append_item(list, count->second + " " + count->first);
    }
    return list;
}

std::string info_storage(const api::StatsReply& stats) {
    const std::string state = api::stat(stats, "store", "state");
    const std::string journal = api::stat(stats, "journal", "state");
    std::string text = state == "ephemeral" ? "ephemeral (no state is kept across restarts)"
                                            : api::stat(stats, "store", "path");
    if (!state.empty() && state != "ephemeral")
        text += " (" + state + ")";
    return journal.empty() || journal == "ok" ? text : text + "; journal: " + journal;
}

// Sorts a histogram's buckets ("up_to_5_ms") by their bound and after its totals. "later" is the
// last bucket.
std::size_t bucket_rank(const Row& row) {
    return row[0] == "  later"              ? std::string::npos
           : row[0].starts_with("  up_to_") ? row[0].size()
                                            : 0;
}

struct ShowInfo final : ClientCommand {
    bool all = false;

    void declare(FlagSet& flags) override {
        flags.toggle("--all", all, "also show the detailed counters");
    }
    ExitStatus run_with(const Context& context, Client& client) override {
        // The summary is still useful if one of these further requests fails.
        const auto row = [&](const auto& command, auto text) -> std::string {
            if (!client.extended())
                return {};
            const auto reply = client.call(command);
            return reply ? text(*reply) : "unknown: " + reply.error().text;
        };
        return context.show(client.call(commands::stats), [&](const api::StatsReply& stats) {
            const std::string leader = row(commands::leader, info_leader);
            return info_summary(stats, leader, row(commands::hooks, info_hooks)) +
                   (all ? info_sections(stats) : "");
        });
    }
};

// ---- monitor ----

std::string lost_records_text(std::uint64_t count) {
    return std::to_string(count) + " log records were lost: they came faster than they were read";
}

// Returns a higher number for a more severe level. The agent says "error" where Serf says "err".
std::size_t severity(std::string_view level) {
    constexpr std::array<std::string_view, 4> below_error{"trace", "debug", "info", "warn"};
    return static_cast<std::size_t>(std::ranges::find(below_error, level) - below_error.begin());
}

// Unlike Serf, musterd sends only the lines that it also writes to its log.
void warn_of_hidden_lines(const Context& context, Client& client, const std::string& level) {
    const Result<api::ConfigReply> config =
        client.extended() ? client.call(commands::config) : api::ConfigReply();
    if (!config)
        return;
    for (const api::ConfigEntry& entry : config->entries) {
        if (entry.key == "log_level" && severity(entry.value) > severity(level)) {
            context.warn(
                fmt::format("warning: the agent's log_level is {}, which hides the lines below "
                            "that level (set log_level = \"{}\", and run `muster reload`)",
                            printable(entry.value), level));
        }
    }
}

struct MonitorLog final : ClientCommand {
    std::string level = "info";

    void declare(FlagSet& flags) override {
        flags
            .option(
                "--log-level", "trace|debug|info|warn|error", level,
                "show this level and above, if the agent's `log_level` includes it (default: info)")
            .assign = [this](const std::string& text) -> std::string {
            level = format::keyword(text);
            if (level == "warning")
                level = "warn";
            for (const char* known : {"trace", "debug", "info", "warn", "err", "error"})
                if (level == known)
                    return {};
            return "expected trace, debug, info, warn or error, got '" + text + "'";
        };
    }
    ExitStatus run_with(const Context& context, Client& client) override {
        if (level == "error")
            level = "err";  // Serf's name for it
        warn_of_hidden_lines(context, client, level);
        if (const auto monitor = client.subscribe(commands::monitor, {.level = level}); !monitor)
            return context.fail(monitor.error());
        for (;;) {
            const Result<std::optional<api::Value>> record = client.next_record(std::nullopt);
            if (!record)
                return context.fail(record.error());
            const Result<api::LogLine> line = api::decode<api::LogLine>(**record, "log record");
            if (!line)
                return context.fail(line.error());
            if (context.print((context.json() ? log_json : log_text)(*line)) != ExitStatus::Done)
                return ExitStatus::Error;
        }
    }
};

// ---- reload, config and version ----

std::string reload_text(const api::ReloadReply& reply) {
    std::string text = reply.changed.empty() ? "no changes applied\n" : "";
    for (const std::string& each : reply.changed)
        text += "applied: " + printable(each) + "\n";
    for (const std::string& each : reply.needs_restart)
        text += "needs a restart: " + printable(each) + "\n";
    return text;
}

struct ReloadConfig final : Command {
    ExitStatus run(const Context& context) override {
        const Result<api::ReloadReply> reply = context.request(commands::reload);
        if (reply)
            for (const std::string& warning : reply->warnings)
                context.warn("warning: " + warning);
        return context.show(reply, reload_text);
    }
};

struct ShowConfig final : Command {
    ExitStatus run(const Context& context) override {
        const Result<api::ConfigReply> reply = context.request(commands::config);
        if (!reply)
            return context.fail(reply.error());
        if (context.json())
            return context.print(api::to_json_lines(reply->entries));
        std::vector<Row> rows{{"KEY", "VALUE", "SOURCE"}};
        for (const api::ConfigEntry& entry : reply->entries) {
            // "profile" marks all unset [swim] keys, also those that the profile does not change.
            const std::string source = entry.source == "profile"
                                           ? "default for profile " + entry.where
                                       : entry.where.empty() ? entry.source
                                                             : entry.where;
            rows.push_back({printable(entry.key),
                            entry.value.empty() ? "-" : printable(entry.value), printable(source)});
            if (!entry.at_run_time.empty())
                rows.back().back() += " (" + printable(entry.at_run_time) + " at run time)";
        }
        return context.print(render_table(rows));
    }
};

struct ShowVersion final : Command {
    ExitStatus run(const Context& context) override {
        const std::string commit = build_commit();
        if (context.json()) {
            return context.print("{\"version\":\"" MUSTER_VERSION "\",\"commit\":" +
                                 (commit.empty() ? "null" : '"' + commit + '"') + "}\n");
        }
        // Scripts take all of standard output as "muster VERSION".
        const ExitStatus status = context.print("muster " MUSTER_VERSION "\n");
        if (status == ExitStatus::Done && !commit.empty())
            context.terminal().err("commit " + commit + "\n");
        return status;
    }
};

}  // namespace

void add_status_commands(CommandTable& table) {
    table.add<ShowInfo>(
        {"info", Topic::Diagnostics, "Show this agent's status and warnings", "info",
         "The JSON output always has every counter.\n\n"
         R"(JSON: {"node":"n1", "version":"...", "index":41, "members": {"alive":3, ...}, )"
         R"("rejected": {"decrypt":0, ...}, "health":0, "warnings":[], ...})"});
    table.add<MonitorLog>({"monitor", Topic::Diagnostics, "Stream the agent's log", "monitor",
                           R"(JSON: {"time":"...", "level":"err", "text":"..."})"});
    table.add<ReloadConfig>(
        {"reload", Topic::Agent, "Reload the agent's configuration", "reload",
         "Lists the changes that were applied and those that need a restart. If the "
         "configuration is invalid, the agent keeps its current one.\n\n"
         R"(JSON: {"changed":["..."], "needs_restart":[]})"});
    table.add<ShowConfig>(
        {"config", Topic::Agent, "Show the loaded configuration and each value's source", "config",
         "The source is default, profile, file, environment or flag. Secrets are "
         "hidden, and only full access sees the arguments of commands. A "
         "reloaded value that needs a restart is not shown. A tag that `muster tags` has changed "
         "or removed is marked, in JSON with the key at_run_time.\n\n"
         R"(JSON: {"key":"bind", "value":"0.0.0.0:7946", "source":"file", )"
         R"("where":"/etc/muster/musterd.toml:3"})"});
    table.add<ShowVersion>(
        {"version", Topic::Agent, "Print the version of this program", "version",
         "If it was built from a git checkout, the commit goes to standard error. An "
         "unknown commit is null in the JSON.\n\n"
         R"(JSON: {"version":"...", "commit":"..."})"});
}

std::string info_leader(const api::LeaderReply& reply) {
    if (!reply.leader)
        return reply.reason.empty() ? "none" : "none: " + reply.reason;
    if (reply.mode != api::LeaderMode::Quorum)
        return *reply.leader + " (unfenced)";
    return fmt::format("{} (term {}, {} of {} voters reachable)", *reply.leader,
                       reply.term.value_or(0), reply.reachable, reply.voters.size());
}

std::string info_hooks(const api::HooksReply& reply) {
    std::uint64_t waiting = 0;
    std::uint64_t dead = 0;
    for (const api::HookInfo& hook : reply.hooks) {
        waiting += hook.waiting;
        dead += hook.dead;
    }
    if (reply.hooks.empty())
        return "none";
    return fmt::format("{} configured, {} pending, {}", reply.hooks.size(),
                       pluralize(waiting, "event", "events"),
                       pluralize(dead, "dead letter", "dead letters"));
}

std::string info_summary(const api::StatsReply& stats, const std::string& leader,
                         const std::string& hooks) {
    std::vector<Row> rows;
    const auto add = [&](const char* label, const std::string& value) {
        if (!value.empty())
            rows.push_back({label, printable(value)});
    };
    const auto value = [&](const char* section, const char* key) {
        return api::stat(stats, section, key);
    };
    const bool is_serf = !stats.index;
    const std::string version = value("runtime", "version");  // Serf reports only Go's version
    const std::string encrypted = value("serf", "encrypted");
    const std::string health = value("serf", "health_score");
    add("node", value("agent", "name") + (value("life", "drained") == "true" ? " (drained)" : ""));
    add("version", is_serf ? "Serf agent (" + version + ")" : version);
    add("commit", value("agent", "commit"));
    add("address", value("address", "advertise"));
    add("uptime", value("agent", "uptime"));
    add("members", info_members(stats));
    add("leader", leader);
    add("rings", section_list(stats, "ring_members", [](const Bytes& ring, const Bytes& count) {
            return ring + " (" + count + (count == "1" ? " member)" : " members)");
        }));
    add("encryption", encrypted.empty() ? "" : encrypted == "true" ? "on" : "off");
    add("storage", info_storage(stats));
    add("hooks", hooks);
    add("health score", health.empty() ? "" : health + " (0 is best)");
    add("rejected packets",
        section_list(stats, "rejected", [](const Bytes& reason, const Bytes& count) {
            return count == "0" ? "" : reason + ": " + count;
        }));
    std::string warnings;
    for (const Bytes& warning : stats.warnings.value_or(std::vector<Bytes>()))
        warnings += "warning: " + printable(warning) + "\n";
    return render_table(rows) + (warnings.empty() ? "" : "\n") + warnings;
}

std::string info_sections(const api::StatsReply& stats) {
    std::string text;
    for (const auto& [name, values] : stats.sections) {
        // The two long sections are left to the JSON and the metrics.
        if (values.empty() || name == "messages" || name == "round_trips")
            continue;
        std::vector<Row> rows;
        for (const auto& [key, value] : values)
            rows.push_back({"  " + printable(key), printable(value)});
        if (name != "tags") {
            std::ranges::stable_sort(
                rows, [](const Row& a, const Row& b) { return bucket_rank(a) < bucket_rank(b); });
        }
        text += "\n" + printable(name) + ":\n" + render_table(rows);
    }
    return text;
}

std::string log_text(const api::LogLine& record) {
    if (record.lost)
        return "(" + lost_records_text(*record.lost) + ")\n";
    return (record.wall_ns ? format::to_rfc3339(*record.wall_ns) + " " : "") +
           (record.level ? printable(*record.level) + " " : "") + printable(record.text) + "\n";
}

std::string log_json(const api::LogLine& record) {
    std::optional<Bytes> level = record.level;
    Bytes text = record.lost ? lost_records_text(*record.lost) : record.text;
    // Serf logs "2006/01/02 15:04:05 [LEVEL] text". Its time has no zone, so it is dropped.
    constexpr std::size_t time_size = 20;
    const std::size_t close = text.find("] ");
    if (!level && !record.lost && text.size() > time_size && text[time_size] == '[' &&
        close != Bytes::npos) {
        level = format::keyword(text.substr(time_size + 1, close - time_size - 1));
        text.erase(0, close + 2);
    }
    return api::json_object([&](format::JsonEncoder& json) {
        api::json_field(json, "time", record.wall_ns, api::Field::Timestamp);
        api::json_field(json, "level", level);
        api::json_field(json, "text", text);
        if (record.lost)
            api::json_field(json, "lost", *record.lost);
    });
}

}  // namespace muster::cli
