// BackupController creates the archive of `muster backup`, and serves it in pages.
//
// Each file that is changed in place is copied by its writer, between two writes. A thread then
// adds the other files and encodes the archive, so the event loop never waits for the disk.
#pragma once

#include <cstdint>
#include <memory>

#include "agent/frontends/api/backend/backup.h"
#include "agent/platform/os/worker_thread.h"
#include "agent/runtime/data_writer.h"
#include "agent/runtime/event_loop.h"
#include "agent/runtime/kv_writer.h"
#include "agent/runtime/node_driver.h"
#include "agent/storage/journal/journal.h"
#include "agent/storage/store/snapshotter.h"

namespace muster {

class BackupController final : public api::BackupBackend {
public:
    BackupController(EventLoop& loop, const NodeDriver& driver, store::Snapshotter& snapshotter,
                     journal::Journal& journal, const DataWriter& member_data,
                     const KvWriter& settings)
        : loop_(loop),
          driver_(driver),
          snapshotter_(snapshotter),
          journal_(journal),
          member_data_(member_data),
          settings_(settings) {}

    void backup(const api::BackupRequest& request, Done done) override;

    // Drops an archive whose client has gone.
    void tick(TimePoint now);
    TimePoint next_deadline() const { return expires_; }

private:
    struct Job;

    void copy_snapshot();
    void copy_journal();
    void encode();
    void on_encoded(const Result<void>& result);
    void fail(const Error& error);
    void send_page(std::uint64_t offset, const Done& done);
    void finish();

    EventLoop& loop_;
    const NodeDriver& driver_;
    store::Snapshotter& snapshotter_;
    journal::Journal& journal_;
    const DataWriter& member_data_;
    const KvWriter& settings_;
    std::shared_ptr<Job> job_;   // null unless a backup is in progress
    Done on_created_;            // set until its archive is complete
    TimePoint expires_ = never;  // set from then on
    // Declared last so that it is destroyed first. Its thread calls into this object.
    std::unique_ptr<os::WorkerThread> worker_;
};

}  // namespace muster
