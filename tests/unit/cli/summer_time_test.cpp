// Runs the schedules of `muster once` through a year, and thus through both changes of the clocks.
// The hosts choose their periods with period_to_claim(), and the leader's rules judge the claims.
#include <algorithm>
#include <catch2/catch.hpp>
#include <cstdlib>
#include <ctime>

#include "agent/features/locks/jobs.h"
#include "cli/commands/locks/period.h"

namespace muster::cli {
namespace {

using namespace std::chrono_literals;
using std::chrono::seconds;

constexpr std::chrono::year_month_day first_day = std::chrono::year(2024) / 1 / 10;
constexpr int days_run = 330;

struct CronHost {
    std::string zone;
    std::vector<seconds> times;   // of each day
    bool has_rules = true;        // false for a version up to 0.7.0
    std::string timer_zone = {};  // if the timer does not use the host's zone
};

struct JobStart {
    seconds time;
    const CronHost* host;
};

// NOLINTBEGIN(concurrency-mt-unsafe): one thread
struct HostZone {
    explicit HostZone(const std::string& zone) {
        setenv("TZ", zone.c_str(), 1);
        tzset();
    }
    ~HostZone() {
        unsetenv("TZ");
        tzset();
    }
};
// NOLINTEND(concurrency-mt-unsafe)

// As with cron, a time that the clocks skip fires at the change, and a repeated one fires once.
std::vector<JobStart> starts_of(const std::vector<CronHost>& hosts) {
    std::vector<JobStart> starts;
    for (const CronHost& host : hosts) {
        const auto* zone =
            std::chrono::locate_zone(host.timer_zone.empty() ? host.zone : host.timer_zone);
        for (std::chrono::days day{0}; day.count() < days_run; ++day) {
            for (const seconds time : host.times) {
                const auto local = std::chrono::local_days(first_day) + day + time;
                starts.push_back(
                    {zone->to_sys(local, std::chrono::choose::earliest).time_since_epoch(), &host});
            }
        }
    }
    std::ranges::stable_sort(starts, {}, &JobStart::time);
    return starts;
}

// Returns the times at which the job runs. At the same instant, the hosts claim in their order.
std::vector<seconds> runs_of(const std::vector<CronHost>& hosts,
                             const JobSchedule& schedule = {24h}) {
    std::vector<locks::Job> stored;
    const auto last_claim = [&]() -> std::optional<JobPeriod> {
        if (stored.empty())
            return std::nullopt;
        return JobPeriod{seconds(stored[0].start), seconds(stored[0].end)};
    };
    const auto number = [](seconds time) { return static_cast<std::uint64_t>(time.count()); };
    std::vector<seconds> runs;
    locks::Id id = 0;
    for (const auto& [time, host] : starts_of(hosts)) {
        const HostZone zone(host->zone);
        const auto [start, end] = host->has_rules ? period_to_claim(time, schedule, last_claim)
                                                  : period_at(time, schedule);
        const locks::Job job = locks::make_job({"job", ++id, number(start), number(end - start)});
        const locks::JobVerdict verdict = locks::judge_claim(stored, job, {{number(time)}, 1});
        if (verdict == locks::JobVerdict::Implausible)
            FAIL("the leader refuses the claim at " << time.count());
        if (verdict == locks::JobVerdict::Free) {
            stored = {job};
            runs.push_back(time);
        }
    }
    return runs;
}

std::vector<seconds> times_of(const CronHost& host) {
    std::vector<seconds> times;
    for (const JobStart& start : starts_of({host}))
        times.push_back(start.time);
    return times;
}

// Returns the time of day that the zone's clocks show at `utc` outside summer time.
seconds winter_time(const std::string& zone, seconds utc) {
    const auto* rules = std::chrono::locate_zone(zone);
    const std::chrono::sys_days january(first_day);
    const seconds offset = std::min(rules->get_info(january).offset,
                                    rules->get_info(january + std::chrono::days(180)).offset);
    return (utc + offset + 24h) % 24h;
}

struct Irregular {
    int doubled = 0;  // runs that follow another one too soon
    int skipped = 0;
};

Irregular irregular_runs(const std::vector<seconds>& runs) {
    Irregular found;
    for (std::size_t i = 1; i < runs.size(); ++i) {
        found.doubled += runs[i] - runs[i - 1] < 12h ? 1 : 0;
        found.skipped += runs[i] - runs[i - 1] > 36h ? 1 : 0;
    }
    return found;
}

TEST_CASE("Summer time: a daily job runs once on each local day") {
    const std::string zone = GENERATE("Europe/London", "Europe/Berlin", "Europe/Chisinau",
                                      "Atlantic/Azores", "America/New_York", "America/Santiago",
                                      "Australia/Lord_Howe", "Asia/Kolkata", "UTC");
    const seconds utc =
        GENERATE(0min, 15min, 30min, 59min, 60min, 12h + 0min, 23h + 0min, 23h + 59min);
    CAPTURE(zone, utc.count());
    const CronHost host{zone, {winter_time(zone, utc)}};
    CHECK(runs_of({host, host}) == times_of(host));
}

TEST_CASE("Summer time: without the rules, such a job skips one day") {
    const CronHost host{"Europe/Berlin", {90min}, /*has_rules=*/false};
    CHECK(runs_of({host}).size() == days_run - 1);
}

TEST_CASE("Summer time: a timer in UTC runs every day on a host with summer time") {
    const std::string zone = GENERATE("Europe/London", "America/New_York", "Australia/Sydney");
    const seconds utc = GENERATE(0min, 30min, 23h + 0min, 23h + 30min);
    CAPTURE(zone, utc.count());
    const CronHost host{.zone = zone, .times = {utc}, .timer_zone = "UTC"};
    CronHost released = host;
    released.has_rules = false;
    CHECK(runs_of({host}) == times_of(host));
    CHECK(runs_of({released, host}) == times_of(host));
}

TEST_CASE("Summer time: shorter periods and offsets lose no run either") {
    const CronHost often{"Europe/London", {30min, 6h + 30min, 12h + 30min, 18h + 30min}};
    CHECK(runs_of({often}, {6h}) == times_of(often));
    const CronHost noon{"Europe/London", {12h + 30min}};
    CHECK(runs_of({noon}, {24h, 12h}) == times_of(noon));
}

TEST_CASE("Summer time: a job that is tried every hour still runs once a day") {
    CronHost london{"Europe/London", {}};
    for (seconds time = 0h; time < 24h; time += 1h)
        london.times.push_back(time);
    const Irregular found = irregular_runs(runs_of({london, {"UTC", london.times}}));
    CHECK(found.doubled == 0);
    CHECK(found.skipped == 0);
}

TEST_CASE("Summer time: hosts in other zones or of an older version double and skip nothing anew") {
    const std::string zone =
        GENERATE("Europe/London", "America/New_York", "Australia/Sydney", "UTC");
    const seconds utc = GENERATE(30min, 90min, 23h + 30min);
    const bool has_rules = GENERATE(false, true);
    const bool claims_first = GENERATE(false, true);
    CAPTURE(zone, utc.count(), has_rules, claims_first);
    std::vector<CronHost> hosts{{"Europe/London", {30min}},
                                {zone, {winter_time(zone, utc)}, has_rules}};
    if (claims_first)
        std::swap(hosts[0], hosts[1]);
    const Irregular now = irregular_runs(runs_of(hosts));
    for (CronHost& host : hosts)
        host.has_rules = false;
    const Irregular before = irregular_runs(runs_of(hosts));
    CHECK(now.doubled <= before.doubled);
    CHECK(now.skipped <= before.skipped);
}

TEST_CASE("Summer time: an explicit zone keeps its periods, and needs no lookup") {
    const HostZone zone("Europe/London");
    constexpr seconds spring = 19813 * 24h;  // 2024-03-31
    const auto no_lookup = []() -> std::optional<JobPeriod> { throw std::logic_error("a lookup"); };
    CHECK(period_to_claim(spring + 30min, {24h}, no_lookup).end == spring + 23h);
    for (const seconds time : {30min, 23h + 30min})
        CHECK(period_to_claim(spring + time, {24h, 0h, "UTC"}, no_lookup).end == spring + 24h);
    CHECK(period_to_claim(spring + 3h, {24h}, no_lookup).end == spring + 24h);
}

}  // namespace
}  // namespace muster::cli
