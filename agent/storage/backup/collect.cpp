#include "agent/storage/backup/collect.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include "agent/platform/os/links.h"
#include "agent/platform/os/read_file.h"
#include "agent/storage/store/marker.h"
#include "agent/storage/store/stored_files.h"

namespace muster::backup {

namespace {

constexpr std::size_t max_plain_file_size = std::size_t{16} << 20U;

}  // namespace

void add_election_state(const election::HardState& state, Archive& archive) {
    archive.files[store::files::election] = election::encode_slot(state, 1);
    archive.files[store::files::annex] = state.annex() ? state.annex()->bytes() : Bytes();
}

Result<std::vector<std::string>> add_remaining_files(const std::string& directory,
                                                     Archive& archive) {
    std::vector<std::string> unknown;
    std::error_code error;
    for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
         entry.increment(error)) {
        const std::string name = entry->path().filename();
        const std::optional<store::FileRole> role = store::role_of(name);
        if (!role && entry->is_regular_file(error))
            unknown.push_back(name);
        error.clear();
        if ((role != store::FileRole::Plain && role != store::FileRole::Live) ||
            archive.files.contains(name)) {
            continue;
        }
        if (auto target = os::resolve_stored_file(entry->path()); !target)
            return target.error();
        Result<Bytes> content = os::read_file(entry->path(), max_plain_file_size + 1, O_NONBLOCK);
        if (!content && !store::may_exist(entry->path()))
            continue;
        if (!content)
            return content.error();
        if (content->size() > max_plain_file_size)
            return Error{entry->path().string() + " exceeds 16 MiB, so musterd did not write it"};
        archive.files[name] = *std::move(content);
    }
    if (error)
        return Error{fmt::format("cannot list {}: {}", directory, error.message())};
    std::ranges::sort(unknown);
    return unknown;
}

}  // namespace muster::backup
