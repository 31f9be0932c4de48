#include "agent/features/diagnostics/watch_reports.h"

#include <catch2/catch.hpp>

#include "agent/features/diagnostics/hook_findings.h"

namespace muster::diagnostics {
namespace {

using namespace std::chrono_literals;
using api::WatchState;
using Catch::Matchers::Contains;

struct WatchScript {
    Result<api::WatchReportReply> send(WatchState state, Duration failing_for = {}) {
        report.state = state;
        report.failing_for = failing_for;
        return reports.record(now, user, report);
    }
    Report doctor() const {
        Report out;
        diagnose(HookFacts{.hooks = {}, .watches = reports.failing(now)}, out);
        return out;
    }
    bool is_silent() const { return doctor().findings.empty() && doctor().notes.empty(); }

    WatchReports reports;
    TimePoint now = TimePoint() + 1h;
    WatchReports::User user = 0;
    api::WatchReport report{.name = "deploy", .why = "exit code 3", .timeout = 60s};
};

TEST_CASE("WatchReports: a failure is a note until the timeout and a minute have passed") {
    WatchScript watch;
    REQUIRE(watch.send(WatchState::Failing, 120s));
    CHECK(watch.doctor().findings.empty());
    CHECK_THAT(watch.doctor().notes.at(0), Contains("watch deploy is failing (exit code 3)") &&
                                               Contains("journalctl -u musterd-hook@deploy"));
    watch.now += 1s;
    CHECK(watch.doctor().notes.empty());
    CHECK_THAT(watch.doctor().findings.at(0).evidence, Contains("2m1s") && Contains("exit code 3"));
    CHECK_THAT(watch.doctor().findings.at(0).remedy, Contains("journalctl -u musterd-hook@deploy"));
    watch.report.timeout = 10min;
    REQUIRE(watch.send(WatchState::Failing, 121s));
    CHECK(watch.doctor().findings.empty());
}

TEST_CASE("WatchReports: a healthy watch causes no finding") {
    WatchScript watch;
    REQUIRE(watch.send(GENERATE(WatchState::Starting, WatchState::Succeeded)));
    CHECK(watch.is_silent());
}

TEST_CASE("WatchReports: a report ends with a success, or when it is no longer repeated") {
    WatchScript watch;
    REQUIRE(watch.send(GENERATE(WatchState::Failing, WatchState::Skipped)));
    watch.now += api::watch_report_ttl - 1s;
    CHECK_FALSE(watch.is_silent());
    SECTION("a success") {
        REQUIRE(watch.send(WatchState::Succeeded));
    }
    SECTION("silence, which a later start does not undo") {
        watch.now += 1s;
        CHECK(watch.is_silent());
        REQUIRE(watch.send(WatchState::Starting));
    }
    CHECK(watch.is_silent());
}

TEST_CASE("WatchReports: a failure keeps its age across restarts of the watch") {
    WatchScript watch;
    watch.report.first_event = true;
    REQUIRE(watch.send(WatchState::Failing, 30s));
    for (int i = 0; i < 12; ++i) {  // the first run of the new process hangs
        watch.now += 10s;
        REQUIRE(watch.send(WatchState::Starting));
    }
    CHECK(watch.doctor().findings.size() == 1);
    CHECK(watch.send(WatchState::Failing)->failing_for == 150s);

    watch.report.first_event = false;  // it has succeeded, and fails on the next event
    CHECK(watch.send(WatchState::Failing)->failing_for == 0s);
    CHECK(watch.doctor().findings.empty());
}

TEST_CASE("WatchReports: a skipped event stays a note, and does not age the next failure") {
    WatchScript watch;
    watch.report.first_event = true;
    REQUIRE(watch.send(WatchState::Failing, 1h));
    REQUIRE(watch.send(WatchState::Skipped));
    CHECK(watch.doctor().findings.empty());
    CHECK_THAT(watch.doctor().notes.at(0), Contains("skipped its last event"));
    CHECK(watch.send(WatchState::Failing)->failing_for == 0s);
}

TEST_CASE("WatchReports: one user cannot end another's report") {
    WatchScript watch;
    REQUIRE(watch.send(WatchState::Failing));
    watch.user = 1000;
    REQUIRE(watch.send(WatchState::Succeeded));
    CHECK_FALSE(watch.is_silent());
}

TEST_CASE("WatchReports: the number of reports is bounded, and expired ones make room") {
    WatchScript watch;
    for (std::size_t i = 0; i < api::max_watch_reports; ++i) {
        watch.report.name = "w" + std::to_string(i);
        REQUIRE(watch.send(WatchState::Failing));
    }
    CHECK(watch.send(WatchState::Failing));
    watch.report.name = "another";
    CHECK_FALSE(watch.send(WatchState::Failing));
    CHECK(watch.doctor().notes.size() == api::max_watch_reports);
    watch.now += api::watch_report_ttl;
    CHECK(watch.send(WatchState::Failing));
}

TEST_CASE("WatchReports: rejects an invalid report") {
    WatchScript watch;
    watch.report.state = WatchState::Failing;
    const auto is_rejected = [&](auto field, const auto& value) {
        api::WatchReport report = watch.report;
        report.*field = value;
        return !watch.reports.record(watch.now, watch.user, report);
    };
    for (const Bytes& name : std::vector<Bytes>{"", "a; reboot", "a\nb", "-a", Bytes(65, 'a')})
        CHECK(is_rejected(&api::WatchReport::name, name));
    CHECK(is_rejected(&api::WatchReport::why, Bytes(api::max_watch_reason_size + 1, 'x')));
    CHECK(is_rejected(&api::WatchReport::timeout, Duration(-1)));
    CHECK(is_rejected(&api::WatchReport::timeout, Duration::max()));
    CHECK(is_rejected(&api::WatchReport::state, api::Keyword<WatchState>(BytesView("resting"))));
    CHECK(watch.is_silent());
}

TEST_CASE("WatchReports: extreme ages and control characters are harmless") {
    WatchScript watch;
    watch.report.why = "\x1b[2J";
    REQUIRE(watch.send(WatchState::Failing, Duration::min()));
    CHECK_THAT(watch.doctor().notes.at(0), !Contains("\x1b"));
    REQUIRE(watch.send(WatchState::Failing, Duration::max()));
    CHECK_THAT(watch.doctor().findings.at(0).evidence, !Contains("\x1b"));
}

}  // namespace
}  // namespace muster::diagnostics
