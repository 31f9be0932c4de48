#include "cli/commands/locks/locks.h"

#include <fmt/format.h>

#include <chrono>

#include "agent/frontends/api/protocol/locks.h"
#include "cli/commands/locks/lock_guard.h"
#include "cli/commands/locks/once.h"
#include "cli/commands/locks/retry.h"
#include "cli/commands/locks/text.h"
#include "cli/commands/wrapper.h"

namespace muster::cli {

namespace {

Flag& declare_lock_name(FlagSet& flags, std::string& name, std::string_view help) {
    return flags.argument("NAME", name, help).not_empty().check([](const std::string& text) {
        const Result<void> valid = locks::validate_name(text);
        return valid ? "" : valid.error().text;
    });
}

// Returns a check for a duration of whole seconds. `range` describes the bounds.
Check whole_seconds(Duration min, Duration max, std::string_view range) {
    return [=](const std::string& text) -> std::string {
        Duration value{};
        if (std::string error = parse_value(text, value); !error.empty())
            return error;
        if (value >= min && value <= max && value % std::chrono::seconds(1) == Duration::zero())
            return {};
        return fmt::format("expected {} in whole seconds, got '{}'", range, text);
    };
}

struct LockCommand final : Command {
    LockOptions options;

    void declare(FlagSet& flags) override {
        declare_lock_name(flags, options.name, "the lock's name, of at most 64 bytes").required();
        flags.option("--limit", "N", options.limit, "allow this many holders at once (default: 1)")
            .range(1, locks::max_limit);
        flags
            .option("--ttl", "DURATION", options.ttl,
                    "how long the lock outlasts its last renewal (default: 10s, or up to four "
                    "leader leases if that is longer)")
            .check(whole_seconds(std::chrono::milliseconds(locks::min_ttl_ms),
                                 std::chrono::milliseconds(locks::max_ttl_ms), "2s to 60s"));
        flags
            .option("--wait", "DURATION", options.wait,
                    "wait about this long for the lock (default: no limit)")
            .not_empty()
            .excludes("--no-wait");
        flags.toggle("--no-wait", options.no_wait, "exit with code 4 if the lock is busy");
        flags
            .option("--grace", "DURATION", options.grace,
                    "time from SIGTERM to SIGKILL if the lock is lost (default: 15% of the TTL)")
            .excludes("--keep");
        flags
            .option("--lost-status", "N", options.lost_status,
                    "exit code if the lock is lost (default: 4)")
            .range(0, 255);
        flags.toggle("--keep", options.keep,
                     "hold the lock until `muster unlock`, even across a reboot");
        declare_child_flags(flags, options.children, "--keep");
        flags.argument("CMD", options.command, "the command and its arguments").required();
    }
    Result<void> validate(bool /*json*/) override {
        // The cluster's default is not known yet, so reject only what no TTL allows.
        Result<void> fits = validate_lock_terms(
            options, options.ttl.value_or(std::chrono::milliseconds(locks::max_ttl_ms)));
        if (fits || options.ttl)
            return fits;
        return Error{"--grace is too long for the longest TTL, which is 60s"};
    }
    ExitStatus run(const Context& context) override { return run_under_lock(context, options); }
};

struct ListLocks final : Command {
    api::LocksRequest request;

    void declare(FlagSet& flags) override {
        declare_lock_name(flags, request.name, "the lock (default: all)");
    }
    ExitStatus run(const Context& context) override {
        const Result<api::LocksReply> reply = context.request(commands::locks, request);
        if (reply && reply->locks.empty() && (request.name == "list" || request.name == "ls"))
            context.warn("no lock is named '" + request.name + "'; use 'muster locks' to list all");
        return context.show(reply, locks_table);
    }
};

struct Unlock final : Command {
    api::LockUnkeepRequest request;
    Duration wait = default_retry_time;

    void declare(FlagSet& flags) override {
        declare_lock_name(flags, request.name, "the lock").required();
        flags
            .option("--member", "MEMBER", request.member,
                    "release this member's hold (default: this agent's)")
            .not_empty();
        flags.option("--wait", "DURATION", wait,
                     "try this long to reach the agent and the leader (default: 30s)");
    }
    ExitStatus run(const Context& context) override {
        const Result<api::LockReply> reply =
            request_until_handled(context, commands::lock_unkeep, request, wait);
        if (!reply)
            return context.fail(reply.error());
        const bool released = reply->token != 0;
        if (context.json()) {
            return context.print(api::json_object(
                [&](format::Encoder& json) { api::json_field(json, "released", released); }));
        }
        const std::string member = request.member.empty() ? "this member" : request.member;
        const std::string text = member + (released ? " no longer keeps" : " does not keep") +
                                 " lock \"" + request.name + "\"";
        return context.print(format::printable(text) + "\n");
    }
};

struct OnceCommand final : Command {
    OnceOptions options{.name = {}, .command = {}, .wait = default_retry_time};

    void declare(FlagSet& flags) override {
        declare_lock_name(flags, options.name, "the job's name, of at most 64 bytes").required();
        flags
            .option("--every", "DURATION", options.schedule.every,
                    "the length of a period, from 1m")
            .required()
            .check(whole_seconds(std::chrono::seconds(locks::min_period_s),
                                 std::chrono::seconds(locks::max_period_s), "1m to 366d"));
        flags
            .option("--time-zone", "ZONE", options.schedule.zone,
                    "align periods to this zone's clocks, such as Europe/Berlin (default: UTC)")
            .not_empty();
        flags
            .option("--offset", "DURATION", options.schedule.offset,
                    "start each period this much later (default: 0s)")
            .not_empty()
            .check(whole_seconds({}, std::chrono::seconds(locks::max_period_s), "0s to 366d"));
        flags.option("--wait", "DURATION", options.wait,
                     "try this long to reach the agent and the leader (default: 30s)");
        flags.argument("CMD", options.command, "the command and its arguments").required();
    }
    Result<void> validate(bool /*json*/) override {
        if (options.schedule.offset >= options.schedule.every)
            return Error{"--offset: must be less than --every"};
        const Result<void> known = check_time_zone(options.schedule.zone);
        if (!known)
            return Error{"--time-zone: " + known.error().text};
        return {};
    }
    ExitStatus run(const Context& context) override { return run_once(context, options); }
};

}  // namespace

void add_lock_commands(CommandTable& table) {
    constexpr Topic topic = Topic::Locks;
    table.add<LockCommand>(
        {"lock", topic, "Run a command while holding a cluster-wide lock",
         "lock db-migrate -- /usr/local/bin/migrate\n"
         "lock backup --limit 3 -- /usr/local/bin/backup\n"
         "lock upgrade --limit 2 --keep -- /usr/local/bin/upgrade",
         "Waits for the lock in the order of arrival, runs the command, and releases the lock when "
         "it exits. Drained hosts wait behind the others. The cluster needs voters, but this host "
         "need not be one. The command keeps running through a change of leader or a restart of "
         "the agent, provided that the lease is renewed in time. Otherwise it is terminated before "
         "the lease expires. $MUSTER_LOCK_TOKEN holds its fencing token.\n\n"
         "Exits with the command's exit code (126 or 127 if it cannot be started, 128+N "
         "after signal N), or with --lost-status if the lock is lost. Exits with code 4 if"
         " the lock was not acquired in time, and with code 1 after an error.\n\n"
         "The command also gets the lock's name in $MUSTER_LOCK, its slot, counted from 0,"
         " in $MUSTER_LOCK_SLOT, and the voter set's id in $MUSTER_CLUSTER.\n\n"
         "A waiter prints what it waits for to standard error, and keeps waiting while there is no "
         "agent or no leader. Even --no-wait waits up to 10s for a leader. A new leader may grant "
         "no locks for a minute, and --no-wait waits for that too. SIGTERM, SIGINT and SIGHUP end "
         "the wait with code 128+N, or are passed on once the command runs.\n\n"
         "With --keep, the lock belongs to the member, and the command is not supervised. Another "
         "--keep command on that member starts at once, even while the first still runs. --keep "
         "needs full access, which app_users and lock_users lack.\n\n"
         "--limit is from 1 to 256, --ttl is from 2 to 60 whole seconds, and --grace must be less "
         "than 70% of the TTL."});
    table.add<ListLocks>(
        {"locks", topic, "List the holders of locks, and their waiters", "locks",
         "Waiters are listed in the order of arrival. AGE is the time since the grant, or since "
         "the wait began. It is - (null in JSON) if the leader does not know it. Fails if there is "
         "no leader.\n\n"
         R"(JSON: {"locks":[{"name":"backup", "limit":1, "holders":[{"member":"n1", )"
         R"("slot":0, "token":"4294967298", "ttl_ms":10000, "kept":false, )"
         R"("age_ms":5200, "revoked":false}], )"
         R"("waiters":[{"member":"n2", "place":"4294967299", "age_ms":900}]}]})"});
    table.add<Unlock>(
        {"unlock", topic, "Release a lock that was taken with --keep",
         "unlock reboot\nunlock reboot --member web-3",
         "Also succeeds if the member keeps no such lock. To release a lock that is held "
         "without --keep, stop its `muster lock` process or use `muster revoke`.\n\n"
         R"(JSON: {"released":true}, or false if nothing was kept)"});
    table.add<OnceCommand>(
        {"once", topic, "Run a job on at most one member in each period",
         "once report --every 1h -- /usr/local/bin/report",
         "Put the same line in the crontab of several members of a cluster that has voters. The "
         "first to claim the current period runs the command. Periods start at multiples of "
         "--every since 1970-01-01 00:00 UTC, or as --time-zone and --offset shift them. A start "
         "up to 5s early counts for the coming period. Without --time-zone, the periods start an "
         "hour earlier for a job that summer time would move into the previous period, so that no "
         "day is skipped.\n\n"
         "Exits with the command's exit code on the member that runs it, and with code 0 "
         "on the others. After a failed run, a repeat on that member exits with the same code. "
         "Exits with code 1 if the period could not be claimed, for example"
         " because there is no leader.\n\n"
         "The other members print a message only on a terminal or to systemd's journal. A program "
         "whose file is missing or lacks execute permission gives code 127 or 126, and leaves the "
         "period to another member.\n\n"
         "--every is at most 366d, in whole seconds. The command gets the period's start in "
         "$MUSTER_PERIOD, in seconds since 1970. It gets the signals that are sent to muster, and "
         "is not repeated if it fails. A run that outlasts its period can overlap the next one, "
         "unless it also takes a "
         "lock."});
}

}  // namespace muster::cli
