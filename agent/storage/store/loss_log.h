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

    // Returns the unacknowledged losses, oldest first. Touches the disk only if there were any, to
    // check that the file still exists.
    std::vector<std::string> entries() const;
    const std::string& path() const { return path_; }

private:
    void add(std::string text);

    std::string path_;
    std::vector<std::string> entries_;
    // The number of losses whose write is pending or has failed. A missing file is an
    // acknowledgement only if this is 0. Shared, so that a stalled write keeps it alive.
    std::shared_ptr<std::atomic<std::size_t>> unsaved_ =
        std::make_shared<std::atomic<std::size_t>>(0);
    std::unique_ptr<os::WorkerThread> worker_;
};

}  // namespace muster::store
