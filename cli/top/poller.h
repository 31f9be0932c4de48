// Polls an agent for the data that `muster top` displays.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <thread>

#include "cli/client.h"
#include "cli/top/model.h"

namespace muster::cli {

// Fetches all data once and stores it in `model`. On an error, `model` may be partly updated.
std::optional<Error> update(Client& client, Facts& facts);

// Poller calls update() in a loop and reconnects after errors. It runs on its own thread, so that a
// hung agent cannot block keyboard input.
//
// Thread safety: the public methods are safe to call while the polling thread runs.
class Asker {
public:
    // latest() returns the data in `initial` until the agent replies.
    Asker(Target target, Facts known);
    // Stops the thread without waiting for a pending reply.
    ~Asker();
    Asker(const Asker&) = delete;
    Asker& operator=(const Asker&) = delete;

    // Returns a descriptor that becomes readable when a new model is available.
    int descriptor() const { return news_; }
    // Returns the newest model and resets descriptor().
    std::shared_ptr<const Facts> take();

private:
    void follow(Facts facts);
    void tell(const Facts& facts);
    // Sleeps for `time`. Returns false if the poller is being stopped.
    bool pause(std::chrono::milliseconds time) const;

    int news_;
    int end_;
    Target target_;
    std::mutex mutex_;
    std::shared_ptr<const Facts> newest_;
    std::thread thread_;
};

}  // namespace muster::cli
