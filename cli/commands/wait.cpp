#include "cli/commands/wait.h"

#include <fmt/format.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "agent/frontends/api/client/reconnecting_client.h"
#include "agent/frontends/api/protocol/ring.h"
#include "agent/platform/format/duration.h"
#include "agent/platform/format/input.h"
#include "agent/platform/format/suggest.h"
#include "cli/commands/leader.h"
#include "cli/commands/services/errors.h"
#include "cli/member_patterns.h"
#include "cli/table.h"
#include "swim/base/lists.h"

namespace muster::cli {

namespace {

// No event announces that an agent has started or joined, that the rings agree, that a leader is
// lost, or that a member is leaving or has stopped leaving.
constexpr auto wait_poll_interval = std::chrono::milliseconds(500);
// How long the check at the deadline may take.
constexpr auto last_check_timeout = std::chrono::seconds(1);

// Returns why the agents do not agree on the ring, or an empty string if they do.
Result<std::string> ring_disagreement(Client& client, const Bytes& ring,
                                      Clock::time_point deadline) {
    const Duration timeout =
        std::clamp<Duration>(deadline - Clock::now(), wait_poll_interval, std::chrono::seconds(2));
    const auto status = client.call(commands::ring_status, {.ring = ring, .timeout = timeout});
    if (!status)
        return status.error();
    if (!status->differ.empty())
        return format::printable(status->differ.front().name) + " uses a different ring";
    if (!status->silent.empty())
        return "no ring status from " + name_list(status->silent);
    return std::string(status->pending ? "a ring change is pending" : "");
}

// A reserve gets traffic for lack of anything better, which does not show that it works. It counts
// only on a member that is held out, because that member still reports its checks.
Result<void> discount_reserves(Client& client, std::vector<api::InstanceInfo>& instances) {
    const auto is_used_reserve = [](const auto& each) { return each.healthy && each.reserve; };
    if (std::ranges::none_of(instances, is_used_reserve))
        return {};
    const auto list = client.call(commands::members, {});
    if (!list)
        return list.error();
    for (api::InstanceInfo& instance : instances) {
        const auto is_its_held_out_member = [&](const api::MemberInfo& member) {
            return member.name == instance.member && member.held_until_ns;
        };
        if (is_used_reserve(instance) &&
            std::ranges::none_of(list->members, is_its_held_out_member)) {
            instance.healthy = false;
            instance.reason.text = "only a reserve";
        }
    }
    return {};
}

// Returns why the service does not meet the condition, or an empty string if it does.
Result<std::string> missing_instances(Client& client, const ServiceCondition& condition) {
    auto list = client.call(commands::services, {.name = condition.name.service,
                                                 .instance_tags = condition.instance_tags});
    if (list) {
        if (auto result = discount_reserves(client, list->instances); !result)
            return result.error();
        return condition.unmet(*list);
    }
    if (list.error().code == ErrorCode::NotJoined)
        return std::string("the agent has not joined yet");
    return list.error();
}

// Returns true if the agent's member list may differ from `list`. It asks only for the index,
// because a large list is expensive to decode. A Serf agent has no index.
Result<bool> is_outdated(Client& client, const api::MembersReply& list) {
    if (!list.index)
        return true;
    const Result<api::MembersReply> empty = client.members({.status = "none"});
    if (!empty)
        return empty.error();
    return empty->index != list.index;
}

struct WaitForCluster final : Command {
    WaitConditions conditions;
    std::vector<std::string> member_flags;
    ServiceCondition service;
    bool ring_agreed = false;
    Bytes ring;
    Duration timeout{};
    std::string missing;  // the result of the last complete check

    void declare(FlagSet& flags) override {
        flags.option("--members", "N", conditions.members, "at least N members are alive")
            .check(format::whole_number_error);
        flags.option(
            "--member", "MEMBER[=STATUS]", member_flags,
            "this member is alive, suspect, leaving, left, failed or none (unknown); "
            "repeatable. Without a status, it is alive or, with --service, has the instances");
        flags
            .option("--service", "NAME[.ID]", service.name.service,
                    "the service has a healthy instance")
            .assign = [this](const std::string& text) -> std::string {
            const Result<cluster::InstanceName> name = cluster::InstanceName::parse(text);
            if (!name)
                return name.error().text;
            service.name = *name;
            return {};
        };
        flags.option("--count", "N", service.count, "require N healthy instances (default: 1)")
            .range(1, api::max_picks)
            .needs("--service");
        flags.option("--on", "MEMBER", service.member, "count only this member's instances")
            .not_empty()
            .needs("--service")
            .is_hidden = true;
        flags
            .option("--instance-tag", "TAG", service.instance_tags,
                    "count only instances with this tag; repeatable")
            .not_empty()
            .needs("--service");
        flags.toggle(
            "--leader", conditions.leader,
            "this agent names a leader, possibly itself; add --voters to require an elected one");
        flags
            .option("--voters", "N", conditions.voters,
                    "there are at least N voters, and all are reachable")
            .check(format::whole_number_error);
        flags.toggle("--ring-agreed", ring_agreed,
                     "all live agents use the same ring, and no change is pending");
        flags
            .option("--ring", "NAME", ring,
                    "the ring for --ring-agreed (default: the ring named default)")
            .needs("--ring-agreed");
        flags.option("--timeout", "DURATION", timeout, "give up after this long").required();
    }

    Result<void> validate(bool /*json*/) override {
        for (const std::string& text : member_flags) {
            const std::size_t equals = text.rfind('=');  // a name may contain '='
            if (equals == std::string::npos && !text.empty()) {
                if (!needs_service())
                    conditions.statuses.emplace_back(text, "alive");
                else if (!std::exchange(service.member, text).empty())
                    return Error{"--member: only one member can limit --service"};
                continue;
            }
            const std::string status = format::keyword(text.substr(equals + 1));
            if (equals == 0 || equals == std::string::npos || !is_member_status(status)) {
                return Error{
                    "--member: expected NAME=STATUS with the status alive, suspect, leaving, "
                    "left, failed or none, got '" +
                    text + "'"};
            }
            conditions.statuses.emplace_back(text.substr(0, equals), status);
        }
        if (conditions.members || !member_flags.empty() || needs_service() || needs_election() ||
            ring_agreed) {
            return {};
        }
        return Error{
            "a condition is required: --members, --member, --service, --leader, --voters or "
            "--ring-agreed"};
    }

    bool needs_service() const { return !service.name.service.empty(); }
    bool needs_election() const { return conditions.leader || conditions.voters; }

    // Checks the conditions until they hold, and for the last time at the deadline.
    Result<void> wait_until(Client& client, Clock::time_point deadline) {
        if (auto result = require_musterd(client); !result && (ring_agreed || needs_service()))
            return result;
        // Subscribe before the first check, so that no change is missed in between.
        if (const auto stream = subscribe_to_changes(client); !stream)
            return stream.error();
        bool is_last = Clock::now() >= deadline;
        Result<api::MembersReply> list = client.members();
        for (;;) {
            if (!list)
                return list.error();
            const Result<api::LeaderReply> election =
                needs_election() ? client.call(commands::leader) : api::LeaderReply{};
            if (!election)
                return election.error();
            Result<std::string> unmet = conditions.unmet(*list, *election);
            const Result<std::string> instances =
                needs_service() ? missing_instances(client, service) : std::string();
            if (!instances)
                return instances.error();
            *unmet += (unmet->empty() || instances->empty() ? "" : "; ") + *instances;
            if (ring_agreed && unmet->empty())
                unmet = ring_disagreement(client, ring, deadline);
            if (!unmet)
                return unmet.error();
            missing = *unmet;
            if (missing.empty() || is_last)
                return {};
            const Clock::time_point next = Clock::now() + wait_poll_interval;
            Result<bool> changed = wait_for_change(client, std::min(next, deadline));
            is_last = Clock::now() >= deadline;
            if (changed && !*changed)
                changed = is_outdated(client, *list);
            if (!changed)
                return changed.error();
            if (*changed)
                list = client.members();
        }
    }

    ExitStatus run(const Context& context) override {
        const Clock::time_point start = Clock::now();
        const Clock::time_point deadline =
            start + std::min<Duration>(timeout, std::chrono::hours(24 * 365));
        api::ReconnectingClient link(context.target(), {wait_poll_interval});
        Result<void> result;
        // Retry while nothing listens, because the agent may be starting.
        do {
            std::this_thread::sleep_until(std::min(link.retry_at(), deadline));
            result = link.request([&](Client& client) { return wait_until(client, deadline); },
                                  deadline + last_check_timeout);
        } while (!result && result.error().code == ErrorCode::NoAgent && Clock::now() < deadline);
        if (!result) {
            // An agent that is absent or hangs until the deadline is a timeout, not an error.
            if (result.error().code != ErrorCode::NoAgent &&
                (result.error().code != ErrorCode::AgentSilent || Clock::now() < deadline)) {
                return context.fail(result.error());
            }
            missing = missing.empty() ? result.error().text : missing;
        }
        return context.print(
            (context.json() ? wait_json : wait_text)(Clock::now() - start, missing),
            missing.empty() ? ExitStatus::Done : ExitStatus::NotReached);
    }
};

}  // namespace

std::string WaitConditions::unmet(const api::MembersReply& list,
                                  const api::LeaderReply& election) const {
    std::string text;
    const auto add = [&](const std::string& part) { append_item(text, part, "; "); };
    const auto alive = static_cast<std::uint64_t>(
        std::ranges::count(list.members, api::MemberStatus::Alive, &api::MemberInfo::status));
    if (alive < members.value_or(0))
        add(fmt::format("{} of {} members are alive", alive, *members));
    for (const auto& [name, expected] : statuses) {
        api::Keyword<api::MemberStatus> status = api::MemberStatus::None;
        for (const api::MemberInfo& member : list.members)
            status = member.name == name ? member.shown_status() : status;
        if (status.text != expected) {
            add(fmt::format(
                "{} is {}, not {}", format::printable(name),
                status == api::MemberStatus::None ? "unknown" : format::printable(status.text),
                expected));
        }
    }
    if (leader && !election.leader)
        add("no leader: " + election.reason);
    if (election.voters.size() < voters.value_or(0))
        add(fmt::format("there are {} of {} voters", election.voters.size(), *voters));
    for (const api::LeaderReply::Voter& voter : election.voters)
        if (voters && !is_reachable(voter, list))
            add("voter " + format::printable(voter.name) + " is not reachable");
    return text;
}

std::string ServiceCondition::unmet(const api::ServicesReply& list) const {
    std::uint64_t healthy = 0;
    std::string example;
    for (const api::InstanceInfo& instance : list.instances) {
        if ((!name.id.empty() && instance.id != name.id) ||
            (!member.empty() && instance.member != member)) {
            continue;
        }
        if (instance.healthy) {
            ++healthy;
        } else if (example.empty()) {
            example = " (" + format::printable(instance.member) + ": " +
                      format::printable(instance.reason.text) + ")";
        }
    }
    if (healthy >= count)
        return {};
    return name.to_string() + " has " + std::to_string(healthy) + " of " + std::to_string(count) +
           " healthy instances" + (member.empty() ? "" : " on " + format::printable(member)) +
           example;
}

std::string wait_text(Duration elapsed, const std::string& missing) {
    const std::string time =
        format::duration_to_string(std::chrono::floor<std::chrono::milliseconds>(elapsed));
    return (missing.empty() ? "reached after " + time
                            : fmt::format("timed out after {}: {}", time, missing)) +
           "\n";
}

std::string wait_json(Duration elapsed, const std::string& missing) {
    return api::json_object([&](format::JsonEncoder& json) {
        json.boolean_field("reached", missing.empty());
        api::json_field(json, "after_ms", elapsed, api::Field::WholeMillis);
        if (!missing.empty())
            json.text_field("missing", missing);
    });
}

void add_wait_command(CommandTable& table) {
    table.add<WaitForCluster>(
        {"wait", Topic::Members, "Wait until the cluster meets the given conditions",
         "wait --members 3 --leader --timeout 30s\nwait --member web-3=left --timeout 1m\n"
         "wait --service web --member web-3 --timeout 1m",
         "All conditions must hold at once. If no agent is running yet, the command waits "
         "for it. Exits with code 3 if the timeout expires. The JSON then has a reason in "
         "`missing`. The command fails if the agent exits, because a restarted agent may list live "
         "members as failed until it reaches them.\n\n"
         "--members also counts suspects, and --count is at most 65535. Check --voters before you "
         "stop the next voter.\n\n"
         R"(JSON: {"reached":true, "after_ms":812})"});
}

}  // namespace muster::cli
