#include "daemon/config/effective.h"

#include <utility>

#include "agent/format/escape.h"

namespace muster {

namespace {

class Shower {
public:
    Shower(const Settings& settings, const Places& places, std::string profile_name)
        : settings_(settings), places_(places), profile_name_(std::move(profile_name)) {}

    void add(const Option& option) {
        if (option.value.kind == ValueKind::Pairs) {
            for (const auto& [key, value] : settings_.agent.node.tags)
                add_entry(option, "tag." + key, api::printable(value));
            return;
        }
        add_entry(option, option.full_key(), option.value.show(settings_));
        const Place* const place = place_of(option.full_key());
        const bool by_profile =
            option.section == "swim" && settings_.profile != swim::Profile::Lan && place == nullptr;
        if (by_profile) {
            all_.back().source = "profile";
            all_.back().where = profile_name_;
        }
    }

    // Adds a [[ring]] or [[hook]] table as written, without its name. A hook's environment is
    // hidden because it may contain secrets.
    void add(const std::string& kind, const std::string& name, const ListedTable& table) {
        std::string text;
        for (const Given& given : table.values) {
            if (given.option->key == "name")
                continue;
            text += (text.empty() ? "" : ", ") + std::string(given.option->key) + " = ";
            if (given.option->key == "environment")
                text += secret_text;
            else if (given.values.size() == 1 && given.option->value.kind != ValueKind::List)
                text += quote_value(given.values.front());
            else
                text += quote_list(given.values);
        }
        all_.push_back({kind + "." + name, text, "file",
                        table.place.file + ":" + std::to_string(table.place.line)});
    }

    std::vector<api::ConfigEntry> take() { return std::move(all_); }

private:
    const Place* place_of(const std::string& key) const {
        const auto found = places_.find(key);
        return found == places_.end() || found->second.source == Source::Default ? nullptr
                                                                                 : &found->second;
    }

    void add_entry(const Option& option, const std::string& key, std::string value) {
        api::ConfigEntry entry{api::printable(key), std::move(value), "default", ""};
        if (const Place* const place = place_of(key)) {
            switch (place->source) {
                case Source::File:
                    entry.source = "file";
                    entry.where = place->file + ":" + std::to_string(place->line);
                    break;
                case Source::Environment:
                    entry.source = "environment";
                    entry.where = place->file.empty() ? place->name_of(option) : place->file;
                    break;
                case Source::Flag:
                    entry.source = "flag";
                    entry.where = place->name_of(option);
                    break;
                case Source::Default:
                    break;
            }
        }
        all_.push_back(std::move(entry));
    }

    const Settings& settings_;
    const Places& places_;
    const std::string profile_name_;
    std::vector<api::ConfigEntry> all_;
};

}  // namespace

std::vector<api::ConfigEntry> shown(const Settings& settings, const Places& places,
                                    const std::vector<ListedTable>& rings,
                                    const std::vector<ListedTable>& hooks) {
    const std::vector<Option> options = all_options();
    Shower shower(settings, places, find_option(options, "", "profile")->value.show(settings));
    for (const Option& option : options)
        shower.add(option);
    for (std::size_t i = 0; i < rings.size() && i < settings.agent.node.rings.size(); ++i)
        shower.add("ring", settings.agent.node.rings[i].name, rings[i]);
    std::vector<std::string> names;
    for (const hooks::Spec& spec : settings.agent.hooks) {
        if (!spec.serf)
            names.push_back(spec.name);
    }
    for (std::size_t i = 0; i < hooks.size() && i < names.size(); ++i)
        shower.add("hook", names[i], hooks[i]);
    return shower.take();
}

}  // namespace muster
