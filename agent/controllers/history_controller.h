// HistoryController serves the API's reads of the journal, and the live facts for `muster explain`.
#pragma once

#include "agent/features/diagnostics/decrypt_failures.h"
#include "agent/frontends/api/backend/history.h"
#include "agent/platform/os/clock.h"
#include "agent/runtime/event_recorder.h"
#include "agent/runtime/health_monitor.h"
#include "agent/runtime/node_driver.h"
#include "agent/storage/journal/journal.h"

namespace muster {

class HistoryController final : public api::HistoryBackend {
public:
    HistoryController(os::Clock& clock, const NodeDriver& driver, journal::Journal& journal,
                      EventRecorder& recorder, const HealthMonitor& health,
                      const diagnostics::DecryptFailures& decrypt_failures, Duration forget_after)
        : clock_(clock),
          driver_(driver),
          journal_(journal),
          recorder_(recorder),
          health_(health),
          decrypt_failures_(decrypt_failures),
          forget_after_(forget_after) {}

    void changes(const history::Query& query,
                 std::function<void(const Result<history::Page>&)> done) override;
    void members_at(const history::PointInTime& when,
                    std::function<void(const Result<history::PastSnapshot>&)> done) override;
    history::LiveStatus live(const Bytes& member) const override;
    std::optional<std::uint64_t> paused_at() const override {
        return journal_.lacks_member_news() ? std::optional(journal_.start_seq()) : std::nullopt;
    }
    bool holds_back(const hooks::EventSet& events, std::uint64_t& examined) const override {
        return journal_.holds_back(
            [&events](const history::Change& change) { return events.awaits(change); }, examined);
    }
    std::optional<history::Change> request_unfenced_leader() override;

private:
    os::Clock& clock_;
    const NodeDriver& driver_;
    journal::Journal& journal_;
    EventRecorder& recorder_;
    const HealthMonitor& health_;
    const diagnostics::DecryptFailures& decrypt_failures_;
    Duration forget_after_;
};

}  // namespace muster
