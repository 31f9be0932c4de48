// Polls an agent for the data that `muster top` displays.
#pragma once

#include <memory>
#include <mutex>
#include <thread>

#include "cli/commands/top/model.h"
#include "cli/context.h"

namespace muster::cli {

// Fetches all data once and stores it in `model`. On an error, `model` may be partly updated.
Result<void> update(Client& client, Model& model);

// Poller calls update() in a loop and reconnects after errors. It runs on its own thread, so that a
// hung agent cannot block keyboard input.
//
// Thread safety: the public methods are safe to call while the polling thread runs.
class Poller {
public:
    // latest() returns the data in `initial` until the agent replies.
    Poller(Target target, Model initial);
    // Stops the thread without waiting for a pending reply.
    ~Poller();
    Poller(const Poller&) = delete;
    Poller& operator=(const Poller&) = delete;

    // Returns a descriptor that becomes readable when a new model is available.
    int descriptor() const { return update_fd_; }
    // Returns the newest model and resets descriptor().
    std::shared_ptr<const Model> latest();
    // Makes each poll fetch the explanation of `member`, or none if the name is empty. A new name
    // starts the next poll early. Does not wait for the agent.
    void explain(BytesView member);

private:
    void poll_loop(Target target, Model model);
    Result<void> poll_once(Client& client, Model& model);
    void publish(const Model& model);
    // Sleeps for `time`, or until explain() gets a new name. Returns false if the poller is being
    // stopped.
    bool sleep_unless_stopped(std::chrono::milliseconds time) const;

    int update_fd_;
    int wake_fd_;
    int stop_fd_;
    std::mutex mutex_;
    std::shared_ptr<const Model> latest_;
    Bytes explained_;
    std::thread thread_;
};

}  // namespace muster::cli
