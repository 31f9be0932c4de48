// LossReporter handles the loss of stored data. It keeps each loss for `muster doctor` until the
// operator acknowledges it, and resyncs the hooks that may have missed events.
#pragma once

#include <string>

#include "agent/features/hooks/runner/dispatcher.h"
#include "agent/platform/log/log.h"
#include "agent/platform/os/clock.h"
#include "agent/storage/journal/journal.h"
#include "agent/storage/store/loss_log.h"
#include "agent/storage/store/snapshotter.h"

namespace muster {

class LossReporter {
public:
    LossReporter(os::Clock& clock, Log& log, journal::Journal& journal,
                 const hooks::Dispatcher& hooks)
        : clock_(clock), log_(log), journal_(journal), hooks_(hooks) {}

    // Loads the losses of earlier runs from `directory`, which is empty if nothing is stored, and
    // subscribes to those of both databases. Call it before they are opened.
    void open(const std::string& directory, store::Snapshotter& snapshotter);
    // Records whether this run has keys from the directory's own keyring, so that the next one
    // notices if that file is gone.
    // `recreated_file` names a keyring file that was lost and created again, or is empty.
    // REQUIRES: the directory is locked.
    void note_keys(bool has_own_keyring, const std::string& recreated_file);
    // Logs and records a loss that does not affect hooks. Does nothing if `text` is empty.
    void report(const std::string& text);
    // Resyncs the hooks after a restore or a loss during startup. Call it once they are configured.
    void start();

    const store::LossLog& log() const { return losses_; }

private:
    void record(const std::string& text, bool affects_hooks);
    void resync_hooks();

    os::Clock& clock_;
    Log& log_;
    journal::Journal& journal_;
    const hooks::Dispatcher& hooks_;
    std::string directory_;
    store::LossLog losses_;
    bool needs_resync_ = false;
    bool is_started_ = false;
};

}  // namespace muster
