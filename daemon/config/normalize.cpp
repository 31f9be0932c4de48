#include "daemon/config/normalize.h"

#include <utility>

#include "agent/platform/format/input.h"

namespace muster {

namespace {

// Trimming one of these would give a running host a different name, cluster, token or state, or
// a socket that its clients do not find.
bool is_verbatim(const Option& option) {
    const std::string key = option.full_key();
    return key == "node" || key == "label" || key == "rpc_auth" || key == "data_dir" ||
           key == "api";
}

// Works in place, so that it leaves no copy of a key. Leaves a blank value for the option's parser
// to refuse, because an empty one may turn the option off.
void trim_in_place(std::string& text) {
    const std::string_view trimmed = format::trim(text);
    if (trimmed.empty())
        return;
    const auto begin = static_cast<std::size_t>(trimmed.data() - text.data());
    text.erase(begin + trimmed.size());
    text.erase(0, begin);
}

void split_each(ConfigValue& setting) {
    std::vector<std::string> all;
    for (const std::string& text : setting.values)
        for (std::string& element : split_values(setting.option->value, text))
            all.push_back(std::move(element));
    setting.values = std::move(all);
}

}  // namespace

std::vector<std::string> split_values(const OptionValue& value, std::string_view text) {
    if (value.keeps_commas)
        return {std::string(text)};
    if (value.kind == ValueKind::Command)
        return {std::string(format::trim(text))};
    std::vector<std::string> elements = format::split_list(text);
    for (std::string& element : elements)
        if (const auto pair = format::split_pair(element); pair && value.kind == ValueKind::Pairs)
            element = pair->first + "=" + pair->second;
    return elements;
}

bool is_unset(const Option& option, std::string_view text) {
    // A secret that holds only a line ending must not start the agent without encryption.
    const bool is_key =
        option.key == "keyring" || option.key == "encrypt_key" || option.key == "identity";
    return (is_verbatim(option) || is_key ? text : format::trim(text)).empty();
}

Result<void> normalize(ConfigValue& setting, std::vector<std::string>& warnings) {
    const Option& option = *setting.option;
    const ValueKind kind = option.value.kind;
    const Source source = setting.origin.source;
    const auto warn = [&](const std::string& text) {
        if (!text.empty())
            warnings.push_back(setting.origin.error_prefix(option) + ": " + text);
    };
    if ((kind == ValueKind::List && source != Source::File) ||
        (kind == ValueKind::Pairs && source == Source::Environment)) {
        split_each(setting);
    }
    if (source == Source::Flag && setting.values.empty())
        return Error{"the list is empty (check for empty shell variables)"};
    for (std::string& text : setting.values) {
        if (kind == ValueKind::Switch) {
            const std::optional<bool> value = format::parse_bool(text);
            if (!value.has_value())
                return Error{"must be true or false, got '" + text + "'"};
            text = *value ? "true" : "false";
        } else if (kind == ValueKind::Pairs) {
            // A flag holds one tag, whose value may contain commas.
            const auto pair = format::split_pair(text);
            if (pair && source == Source::Flag) {
                text = pair->first + "=" + pair->second;
                warn(format::pair_list_warning(text));
            }
        } else if (is_verbatim(option)) {
            if (format::trim(text).size() != text.size())
                warn("the value begins or ends with white space, which counts as part of it");
        } else if (!option.value.keeps_commas) {
            trim_in_place(text);
        }
    }
    return {};
}

}  // namespace muster
