// FlagSet describes the options and arguments of one command, and converts their values. The parser
// (command_line.h) and the help (help.h) both read it.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "agent/frontends/api/protocol/time_spec.h"
#include "agent/platform/format/escape.h"
#include "agent/platform/format/input.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::cli {

// Returns what is wrong with a value, or an empty string.
using Check = std::function<std::string(const std::string& text)>;

// These convert one value. They return what is wrong with it, or an empty string.
std::string parse_value(const std::string& text, std::string& target);
std::string parse_value(const std::string& text, std::uint64_t& target);
std::string parse_value(const std::string& text, Duration& target);
std::string parse_value(const std::string& text, api::TimeSpec& target);
// Adds a pair. An error shows `form`, such as "KEY=REGEX".
std::string parse_pair(const std::string& text, std::string_view form, format::TextMap& target);
// An empty value leaves the duration unset.
std::string parse_value(const std::string& text, std::optional<Duration>& target);
template <class T>
std::string parse_value(const std::string& text, std::optional<T>& target) {
    return parse_value(text, target.emplace());
}
template <class T>
std::string parse_value(const std::string& text, std::vector<T>& target) {
    return parse_value(text, target.emplace_back());
}

// Returns a warning if a time has no zone and this host does not use UTC, or else an empty string.
std::string time_zone_warning(const std::string& text);

// Returns the check for values of this type that are valid but easily misread, or null.
template <class T>
Check caution_for() {
    if constexpr (std::is_same_v<T, std::uint64_t>)
        return format::octal_warning;
    else if constexpr (std::is_same_v<T, format::TextMap>)
        return format::pair_list_warning;
    else if constexpr (std::is_same_v<T, api::TimeSpec>)
        return time_zone_warning;
    else if constexpr (!std::is_same_v<T, std::string> && requires { typename T::value_type; })
        return caution_for<typename T::value_type>();
    else
        return {};
}

struct Flag {
    // "--name" or "-n" for an option. Empty for a positional argument.
    std::string_view name;
    std::string_view placeholder;  // empty for an option that takes no value
    std::string_view help;
    bool* toggle = nullptr;  // the target of an option that takes no value
    Check assign = {};       // converts and stores one value
    bool is_repeatable = false;
    bool is_required = false;
    std::vector<Check> checks = {};
    std::vector<std::string_view> needed = {};
    std::vector<std::string_view> excluded = {};
    Check caution = {};           // returns a warning about a valid value; may be null
    std::string_view alias = {};  // a released spelling of `name`, which the help omits
    bool is_hidden = false;       // the help omits the whole option

    // Returns the name of an option or the placeholder of an argument. needs() and excludes() refer
    // to other flags by this label.
    std::string_view label() const { return name.empty() ? placeholder : name; }

    Flag& required();
    Flag& also_called(std::string_view other) {
        alias = other;
        return *this;
    }
    // Lets an option with a single value be repeated. Each value replaces the one before.
    Flag& last_wins() {
        is_repeatable = true;
        return *this;
    }
    Flag& needs(std::string_view other);
    Flag& excludes(std::string_view other);
    Flag& check(Check rule);
    // Rejects an empty value, so that an unset shell variable cannot turn a safeguard off.
    Flag& not_empty();
    Flag& range(std::uint64_t min, std::uint64_t max);
    // Accepts these lower-case words in any letter case, and stores them in lower case.
    Flag& one_of(std::vector<std::string> words);
    // Splits each value at commas.
    Flag& comma_separated();
};

class FlagSet {
public:
    // All text must outlive the set, and so must each target. A vector or a map as the target makes
    // the flag repeatable.
    Flag& toggle(std::string_view name, bool& target, std::string_view help) {
        return flags_.emplace_back(Flag{name, {}, help, &target});
    }
    template <class T>
    Flag& option(std::string_view name, std::string_view placeholder, T& target,
                 std::string_view help) {
        Flag& flag = flags_.emplace_back(Flag{name, placeholder, help});
        if constexpr (std::is_same_v<T, format::TextMap>) {
            flag.assign = [&target, placeholder](const std::string& text) {
                return parse_pair(text, placeholder, target);
            };
        } else {
            flag.assign = [&target](const std::string& text) { return parse_value(text, target); };
        }
        flag.caution = caution_for<T>();
        flag.is_repeatable = !std::is_same_v<T, std::string> && requires { target.begin(); };
        return flag;
    }
    template <class T>
    Flag& argument(std::string_view placeholder, T& target, std::string_view help) {
        return option({}, placeholder, target, help);
    }

    // Adds a flag that has its own conversion.
    Flag& add(const Flag& flag) { return flags_.emplace_back(flag); }

    const std::deque<Flag>& all() const { return flags_; }

private:
    std::deque<Flag> flags_;
};

// Returns the wall-clock time in nanoseconds since 1970.
std::int64_t wall_now();

}  // namespace muster::cli
