#include "daemon/config/effective.h"

#include <map>

#include "agent/format/duration.h"
#include "agent/format/escape.h"
#include "swim/base/assert.h"

namespace muster {

namespace {

using Show = std::string (*)(const Settings&);

std::string quoted(const std::string& text) {
    std::string out = "\"";
    for (const char c : text) {
        if (c == '"' || c == '\\')
            out += '\\';
        out += c;
    }
    return out + "\"";
}

std::string list_text(const std::vector<std::string>& all) {
    std::string text = "[";
    for (const std::string& each : all)
        text += (text.size() > 1 ? ", " : "") + quoted(each);
    return text + "]";
}

std::string switch_text(bool value) {
    return value ? "true" : "false";
}

std::string hidden(bool is_set) {
    return is_set ? secret_text : "";
}

std::string profile_text(const Settings& s) {
    switch (s.profile) {
        case swim::Profile::Lan:
            return "lan";
        case swim::Profile::Wan:
            return "wan";
        case swim::Profile::Fast:
            return "fast";
        case swim::Profile::Local:
            return "local";
    }
    return "";
}

std::string mode_text(const Settings& s) {
    switch (s.election.mode) {
        case election::Mode::Quorum:
            return "quorum";
        case election::Mode::View:
            return "view";
        case election::Mode::Off:
            return "off";
        case election::Mode::Auto:
            break;
    }
    return "";
}

std::string timing_text(const Settings& s) {
    const auto lease = s.election.timing.lease_ms;
    if (lease == election::steady_timing.lease_ms)
        return "steady";
    return lease == election::fast_timing.lease_ms ? "fast" : "standard";
}

// Serf's handlers, as they are written.
std::string handlers_text(const Settings& s) {
    std::vector<std::string> all;
    for (const hooks::Spec& spec : s.hooks) {
        if (spec.serf)
            all.push_back(spec.on_text + "=" + spec.arguments.back());
    }
    return list_text(all);
}

std::string cluster_text(const Settings& s) {
    if (!s.election.cluster)
        return "";
    return hex16(static_cast<std::uint64_t>(*s.election.cluster));
}

// Of the options that are no knobs: those show themselves.
const std::map<std::string, Show, std::less<>>& shows() {
    using S = const Settings&;
    static const std::map<std::string, Show, std::less<>> all{
        {"node", [](S s) { return api::printable(s.node); }},
        {"bind", [](S s) { return s.bind.to_string(); }},
        {"advertise", [](S s) { return s.advertise ? s.advertise->to_string() : ""; }},
        {"join", [](S s) { return list_text(s.join); }},
        {"api", [](S s) { return s.api; }},
        {"rpc_addr", [](S s) { return s.rpc_addr ? s.rpc_addr->to_string() : ""; }},
        {"rpc_auth", [](S s) { return hidden(!s.rpc_auth.empty()); }},
        {"http_addr", [](S s) { return s.http_addr ? s.http_addr->to_string() : ""; }},
        {"http_names", [](S s) { return list_text(s.http_names); }},
        {"http_files", [](S s) { return s.http_files; }},
        {"event_rate", [](S s) { return std::to_string(s.event_limits.rate); }},
        {"event_burst", [](S s) { return std::to_string(s.event_limits.burst); }},
        {"data_dir", [](S s) { return s.ephemeral ? "" : s.data_dir; }},
        {"ephemeral", [](S s) { return switch_text(s.ephemeral); }},
        {"profile", profile_text},
        {"label", [](S s) { return api::printable(s.label); }},
        {"keyring", [](S s) { return s.keyring_file; }},
        {"encrypt_key", [](S s) { return hidden(s.keyring_file.empty() && !s.keyring.empty()); }},
        {"event_handler", handlers_text},
        {"log_level", [](S s) { return std::string(to_string(s.log_level)); }},
        {"log_format",
         [](S s) { return std::string(s.log_format == LogFormat::Json ? "json" : "text"); }},
        {"voter", [](S s) { return switch_text(s.election.candidate); }},
        {"expect",
         [](S s) { return s.election.expect == 0 ? "" : std::to_string(s.election.expect); }},
        {"election.mode", mode_text},
        {"election.timing", timing_text},
        {"election.voters", [](S s) { return list_text(s.election.list); }},
        {"election.priority", [](S s) { return std::to_string(s.election.priority); }},
        {"election.replace_after",
         [](S s) {
             return s.election.replace_after ? api::to_string(*s.election.replace_after) : "";
         }},
        {"election.cluster", cluster_text},
        {"service.ready_timeout", [](S s) { return api::to_string(s.service.ready_timeout); }},
        {"service.leave_on_shutdown", [](S s) { return switch_text(s.service.leave_on_shutdown); }},
        {"journal.keep", [](S s) { return api::to_string(s.retention.keep); }},
        {"journal.max_size", [](S s) { return std::to_string(s.retention.max_size); }},
    };
    return all;
}

class Shower {
public:
    Shower(const Settings& settings, const Places& places) : settings_(settings), places_(places) {}

    void add(const Option& option) {
        if (option.kind == ValueKind::Pairs) {
            for (const auto& [key, value] : settings_.tags)
                add_entry(option, "tag." + key, api::printable(value));
            return;
        }
        add_entry(option, option.full_key(), value_text(option, settings_));
        const Place* const place = place_of(option.full_key());
        const bool by_profile =
            option.section == "swim" && settings_.profile != swim::Profile::Lan && place == nullptr;
        if (by_profile) {
            all_.back().source = "profile";
            all_.back().where = profile_text(settings_);
        }
    }

    // As it was written, but for its name; what a hook has in its environment may be a secret.
    void add(const std::string& kind, const std::string& name, const ListedTable& table) {
        std::string text;
        for (const Given& given : table.values) {
            if (given.option->key == "name")
                continue;
            text += (text.empty() ? "" : ", ") + std::string(given.option->key) + " = ";
            if (given.option->key == "environment")
                text += secret_text;
            else if (given.values.size() == 1 && given.option->kind != ValueKind::List)
                text += quoted(given.values.front());
            else
                text += list_text(given.values);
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
    std::vector<api::ConfigEntry> all_;
};

}  // namespace

std::string value_text(const Option& option, const Settings& settings) {
    if (option.show != nullptr)
        return option.show(settings);
    const auto found = shows().find(option.full_key());
    MUSTER_ASSERT(found != shows().end());
    return found->second(settings);
}

std::vector<api::ConfigEntry> shown(const Settings& settings, const Places& places,
                                    const std::vector<ListedTable>& rings,
                                    const std::vector<ListedTable>& hooks) {
    Shower shower(settings, places);
    for (const Option& option : all_options())
        shower.add(option);
    for (std::size_t i = 0; i < rings.size() && i < settings.rings.size(); ++i)
        shower.add("ring", settings.rings[i].name, rings[i]);
    std::vector<std::string> names;
    for (const hooks::Spec& spec : settings.hooks) {
        if (!spec.serf)
            names.push_back(spec.name);
    }
    for (std::size_t i = 0; i < hooks.size() && i < names.size(); ++i)
        shower.add("hook", names[i], hooks[i]);
    return shower.take();
}

}  // namespace muster
