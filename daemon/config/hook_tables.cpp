#include "daemon/config/hook_tables.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "agent/features/hooks/filter.h"
#include "agent/features/hooks/name.h"
#include "agent/platform/format/duration.h"
#include "agent/platform/format/escape.h"
#include "daemon/config/event_handler.h"
#include "daemon/config/table_reader.h"
#include "swim/base/lists.h"

namespace muster {

namespace {

using history::Kind;
using hooks::Json;
using hooks::Spec;

bool matches_any(const hooks::EventSet& on, bool (*predicate)(Kind)) {
    for (auto kind = static_cast<unsigned>(Kind::Start);
         kind <= static_cast<unsigned>(history::last_kind); ++kind) {
        if (predicate(static_cast<Kind>(kind)) && on.contains(static_cast<Kind>(kind), {}))
            return true;
    }
    return false;
}

bool has_member_tags(Kind kind) {
    return history::is_member_event(kind) || history::is_service_event(kind);
}

bool has_member(Kind kind) {
    return has_member_tags(kind) || kind == Kind::Conflict || kind == Kind::ServiceTags;
}

// Parses one [[hook]] table.
class HookTableReader : public TableReader {
public:
    explicit HookTableReader(const ConfigTable& table)
        : TableReader(table, "hook"), file_(table.origin.file) {
        if (const Values* const name = find("name"))
            spec_.name = name->front();
    }

    // Returns the hook, or nullopt if the table has errors. append_errors() returns them.
    std::optional<Spec> read() {
        read_name();
        read_events();
        read_command();
        read_user();
        read_filters();
        read_numbers();
        read_durations();
        read_process_options();
        if (!has_errors())
            check();
        if (!has_errors())
            return spec_;
        return std::nullopt;
    }

    void check(election::Mode mode) {
        const bool needs_voters = spec_.only == Spec::Only::Quorum;
        const bool is_unavailable =
            mode == election::Mode::Off || (mode == election::Mode::View && needs_voters);
        if (is_unavailable && (needs_voters || spec_.only == Spec::Only::Leader)) {
            fail("only",
                 fmt::format(
                     "the hook would never run, because there is no {} with election.mode = \"{}\"",
                     needs_voters ? "quorum" : "leader",
                     mode == election::Mode::Off ? "off" : "view"));
        }
    }

private:
    void read_name() {
        const std::string& name = spec_.name;
        if (find("name") == nullptr) {
            fail("name", "is required");
        } else if (!hooks::is_valid_name(name)) {
            fail("name",
                 "must be 1 to " + std::to_string(hooks::max_name_size) +
                     " ASCII letters, digits, '-', '_' or '.', and must not start with '-' or '.'");
        } else if (name.starts_with(event_handler_prefix)) {
            fail("name", "the prefix '" + std::string(event_handler_prefix) +
                             "' is reserved for event_handler");
        }
    }

    void read_events() {
        const Values* const on = find("on");
        if (on == nullptr)
            return fail("on", "is required (for example, on = \"member-join, member-failed\")");
        const Result<hooks::EventSet> events = hooks::EventSet::parse(*on);
        if (!events)
            return fail("on", events.error().text);
        spec_.on = *events;
        spec_.on_text = join(*on, ",");
    }

    void read_command() {
        const Values* const run = find("run");
        const Values* const shell = find("shell");
        if (run != nullptr && shell != nullptr)
            return fail("shell", "cannot be combined with run");
        if (run == nullptr && shell == nullptr) {
            return fail("run",
                        "a command is required (run = [\"PROGRAM\", \"ARGUMENT\"], or shell = "
                        "\"COMMAND\")");
        }
        const char* const key = run != nullptr ? "run" : "shell";
        spec_.shell = shell != nullptr;
        spec_.arguments = spec_.shell ? Values{"/bin/sh", "-c", shell->front()} : *run;
        const std::string_view first = spec_.shell    ? BytesView(shell->front())
                                       : run->empty() ? BytesView()
                                                      : BytesView(run->front());
        if (first.find_first_not_of(" \t\n") == std::string_view::npos)
            return fail(key, "the command is empty");
        if (std::ranges::any_of(spec_.arguments, has_nul))
            fail(key, "the command contains a NUL byte");
    }

    void read_user() {
        constexpr std::size_t max_user_size = 255;
        const Values* const user = find("user");
        if (user == nullptr)
            return;
        spec_.user = format::trim(user->front());
        spec_.file = file_;
        if (spec_.user.empty() || spec_.user.size() > max_user_size || has_nul(spec_.user))
            fail("user", "must be a user's name or uid, of 1 to 255 bytes");
    }

    void read_filters() {
        if (const Values* const member = find("member"))
            spec_.member = member->front();
        spec_.tags = pairs("tags", "{ role = \"web|db\" }");
        read_choice("whose", spec_.whose,
                    {{"anybody", Spec::Whose::Anybody},
                     {"self", Spec::Whose::Self},
                     {"others", Spec::Whose::Others}});
        read_choice("only", spec_.only,
                    {{"always", Spec::Only::Always},
                     {"leader", Spec::Only::Leader},
                     {"quorum", Spec::Only::Quorum},
                     {"majority", Spec::Only::Majority}});
        if (const auto filter = hooks::Filter::compile(spec_, {}); !filter) {
            const std::string& text = filter.error().text;
            const std::size_t colon = text.find(": ");
            fail(text.substr(0, colon), text.substr(colon + 2));
        }
    }

    void read_numbers() {
        read_number("retries", spec_.retries, 0, hooks::max_retries);
        read_number("concurrency", spec_.concurrency, 1, hooks::max_concurrency);
        read_number("queue", spec_.queue, 1, hooks::max_queue);
    }

    void read_durations() {
        read_duration("timeout", spec_.timeout, std::chrono::milliseconds(1), hooks::max_timeout);
        read_duration("batch", spec_.batch, Duration::zero(), hooks::max_event_delay);
        read_duration("debounce", spec_.debounce, Duration::zero(), hooks::max_event_delay);
    }

    void read_process_options() {
        read_choice("json", spec_.json, {{"stdin", Json::Stdin}, {"fd3", Json::Fd3}});
        read_choice("share_error_output", spec_.share_error_output,
                    {{"true", true}, {"false", false}});
        spec_.environment = read_environment();
        const Values* const directory = find("directory");
        if (directory == nullptr)
            return;
        spec_.directory = directory->front();
        if (!spec_.directory.starts_with('/') || has_nul(spec_.directory)) {
            fail("directory",
                 "must be an absolute path, got '" + format::printable(spec_.directory) + "'");
        }
    }

    // Rejects combinations of keys that conflict or would have no effect.
    void check() {
        const hooks::EventSet& on = spec_.on;
        if (on.has_queries()) {
            for (const auto& [key, is_used] :
                 {std::pair("batch", spec_.batch > Duration::zero()),
                  std::pair("debounce", spec_.debounce > Duration::zero()),
                  std::pair("json", spec_.json != Json::None)}) {
                if (is_used) {
                    fail(key,
                         "cannot be used with queries (remove it, or list only other events in "
                         "'on')");
                }
            }
        }
        if (!matches_any(on, has_member)) {
            for (const auto& [key, is_used] :
                 {std::pair("member", !spec_.member.empty()),
                  std::pair("whose", spec_.whose != Spec::Whose::Anybody)}) {
                if (is_used)
                    fail(key, no_member_events_error);
            }
        }
        if (!spec_.tags.empty() && !matches_any(on, has_member_tags))
            fail("tags", no_member_events_error);
        if (!matches_any(on, has_member_tags)) {
            if (spec_.debounce > Duration::zero())
                fail("debounce", no_member_events_error);
        } else if (!on.has_queries() && spec_.batch > Duration::zero() &&
                   spec_.debounce > Duration::zero()) {
            fail("debounce", "cannot be combined with batch");
        }
        check_pauses();
    }

    void check_pauses() {
        if (spec_.only != Spec::Only::Leader)
            return;
        for (const auto& [key, pause] :
             {std::pair("batch", spec_.batch), std::pair("debounce", spec_.debounce)}) {
            if (pause >= hooks::max_wait_for_leader) {
                fail(key, fmt::format("must be less than {} with only = \"leader\", got {}",
                                      format::duration_to_string(hooks::max_wait_for_leader),
                                      format::duration_to_string(pause)));
            }
        }
    }

    static constexpr char no_member_events_error[] =
        "applies only to member events, and 'on' lists none";

    std::string file_;
    Spec spec_;
};

}  // namespace

const std::vector<Option>& hook_options() {
    using enum ValueKind;
    static const std::vector<Option> options{
        {"hook",
         "name",
         {Text},
         "Required and unique: 1 to 64 letters, digits, hyphens, underscores or dots, not starting "
         "with a hyphen, a dot or `event-handler-`. Pending deliveries are stored under the name, "
         "so renaming a hook creates a new one."},
        {"hook", "on", {Words}, "Required: the events, as a list or a comma-separated string."},
        {"hook",
         "run",
         {Command},
         "The program and its arguments as a list, run without a shell. A program without "
         "arguments may be one string. Exactly one of `run` and `shell` is required."},
        {"hook", "shell", {Text}, "A command for `/bin/sh -c`."},
        {"hook",
         "user",
         {Text},
         "Run the command as this user, given by name or uid, and outside the agent's sandbox. "
         "Only "
         "root may be able to change the file that defines the hook. It needs musterd.service, or "
         "an agent that runs as root. See muster-hooks(7)."},
        {"hook",
         "member",
         {Text},
         "A regular expression for the member's name, ignored if empty. It applies to member "
         "events, service events and `conflict`, so `on` must include one of them. Other events "
         "pass."},
        {"hook",
         "tags",
         {Pairs},
         "A table of up to 16 regular expressions for the member's tags. A missing tag counts as "
         "empty. A change also matches if the member was live and its previous tags match. A "
         "service event has the tags from while its instance was healthy. `on` must include a "
         "member event, `service-up` or `service-down`, and other events pass."},
        {"hook",
         "whose",
         {Text},
         "Which members' events to accept: `anybody`, `self` or `others`. It applies to the same "
         "events as `member`. Default: `anybody`."},
        {"hook",
         "only",
         {Text},
         "Where the hook runs. With `always`, it runs on every agent that has it. With `leader`, "
         "it normally runs only on the leader; see hooks.md. With `quorum` or `majority`, it "
         "runs only on the large side of a split, and not for a failure that the agent saw from "
         "the small side. A doubtful failure waits, normally for up to 10 s and at most for about "
         "a "
         "minute, and is skipped if the member returns. "
         "`quorum` counts the voters, and `majority` the members. `leader` is "
         "rejected with the election mode `off`, or with a `batch` or `debounce` of a minute or "
         "more. `quorum` is rejected with the modes `view` and `off`. Default: `always`."},
        {"hook",
         "timeout",
         {Time},
         "Time after which the command is stopped and counts as failed, 1ms to 24h. Default: "
         "`60s`."},
        {"hook", "retries", {Number}, "Retries after a failed attempt, 0 to 100. Default: `5`."},
        {"hook",
         "concurrency",
         {Number},
         "The most calls that run at once for events other than queries, 1 to 64. A member's "
         "`member-*` events run in order. Default: `1`."},
        {"hook", "queue", {Number}, "Limit on pending events, 1 to 1000000. Default: `10000`."},
        {"hook",
         "batch",
         {Time},
         "Group the member events and user events that arrive within this time of the first, at "
         "most 1h. Each call gets up to 200 events of one type, such as `user`, and each member's "
         "events stay in order. By default, each event gets its own call. Not allowed with "
         "`debounce` or queries."},
        {"hook",
         "debounce",
         {Time},
         "Merge a member's `member-*` events into one, delivered once it has had none for this "
         "long, at most 1h. Only the events in `on` count, so list `member-join` too if a return "
         "should cancel a failure. In a hook without member events, it applies to "
         "`service-up` and `service-down`, whose bursts then run as batches. "
         "`on` must include one of these events, and no query. Default: `0s`."},
        {"hook",
         "json",
         {Text},
         "Also pass events as JSON lines on descriptor 3 with `fd3`, or replace Serf's input "
         "format with `stdin`. Not allowed with queries."},
        {"hook",
         "environment",
         {.kind = Pairs, .is_secret = true},
         "A table of extra environment variables. Names must not start with `SERF_` or `MUSTER_`."},
        {"hook",
         "directory",
         {Text},
         "The working directory, as an absolute path. Defaults to the agent's, or to `/` with "
         "`user`."},
        {"hook",
         "share_error_output",
         {Switch},
         "If the hook fails, show the end of its output to other members, in the outcome of a "
         "query and, while it is retried, in `muster doctor`. Any member can ask, so the output "
         "must not contain secrets. Default: `false`."},
    };
    return options;
}

std::vector<hooks::Spec> parse_hook_tables(const std::vector<ConfigTable>& tables,
                                           election::Mode mode, std::vector<std::string>& errors) {
    std::vector<Spec> specs;
    std::vector<const ConfigTable*> accepted;
    for (const ConfigTable& table : tables) {
        HookTableReader reader(table);
        const std::optional<Spec> spec = reader.read();
        if (spec) {
            reader.check(mode);
            const auto other = std::ranges::find_if(
                specs, [&](const Spec& each) { return each.name == spec->name; });
            if (other != specs.end()) {
                const ConfigTable& first =
                    *accepted[static_cast<std::size_t>(other - specs.begin())];
                reader.fail("name", "duplicate name (first defined at " +
                                        first.origin.relative_to(table.origin) + ")");
            }
            specs.push_back(*spec);
            accepted.push_back(&table);
        }
        reader.append_errors(errors);
    }
    if (specs.size() > hooks::max_hooks) {
        const Origin& origin = accepted[hooks::max_hooks]->origin;
        errors.push_back(fmt::format("{}:{}: at most {} hooks are allowed, got {}", origin.file,
                                     origin.line, hooks::max_hooks, specs.size()));
    }
    return specs;
}

}  // namespace muster
