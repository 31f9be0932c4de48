// TableReader is the base of the parsers for [[hook]] and [[provide]] tables. It converts values
// and collects errors, each with its file and line. Pure.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/platform/format/escape.h"
#include "agent/platform/format/input.h"
#include "daemon/config/origin.h"
#include "swim/base/lists.h"

namespace muster {

class TableReader {
public:
    using Values = std::vector<std::string>;

    // Errors start with `kind` and the table's name, as in "hook 'page'".
    TableReader(const ConfigTable& table, std::string_view kind)
        : TableReader(table, kind, table) {}
    // For a nested table, whose name is that of `parent`.
    TableReader(const ConfigTable& table, std::string_view kind, const ConfigTable& parent);

    // Records an error at the line of `key`, or at that of the table if the key is not set.
    void fail(std::string_view key, const std::string& text);
    // Appends the errors to `out`, in the order of their lines.
    void append_errors(std::vector<std::string>& out);

protected:
    static bool has_nul(std::string_view text) { return text.contains('\0'); }

    bool has_errors() const { return !errors_.empty(); }
    // Returns the values of `key`, or null if it is not set. A scalar has exactly one value.
    const Values* find(std::string_view key) const;
    // Splits each value of `key` at its first '='. Errors do not quote an environment entry or a
    // header, because it may be a secret.
    std::map<std::string, std::string> pairs(std::string_view key, const char* example);
    // Returns the variables of the key `environment`.
    std::map<std::string, std::string> read_environment();

    // These leave `target` unchanged if the key is not set or its value is invalid.

    template <class T>
    void read_choice(std::string_view key, T& target,
                     std::initializer_list<std::pair<std::string_view, T>> choices) {
        const Values* const values = find(key);
        if (values == nullptr)
            return;
        std::string all;
        for (const auto& [choice, value] : choices) {
            if (choice == format::keyword(values->front())) {
                target = value;
                return;
            }
            append_item(all, choice);
        }
        fail(key, "must be one of " + all + ", got '" + format::printable(values->front()) + "'");
    }

    template <class T>
    void read_number(std::string_view key, T& target, std::uint64_t min, std::uint64_t max) {
        if (const std::optional<std::uint64_t> number = number_of(key, min, max))
            target = static_cast<T>(*number);
    }

    void read_duration(std::string_view key, Duration& target, Duration min, Duration max);

private:
    const ConfigValue* find_setting(std::string_view key) const;
    std::optional<std::uint64_t> number_of(std::string_view key, std::uint64_t min,
                                           std::uint64_t max);

    const ConfigTable& table_;
    std::string label_;
    std::vector<std::pair<unsigned, std::string>> errors_;
};

}  // namespace muster
