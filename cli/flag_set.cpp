#include "cli/flag_set.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <utility>

#include "agent/format/duration.h"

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
    char* end = nullptr;
    target = std::strtoull(text.c_str(), &end, 0);
    if (end != text.c_str() + text.size())
        return "expected a whole number of at least 0, got '" + text + "'";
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

std::string parse_value(const std::string& text, format::TextMap& target) {
    const std::size_t equals = text.find('=');
    if (equals == std::string::npos || equals == 0)
        return "expected KEY=VALUE, got '" + text + "'";
    if (!target.emplace(text.substr(0, equals), text.substr(equals + 1)).second)
        return "the key '" + text.substr(0, equals) + "' is given twice";
    return {};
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
        return text.empty() ? "the value is empty (is a shell variable unset?)" : "";
    });
}

Flag& Flag::range(std::uint64_t min, std::uint64_t max) {
    return check([min, max](const std::string& text) -> std::string {
        std::uint64_t number = 0;
        if (!text.empty() && parse_value(text, number).empty() && number >= min && number <= max)
            return {};
        return "expected a number from " + std::to_string(min) + " to " + std::to_string(max) +
               ", got '" + text + "'";
    });
}

Flag& Flag::one_of(std::vector<std::string> words) {
    return check([words = std::move(words)](const std::string& text) -> std::string {
        if (std::find(words.begin(), words.end(), text) != words.end())
            return {};
        std::string error = "expected ";
        for (const std::string& word : words)
            error += (&word == &words.front() ? "" : &word == &words.back() ? " or " : ", ") + word;
        return error + ", got '" + text + "'";
    });
}

}  // namespace muster::cli
