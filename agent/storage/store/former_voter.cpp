#include "agent/storage/store/former_voter.h"

#include <cstdio>
#include <ctime>
#include <filesystem>
#include <optional>

#include "agent/core/election/hard_state.h"
#include "agent/platform/os/read_file.h"
#include "agent/storage/store/file_copy.h"
#include "agent/storage/store/marker.h"
#include "agent/storage/store/stored_files.h"

namespace muster::store {

namespace {

// Returns the state in an election file, whatever its name, if it is that of a voter.
std::optional<election::HardState> read_voter(const std::string& path) {
    const Result<Bytes> file = os::read_file(path, 2 * election::slot_size);
    std::optional<election::Slot> newest;
    for (std::size_t at = 0; file && at < file->size(); at += election::slot_size) {
        Result<election::Slot> slot =
            election::decode_slot(BytesView(*file).substr(at, election::slot_size));
        if (slot && (!newest || slot->counter > newest->counter))
            newest = *std::move(slot);
    }
    return newest && newest->state.is_bound() ? std::optional(newest->state) : std::nullopt;
}

Result<void> copy_voter(const std::filesystem::path& directory, const char* from_suffix,
                        const char* to_suffix) {
    for (const std::string& name : files_of(FileOwner::Voter)) {
        const std::string path = directory / name;
        if (auto result = copy_file(path + from_suffix, path + to_suffix); !result)
            return Error{"cannot keep the renamed voter's state: " + result.error().text};
    }
    return {};
}

}  // namespace

Result<Bytes> select_voter(const std::string& directory, BytesView name) {
    const std::string path = directory + "/" + files::election;
    const std::optional<election::HardState> current = read_voter(path);
    const std::optional<election::HardState> former = read_voter(path + files::former_suffix);
    if (current) {
        if (former && (current->name == name || current->id != former->id))
            retire_former_voter(directory);
        if (current->name == name)
            return Bytes();
        const Result<void> copied = copy_voter(directory, "", files::former_suffix);
        return copied ? Result<Bytes>(current->name) : copied.error();
    }
    if (!former || former->name != name)
        return former ? former->name : Bytes();
    if (auto result = copy_voter(directory, files::former_suffix, ""); !result)
        return result.error();
    retire_former_voter(directory);
    return Bytes();
}

void retire_former_voter(const std::string& directory) {
    const std::string time = "-" + std::to_string(std::time(nullptr));
    for (const std::string& name : files_of(FileOwner::Voter)) {
        const std::string path = std::filesystem::path(directory) / (name + files::former_suffix);
        if (std::rename(path.c_str(), (path + time).c_str()) == 0)
            (void)sync_parent(path);
    }
}

}  // namespace muster::store
