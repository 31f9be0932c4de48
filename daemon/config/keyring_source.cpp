#include "daemon/config/keyring_source.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "agent/storage/store/host_list_file.h"
#include "agent/storage/store/marker.h"
#include "agent/storage/store/stored_files.h"
#include "swim/base/lists.h"
#include "swim/wire/digest.h"

namespace muster {

namespace {

constexpr char file_name[] = "/keyring";

// Returns a warning if the unused credential is unreadable or has keys that `used` lacks. Otherwise
// returns an empty string.
std::string unused_credential_warning(const swim::Keyring& used, const std::string& file,
                                      const Result<swim::Keyring>& credential) {
    if (!credential) {
        return fmt::format(
            "{}; the systemd credential is ignored because {} exists (fix or remove the "
            "credential)",
            credential.error().text, file);
    }
    const auto keys = credential->keys();
    const auto missing = std::ranges::count_if(
        keys, [&](const swim::Key& key) { return !std::ranges::contains(used.keys(), key); });
    if (missing == 0)
        return "";
    return fmt::format(
        "the systemd credential has {} missing from {}; only the keys in that file are used "
        "(update or remove the credential)",
        pluralize(static_cast<std::size_t>(missing), "key", "keys"), file);
}

// Names the file for changes to encrypt_key, and loads it if an earlier run has written it.
Result<void> find_rotated_keys(DaemonConfig& config, const Environment& environment) {
    AgentConfig& agent = config.agent;
    if (agent.data_dir.empty())
        return {};
    const swim::Key configured = agent.keyring.keys().front();
    agent.keyring_file =
        agent.data_dir + file_name + "-" + swim::key_fingerprint(configured.bytes());
    if (!environment.has_file(agent.keyring_file))
        return {};
    Result<swim::Keyring> keyring = environment.read_keyring(agent.keyring_file);
    if (!keyring)
        return keyring.error();
    agent.keyring = *std::move(keyring);
    if (agent.keyring.keys().front() != configured) {
        config.notes.push_back("encrypt_key has been rotated, so the keys in " +
                               agent.keyring_file +
                               " are used (set encrypt_key to the first key in that file once "
                               "the rotation is complete)");
    }
    return {};
}

Result<void> find_shared_keys(DaemonConfig& config, const Environment& environment) {
    const std::string credential = credential_path(environment, "keyring");
    if (!config.agent.keyring.empty()) {
        if (!config.agent.keyring_file.empty())
            return {};  // validation reports the conflict
        config.uses_encrypt_key = true;
        if (!credential.empty()) {
            config.notes.emplace_back(
                "the systemd credential is ignored because encrypt_key is set (remove one of "
                "them)");
        }
        return find_rotated_keys(config, environment);
    }
    const bool is_named = !config.agent.keyring_file.empty();
    const std::string file = is_named                        ? config.agent.keyring_file
                             : config.agent.data_dir.empty() ? ""
                                                             : config.agent.data_dir + file_name;
    const bool has_file = environment.has_file(file);
    if (has_file || (is_named && credential.empty())) {
        Result<swim::Keyring> keyring = environment.read_keyring(file);
        if (!keyring)
            return keyring.error();
        config.agent.keyring = *std::move(keyring);
        config.agent.keyring_file = file;
        if (credential.empty())
            return {};
        std::string note = unused_credential_warning(config.agent.keyring, file,
                                                     environment.read_credential(credential));
        if (!note.empty())
            config.notes.push_back(std::move(note));
        return {};
    }
    const std::string& data_dir = config.agent.data_dir;
    const bool had_keys =
        !data_dir.empty() && environment.has_file(data_dir + store::encrypted_marker);
    if (credential.empty()) {
        if (!had_keys || config.allow_unencrypted || config.agent.node.identity)
            return {};
        if (has_host_list(data_dir, environment)) {  // see needs_identity()
            if (config.identity_is_unreadable)
                return {};
            return store::missing_identity_error(data_dir, config.agent.node.swim.name);
        }
        return Error{
            fmt::format("the last run in {} encrypted its gossip, but no key is configured and {} "
                        "is missing (copy the keyring from another member, or set "
                        "allow_unencrypted = true to turn encryption off)",
                        data_dir, file)};
    }
    Result<swim::Keyring> keyring = environment.read_credential(credential);
    if (!keyring)
        return keyring.error();
    config.agent.keyring = *std::move(keyring);
    config.agent.keyring_file = file;
    config.agent.keyring_was_lost = had_keys;
    config.seeds_keyring = !file.empty();
    return {};
}

// Returns true if the start will find a spare copy of the missing host list.
bool has_spare_list(const AgentConfig& agent, const Environment& environment) {
    const std::string path = agent.data_dir + "/" + store::files::spare_hosts;
    if (!environment.has_file(path))
        return false;
    const Result<std::string> spare = environment.read_file(path);
    return spare && hosts::choose_spare_list({}, *spare, {}, agent.node.identity->host_key);
}

}  // namespace

std::string credential_path(const Environment& environment, const char* name) {
    for (const char* const variable : {"CREDENTIALS_DIRECTORY", credential_copies_variable}) {
        const char* const directory = environment.variable(variable);
        if (directory == nullptr || *directory == '\0')
            continue;
        std::string path = std::string(directory) + "/" + name;
        if (environment.has_file(path))
            return path;
    }
    return "";
}

bool has_host_list(const std::string& data_dir, const Environment& environment) {
    const std::string path = data_dir + store::host_list_name;
    if (data_dir.empty() || !environment.has_file(path))
        return false;
    // A file that cannot be read, or not safely, may be a list.
    if (environment.check_files && !environment.check_files(data_dir))
        return true;
    const Result<std::string> content = environment.read_file(path);
    return !content || store::check_host_list(data_dir, *content);
}

bool needs_identity(const std::string& data_dir, const Environment& environment) {
    return has_host_list(data_dir, environment) && !environment.has_file(data_dir + file_name);
}

Result<void> find_keys(DaemonConfig& config, const Environment& environment) {
    Result<void> result = find_shared_keys(config, environment);
    AgentConfig& agent = config.agent;
    if (!agent.node.identity || agent.data_dir.empty())
        return result;
    const std::string own_file = agent.data_dir + file_name;
    if (agent.keyring_file.empty())
        agent.keyring_file = own_file;
    if (!environment.has_file(agent.data_dir + store::host_list_name) &&
        !has_spare_list(agent, environment)) {
        return result;
    }
    // The other sources may hold a key that an evicted host knows.
    const Result<swim::Keyring> stored = environment.read_keyring(own_file);
    agent.keyring = stored ? *stored : swim::Keyring();
    agent.keyring_was_lost = config.seeds_keyring = false;
    config.notes.clear();
    return {};
}

}  // namespace muster
