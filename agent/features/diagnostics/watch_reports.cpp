#include "agent/features/diagnostics/watch_reports.h"

#include <algorithm>

#include "agent/features/hooks/name.h"

namespace muster::diagnostics {

namespace {

// Keeps the arithmetic on a client's value from overflowing.
constexpr Duration max_failing_for = std::chrono::hours(24 * 365);

Result<void> validate_report(const api::WatchReport& report) {
    if (!hooks::is_valid_name(report.name))
        return Error{"field Name: expected the name of a hook"};
    if (report.why.size() > api::max_watch_reason_size) {
        return Error{"field Why: expected at most " + std::to_string(api::max_watch_reason_size) +
                     " bytes"};
    }
    if (report.timeout < Duration::zero() || report.timeout > hooks::max_timeout)
        return Error{"field Timeout: expected 0 to 24h"};
    return {};
}

}  // namespace

Result<api::WatchReportReply> WatchReports::record(TimePoint now, User user,
                                                   const api::WatchReport& report) {
    using enum api::WatchState;
    if (auto result = validate_report(report); !result)
        return result.error();
    std::erase_if(entries_, [now](const auto& each) { return each.second.expires <= now; });
    const std::pair key(report.name, user);
    const auto known = entries_.find(key);
    if (report.state == Succeeded) {
        entries_.erase(key);
        return api::WatchReportReply{};
    }
    if (report.state == Starting) {
        if (known != entries_.end())
            known->second.expires = now + api::watch_report_ttl;
        return api::WatchReportReply{};
    }
    if (report.state != Failing && report.state != Skipped)
        return Error{"field State: expected starting, failing, skipped or succeeded"};
    if (known == entries_.end() && entries_.size() >= api::max_watch_reports) {
        return Error{"this agent has the reports of " + std::to_string(api::max_watch_reports) +
                     " failing watches, which is the limit"};
    }
    Entry& entry = entries_[key];
    TimePoint since = now - std::clamp(report.failing_for, Duration::zero(), max_failing_for);
    if (report.first_event)
        since = std::min(since, entry.blocked_since.value_or(since));
    entry = {report.why, report.timeout,
             report.state == Failing ? std::optional(since) : std::nullopt,
             now + api::watch_report_ttl};
    return api::WatchReportReply{now - since};
}

std::vector<FailingWatch> WatchReports::failing(TimePoint now) const {
    std::vector<FailingWatch> watches;
    for (const auto& [key, entry] : entries_) {
        if (entry.expires <= now)
            continue;
        watches.push_back(
            {key.first, entry.why, entry.timeout,
             entry.blocked_since ? std::optional(now - *entry.blocked_since) : std::nullopt});
    }
    return watches;
}

}  // namespace muster::diagnostics
