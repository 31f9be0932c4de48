#include "agent/format/timestamp.h"

#include <chrono>
#include <cstdio>

namespace muster::format {

std::string to_rfc3339(std::int64_t wall_ns) {
    const std::chrono::sys_time<std::chrono::nanoseconds> timestamp{
        std::chrono::nanoseconds(wall_ns)};
    const auto day = std::chrono::floor<std::chrono::days>(timestamp);
    const std::chrono::year_month_day date(day);
    const std::chrono::hh_mm_ss time(
        std::chrono::floor<std::chrono::milliseconds>(timestamp - day));
    char text[64];
    const int size = std::snprintf(
        text, sizeof text, "%04d-%02u-%02uT%02d:%02d:%02d.%03dZ", static_cast<int>(date.year()),
        static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
        static_cast<int>(time.hours().count()), static_cast<int>(time.minutes().count()),
        static_cast<int>(time.seconds().count()), static_cast<int>(time.subseconds().count()));
    return {text, static_cast<std::size_t>(size)};
}

}  // namespace muster::format
