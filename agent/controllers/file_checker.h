// FileChecker looks at the agent's files for `muster doctor` and `muster info`, on the FileWorker.
//
// `doctor` waits for a new check, and reports it if none can be made. `info`, the metrics and the
// health probes must never wait for a disk, so they use the result of a small periodic check.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "agent/controllers/reloaded_config.h"
#include "agent/controllers/status_source.h"
#include "agent/frontends/api/server/server.h"
#include "agent/runtime/file_worker.h"
#include "agent/runtime/keyring_updater.h"
#include "agent/runtime/node_driver.h"
#include "agent/storage/store/loss_log.h"

namespace muster {

class FileChecker final : public StatusSource {
public:
    using Done = std::function<void(const ConfigFileNotes&)>;

    struct Sources {
        FileWorker& worker;
        const NodeDriver& driver;
        const KeyringUpdater& keyring;
        const store::LossLog& losses;
        std::optional<api::Server>& server;
        const std::string& data_dir;      // may be empty
        const std::string& keyring_file;  // may be empty
    };

    // If `compare` is null, there are never any notes.
    FileChecker(Sources sources, CompareConfigFiles compare);

    // Makes the first periodic check. Blocks on the disk, so call it before the event loop runs.
    void start(TimePoint now);
    // Call when another configuration has taken effect.
    void set_comparison(CompareConfigFiles compare);
    // Calls `done` later, with the notes about the configuration files. During that call,
    // add_findings() has the rest of the result.
    void check(Done done);
    // Begins the periodic check if it is due. That can wait, so it has no deadline of its own.
    void tick(TimePoint now);

    // Fails if the keyring file could not be replaced at the last check.
    const Result<void>& keyring_access() const { return keyring_access_; }
    void add_findings(diagnostics::Report& report) const override;

private:
    FileWorker::Job periodic_job();
    FileWorker::Job doctor_job();

    const Sources agent_;
    CompareConfigFiles compare_;
    const FileWorker::Task periodic_task_;
    const FileWorker::Task doctor_task_;
    TimePoint next_periodic_check_ = never;
    Result<void> keyring_access_;
    std::vector<api::Finding> findings_;
    ConfigFileNotes notes_;
};

}  // namespace muster
