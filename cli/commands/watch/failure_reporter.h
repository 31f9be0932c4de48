// FailureReporter tells the agent while the command of a watch is failing, so that `muster doctor`
// can show it.
//
// It has its own thread and connections, so an agent that is slow or absent cannot affect
// a delivery. Errors are ignored, because the watch logs each failure itself.
//
// Thread safety: call all methods from one thread. Block the termination signals first, so that the
// reporter's thread inherits the mask.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "agent/frontends/api/client/client.h"
#include "agent/frontends/api/protocol/watch_report.h"

namespace muster::cli {

class FailureReporter {
public:
    FailureReporter(api::Target target, std::string name, Duration timeout);
    // Waits briefly until the last change has been sent.
    ~FailureReporter();
    FailureReporter(const FailureReporter&) = delete;
    FailureReporter& operator=(const FailureReporter&) = delete;

    void on_run_started();
    void on_run_failed(const std::string& why);
    void on_run_succeeded();
    void on_event_skipped();

private:
    void set_state(api::WatchState state);  // REQUIRES: mutex_ is held
    void send_reports();

    const api::Target target_;
    std::mutex mutex_;  // guards all below
    std::condition_variable changed_;
    api::WatchReport report_;
    api::Clock::time_point failing_since_;
    std::uint64_t version_ = 0;  // counts the changes of state
    bool is_closing_ = false;
    std::thread thread_;  // starts with the first run
};

}  // namespace muster::cli
