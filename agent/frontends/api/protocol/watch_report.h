// The `watch-report` command, with which `muster watch` tells its agent how its command is doing
// (docs/internals/hooks.md).
#pragma once

#include "agent/frontends/api/protocol/command.h"

namespace muster::api {

enum class WatchState : std::uint8_t {
    Starting,   // the first run of this process has not ended, so an earlier report still holds
    Failing,    // the command fails for the current event, and later events wait
    Skipped,    // the last event was skipped after its retries
    Succeeded,  // the last run succeeded
};

inline const char* to_string(WatchState state) {
    switch (state) {
        case WatchState::Starting:
            return "starting";
        case WatchState::Failing:
            return "failing";
        case WatchState::Skipped:
            return "skipped";
        case WatchState::Succeeded:
            break;
    }
    return "succeeded";
}

// A watch repeats its report at this interval.
inline constexpr Duration watch_report_interval = std::chrono::seconds(5);
// A report ends if it is not repeated for this long, which outlasts a restart of the watch's unit.
inline constexpr Duration watch_report_ttl = std::chrono::seconds(30);
inline constexpr std::size_t max_watch_reports = 64;
inline constexpr std::size_t max_watch_reason_size = 200;

struct WatchReport {
    Bytes name = {};
    Keyword<WatchState> state = {};
    Bytes why = {};  // how the last run failed; never the command's output
    Duration timeout = {};
    Duration failing_for = {};
    bool first_event = false;  // an earlier process of this watch may have failed on the same event

    Fields fields() {
        return {{"Name", name},
                {"State", state},
                {"Why", why},
                {"Timeout", timeout},
                {"FailingFor", failing_for},
                {"FirstEvent", first_event}};
    }
};

struct WatchReportReply {
    Duration failing_for = {};  // including the earlier processes of this watch

    Fields fields() { return {{"FailingFor", failing_for}}; }
};

namespace commands {
// Read is enough, because a watch needs no more. Only `muster watch` sends it, so HTTP omits it.
inline constexpr Command<WatchReport, WatchReportReply> watch_report{"watch-report", Read,
                                                                     PerConnection};
}  // namespace commands

}  // namespace muster::api
