// WatchReports holds what the local watches report about their failing commands, for `muster
// doctor`. A report lasts only while its watch repeats it, and nothing is stored. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agent/frontends/api/protocol/watch_report.h"
#include "swim/base/time.h"

namespace muster::diagnostics {

struct FailingWatch {
    std::string name;
    std::string why;
    Duration timeout{};
    std::optional<Duration> blocked_for;  // nullopt if the event was skipped
};

class WatchReports {
public:
    // The client's user, if that is known. One user cannot end another's report.
    using User = std::optional<std::uint32_t>;

    // Fails if the report is invalid, or if it is new and the table is full.
    Result<api::WatchReportReply> record(TimePoint now, User user, const api::WatchReport& report);
    // Returns the current reports, sorted by name.
    std::vector<FailingWatch> failing(TimePoint now) const;

private:
    struct Entry {
        std::string why;
        Duration timeout{};
        std::optional<TimePoint> blocked_since;
        TimePoint expires{};
    };

    std::map<std::pair<std::string, User>, Entry> entries_;
};

}  // namespace muster::diagnostics
