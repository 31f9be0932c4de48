// LockController relays the API's requests about locks and jobs through the node. It also reports
// what happens to the holds of this agent's clients, as events and as counters.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "agent/controllers/status_source.h"
#include "agent/features/diagnostics/lock_findings.h"
#include "agent/features/history/lock_tracker.h"
#include "agent/frontends/api/backend/locks.h"
#include "agent/runtime/event_loop.h"
#include "agent/runtime/event_recorder.h"
#include "agent/runtime/node_driver.h"

namespace muster {

class LockController final : public api::LockBackend, public StatusSource {
public:
    LockController(EventLoop& loop, NodeDriver& driver, EventRecorder& recorder, Log& log)
        : loop_(loop), driver_(driver), recorder_(recorder), log_(log) {}

    std::function<void()> lock_request(const locks::Request& request, Done done) override;

    // Reports the holds that have expired.
    void tick(TimePoint now);
    TimePoint next_deadline() const { return tracker_.next_deadline(); }

    void add_stats(api::Stats& stats) const override;
    void add_findings(diagnostics::Report& report) const override;

private:
    struct Counters {
        std::uint64_t requests = 0;
        std::uint64_t unavailable = 0;
        std::uint64_t refused = 0;
        std::uint64_t acquired = 0;
        std::uint64_t released = 0;
        std::uint64_t lost = 0;
        std::uint64_t jobs_claimed = 0;  // counts a repeated claim again
        std::uint64_t events_omitted = 0;
    };

    void on_reply(const locks::Request& request, const locks::Reply& reply);
    void log_intervention(const locks::Request& request);
    void on_hold_reply(TimePoint now, const locks::Hold& hold, const locks::Reply& reply);
    // A loss that an operator caused is not a problem for `muster doctor`.
    void report(TimePoint now, const std::optional<history::LockEvent>& event,
                bool by_operator = false);

    EventLoop& loop_;
    NodeDriver& driver_;
    EventRecorder& recorder_;
    Log& log_;
    history::LockTracker tracker_;
    diagnostics::RecentLockProblems problems_;
    Counters counters_;
    // The unanswered Hold requests by name and ID, and whether the client has released since. The
    // late reply to a renewal must not be reported as a new hold or as a loss.
    std::multimap<std::pair<Bytes, std::uint64_t>, bool> pending_holds_;
    // A connection may be destroyed after this object.
    const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
    locks::Token last_revoked_ = 0;
};

}  // namespace muster
