#include "daemon/config/secret_values.h"

#include <algorithm>

#include "agent/platform/format/input.h"
#include "agent/platform/format/secrets.h"

namespace muster {

namespace {

// Crontabs and units commonly set these, and a hook's configuration is often copied from one.
bool is_standard_variable(std::string_view name) {
    constexpr std::string_view names[] = {"HOME", "LANG",  "LANGUAGE", "LOGNAME", "MAILTO",
                                          "PATH", "SHELL", "TMPDIR",   "TZ",      "USER"};
    return name.starts_with("LC_") || std::ranges::contains(names, name);
}

bool is_secret_value(const Option& option, std::string_view text,
                     const std::vector<Option>& options) {
    const std::string_view name = text.substr(0, text.find('='));
    if (is_published(option))
        return is_secret_option(name, options);
    if (!option.value.is_secret || option.value.kind != ValueKind::Pairs)
        return option.value.is_secret && !text.empty();
    return text.size() > name.size() + format::min_secret_size &&
           (option.key == "headers" ? format::is_secret_header(name) : !is_standard_variable(name));
}

bool any_secret(const std::vector<ConfigValue>& config, const std::vector<Option>& options) {
    return std::ranges::any_of(config, [&](const ConfigValue& setting) {
        return std::ranges::any_of(setting.values, [&](const std::string& text) {
            return is_secret_value(*setting.option, text, options);
        });
    });
}

bool any_secret(const std::vector<ConfigTable>& tables, const std::vector<Option>& options) {
    return std::ranges::any_of(tables, [&](const ConfigTable& table) {
        return any_secret(table.values, options) || any_secret(table.checks, options);
    });
}

}  // namespace

bool is_published(const Option& option) {
    return option.key == "tag" ||
           (option.section == "provide" && (option.key == "meta" || option.key == "tags"));
}

bool is_secret_option(std::string_view name, const std::vector<Option>& options) {
    const Option* const option = find_option(options, "", format::keyword(name));
    return option != nullptr && option->value.is_secret;
}

bool has_secret(const FileValues& file, const std::vector<Option>& options) {
    return any_secret(file.values, options) || any_secret(file.hooks, options) ||
           any_secret(file.provides, options);
}

}  // namespace muster
