#include "agent/storage/store/election_store.h"

#include <fmt/format.h>

#include <filesystem>
#include <utility>

#include "agent/storage/store/file_copy.h"
#include "agent/storage/store/former_voter.h"
#include "agent/storage/store/marker.h"
#include "agent/storage/store/stored_files.h"
#include "swim/base/assert.h"

namespace muster::store {

namespace {

// The node has only one write in progress at a time.
constexpr std::size_t max_election_writes = 2;
constexpr std::uint64_t retirement_ticket = UINT64_MAX;
constexpr Duration election_flush_timeout = std::chrono::seconds(1);

// The votes are erased even if no copy can be made, because the next start would use them again.
Result<void> set_votes_aside(const std::string& directory, ElectionFile& file,
                             const election::Write& job) {
    Result<void> copied;
    for (const std::string& name : files_of(FileOwner::Voter)) {
        if (const Result<void> result =
                keep_copy(std::filesystem::path(directory) / name, "former");
            !result) {
            copied = Error{"no copy of the former votes was kept: " + result.error().text};
        }
    }
    // Otherwise the next start would report the votes as lost.
    (void)set_marker(directory + voter_marker, false);
    const Result<void> erased = file.perform(job);
    return erased ? copied : erased;
}

}  // namespace

ElectionStore::ElectionStore(Post post, DoneFn on_done)
    : post_(std::move(post)), on_done_(std::move(on_done)) {}

ElectionStore::~ElectionStore() = default;

Result<std::optional<election::LoadedState>> ElectionStore::open(const std::string& directory,
                                                                 BytesView node_name,
                                                                 bool candidate) {
    using MaybeFound = std::optional<election::LoadedState>;
    if (directory.empty())
        return MaybeFound();
    Result<Bytes> former = select_voter(directory, node_name);
    if (!former)
        return former.error();
    former_voter_ = *std::move(former);
    directory_ = directory;
    const std::string path = directory + "/" + files::election;
    const std::string marker = directory + voter_marker;
    const bool exists = ElectionFile::exists(path);
    const auto check_for_loss = [&](bool has_state, bool is_damaged) {
        if (!has_state && (is_damaged || may_exist(marker))) {
            loss_ = path + (exists ? " is empty or damaged" : " is missing") +
                    "; this agent has lost its voter id and its votes (see `muster voters`)";
        }
        (void)set_marker(marker, has_state);  // a disk that refuses this is reported by the writes
    };
    if (!candidate && !exists) {
        check_for_loss(/*has_state=*/false, /*is_damaged=*/false);
        return MaybeFound();
    }
    ElectionFile::Opened opened = ElectionFile::open(path, node_name);
    if (opened.found.newer_version) {
        return Error{fmt::format(
            "cannot use {}: its format is version {}, but this musterd supports only versions 1 "
            "and 2 (run the musterd version that wrote it, or use a different --data-dir)",
            path, *opened.found.newer_version)};
    }
    // Only a candidate overwrites a damaged file. Any other agent would report it at every start.
    check_for_loss(opened.has_state, opened.is_damaged && candidate);
    if (opened.is_damaged && candidate) {
        if (const Result<void> kept = keep_copy(path, "damaged"); !kept)
            loss_ += "; no copy of the file was kept: " + kept.error().text;
    }
    if (!candidate && !opened.found.slot)
        return MaybeFound();
    if (opened.failure)
        last_error_ = opened.failure->text;
    file_ = std::move(opened.file);
    worker_ = std::make_unique<os::WorkerThread>(
        max_election_writes, [this](std::uint64_t ticket, const Result<void>& result) {
            if (ticket == retirement_ticket)
                return;
            post_([this, ticket, result] {
                last_error_ = result ? "" : result.error().text;
                on_done_(ticket, result);
            });
        });
    return MaybeFound(std::move(opened.found));
}

void ElectionStore::write(election::Write&& write) {
    const std::uint64_t ticket = write.ticket;
    const bool submitted =
        worker_->submit(ticket, [file = file_, directory = directory_, job = std::move(write)] {
            if (job.sets_aside)
                return set_votes_aside(directory, *file, job);
            Result<void> result = file->perform(job);
            if (result)
                (void)set_marker(directory + voter_marker, true);
            return result;
        });
    MUSTER_ASSERT(submitted);
}

void ElectionStore::on_cloned_disk() {
    if (std::exchange(former_voter_, {}).empty() || !worker_)
        return;
    (void)worker_->submit(retirement_ticket, [directory = directory_] {
        retire_former_voter(directory);
        return Result<void>();
    });
}

void ElectionStore::finish() {
    if (worker_)
        (void)worker_->flush(election_flush_timeout);
}

}  // namespace muster::store
