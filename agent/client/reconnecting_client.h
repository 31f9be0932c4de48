// A connection to the agent that is made again when it breaks, with longer and longer pauses, and
// that any thread can end.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "agent/api/client.h"
#include "agent/client/muster/client.h"
#include "agent/os/descriptor.h"

namespace muster::client {

class Line {
public:
    explicit Line(const Options& options);

    // The agent; null: the deadline has passed, or stop() was called. Throws if we may not connect,
    // and never could.
    api::Client* open(api::Deadline deadline);
    // When an agent that is asked now is taken for one that hangs.
    api::Deadline answers_by() const;
    // It does not answer as it should: the next open() makes another connection, after a pause.
    void broke(const muster::Error& error);
    // Nor is it to go on with what was asked: the next open() makes another connection, at once.
    void drop();
    // It does: pauses begin with the shortest again.
    void works();
    // Waits; less if stop() is called, or the agent goes.
    void sleep(api::Deadline deadline) const;
    // Waits for something to read from the agent, which open() has given. False: the deadline has
    // passed, or stop() was called.
    bool wait(api::Deadline deadline);

    // Any thread.
    void stop() noexcept;
    bool stopped() const { return stopped_; }
    std::string trouble() const;
    // Of who was given no agent in time.
    client::Error error() const;

private:
    enum class Woken : std::uint8_t { Input, Time, Stopped };
    Woken poll(int descriptor, api::Deadline deadline) const;

    // One step on the way to an agent that has greeted us. False: there is no time for it.
    bool connect(api::Deadline deadline);
    bool await_greeting(api::Deadline deadline);

    api::Target target_;
    Duration patience_;
    process::Descriptor wake_;
    std::optional<api::Client> client_;
    bool greeted_ = false;       // by client_
    bool was_greeted_ = false;   // by any
    api::Deadline greeting_by_;  // of client_
    api::Clock::duration pause_{};
    api::Clock::time_point next_try_{};
    std::atomic<bool> stopped_{false};
    mutable std::mutex mutex_;  // of what follows
    std::string trouble_;
};

// With a record of which something has come: the rest follows at once.
inline constexpr auto rest_patience = std::chrono::milliseconds(100);

// Of an agent that does not answer.
muster::Error silence();

// Now and so long; none: for ever.
api::Deadline deadline_in(Duration patience);
// The earlier one.
api::Deadline earlier(api::Deadline a, api::Deadline b);

}  // namespace muster::client
