#include "daemon/config/table_reader.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/features/hooks/invocation.h"
#include "agent/platform/format/duration.h"
#include "swim/base/ascii.h"
#include "swim/base/integers.h"

namespace muster {

namespace {

bool is_valid_variable_name(std::string_view text) {
    return !text.empty() && !ascii::is_digit(text.front()) &&
           ascii::has_only(text, ascii::is_alphanumeric, "_");
}

}  // namespace

TableReader::TableReader(const ConfigTable& table, std::string_view kind, const ConfigTable& parent)
    : table_(table), label_(std::string(kind) + " '") {
    for (const ConfigValue& setting : parent.values)
        if (setting.option->key == "name")
            label_ += format::printable(setting.values.front());
    label_ += "'";
}

std::map<std::string, std::string> TableReader::pairs(std::string_view key, const char* example) {
    std::map<std::string, std::string> out;
    const ConfigValue* const setting = find_setting(key);
    if (setting == nullptr)
        return out;
    for (const std::string& pair : setting->values) {
        const std::size_t equals = pair.find('=');
        if (equals == std::string::npos || equals == 0) {
            fail(key, std::string("must be a table such as ") + example +
                          (setting->option->value.is_secret
                               ? ""
                               : ", got '" + format::printable(pair) + "'"));
        } else {
            out[pair.substr(0, equals)] = pair.substr(equals + 1);
        }
    }
    return out;
}

std::map<std::string, std::string> TableReader::read_environment() {
    std::map<std::string, std::string> variables = pairs("environment", "{ NAME = \"VALUE\" }");
    for (const auto& [name, value] : variables) {
        const std::string prefix = "'" + format::printable(name) + "' ";
        if (!is_valid_variable_name(name)) {
            // In "TOKEN: c2VjcmV0==", the text before the '=' includes the value.
            fail("environment", (find_setting("environment")->is_table ? prefix : "a name ") +
                                    "is not a valid variable name (use letters, digits and "
                                    "'_', and do not start with a digit)");
        } else if (hooks::is_reserved(name)) {
            fail("environment", prefix + "is reserved: names must not start with SERF_ or MUSTER_");
        } else if (has_nul(value)) {
            fail("environment", prefix + "has a NUL byte in its value");
        }
    }
    return variables;
}

void TableReader::fail(std::string_view key, const std::string& text) {
    const ConfigValue* const setting = find_setting(key);
    const Origin& origin = setting == nullptr ? table_.origin : setting->origin;
    errors_.emplace_back(
        origin.line, fmt::format("{}:{}: {}: {}: {}", origin.file, origin.line, label_, key, text));
}

void TableReader::append_errors(std::vector<std::string>& out) {
    std::ranges::stable_sort(errors_,
                             [](const auto& a, const auto& b) { return a.first < b.first; });
    for (auto& [line, text] : errors_)
        out.push_back(std::move(text));
}

const ConfigValue* TableReader::find_setting(std::string_view key) const {
    for (const ConfigValue& setting : table_.values)
        if (setting.option->key == key)
            return &setting;
    return nullptr;
}

const TableReader::Values* TableReader::find(std::string_view key) const {
    const ConfigValue* const setting = find_setting(key);
    return setting == nullptr ? nullptr : &setting->values;
}

std::optional<std::uint64_t> TableReader::number_of(std::string_view key, std::uint64_t min,
                                                    std::uint64_t max) {
    const Values* const values = find(key);
    if (values == nullptr)
        return std::nullopt;
    const std::string& text = values->front();
    const auto number = parse_integer<std::uint64_t>(text);
    if (number && *number >= min && *number <= max)
        return number;
    fail(key, fmt::format("must be an integer from {} to {}, got '{}'", min, max, text));
    return std::nullopt;
}

void TableReader::read_duration(std::string_view key, Duration& target, Duration min,
                                Duration max) {
    const Values* const values = find(key);
    if (values == nullptr)
        return;
    const Result<Duration> duration = format::parse_duration(values->front());
    if (!duration)
        return fail(key, duration.error().text);
    if (*duration < min || *duration > max) {
        return fail(key,
                    fmt::format("must be from {} to {}, got '{}'", format::duration_to_string(min),
                                format::duration_to_string(max), values->front()));
    }
    target = *duration;
}

}  // namespace muster
