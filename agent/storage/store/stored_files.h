// The list of the files in a data directory (docs/internals/state.md). A backup and a restore are
// derived from it. Add each new file here: `muster backup` warns about a file that is not listed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace muster::store {

namespace files {
inline constexpr char state[] = "state.db";
inline constexpr char journal[] = "journal.db";
inline constexpr char election[] = "election.state";
inline constexpr char annex[] = "election.annex";
inline constexpr char member_data[] = "member-data";
inline constexpr char settings[] = "kv";
inline constexpr char hosts[] = "hosts";
// The host list that a restore has replaced. The next start uses it if it is the newer one.
inline constexpr char replaced_hosts[] = "hosts.replaced";
// A copy of the host list, because a hook may write a file named `hosts`.
inline constexpr char spare_hosts[] = "hosts.spare";
inline constexpr char losses[] = "data-loss";
inline constexpr char lock[] = "lock";
// Follows the name of a file that was set aside because its owner has changed.
inline constexpr char former_suffix[] = ".former";
// The start of the names of the directories that `musterd restore` creates.
inline constexpr char restore_prefix[] = "restore-";
}  // namespace files

// How a backup treats a file.
enum class FileRole : std::uint8_t {
    Plain,      // it is replaced atomically or only appended to, so it can be read at any time
    Live,       // it is changed in place, so its writer must provide the copy
    Companion,  // it belongs to one state of a Live file, and must not stay when that is replaced
    Ignored,    // it has nothing that a later run needs
};

// Returns nullopt if no version of the agent creates a file with this name.
std::optional<FileRole> role_of(std::string_view name);

// Returns true if muster may open a file with this name, or replace it. Unlike role_of(), it omits
// temporary names, which are always created afresh and which a hook may use too.
bool is_stored_name(std::string_view name);

// Whom a file belongs to. stored_files.cpp says what each event does to each owner's files.
enum class FileOwner : std::uint8_t { Host, Voter, Cluster };

std::vector<std::string> files_of(FileOwner owner);

}  // namespace muster::store
