#include "daemon/config/load.h"

#include <algorithm>
#include <iterator>

#include "agent/format/escape.h"
#include "agent/format/suggest.h"
#include "daemon/config/effective.h"
#include "daemon/config/files.h"
#include "daemon/config/flags.h"
#include "daemon/config/hook_tables.h"
#include "daemon/config/keyring_source.h"
#include "daemon/config/origin.h"
#include "daemon/config/ring_tables.h"
#include "daemon/config/toml_file.h"
#include "daemon/config/validate.h"

namespace muster {

namespace {

using Values = std::vector<std::string>;

constexpr char system_data_dir[] = "/var/lib/muster";
constexpr char see_config[] = " (see --config)";

std::vector<std::string> split(std::string_view text) {
    std::vector<std::string> parts;
    while (!text.empty()) {
        const std::size_t size = std::min(text.find(','), text.size());
        if (size > 0)
            parts.emplace_back(text.substr(0, size));
        text.remove_prefix(std::min(size + 1, text.size()));
    }
    return parts;
}

std::size_t hash_of(const std::vector<std::vector<std::string>>& lists) {
    std::string all;
    for (const std::vector<std::string>& list : lists) {
        for (const std::string& each : list)
            all += std::to_string(each.size()) + ":" + each;
        all += ";";
    }
    const std::size_t hash = std::hash<std::string>()(all);
    swim::wipe(all);
    return hash;
}

class Loader {
public:
    Loader(const std::vector<std::string>& arguments, const Surroundings& surroundings)
        : surroundings_(surroundings), flags_(read_flags(arguments, options_)) {}

    Loaded run() {
        out_.errors = flags_.errors;
        out_.help = flags_.help;
        out_.wish = !flags_.help.empty()         ? Loaded::Wish::Help
                    : flags_.version             ? Loaded::Wish::Version
                    : !flags_.serf_files.empty() ? Loaded::Wish::ImportSerf
                    : flags_.validate            ? Loaded::Wish::Validate
                    : flags_.rehearsal           ? Loaded::Wish::Rehearse
                                                 : Loaded::Wish::Run;
        out_.serf_files = flags_.serf_files;
        out_.rehearsal = flags_.rehearsal.value_or(RehearsalWishes{});
        if (!out_.errors.empty() || out_.wish == Loaded::Wish::Help ||
            out_.wish == Loaded::Wish::Version || out_.wish == Loaded::Wish::ImportSerf)
            return std::move(out_);
        set_defaults();
        gather_files();
        gather_environment();
        warn_of_slips();
        given_.insert(given_.end(), flags_.values.begin(), flags_.values.end());
        apply();
        add_hooks();
        settle_storage();
        if (std::optional<Error> error = find_keys(out_.settings, surroundings_)) {
            out_.only_lacks_keyring =
                out_.errors.empty() && !out_.settings.agent.keyring_file.empty();
            out_.errors.push_back(std::move(error->text));
        }
        if (out_.errors.empty())
            out_.errors = contradictions(out_.settings, places_, options_);
        if (out_.errors.empty())
            out_.entries = shown(out_.settings, places_, ring_tables_, hook_tables_);
        return std::move(out_);
    }

private:
    void set_defaults() {
        for (const Option& option : options_) {
            if (option.value.set_default != nullptr)
                option.value.set_default(out_.settings, surroundings_);
        }
    }

    // Reads the configuration file, then the files in the conf.d directory next to it. Later files
    // extend or override earlier ones.
    void gather_files() {
        std::string path = flags_.config;
        if (const char* const variable = surroundings_.variable("MUSTER_CONFIG");
            path.empty() && variable != nullptr)
            path = variable;
        if (path.empty())
            return;
        gather_file(path);
        out_.config_file = path;
        if (path != standard_input && surroundings_.list_folder) {
            const std::string folder = folder_beside(path) + "/";
            const Result<std::vector<std::string>> names =
                surroundings_.list_folder(folder_beside(path));
            if (!names)
                out_.errors.push_back(names.error().text + see_config);
            for (const std::string& name : names ? *names : std::vector<std::string>{})
                gather_file(folder + name);
        }
        out_.settings.agent.node.rings = rings_of_tables(ring_tables_, out_.errors);
        for (const ListedTable& table : ring_tables_) {
            for (const Given& given : table.values)
                out_.given["[[ring]]"] =
                    hash_of({{std::to_string(out_.given["[[ring]]"]), given.option->full_key()},
                             given.values});
        }
    }

    void gather_file(const std::string& path) {
        Result<std::string> text = surroundings_.read_file(path);
        if (!text) {
            out_.errors.push_back(text.error().text + see_config);
            return;
        }
        FileValues file = read_toml(*text, path, options_);
        swim::wipe(*text);  // it may hold a key
        out_.errors.insert(out_.errors.end(), file.errors.begin(), file.errors.end());
        std::move(file.values.begin(), file.values.end(), std::back_inserter(given_));
        std::move(file.rings.begin(), file.rings.end(), std::back_inserter(ring_tables_));
        std::move(file.hooks.begin(), file.hooks.end(), std::back_inserter(hook_tables_));
    }

    void gather_environment() {
        for (const Option& option : options_) {
            const char* value = surroundings_.variable(option.variable().c_str());
            if ((value == nullptr || *value == '\0') && !option.alias.empty())
                value = surroundings_.variable(option.alias_variable().c_str());
            if (value == nullptr || *value == '\0')
                continue;
            const Place place{Source::Environment, {}, 0};
            const bool many =
                (option.value.kind == ValueKind::List && !option.value.keeps_commas) ||
                option.value.kind == ValueKind::Pairs;
            std::vector<std::string> values = many ? split(value) : std::vector<std::string>{value};
            if (option.value.kind == ValueKind::Switch && values[0] != "true" &&
                values[0] != "false") {
                out_.errors.push_back(place.before(option) + ": '" + values[0] +
                                      "' is neither true nor false");
                continue;
            }
            given_.push_back({&option, std::move(values), place});
        }
    }

    // Warns about MUSTER_* variables within two edits of a known one. Other names may belong to
    // other software: Kubernetes sets such variables for a service named muster.
    void warn_of_slips() {
        std::vector<std::string> known{"MUSTER_CONFIG"};
        for (const Option& option : options_) {
            known.push_back(option.variable());
            known.push_back(option.alias_variable());
        }
        for (const std::string& name :
             surroundings_.variables ? surroundings_.variables() : std::vector<std::string>{}) {
            if (!name.starts_with("MUSTER_") ||
                std::find(known.begin(), known.end(), name) != known.end())
                continue;
            const std::string meant = api::nearest(name, known);
            if (api::distance(name, meant) > 2)
                continue;
            std::string warning = name;
            warning += " is ignored: no option has this variable (did you mean ";
            out_.warnings.push_back(warning.append(meant).append("?)"));
        }
    }

    // Parses the values option by option, so that the profile is applied before the [swim] options.
    // Each option's values are parsed in increasing order of precedence, so a flag wins.
    void apply() {
        for (const Option& option : options_) {
            for (Given& given : given_) {
                if (given.option != &option)
                    continue;
                const std::string key = option.full_key();
                places_[key] = given.place;
                // Tags accumulate across sources. For other options the last value wins.
                const bool adds = option.value.kind == ValueKind::Pairs;
                const std::string before = adds ? std::to_string(out_.given[key]) : "";
                out_.given[key] = hash_of({{before}, given.values});
                for (const std::string& pair : adds ? given.values : Values{})
                    places_[key + "." + pair.substr(0, pair.find('='))] = given.place;
                if (const auto refusal = option.value.parse(option, out_.settings, given.values))
                    out_.errors.push_back(given.place.before(option) + ": " + *refusal);
                if (option.key == "encrypt_key")
                    std::for_each(given.values.begin(), given.values.end(),
                                  [](std::string& value) { swim::wipe(value); });
            }
        }
    }

    // Call after apply(): hooks are validated against election.mode.
    void add_hooks() {
        Settings& s = out_.settings;
        std::vector<hooks::Spec> hooks =
            hooks_of_tables(hook_tables_, s.election().mode, out_.errors);
        std::move(hooks.begin(), hooks.end(), std::back_inserter(s.agent.hooks));
    }

    // Resolves data_dir against ephemeral, and defaults them. If both are set, the source of higher
    // precedence wins. If their sources are equal, validation reports the conflict.
    void settle_storage() {
        Settings& s = out_.settings;
        const Source dir = places_["data_dir"].source;
        const Source none = places_["ephemeral"].source;
        if (s.ephemeral && !s.agent.data_dir.empty() && dir != none) {
            if (dir > none)
                s.ephemeral = false;
            else
                s.agent.data_dir.clear();
        }
        if (s.agent.data_dir.empty() && !s.ephemeral) {
            // systemd sets this to the directory that it created for the service's user.
            const char* const given = surroundings_.variable("STATE_DIRECTORY");
            if (given != nullptr && *given != '\0') {
                s.agent.data_dir =
                    std::string_view(given).substr(0, std::string_view(given).find(':'));
                places_["data_dir"] = {Source::Environment, "STATE_DIRECTORY", 0};
            } else if (surroundings_.is_root)
                s.agent.data_dir = system_data_dir;
            else  // a rehearsal must not depend on the user who runs it
                s.ephemeral = out_.wish != Loaded::Wish::Rehearse;
        }
        s.agent.node.remembers = !s.ephemeral;
    }

    const std::vector<Option> options_ = all_options();
    const Surroundings& surroundings_;
    const FlagValues flags_;
    std::vector<Given> given_;
    std::vector<ListedTable> ring_tables_;
    std::vector<ListedTable> hook_tables_;
    Places places_;
    Loaded out_;
};

}  // namespace

std::vector<std::string> differences(const Loaded& before, const Loaded& now) {
    std::map<std::string, std::size_t> all = before.given;
    all.insert(now.given.begin(), now.given.end());
    std::vector<std::string> names;
    for (const auto& [name, hash] : all) {
        const auto then = before.given.find(name);
        const auto next = now.given.find(name);
        const bool same =
            then != before.given.end() && next != now.given.end() && then->second == next->second;
        if (!same && name != "event_handler" && name != "tag" && name != "log_level")
            names.push_back(name);
    }
    return names;
}

Loaded load(const std::vector<std::string>& arguments, const Surroundings& surroundings) {
    Loaded loaded = Loader(arguments, surroundings).run();
    // Keep each error on one line, even if it quotes control characters from the file.
    for (std::string& error : loaded.errors)
        error = api::printable(error);
    return loaded;
}

}  // namespace muster
