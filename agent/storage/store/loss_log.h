// LossLog remembers that stored data was lost, until the operator acknowledges it. Each loss is a
// line in the file DATA_DIR/data-loss, and removing that file acknowledges them all.
//
// Writes run on a thread that exists only after a loss. If the file cannot be created, the losses
// are reported until the agent exits.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "agent/platform/os/worker_thread.h"

namespace muster::store {

class LossLog {
public:
    // Only this many of the latest losses are reported.
    static constexpr std::size_t max_entries = 16;
    // A file of this size gets no further lines.
    static constexpr std::size_t max_file_size = std::size_t{64} * 1024;

    ~LossLog();

    // Reads the losses of earlier runs from `directory`. Blocks on the disk. Call once, first.
    void open(const std::string& directory);
    // Adds a one-line description of a loss. Does not block.
    void record(const std::string& text);
    // Waits for the pending writes, with a timeout.
    void flush();

    // Returns a function for any thread, which notices that the file has been removed. It blocks on
    // the disk only if there are losses, and may outlive this object.
    std::function<void()> removal_check() const;
    // Returns the losses that were unacknowledged at the last such check, oldest first.
    std::vector<std::string> entries() const;
    const std::string& path() const { return path_; }

private:
    // Losses are numbered from 1. Removing the file acknowledges those up to the last saved one.
    struct Progress {
        std::atomic<std::size_t> saved = 0;
        std::atomic<std::size_t> acknowledged = 0;
    };

    void add(std::string text);

    std::string path_;
    std::vector<std::string> entries_;
    std::size_t last_ = 0;  // the number of the last entry
    // Shared, so that a stalled thread keeps it alive.
    std::shared_ptr<Progress> progress_ = std::make_shared<Progress>();
    std::unique_ptr<os::WorkerThread> worker_;
};

}  // namespace muster::store
