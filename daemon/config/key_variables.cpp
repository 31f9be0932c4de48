#include "daemon/config/key_variables.h"

#include <string>
#include <string_view>

#include "agent/platform/format/input.h"
#include "agent/storage/store/host_list_file.h"
#include "agent/storage/store/marker.h"

namespace muster {

namespace {

struct KeyVariable {
    const char* name;
    std::string_view option;  // empty for the variable that names the configuration file
};

constexpr KeyVariable key_variables[] = {{"MUSTER_ENCRYPT_KEY", "encrypt_key"},
                                         {"MUSTER_KEYRING", "keyring"},
                                         {"MUSTER_KEYRING_FILE", "keyring"},
                                         {"MUSTER_IDENTITY", "identity"},
                                         {"MUSTER_CONFIG", ""}};

bool has_value(const char* name, const Environment& environment) {
    const char* const value = environment.variable(name);
    return value != nullptr && !format::trim(value).empty();
}

// Returns true if the variable's value is what selects the keys.
bool is_in_effect(const KeyVariable& variable, const Origins& origins, bool has_config_flag) {
    const auto comes_from = [&](std::string_view option, Source source) {
        const auto origin = origins.find(option);
        return origin != origins.end() && origin->second.source == source;
    };
    if (!variable.option.empty())
        return comes_from(variable.option, Source::Environment);
    for (const KeyVariable& other : key_variables)
        if (comes_from(other.option, Source::File))
            return !has_config_flag;
    return false;
}

bool has_key_source(const AgentConfig& agent) {
    return !agent.keyring.empty() || !agent.keyring_file.empty() || agent.node.identity;
}

}  // namespace

void note_key_variables(Settings& settings, const Origins& origins, bool has_config_flag,
                        const Environment& environment) {
    AgentConfig& agent = settings.agent;
    for (const KeyVariable& variable : key_variables) {
        if (environment.variable(variable.name) == nullptr)
            continue;
        if (!has_value(variable.name, environment)) {
            settings.notes.push_back(std::string(variable.name) + " is empty, so it is ignored");
        } else if (agent.key_variable.empty() && has_key_source(agent) &&
                   is_in_effect(variable, origins, has_config_flag)) {
            agent.key_variable = variable.name;
        }
    }
}

Result<void> check_key_variable(const Settings& settings, const Environment& environment) {
    const std::string& data_dir = settings.agent.data_dir;
    const std::string marker = data_dir + store::key_variable_marker;
    // A directory with a host list needs its identity, which has an error of its own.
    if (has_key_source(settings.agent) || settings.allow_unencrypted || data_dir.empty() ||
        !environment.has_file(marker) || environment.has_file(data_dir + store::host_list_name)) {
        return {};
    }
    std::string cause = "an environment variable, but this one has no key";
    const Result<std::string> stored = environment.read_file(marker);
    for (const KeyVariable& variable : key_variables) {
        if (!stored || *stored != variable.name)
            continue;
        if (has_value(variable.name, environment))  // the file or a flag has turned encryption off
            return {};
        cause = *stored + ", which is now " +
                (environment.variable(variable.name) == nullptr ? "unset" : "empty");
    }
    return Error{"the last run in " + data_dir + " got its encryption key through " + cause +
                 " (set the variable again, or start once with MUSTER_ALLOW_UNENCRYPTED=true to "
                 "turn encryption off)"};
}

}  // namespace muster
