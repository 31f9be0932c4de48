#include "daemon/config/table_reader.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>

#include "agent/format/duration.h"

namespace muster {

TableReader::TableReader(const ConfigTable& table, std::string_view kind) : table_(table) {
    const Values* const name = find("name");
    label_ =
        std::string(kind) + " '" + (name != nullptr ? format::printable(name->front()) : "") + "'";
}

void TableReader::fail(std::string_view key, const std::string& text) {
    const auto setting =
        std::find_if(table_.values.begin(), table_.values.end(),
                     [&](const ConfigValue& each) { return each.option->key == key; });
    const Origin& origin = setting == table_.values.end() ? table_.origin : setting->origin;
    errors_.emplace_back(
        origin.line, fmt::format("{}:{}: {}: {}: {}", origin.file, origin.line, label_, key, text));
}

void TableReader::append_errors(std::vector<std::string>& out) {
    std::stable_sort(errors_.begin(), errors_.end(),
                     [](const auto& a, const auto& b) { return a.first < b.first; });
    for (auto& [line, text] : errors_)
        out.push_back(std::move(text));
}

const TableReader::Values* TableReader::find(std::string_view key) const {
    for (const ConfigValue& setting : table_.values)
        if (setting.option->key == key)
            return &setting.values;
    return nullptr;
}

std::optional<std::uint64_t> TableReader::number_of(std::string_view key, std::uint64_t min,
                                                    std::uint64_t max) {
    const Values* const values = find(key);
    if (values == nullptr)
        return std::nullopt;
    const std::string& text = values->front();
    std::uint64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error == std::errc{} && end == text.data() + text.size() && number >= min && number <= max)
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
        return fail(key, "must be from " + format::duration_to_string(min) + " to " +
                             format::duration_to_string(max) + ", got '" + values->front() + "'");
    }
    target = *duration;
}

}  // namespace muster
