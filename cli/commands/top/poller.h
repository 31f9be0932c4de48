// Polls an agent for the data that `muster top` displays.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <thread>

#include "cli/commands/top/model.h"
#include "cli/context.h"

namespace muster::cli {

// Fetches all data once and stores it in `model`. On an error, `model` may be partly updated.
std::optional<Error> update(Client& client, Model& model);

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

private:
    void poll_loop(Model model);
    void publish(const Model& model);
    // Sleeps for `time`. Returns false if the poller is being stopped.
    bool sleep_unless_stopped(std::chrono::milliseconds time) const;

    int update_fd_;
    int stop_fd_;
    Target target_;
    std::mutex mutex_;
    std::shared_ptr<const Model> latest_;
    std::thread thread_;
};

}  // namespace muster::cli
