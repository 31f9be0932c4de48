#include "cli/commands/locks/period.h"

#include <time.h>

#include <cstdlib>
#include <fstream>
#include <optional>

namespace muster::cli {

namespace {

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
        setenv("TZ", (zone == "UTC" ? "UTC0" : ":" + zone_path(zone)).c_str(), 1);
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
    if (zone == "UTC" || magic == "TZif")
        return {};
    return Error{"unknown time zone '" + zone +
                 "': use a name such as Europe/Berlin, and check that tzdata is installed"};
}

JobPeriod period_at(Duration wall_time, const JobSchedule& schedule) {
    using std::chrono::seconds;
    constexpr seconds early_start(5);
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

}  // namespace muster::cli
