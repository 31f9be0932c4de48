#include "cli/commands/watch/failure_reporter.h"

#include <algorithm>
#include <system_error>
#include <utility>

namespace muster::cli {

namespace {

using api::WatchState;

constexpr Duration report_timeout = std::chrono::seconds(1);

Result<api::WatchReportReply> send_report(api::Target target, const api::WatchReport& report) {
    target.overall_deadline = api::Clock::now() + report_timeout;
    Result<api::Client> client = api::Client::connect(target);
    if (!client)
        return client.error();
    return client->call(api::commands::watch_report, report);
}

}  // namespace

FailureReporter::FailureReporter(api::Target target, std::string name, Duration timeout)
    : target_(std::move(target)),
      report_{.name = std::move(name), .timeout = timeout, .first_event = true} {}

FailureReporter::~FailureReporter() {
    {
        const std::lock_guard lock(mutex_);
        is_closing_ = true;
    }
    changed_.notify_one();
    if (thread_.joinable())
        thread_.join();
}

void FailureReporter::on_run_started() {
    const std::lock_guard lock(mutex_);
    if (version_ == 0)
        set_state(WatchState::Starting);
}

void FailureReporter::on_run_failed(const std::string& why) {
    const std::lock_guard lock(mutex_);
    if (report_.state != WatchState::Failing)
        failing_since_ = api::Clock::now();
    report_.why = why.substr(0, api::max_watch_reason_size);
    set_state(WatchState::Failing);
}

void FailureReporter::on_run_succeeded() {
    const std::lock_guard lock(mutex_);
    report_.first_event = false;
    set_state(WatchState::Succeeded);
}

void FailureReporter::on_event_skipped() {
    const std::lock_guard lock(mutex_);
    report_.first_event = false;
    set_state(WatchState::Skipped);
}

void FailureReporter::set_state(WatchState state) {
    if (report_.state == state)
        return;
    report_.state = state;
    ++version_;
    changed_.notify_one();
    try {
        if (!thread_.joinable())
            thread_ = std::thread(&FailureReporter::send_reports, this);
    } catch (const std::system_error&) {  // NOLINT(bugprone-empty-catch)
        // Deliveries continue without reports, and the next change tries again.
    }
}

// Sends each change, and repeats the report until the command succeeds. If the report of a success
// is lost, the earlier one expires.
void FailureReporter::send_reports() {
    std::unique_lock lock(mutex_);
    std::uint64_t sent = 0;
    const auto has_news = [&] { return is_closing_ || version_ != sent; };
    while (!is_closing_ || version_ != sent) {
        sent = version_;
        api::WatchReport report = report_;
        if (report.state == WatchState::Failing)
            report.failing_for = api::Clock::now() - failing_since_;
        lock.unlock();
        const Result<api::WatchReportReply> reply = send_report(target_, report);
        lock.lock();
        // The agent knows of earlier processes. Remember that, in case it restarts.
        if (reply && version_ == sent)
            failing_since_ = std::min(failing_since_, api::Clock::now() - reply->failing_for);
        if (report.state == WatchState::Succeeded)
            changed_.wait(lock, has_news);
        else
            changed_.wait_for(lock, api::watch_report_interval, has_news);
    }
}

}  // namespace muster::cli
