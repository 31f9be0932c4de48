#include "daemon/config/keyring_source.h"

#include <algorithm>
#include <string>

namespace muster {

namespace {

constexpr char file_name[] = "/keyring";

bool is_there(const Surroundings& surroundings, const std::string& path) {
    return !path.empty() && surroundings.exists && surroundings.exists(path);
}

// Returns the path of the keyring credential, or an empty string if there is none.
std::string credential_path(const Surroundings& surroundings) {
    const char* const folder = surroundings.variable("CREDENTIALS_DIRECTORY");
    const std::string path = folder == nullptr ? "" : std::string(folder) + file_name;
    return is_there(surroundings, path) ? path : "";
}

// Returns a warning if the unused credential is unreadable or has keys that `used` lacks. Otherwise
// returns an empty string.
std::string difference(const swim::Keyring& used, const std::string& file,
                       const Result<swim::Keyring>& credential) {
    if (!credential) {
        return credential.error().text + ": it is not used, since " + file +
               " has the keys (take the credential out, or correct it)";
    }
    const auto keys = credential->keys();
    const auto gone = std::count_if(keys.begin(), keys.end(), [&](const swim::Key& key) {
        const auto ours = used.keys();
        return std::find(ours.begin(), ours.end(), key) == ours.end();
    });
    if (gone == 0)
        return "";
    return "the credential keyring has " + std::to_string(gone) + (gone == 1 ? " key" : " keys") +
           " that " + file +
           " has not: rotated away, and not used (put today's keys into the credential, or take it "
           "out)";
}

}  // namespace

std::optional<Error> find_keys(Settings& settings, const Surroundings& surroundings) {
    const std::string credential = credential_path(surroundings);
    if (!settings.agent.keyring.empty()) {
        if (!credential.empty() && settings.agent.keyring_file.empty())
            settings.notes.emplace_back(
                "the credential keyring is not used, since encrypt_key is configured (leave one of "
                "the two out)");
        return std::nullopt;
    }
    const bool is_named = !settings.agent.keyring_file.empty();
    const std::string file = is_named ? settings.agent.keyring_file
                             : settings.agent.data_dir.empty()
                                 ? ""
                                 : settings.agent.data_dir + file_name;
    const bool has_file = is_there(surroundings, file);
    if (has_file || (is_named && credential.empty())) {
        Result<swim::Keyring> ring = surroundings.read_keyring(file);
        if (!ring)
            return ring.error();
        settings.agent.keyring = *std::move(ring);
        settings.agent.keyring_file = file;
        if (credential.empty())
            return std::nullopt;
        std::string note =
            difference(settings.agent.keyring, file, surroundings.read_credential(credential));
        if (!note.empty())
            settings.notes.push_back(std::move(note));
        return std::nullopt;
    }
    if (credential.empty())
        return std::nullopt;
    Result<swim::Keyring> ring = surroundings.read_credential(credential);
    if (!ring)
        return ring.error();
    settings.agent.keyring = *std::move(ring);
    settings.agent.keyring_file = file;
    settings.seeds_keyring = !file.empty();
    return std::nullopt;
}

}  // namespace muster
