// HostListWriter stores the node's host list whenever it changes, and retries until that succeeds.
// The keys have changed in memory by then, so a failing disk cannot hold up an eviction.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "agent/features/hosts/host_list.h"
#include "agent/platform/os/worker_thread.h"
#include "agent/runtime/node_driver.h"

namespace muster {

class HostListWriter {
public:
    HostListWriter(EventLoop& loop, NodeDriver& driver) : loop_(loop), driver_(driver) {}

    // Puts the stored list into `node`. With an empty `directory`, nothing is stored. Fails if
    // there is a list but no identity, because the agent would then fall back to a replaced key.
    Result<void> open(const std::string& directory, const std::string& keyring_file,
                      NodeConfig& node);
    // Call when Effects::has_new_host_list is set.
    void mark_dirty(TimePoint now) { due_ = now; }
    void tick(TimePoint now);
    TimePoint next_deadline() const { return is_writing_ ? never : due_; }
    // Waits briefly for the last write.
    void finish();

    // Returns what open() has restored from the spare copy, or an empty string.
    const std::string& repair() const { return repair_; }
    // Returns what open() found to be lost, or an empty string.
    const std::string& loss() const { return loss_; }
    // Returns why writes are failing, or an empty string if they succeed.
    const std::string& last_error() const { return last_error_; }

private:
    bool has_file() const;
    void restore(const hosts::List& spare, BytesView content);
    void set_aside(BytesView content);
    void on_written(const Result<void>& result);

    EventLoop& loop_;
    NodeDriver& driver_;
    std::string directory_;
    std::string keyring_file_;
    std::optional<hosts::Identity> identity_;
    std::string repair_;
    std::string loss_;
    std::string last_error_;
    Bytes digest_;  // of the list that is being written
    TimePoint due_ = never;
    bool is_writing_ = false;
    std::unique_ptr<os::WorkerThread> worker_;  // last, because its thread calls into this object
};

}  // namespace muster
