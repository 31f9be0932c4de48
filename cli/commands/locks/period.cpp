#include "cli/commands/locks/period.h"

#include <time.h>

#include <cstdlib>
#include <fstream>
#include <optional>

namespace muster::cli {

namespace {

constexpr std::chrono::seconds early_start(5);
// How far summer time can move a job.
constexpr std::chrono::hours max_clock_change(1);

bool is_utc(const std::string& zone) {
    return zone.empty() || zone == "UTC";
}

// NOLINTBEGIN(concurrency-mt-unsafe): one thread
std::string zone_path(const std::string& zone) {
    const char* const folder = std::getenv("TZDIR");
    return (folder != nullptr && *folder == '/' ? folder : "/usr/share/zoneinfo") + ("/" + zone);
}

// Selects the C library's time zone for the object's lifetime.
class ZoneScope {
public:
    explicit ZoneScope(const std::string& zone) {
        if (const char* const value = std::getenv("TZ"))
            before_ = value;
        setenv("TZ", (is_utc(zone) ? "UTC0" : ":" + zone_path(zone)).c_str(), 1);
        tzset();
    }
    ~ZoneScope() {
        if (before_)
            setenv("TZ", before_->c_str(), 1);
        else
            unsetenv("TZ");
        tzset();
    }
    ZoneScope(const ZoneScope&) = delete;
    ZoneScope& operator=(const ZoneScope&) = delete;

private:
    std::optional<std::string> before_;
};
// NOLINTEND(concurrency-mt-unsafe)

std::chrono::seconds zone_offset_at(std::chrono::seconds instant) {
    const time_t value = instant.count();
    tm local{};
    localtime_r(&value, &local);
    return std::chrono::seconds(local.tm_gmtoff);
}

// Returns the first instant at which the zone's clocks show `local` or a later time.
std::chrono::seconds first_instant_of(std::chrono::seconds local) {
    constexpr std::chrono::hours day(24);
    // The two offsets differ only near a change of the clocks, which bounds the loop.
    auto instant = local - std::max(zone_offset_at(local - day), zone_offset_at(local + day));
    while (instant + zone_offset_at(instant) < local)
        ++instant;
    return instant;
}

}  // namespace

Result<void> check_time_zone(const std::string& zone) {
    std::string magic(4, ' ');
    std::ifstream(zone_path(zone)).read(magic.data(), 4);
    if (is_utc(zone) || magic == "TZif")
        return {};
    return Error{"unknown time zone '" + zone +
                 "': use a name such as Europe/Berlin, and check that tzdata is installed"};
}

JobPeriod period_at(Duration wall_time, const JobSchedule& schedule) {
    using std::chrono::seconds;
    const ZoneScope zone(schedule.zone);
    const seconds now = std::chrono::floor<seconds>(wall_time) + early_start;
    const seconds every = std::chrono::floor<seconds>(schedule.every);
    const seconds local = now + zone_offset_at(now);
    const seconds elapsed = (local + every - std::chrono::floor<seconds>(schedule.offset)) % every;
    if (every <= std::chrono::hours(1))
        return {now - elapsed, now - elapsed + every};
    // Clocks that were set back do not return to an earlier period.
    seconds boundary = local - elapsed;
    while (first_instant_of(boundary + every) <= now)
        boundary += every;
    return {first_instant_of(boundary), first_instant_of(boundary + every)};
}

JobPeriod period_to_claim(Duration wall_time, const JobSchedule& schedule,
                          const std::function<std::optional<JobPeriod>()>& last_claim) {
    using namespace std::chrono_literals;
    const JobPeriod period = period_at(wall_time, schedule);
    if (!schedule.zone.empty() || schedule.every < 2 * max_clock_change)
        return period;
    const auto now = std::chrono::floor<std::chrono::seconds>(wall_time) + early_start;
    // If this host's clocks go forward in this period, a job at its very start comes again at its
    // very end. Leave that part free.
    const auto gain = zone_offset_at(period.end - 1s) - zone_offset_at(period.start - 1s);
    if (gain <= max_clock_change && now < period.start + gain)
        return {period.start, period.end - gain};
    if (now < period.end - max_clock_change)
        return period;
    // From then on, each period begins where the last one ended. The stored claim decides that, and
    // not this host's zone, so a timer in UTC is never moved, and hosts in other zones agree.
    const auto length = period.end - period.start;
    const std::optional<JobPeriod> last = last_claim();
    const bool has_moved = last && last->end >= period.end - max_clock_change && last->end <= now &&
                           last->end - last->start >= length - max_clock_change;
    return has_moved ? JobPeriod{last->end, last->end + length} : period;
}

}  // namespace muster::cli
