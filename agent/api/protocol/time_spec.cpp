#include "agent/api/protocol/time_spec.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <string>

#include "agent/format/duration.h"
#include "agent/format/timestamp.h"

namespace muster::api {

namespace {

constexpr std::int64_t second = 1'000'000'000;

// Consumes tokens from the front of a text. Each reading method returns false on a mismatch.
class Scanner {
public:
    explicit Scanner(std::string_view text) : rest_(text) {}

    // Reads a number with exactly this many digits.
    bool number(std::size_t digits, int& out) {
        const std::string_view part = rest_.substr(0, digits);
        const bool all = part.size() == digits && std::all_of(part.begin(), part.end(), [](char c) {
                             return c >= '0' && c <= '9';
                         });
        if (all)
            std::from_chars(part.data(), part.data() + digits, out);
        rest_.remove_prefix(part.size());
        return all;
    }
    bool one_of(std::string_view any) {
        if (rest_.empty() || any.find(rest_.front()) == std::string_view::npos)
            return false;
        last_char_ = rest_.front();
        rest_.remove_prefix(1);
        return true;
    }
    char last_char() const { return last_char_; }
    bool done() const { return rest_.empty(); }
    // Reads the fraction of a second and adds it to `out`, in nanoseconds.
    bool fraction(std::int64_t& out) {
        std::int64_t unit = second;
        bool any = false;
        while (!rest_.empty() && rest_.front() >= '0' && rest_.front() <= '9') {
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

bool read_zone(Scanner& scanner, int& minutes_east) {
    if (scanner.done() || scanner.one_of("Zz"))
        return scanner.done();
    int hours = 0;
    int minutes = 0;
    if (!scanner.one_of("+-"))
        return false;
    const int sign = scanner.last_char() == '-' ? -1 : 1;
    if (!scanner.number(2, hours) || !scanner.one_of(":") || !scanner.number(2, minutes))
        return false;
    minutes_east = sign * (60 * hours + minutes);
    return scanner.done() && hours < 24 && minutes < 60;
}

std::optional<std::int64_t> parse_timestamp(std::string_view text) {
    Scanner scanner(text);
    int year = 0;
    int month = 0;
    int day = 0;
    int hour = 0;
    int minute = 0;
    int seconds = 0;
    std::int64_t fraction = 0;
    int zone = 0;
    if (!scanner.number(4, year) || !scanner.one_of("-") || !scanner.number(2, month) ||
        !scanner.one_of("-") || !scanner.number(2, day) || !scanner.one_of("Tt ") ||
        !scanner.number(2, hour) || !scanner.one_of(":") || !scanner.number(2, minute))
        return std::nullopt;
    if (scanner.one_of(":") &&
        (!scanner.number(2, seconds) || (scanner.one_of(".") && !scanner.fraction(fraction))))
        return std::nullopt;
    const std::chrono::year_month_day date{std::chrono::year(year),
                                           std::chrono::month(static_cast<unsigned>(month)),
                                           std::chrono::day(static_cast<unsigned>(day))};
    if (!read_zone(scanner, zone) || !date.ok() || hour > 23 || minute > 59 || seconds > 60 ||
        year < 1970 || year > 2200)
        return std::nullopt;
    const std::int64_t days = std::chrono::sys_days(date).time_since_epoch().count();
    return (((days * 24 + hour) * 60 + minute - zone) * 60 + seconds) * second + fraction;
}

}  // namespace

Result<TimeSpec> parse_time_spec(std::string_view text, std::int64_t now_ns) {
    std::uint64_t seq = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), seq);
    if (!text.empty() && error == std::errc{} && end == text.data() + text.size())
        return TimeSpec{.seq = seq, .wall_ns = 0};
    if (const std::optional<std::int64_t> time = parse_timestamp(text)) {
        // The clock that the timestamp came from may be slightly ahead.
        constexpr std::int64_t tolerance = 60 * second;
        if (*time > now_ns + tolerance)
            return Error{"'" + std::string(text) + "' is in the future: it is now " +
                         format::to_rfc3339(now_ns) + " (times without a zone are UTC)"};
        return TimeSpec{.seq = std::nullopt, .wall_ns = *time};
    }
    if (const Result<Duration> ago = format::parse_duration(text))
        return TimeSpec{.seq = std::nullopt, .wall_ns = now_ns - ago->count()};
    return Error{"invalid time '" + std::string(text) +
                 "': use a change number, a duration (10m) or a timestamp (2026-01-31T03:12:07Z)"};
}

}  // namespace muster::api
