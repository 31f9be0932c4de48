#include "agent/storage/backup/restore.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "agent/core/election/hard_state.h"
#include "agent/platform/os/read_file.h"
#include "agent/platform/os/replace_file.h"
#include "agent/storage/journal/journal_db.h"
#include "agent/storage/store/data_dir.h"
#include "agent/storage/store/keyring_file.h"
#include "agent/storage/store/marker.h"
#include "agent/storage/store/state_db.h"
#include "agent/storage/store/stored_files.h"
#include "swim/base/errno_text.h"

namespace muster::backup {

namespace {

namespace fs = std::filesystem;

BytesView slot_of(BytesView file, std::size_t index, std::size_t size) {
    return file.substr(std::min(file.size(), index * size), size);
}

// Returns the highest term in the election state that the restore replaces, or 0. A recovery after
// an earlier restore can have taken it beyond the margin that the backup's own term gets.
election::Term replaced_term(const std::string& directory, const Bytes& member) {
    const Result<Bytes> slots =
        os::read_file(directory + "/" + store::files::election, 2 * election::slot_size);
    if (!slots)
        return 0;
    const election::LoadedState loaded = election::choose_slot(
        slot_of(*slots, 0, election::slot_size), slot_of(*slots, 1, election::slot_size), member);
    return loaded.slot ? loaded.slot->state.term : 0;
}

// Gives the archived voter a new id. Returns true if the archive's record lists it.
Result<bool> renew_voter(Archive& archive, std::uint64_t now, election::VoterId id,
                         election::Term replaced) {
    const auto take = [&archive](const char* name) {
        const auto file = archive.files.extract(name);
        return file ? std::move(file.mapped()) : Bytes();
    };
    const Bytes slots = take(store::files::election);
    const Bytes annexes = take(store::files::annex);
    election::LoadedState loaded =
        election::choose_slot(slot_of(slots, 0, election::slot_size),
                              slot_of(slots, 1, election::slot_size), archive.member);
    if (loaded.newer_version)
        return Error{"the backup was written by a newer musterd: restore it with that version"};
    if (!loaded.slot)
        return false;
    election::choose_annex(slot_of(annexes, 0, election::max_annex_size),
                           slot_of(annexes, 1, election::max_annex_size), loaded);
    loaded.slot->state.term_floor = std::max(loaded.slot->state.term_floor, replaced);
    const election::HardState state =
        election::restored_state(loaded.slot->state, id, now - std::min(now, archive.created));
    const Bytes slot = election::encode_slot(state, 1);
    archive.files[store::files::election] = slot + slot;
    if (state.annex())
        archive.files[store::files::annex] = state.annex()->bytes();
    return state.has_lost_id();
}

// Checks that this version can open both databases, and gives the journal a new id.
Result<void> renew_databases(const std::string& staging) {
    const Result<store::StateDb::Opened> state =
        store::StateDb::open(staging + "/" + store::files::state, /*wall_offset=*/0);
    if (!state)
        return state.error();
    history::Retention unlimited;
    unlimited.max_size = max_archive_size;
    const Result<journal::JournalDb::Opened> journal =
        journal::JournalDb::open(staging + "/" + store::files::journal, unlimited);
    if (!journal)
        return journal.error();
    if (state->failure || journal->failure)
        return state->failure ? *state->failure : *journal->failure;
    if (!state->warnings.empty() || !journal->warnings.empty())
        return Error{"a database in the backup is damaged: use another backup"};
    return journal->db->assign_new_id();
}

Result<std::vector<std::string>> names_in(const std::string& directory) {
    std::vector<std::string> names;
    std::error_code error;
    for (fs::directory_iterator entry(directory, error), end; !error && entry != end;
         entry.increment(error)) {
        names.push_back(entry->path().filename());
    }
    if (error)
        return Error{fmt::format("cannot list {}: {}", directory, error.message())};
    return names;
}

// Root usually runs the restore, and the agent runs as the owner of the directory. A link
// keeps its owner, or root would refuse it the next time.
Result<void> give_to_owner(const std::string& directory, const std::string& path) {
    if (std::error_code ignored; fs::is_symlink(path, ignored))
        return {};
    struct stat owner{};
    if (::geteuid() == 0 && (::stat(directory.c_str(), &owner) != 0 ||
                             ::lchown(path.c_str(), owner.st_uid, owner.st_gid) != 0)) {
        const std::string reason = errno_text(errno);
        return Error{fmt::format("cannot change the owner of {}: {}", path, reason)};
    }
    return {};
}

Result<std::string> make_subdirectory(const std::string& directory, const char* purpose) {
    std::string path = directory + "/" + store::files::restore_prefix + purpose + "-XXXXXX";
    if (::mkdtemp(path.data()) != nullptr)
        return path;
    const std::string reason = errno_text(errno);
    return Error{fmt::format("cannot write to {}: {}", directory, reason)};
}

Result<void> move_files(const std::vector<std::string>& names, const fs::path& from,
                        const fs::path& to) {
    for (const std::string& name : names) {
        if (std::rename((from / name).c_str(), (to / name).c_str()) != 0) {
            const std::string reason = errno_text(errno);
            return Error{
                fmt::format("cannot move {}: {} (the restore is incomplete: repeat it before you "
                            "start musterd)",
                            (from / name).string(), reason)};
        }
    }
    return os::sync_replacement(to / ".");
}

// Writes the new files to `staging`, and returns their names.
Result<std::vector<std::string>> stage(const Archive& archive, const std::string& directory,
                                       const fs::path& staging) {
    for (const auto& [name, content] : archive.files)
        if (auto written = os::replace_file(staging / name, content, 0600); !written)
            return written.error();
    if (auto renewed = renew_databases(staging); !renewed)
        return renewed.error();
    if (auto marked = store::set_marker(staging.string() + store::restored_marker, true); !marked)
        return marked.error();
    Result<std::vector<std::string>> names = names_in(staging);
    for (std::size_t i = 0; names && i < names->size(); ++i)
        if (auto given = give_to_owner(directory, staging / (*names)[i]); !given)
            return given.error();
    return names;
}

// Moves the stored files to a new subdirectory, and returns its path or an empty string. A keyring
// that the archive lacks stays, because the operator may have provided it for this host.
Result<std::string> set_previous_aside(const Archive& archive, const std::string& directory) {
    Result<std::vector<std::string>> names = names_in(directory);
    if (!names)
        return names.error();
    std::erase_if(*names, [&archive](const std::string& name) {
        return store::role_of(name).value_or(store::FileRole::Ignored) ==
                   store::FileRole::Ignored ||
               (store::is_keyring_name(name) && !archive.files.contains(name));
    });
    if (names->empty())
        return std::string();
    Result<std::string> previous = make_subdirectory(directory, "previous");
    if (!previous)
        return previous;
    if (auto moved = move_files(*names, directory, *previous); !moved)
        return moved.error();
    return previous;
}

Result<std::string> replace_files(const Archive& archive, const std::string& directory,
                                  const std::string& staging) {
    const Result<std::vector<std::string>> names = stage(archive, directory, staging);
    if (!names)
        return names.error();
    Result<std::string> previous = set_previous_aside(archive, directory);
    if (!previous)
        return previous;
    if (auto moved = move_files(*names, staging, directory); !moved)
        return moved.error();
    return previous;
}

}  // namespace

Result<Archive> read_archive(const std::string& path) {
    // The start shows whether this is a backup, before a large file of another kind is read.
    constexpr std::size_t head_size = 64;
    std::error_code error;
    if (fs::is_regular_file(path, error) || fs::is_character_file(path, error)) {
        const Result<Bytes> head = os::read_file(path, head_size);
        if (head && !head->starts_with(archive_magic))
            return Error{path + " " + decode_archive(*head).error().text};
    }
    const Result<Bytes> bytes = os::read_file(path, max_archive_size);
    if (!bytes)
        return bytes.error();
    Result<Archive> archive = decode_archive(*bytes);
    if (!archive)
        return Error{path + " " + archive.error().text};
    return archive;
}

Result<Restored> restore(Archive archive, const std::string& directory, std::uint64_t now,
                         election::VoterId id) {
    std::error_code error;
    if (fs::create_directories(directory, error))
        fs::permissions(directory, fs::perms::owner_all, error);
    if (error)
        return Error{fmt::format("cannot create {}: {}", directory, error.message())};
    // The lock comes before any read, because the hooks of a running agent can swap the files.
    const Result<store::DataDir> locked = store::DataDir::lock(directory, "stop it first");
    if (!locked)
        return locked.error();
    if (auto given = give_to_owner(directory, locked->file(store::files::lock)); !given)
        return given.error();
    const Result<bool> was_voter =
        renew_voter(archive, now, id, replaced_term(directory, archive.member));
    if (!was_voter)
        return was_voter.error();
    // Only the agent can open the lists, to see which has the later evictions.
    for (const char* name : {store::files::replaced_hosts, store::files::hosts})
        if (Result<Bytes> list = os::read_file(locked->file(name), max_archive_size))
            archive.files.try_emplace(store::files::replaced_hosts, *std::move(list));
    // If a hook has overwritten the list, only its spare copy has them.
    if (Result<Bytes> list =
            os::read_file(locked->file(store::files::spare_hosts), max_archive_size)) {
        archive.files[store::files::spare_hosts] = *std::move(list);
    }
    const Result<std::string> staging = make_subdirectory(directory, "staging");
    if (!staging)
        return staging.error();
    const Result<std::string> previous = replace_files(archive, directory, *staging);
    fs::remove_all(*staging, error);
    if (!previous)
        return previous.error();
    return Restored{*was_voter, *previous, archive.files.contains(store::files::hosts)};
}

}  // namespace muster::backup
