#include "cli/flag_set.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <ctime>
#include <utility>

#include "agent/platform/format/duration.h"

namespace muster::cli {

namespace {

template <class T>
std::string store(const Result<T>& parsed, T& target) {
    if (!parsed)
        return parsed.error().text;
    target = *parsed;
    return {};
}

}  // namespace

std::int64_t wall_now() {
    return Duration(std::chrono::system_clock::now().time_since_epoch()).count();
}

std::string parse_value(const std::string& text, std::string& target) {
    target = text;
    return {};
}

std::string parse_value(const std::string& text, std::uint64_t& target) {
    // Scripts may rely on the C syntax, in which 0x10 is 16 and 010 is 8, and on "" being 0.
    const std::string number(format::trim(text));
    char* end = nullptr;
    errno = 0;
    target = std::strtoull(number.c_str(), &end, 0);
    const bool is_blank = number.empty() && !text.empty();
    if (end == number.c_str() + number.size() && errno == 0 && !is_blank &&
        !number.starts_with('-')) {
        return {};
    }
    const std::optional<std::uint64_t> decimal = format::parse_uint(number);  // such as 08
    if (!decimal)
        return "expected a whole number of at least 0, got '" + text + "'";
    target = *decimal;
    return {};
}

std::string parse_value(const std::string& text, Duration& target) {
    return store(format::parse_duration(text), target);
}

std::string parse_value(const std::string& text, std::optional<Duration>& target) {
    return text.empty() ? "" : parse_value(text, target.emplace());
}

std::string parse_value(const std::string& text, api::TimeSpec& target) {
    return store(api::parse_time_spec(text, wall_now()), target);
}

std::string parse_pair(const std::string& text, std::string_view form, format::TextMap& target) {
    const auto pair = format::split_pair(text);
    if (!pair)
        return fmt::format("expected {}, got '{}'", form, text);
    if (!target.insert(*pair).second)
        return "the key '" + pair->first + "' is given twice";
    return {};
}

std::string time_zone_warning(const std::string& text) {
    const Result<api::TimeSpec> time = api::parse_range_end(text, wall_now(), api::RangeEnd::Until);
    if (!time || !time->assumes_utc)
        return {};
    const std::time_t seconds = time->wall_ns / 1'000'000'000;
    std::tm local{};
    if (localtime_r(&seconds, &local) == nullptr || local.tm_gmtoff == 0)
        return {};
    char zone[8] = {};
    std::strftime(zone, sizeof zone, "%z", &local);
    return fmt::format(
        "'{}' is read as UTC (end a time of day with {} for this host's zone, or with Z for UTC)",
        text, zone);
}

Flag& Flag::required() {
    is_required = true;
    return *this;
}

Flag& Flag::needs(std::string_view other) {
    needed.push_back(other);
    return *this;
}

Flag& Flag::excludes(std::string_view other) {
    excluded.push_back(other);
    return *this;
}

Flag& Flag::check(Check rule) {
    checks.push_back(std::move(rule));
    return *this;
}

Flag& Flag::not_empty() {
    return check([](const std::string& text) {
        return text.empty() ? "must not be empty (is a shell variable unset?)" : "";
    });
}

Flag& Flag::range(std::uint64_t min, std::uint64_t max) {
    return check([min, max](const std::string& text) -> std::string {
        std::uint64_t number = 0;
        if (!format::trim(text).empty() && parse_value(text, number).empty() && number >= min &&
            number <= max) {
            return {};
        }
        return fmt::format("expected a number from {} to {}, got '{}'", min, max, text);
    });
}

Flag& Flag::comma_separated() {
    assign = [assign_one = std::move(assign)](const std::string& text) {
        std::vector<std::string> elements = format::split_list(text);
        if (elements.empty())
            elements.push_back(text);
        std::string error;
        for (const std::string& element : elements)
            error = error.empty() ? assign_one(element) : error;
        return error;
    };
    return *this;
}

Flag& Flag::one_of(std::vector<std::string> words) {
    assign = [assign_word = std::move(assign)](const std::string& text) {
        return assign_word(format::keyword(text));
    };
    return check([words = std::move(words)](const std::string& text) -> std::string {
        if (std::ranges::contains(words, format::keyword(text)))
            return {};
        std::string error = "expected ";
        for (const std::string& word : words)
            error += (&word == &words.front() ? "" : &word == &words.back() ? " or " : ", ") + word;
        return fmt::format("{}, got '{}'", error, text);
    });
}

}  // namespace muster::cli
