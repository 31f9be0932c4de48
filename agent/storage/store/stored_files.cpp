#include "agent/storage/store/stored_files.h"

#include "agent/storage/store/keyring_file.h"
#include "agent/storage/store/marker.h"

namespace muster::store {

namespace {

struct StoredFile {
    std::string_view name;
    FileRole role;
};

constexpr std::string_view marker_name(std::string_view marker) {
    return marker.substr(1);
}

// The keyrings are listed by is_keyring_name().
constexpr StoredFile stored_files[] = {
    {files::state, FileRole::Live},
    {files::journal, FileRole::Live},
    {files::election, FileRole::Live},
    {files::annex, FileRole::Live},
    {files::member_data, FileRole::Plain},
    {files::settings, FileRole::Plain},
    {files::losses, FileRole::Plain},
    {"hosts", FileRole::Plain},
    {marker_name(encrypted_marker), FileRole::Plain},
    {marker_name(voter_marker), FileRole::Plain},
    {marker_name(data_marker), FileRole::Plain},
    {marker_name(restored_marker), FileRole::Companion},
    {"state.db-wal", FileRole::Companion},
    {"state.db-shm", FileRole::Companion},
    {"state.db-journal", FileRole::Companion},
    {"journal.db-wal", FileRole::Companion},
    {"journal.db-shm", FileRole::Companion},
    {"journal.db-journal", FileRole::Companion},
    {"journal.db-seq", FileRole::Companion},
    {files::lock, FileRole::Ignored},
};

}  // namespace

std::optional<FileRole> role_of(std::string_view name) {
    for (const StoredFile& file : stored_files)
        if (file.name == name)
            return file.role;
    if (is_keyring_name(name))
        return FileRole::Plain;
    if (name.ends_with(".new") || name.starts_with(files::restore_prefix) ||
        name.find(".damaged-") != std::string_view::npos) {
        return FileRole::Ignored;
    }
    return std::nullopt;
}

}  // namespace muster::store
