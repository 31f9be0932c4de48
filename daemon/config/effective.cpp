#include "daemon/config/effective.h"

#include <utility>

#include "agent/platform/format/escape.h"

namespace muster {

namespace {

class EffectiveConfigBuilder {
public:
    EffectiveConfigBuilder(const Settings& settings, const Origins& origins,
                           std::string profile_name)
        : settings_(settings), origins_(origins), profile_name_(std::move(profile_name)) {}

    void add(const Option& option) {
        if (option.value.kind == ValueKind::Pairs) {
            for (const auto& [key, value] : settings_.agent.node.tags)
                add_entry(option, "tag." + key, format::printable(value));
            return;
        }
        add_entry(option, option.full_key(), option.value.show(settings_));
        const Origin* const origin = origin_of(option.full_key());
        const bool by_profile = option.section == "swim" &&
                                settings_.profile != swim::Profile::Lan && origin == nullptr;
        if (by_profile) {
            entries_.back().source = "profile";
            entries_.back().where = profile_name_;
        }
    }

    // Adds a [[ring]], [[hook]] or [[provide]] table as written, without its name. Environments
    // and headers are hidden because they may contain secrets.
    void add(const std::string& kind, const std::string& name, const ConfigTable& table) {
        std::string text;
        for (const ConfigValue& setting : table.values) {
            if (setting.option->key == "name")
                continue;
            text += (text.empty() ? "" : ", ") + std::string(setting.option->key) + " = ";
            if (setting.option->value.is_secret) {
                text += secret_text;
            } else if (setting.values.size() == 1 &&
                       setting.option->value.kind != ValueKind::List &&
                       setting.option->value.kind != ValueKind::Command) {
                text += quote_value(setting.values.front());
            } else {
                text += quote_list(setting.values);
            }
        }
        entries_.push_back({kind + "." + name, text, "file",
                            table.origin.file + ":" + std::to_string(table.origin.line)});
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

    const Settings& settings_;
    const Origins& origins_;
    const std::string profile_name_;
    std::vector<api::ConfigEntry> entries_;
};

}  // namespace

std::vector<api::ConfigEntry> effective_config(const Settings& settings, const Origins& origins,
                                               const std::vector<ConfigTable>& rings,
                                               const std::vector<ConfigTable>& hooks,
                                               const std::vector<ConfigTable>& provides) {
    const std::vector<Option> options = all_options();
    EffectiveConfigBuilder builder(settings, origins,
                                   find_option(options, "", "profile")->value.show(settings));
    for (const Option& option : options)
        builder.add(option);
    for (std::size_t i = 0; i < rings.size() && i < settings.agent.node.rings.size(); ++i)
        builder.add("ring", settings.agent.node.rings[i].name, rings[i]);
    std::vector<std::string> names;
    for (const hooks::Spec& spec : settings.agent.hooks)
        if (!spec.serf)
            names.push_back(spec.name);
    for (std::size_t i = 0; i < hooks.size() && i < names.size(); ++i)
        builder.add("hook", names[i], hooks[i]);
    for (std::size_t i = 0; i < provides.size() && i < settings.agent.services.size(); ++i)
        builder.add("provide", settings.agent.services[i].name.to_string(), provides[i]);
    return builder.take();
}

}  // namespace muster
