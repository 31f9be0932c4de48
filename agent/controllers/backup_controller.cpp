#include "agent/controllers/backup_controller.h"

#include <algorithm>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "agent/core/election/election.h"
#include "agent/features/hosts/driver/host_driver.h"
#include "agent/features/kv/driver/kv_driver.h"
#include "agent/platform/os/random.h"
#include "agent/storage/backup/collect.h"
#include "agent/storage/store/host_list_file.h"
#include "agent/storage/store/stored_files.h"
#include "swim/base/assert.h"
#include "swim/base/hex.h"

namespace muster {

// The worker thread owns these while it runs.
struct BackupController::Job {
    backup::Archive archive;
    std::optional<hosts::Identity> identity;
    Bytes encoded;
    api::BackupReply reply;  // without its page

    Result<void> encode(const std::string& directory) {
        backup::Archive files = std::move(archive);
        Result<std::vector<std::string>> unknown = backup::add_remaining_files(directory, files);
        if (!unknown)
            return unknown.error();
        if (const auto list = files.files.find(store::files::hosts); list != files.files.end()) {
            if (auto checked = store::check_host_list(directory, list->second, identity);
                !checked) {
                if (identity)
                    return Error{checked.error().text + ": keep the previous backup"};
                unknown->insert(std::ranges::lower_bound(*unknown, list->first), list->first);
                files.files.erase(list);
            }
        }
        encoded = backup::encode(files);
        reply.unknown = *std::move(unknown);
        for (const auto& [name, content] : files.files)
            reply.files.push_back(name);
        return {};
    }
};

void BackupController::backup(const api::BackupRequest& request, Done done) {
    if (!request.id.empty()) {
        if (expires_ == never || request.id != job_->reply.id)
            return done(Error{"this backup has ended or timed out: start another"});
        if (request.offset >= job_->encoded.size())
            return done(Error{"Offset is beyond the end of the archive"});
        return send_page(request.offset, done);
    }
    if (snapshotter_.directory().empty())
        return done(Error{"this agent stores nothing to back up (see musterd --data-dir)"});
    if (job_)
        return done(Error{"another backup is in progress: try again in a few seconds"});
    job_ = std::make_shared<Job>();
    on_created_ = std::move(done);
    // If this write fails, the backup gets the last snapshot that was stored.
    snapshotter_.when_stored(loop_.now(), [this](const Result<void>&) { copy_snapshot(); });
}

// The snapshot comes first, because it must not cover events that the journal lacks.
void BackupController::copy_snapshot() {
    snapshotter_.copy([this](Result<Bytes> image) {
        if (!image)
            return fail(image.error());
        job_->archive.files[store::files::state] = *std::move(image);
        copy_journal();
    });
}

void BackupController::copy_journal() {
    journal_.copy([this](const Result<std::shared_ptr<Bytes>>& image) {
        if (!image)
            return fail(image.error());
        job_->archive.files[store::files::journal] = std::move(**image);
        encode();
    });
}

void BackupController::encode() {
    backup::Archive& archive = job_->archive;
    archive.member = driver_.node().name();
    archive.created = static_cast<std::uint64_t>(loop_.clock().wall(loop_.now()) / 1'000'000'000);
    const election::Election* election = driver_.node().election();
    if (election != nullptr && election->stored_state().lacks_annex()) {
        return fail(
            Error{"this voter lacks its annex, so the backup would have no jobs and kept holds: "
                  "keep the previous backup, and back up another voter or restore this one"});
    }
    if (driver_.node().feature<KvDriver>().is_lost()) {
        return fail(
            Error{"this agent has lost the shared settings, so the backup would lack them: keep "
                  "the previous backup, and see `muster doctor`"});
    }
    // These files may have been damaged or deleted since the agent wrote them.
    if (Bytes content = settings_.copy(); !content.empty())
        archive.files[store::files::settings] = std::move(content);
    if (Bytes content = member_data_.copy(); !content.empty())
        archive.files[store::files::member_data] = std::move(content);
    job_->identity = driver_.node().feature<HostDriver>().identity();
    if (const auto& list = driver_.node().feature<HostDriver>().list())
        archive.files[store::files::hosts] = list->sealed;
    if (election != nullptr && election->stored_state().id != election::no_voter)
        backup::add_election_state(election->stored_state(), archive);
    try {
        worker_ = std::make_unique<os::WorkerThread>(
            1, [this](std::uint64_t, const Result<void>& result) {
                loop_.post([this, result] { on_encoded(result); });
            });
    } catch (const std::system_error& error) {
        return fail(Error{std::string("cannot start a thread: ") + error.what()});
    }
    const bool submitted =
        worker_->submit(0, [job = job_, directory = snapshotter_.directory()]() -> Result<void> {
            try {
                return job->encode(directory);
            } catch (const std::bad_alloc&) {
                return Error{
                    "cannot create the backup: out of memory (lower journal.max_size, or give "
                    "musterd more memory)"};
            }
        });
    MUSTER_ASSERT(submitted);
}

void BackupController::on_encoded(const Result<void>& result) {
    worker_.reset();
    if (!result)
        return fail(result.error());
    job_->reply.id = hex16(os::random_number());
    job_->reply.size = job_->encoded.size();
    send_page(0, std::exchange(on_created_, nullptr));
}

void BackupController::fail(const Error& error) {
    finish();
    std::exchange(on_created_, nullptr)(error);
}

void BackupController::send_page(std::uint64_t offset, const Done& done) {
    api::BackupReply reply = job_->reply;
    reply.data = job_->encoded.substr(offset, api::backup_page_size);
    expires_ = loop_.now() + api::backup_idle_timeout;
    if (offset + reply.data.size() == reply.size)
        finish();
    done(reply);
}

void BackupController::tick(TimePoint now) {
    if (now >= expires_)
        finish();
}

void BackupController::finish() {
    job_.reset();
    expires_ = never;
}

}  // namespace muster
