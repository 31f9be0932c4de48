// ConfigFileChecker compares the configuration files with those in effect, for `muster doctor`.
//
// It reads them only on request, on a thread that starts with the first request. If a comparison
// takes too long, requests get a note that says so until it has finished.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "agent/controllers/reloaded_config.h"
#include "agent/platform/os/worker_thread.h"
#include "agent/runtime/event_loop.h"

namespace muster {

class ConfigFileChecker {
public:
    using Done = std::function<void(const ConfigFileNotes&)>;

    // If `compare` is null, there are never any notes.
    ConfigFileChecker(EventLoop& loop, CompareConfigFiles compare)
        : loop_(loop), compare_(std::move(compare)) {}

    // Call when another configuration has taken effect.
    void set_comparison(CompareConfigFiles compare) { compare_ = std::move(compare); }
    // Calls `done` once, possibly before it returns.
    void check(Done done);

    void tick(TimePoint now);
    TimePoint next_deadline() const { return deadline_; }

private:
    void start();
    void on_compared();
    void answer(const ConfigFileNotes& notes);

    EventLoop& loop_;
    CompareConfigFiles compare_;
    std::shared_ptr<ConfigFileNotes> result_;  // set while a comparison runs, which writes it
    TimePoint deadline_ = never;               // of that comparison, unless it has timed out
    std::vector<Done> waiting_;                // for that comparison
    std::vector<Done> queued_;  // for the next one, because the files may have changed since
    // Declared last so that it is destroyed first. Its thread calls into this object.
    std::unique_ptr<os::WorkerThread> worker_;
};

}  // namespace muster
