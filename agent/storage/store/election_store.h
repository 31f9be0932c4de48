// ElectionStore writes the election's hard state to election.state, and reports when both slots are
// on disk.
//
// Writes run on a dedicated thread, which exists only on nodes that take part in elections. A full
// journal or a slow state.db therefore never delays a vote, and an fsync never delays an ack.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "agent/core/election/event.h"
#include "agent/core/election/hard_state.h"
#include "agent/platform/os/worker_thread.h"
#include "agent/storage/store/election_file.h"
#include "swim/base/result.h"

namespace muster::store {

class ElectionStore {
public:
    // Schedules a function on the event loop. Must be callable from any thread.
    using Post = std::function<void(std::function<void()>)>;
    // Receives a write's result on the event loop. The caller passes it on to the Node.
    using DoneFn = std::function<void(std::uint64_t ticket, const Result<void>& result)>;

    ElectionStore(Post post, DoneFn on_done);
    ~ElectionStore();
    ElectionStore(const ElectionStore&) = delete;
    ElectionStore& operator=(const ElectionStore&) = delete;

    // Opens the file in `directory`, which the caller has locked, if this node is a candidate or
    // has state from an earlier run. Otherwise returns nullopt. Returns an error, fatal to startup,
    // if a newer musterd wrote the file. Call once.
    Result<std::optional<election::LoadedState>> open(const std::string& directory,
                                                      BytesView node_name, bool candidate);
    // Writes both slots and then calls `on_done`. REQUIRES: open() returned a state.
    void write(election::Write&& write);
    // Reports that the former voter still runs on another host, so it must never return here.
    void on_cloned_disk();
    // Waits for pending writes at shutdown, with a timeout.
    void finish();

    // Returns why writes are failing, or an empty string if they succeed.
    const std::string& last_error() const { return last_error_; }
    // Describes the state that open() found to be lost. Returns an empty string if none was.
    const std::string& loss() const { return loss_; }
    // Returns the name under which this directory was a voter (see former_voter.h), or an empty
    // one.
    const Bytes& former_voter() const { return former_voter_; }

private:
    const Post post_;
    const DoneFn on_done_;
    std::string last_error_;
    std::string loss_;
    std::string directory_;
    Bytes former_voter_;
    std::shared_ptr<ElectionFile> file_;  // shared, so a stalled write keeps it alive
    // Declared last so that it is destroyed first. Its thread calls into this object.
    std::unique_ptr<os::WorkerThread> worker_;
};

}  // namespace muster::store
