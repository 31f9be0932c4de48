#include "cli/commands/locks/text.h"

#include <algorithm>

#include "agent/platform/format/duration.h"
#include "agent/platform/format/escape.h"
#include "agent/platform/format/timestamp.h"
#include "cli/commands/top/style.h"
#include "cli/table.h"
#include "swim/base/lists.h"

namespace muster::cli {

std::string locks_table(const api::LocksReply& reply) {
    const auto age_text = [](const std::optional<Duration>& age) {
        return age ? coarse_duration(age->count()) : "-";
    };
    std::vector<Row> rows{{"LOCK", "LIMIT", "MEMBER", "STATE", "SLOT", "TTL", "TOKEN", "AGE"}};
    for (const api::LockInfo& lock : reply.locks) {
        const std::string name = format::printable(lock.name);
        const std::string limit = std::to_string(lock.limit);
        for (const api::LockHolder& holder : lock.holders) {
            rows.push_back({name, limit, format::printable(holder.member),
                            holder.kept      ? "kept"
                            : holder.revoked ? "revoked"
                                             : "held",
                            std::to_string(holder.slot),
                            holder.kept ? "-" : format::duration_to_string(holder.ttl),
                            std::to_string(holder.token), age_text(holder.age)});
        }
        for (const api::LockWaiter& waiter : lock.waiters) {
            rows.push_back({name, limit, format::printable(waiter.member), "waiting", "-", "-", "-",
                            age_text(waiter.age)});
        }
    }
    return render_table(rows);
}

std::string jobs_table(const api::JobsReply& reply) {
    const auto cell = [](const Bytes& text) {
        return text.empty() ? "-" : format::printable(text);
    };
    const auto outcome = [](const api::JobInfo& job) -> std::string {
        if (!job.exit_code)
            return "-";
        return job.exit_code == 0U ? "succeeded"
                                   : "failed (" + std::to_string(*job.exit_code) + ")";
    };
    std::vector<Row> rows{{"JOB", "PERIOD", "LENGTH", "MEMBER", "ID", "OUTCOME"}};
    for (const api::JobInfo& job : reply.jobs) {
        rows.push_back({cell(job.name), period_text(job.start_ns),
                        format::duration_to_string(Duration(job.end_ns - job.start_ns)),
                        cell(job.member), cell(job.id), outcome(job)});
    }
    return render_table(rows);
}

std::string period_text(std::int64_t start_ns) {
    const std::string text = format::to_rfc3339(start_ns);
    return text.substr(0, text.find_first_of(".Z")) + "Z";
}

std::string contention_text(const api::LockInfo& lock, locks::Place place) {
    constexpr std::size_t max_listed = 5;
    const auto name = [](const auto& each) { return each.member + (each.kept ? " (kept)" : ""); };
    std::string text =
        (lock.holders.empty() ? "" : "held by ") + join_first(lock.holders, max_listed, name);
    const auto ahead = static_cast<std::uint64_t>(std::ranges::count_if(
        lock.waiters, [place](const api::LockWaiter& waiter) { return waiter.place < place; }));
    if (ahead != 0)
        append_item(text, pluralize(ahead, "waiter", "waiters") + " ahead", "; ");
    return text.empty() ? "no slot is free" : text;
}

}  // namespace muster::cli
