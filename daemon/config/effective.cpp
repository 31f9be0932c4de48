#include "daemon/config/effective.h"

#include <utility>

#include "agent/platform/format/escape.h"
#include "agent/platform/format/secrets.h"
#include "swim/base/lists.h"

namespace muster {

namespace {

// Environments and headers are hidden from everyone, because they are the place for secrets.
std::string show_setting(const ConfigValue& setting) {
    const OptionValue& value = setting.option->value;
    if (value.is_secret)
        return format::secret_text;
    const bool is_list = value.kind == ValueKind::List || value.kind == ValueKind::Command;
    return setting.values.size() == 1 && !is_list ? quote_value(setting.values.front())
                                                  : quote_list(setting.values);
}

// A command's arguments and a URL's query often have a token too.
std::string show_setting_to_reader(const ConfigValue& setting) {
    const Option& option = *setting.option;
    if (option.value.kind == ValueKind::Command)
        return quote_list(format::hide_arguments(setting.values));
    if (option.key == "shell")
        return format::secret_text;
    if (option.key == "path") {
        const std::string& path = setting.values.front();
        if (const std::size_t query = path.find('?'); query != std::string::npos)
            return quote_value(path.substr(0, query + 1) + format::secret_text);
    }
    return show_setting(setting);
}

std::string show_handlers_to_reader(const DaemonConfig& config) {
    std::vector<std::string> handlers;
    for (const hooks::Spec& spec : config.agent.hooks)
        if (spec.serf)
            handlers.push_back(spec.on_text + "=" + format::secret_text);
    return quote_list(handlers);
}

std::string table_text(const ConfigTable& table, std::string (*show)(const ConfigValue&)) {
    std::string text;
    for (const ConfigValue& setting : table.values)
        if (setting.option->key != "name")
            append_item(text, std::string(setting.option->key) + " = " + show(setting));
    return text;
}

class EffectiveConfigBuilder {
public:
    EffectiveConfigBuilder(const DaemonConfig& config, const Origins& origins,
                           std::string profile_name)
        : config_(config), origins_(origins), profile_name_(std::move(profile_name)) {}

    void add(const Option& option) {
        if (option.value.kind == ValueKind::Pairs) {
            for (const auto& [key, value] : config_.agent.node.tags)
                add_entry(option, "tag." + key, format::printable(value));
            return;
        }
        add_entry(option, option.full_key(), option.value.show(config_));
        if (option.key == "event_handler")
            entries_.back().reader_value = show_handlers_to_reader(config_);
        const Origin* const origin = origin_of(option.full_key());
        const bool by_profile =
            option.section == "swim" && config_.profile != swim::Profile::Lan && origin == nullptr;
        if (by_profile) {
            entries_.back().source = "profile";
            entries_.back().where = profile_name_;
        }
    }

    // Adds a [[ring]], [[hook]] or [[provide]] table as written, without its name.
    void add(const std::string& kind, const std::string& name, const ConfigTable& table) {
        entries_.push_back({kind + "." + name, table_text(table, show_setting), "file",
                            table.origin.file + ":" + std::to_string(table.origin.line),
                            table_text(table, show_setting_to_reader)});
        for (std::size_t i = 0; i < table.checks.size(); ++i)
            add(kind, name + ".checks." + std::to_string(i + 1), table.checks[i]);
    }

    std::vector<api::ConfigEntry> take() { return std::move(entries_); }

private:
    const Origin* origin_of(const std::string& key) const {
        const auto found = origins_.find(key);
        return found == origins_.end() || found->second.source == Source::Default ? nullptr
                                                                                  : &found->second;
    }

    void add_entry(const Option& option, const std::string& key, std::string value) {
        api::ConfigEntry entry{format::printable(key), std::move(value), "default", ""};
        if (const Origin* const origin = origin_of(key)) {
            switch (origin->source) {
                case Source::File:
                    entry.source = "file";
                    entry.where = origin->file + ":" + std::to_string(origin->line);
                    break;
                case Source::Environment:
                    entry.source = "environment";
                    entry.where = origin->file.empty() ? origin->name_of(option) : origin->file;
                    break;
                case Source::Flag:
                    entry.source = "flag";
                    entry.where = origin->name_of(option);
                    break;
                case Source::Default:
                    break;
            }
        }
        entries_.push_back(std::move(entry));
    }

    const DaemonConfig& config_;
    const Origins& origins_;
    const std::string profile_name_;
    std::vector<api::ConfigEntry> entries_;
};

}  // namespace

std::vector<api::ConfigEntry> effective_config(const DaemonConfig& config, const Origins& origins,
                                               const std::vector<ConfigTable>& rings,
                                               const std::vector<ConfigTable>& hooks,
                                               const std::vector<ConfigTable>& provides) {
    const std::vector<Option> options = all_options();
    EffectiveConfigBuilder builder(config, origins,
                                   find_option(options, "", "profile")->value.show(config));
    for (const Option& option : options)
        builder.add(option);
    for (std::size_t i = 0; i < rings.size() && i < config.agent.node.rings.size(); ++i)
        builder.add("ring", config.agent.node.rings[i].name, rings[i]);
    std::vector<std::string> names;
    for (const hooks::Spec& spec : config.agent.hooks)
        if (!spec.serf)
            names.push_back(spec.name);
    for (std::size_t i = 0; i < hooks.size() && i < names.size(); ++i)
        builder.add("hook", names[i], hooks[i]);
    for (std::size_t i = 0; i < provides.size() && i < config.agent.services.size(); ++i)
        builder.add("provide", config.agent.services[i].name.to_string(), provides[i]);
    return builder.take();
}

}  // namespace muster
