#include "agent/frontends/api/protocol/time_spec.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <string>

#include "agent/platform/format/duration.h"
#include "agent/platform/format/input.h"
#include "agent/platform/format/timestamp.h"
#include "swim/base/ascii.h"
#include "swim/base/integers.h"

namespace muster::api {

namespace {

constexpr std::int64_t second = 1'000'000'000;
constexpr std::int64_t day_length = 86'400 * second;

// Consumes tokens from the front of a text. Each reading method returns false on a mismatch.
class Scanner {
public:
    explicit Scanner(std::string_view text) : rest_(text) {}

    // Reads a number with exactly this many digits.
    bool number(std::size_t digits, int& out) {
        const std::string_view part = rest_.substr(0, digits);
        const bool all = part.size() == digits && ascii::has_only(part, ascii::is_digit);
        if (all) {
            out = parse_integer<int>(part).value_or(0);
            rest_.remove_prefix(digits);
        }
        return all;
    }
    bool one_of(std::string_view any) {
        if (rest_.empty() || !any.contains(rest_.front()))
            return false;
        last_char_ = rest_.front();
        rest_.remove_prefix(1);
        return true;
    }
    bool word(std::string_view text) {
        if (!rest_.starts_with(text))
            return false;
        rest_.remove_prefix(text.size());
        return true;
    }
    char last_char() const { return last_char_; }
    bool done() const { return rest_.empty(); }
    // Reads the fraction of a second and adds it to `out`, in nanoseconds.
    bool fraction(std::int64_t& out) {
        std::int64_t unit = second;
        bool any = false;
        while (!rest_.empty() && ascii::is_digit(rest_.front())) {
            unit /= 10;
            out += unit * (rest_.front() - '0');
            rest_.remove_prefix(1);
            any = true;
        }
        return any;
    }

private:
    std::string_view rest_;
    char last_char_ = 0;
};

// The functions below read lower-case text, and return nanoseconds or nullopt.

// Returns the start of the date in UTC.
std::optional<std::int64_t> read_date(Scanner& scanner) {
    int year = 0;
    int month = 0;
    int day = 0;
    if (!scanner.number(4, year) || !scanner.one_of("-") || !scanner.number(2, month) ||
        !scanner.one_of("-") || !scanner.number(2, day)) {
        return std::nullopt;
    }
    const std::chrono::year_month_day date{std::chrono::year(year),
                                           std::chrono::month(static_cast<unsigned>(month)),
                                           std::chrono::day(static_cast<unsigned>(day))};
    if (!date.ok() || year < 1970 || year > 2200)
        return std::nullopt;
    return std::chrono::sys_days(date).time_since_epoch().count() * day_length;
}

// Returns the time since midnight.
std::optional<std::int64_t> read_time_of_day(Scanner& scanner) {
    int hour = 0;
    int minute = 0;
    int seconds = 0;
    std::int64_t fraction = 0;
    if (!(scanner.number(2, hour) || scanner.number(1, hour)) || !scanner.one_of(":") ||
        !scanner.number(2, minute)) {
        return std::nullopt;
    }
    if (scanner.one_of(":") &&
        (!scanner.number(2, seconds) || (scanner.one_of(".,") && !scanner.fraction(fraction)))) {
        return std::nullopt;
    }
    if (hour > 23 || minute > 59 || seconds > 60)
        return std::nullopt;
    return ((hour * 60 + minute) * 60 + seconds) * second + fraction;
}

// Returns the zone's offset east of UTC.
std::optional<std::int64_t> read_zone(Scanner& scanner) {
    scanner.one_of(" ");
    if (scanner.word("z") || scanner.word("utc"))
        return 0;
    int hours = 0;
    int minutes = 0;
    if (!scanner.one_of("+-"))
        return std::nullopt;
    const int sign = scanner.last_char() == '-' ? -1 : 1;
    if (!scanner.number(2, hours))
        return std::nullopt;
    if (!scanner.done()) {
        scanner.one_of(":");
        if (!scanner.number(2, minutes))
            return std::nullopt;
    }
    if (hours > 23 || minutes > 59)
        return std::nullopt;
    return second * 60 * sign * (60 * hours + minutes);
}

// Parses a date, a time of the current day, or both.
std::optional<TimeSpec> parse_calendar_time(std::string_view text, std::int64_t now_ns) {
    const auto day_start = [](std::int64_t time) { return time - time % day_length; };
    Scanner scanner(text);
    const std::optional<std::int64_t> date = scanner.word("today") ? day_start(now_ns)
                                             : scanner.word("yesterday")
                                                 ? day_start(now_ns) - day_length
                                                 : read_date(scanner);
    if (!date)
        scanner = Scanner(text);
    else if (scanner.done())
        return TimeSpec{.seq = std::nullopt, .wall_ns = *date, .assumes_utc = true};
    else if (!scanner.one_of("t "))
        return std::nullopt;
    const std::optional<std::int64_t> time = read_time_of_day(scanner);
    const bool has_zone = !scanner.done();
    const std::optional<std::int64_t> zone = has_zone ? read_zone(scanner) : 0;
    if (!time || !zone || !scanner.done())
        return std::nullopt;
    return TimeSpec{.seq = std::nullopt,
                    .wall_ns = date.value_or(day_start(now_ns + *zone)) + *time - *zone,
                    .assumes_utc = !has_zone};
}

// Parses every form except a change's number.
std::optional<TimeSpec> parse_wall_time(std::string_view text, std::int64_t now_ns) {
    const std::string lower = format::keyword(text);
    if (lower == "now")
        return TimeSpec{.seq = std::nullopt, .wall_ns = now_ns};
    if (const std::optional<TimeSpec> time = parse_calendar_time(lower, now_ns))
        return time;
    constexpr std::string_view suffix = " ago";
    text = format::trim(text);
    if (lower.ends_with(suffix))
        text.remove_suffix(suffix.size());
    if (const Result<Duration> ago = format::parse_duration(text))
        return TimeSpec{.seq = std::nullopt, .wall_ns = now_ns - ago->count()};
    return std::nullopt;
}

Result<TimeSpec> require_past(const TimeSpec& time, std::string_view text, std::int64_t now_ns) {
    // The clock that the timestamp came from may be slightly ahead.
    constexpr std::int64_t tolerance = 60 * second;
    if (time.wall_ns <= now_ns + tolerance)
        return time;
    return Error{fmt::format("'{}' is in the future: it is now {} (times without a zone are UTC)",
                             text, format::to_rfc3339(now_ns))};
}

constexpr char wall_time_forms[] =
    "a duration (10m), a date (2026-01-31), a time of day (03:12) or a timestamp "
    "(2026-01-31T03:12:07Z)";

}  // namespace

Result<TimeSpec> parse_time_spec(std::string_view text, std::int64_t now_ns) {
    if (const std::optional<std::uint64_t> seq = format::parse_uint(text))
        return TimeSpec{.seq = seq, .wall_ns = 0};
    if (const std::optional<TimeSpec> time = parse_wall_time(text, now_ns))
        return require_past(*time, text, now_ns);
    return Error{fmt::format("invalid time '{}': use a change number, {}", text, wall_time_forms)};
}

Result<TimeSpec> parse_range_end(std::string_view text, std::int64_t now_ns, RangeEnd end) {
    if (const std::optional<TimeSpec> time = parse_wall_time(text, now_ns))
        return end == RangeEnd::Until ? *time : require_past(*time, text, now_ns);
    return Error{"invalid time '" + std::string(text) + "': use " + wall_time_forms +
                 (format::parse_uint(text) ? ", not a change number" : "")};
}

}  // namespace muster::api
