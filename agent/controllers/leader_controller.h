// LeaderController serves the API's requests about the leader, and owns the voter's state file.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "agent/controllers/status_source.h"
#include "agent/features/diagnostics/election_findings.h"
#include "agent/frontends/api/backend/leader.h"
#include "agent/platform/log/log.h"
#include "agent/runtime/command_calls.h"
#include "agent/runtime/event_loop.h"
#include "agent/runtime/health_monitor.h"
#include "agent/runtime/node_driver.h"
#include "agent/runtime/notice_log.h"
#include "agent/storage/store/election_store.h"

namespace muster {

class LeaderController final : public api::LeaderBackend, public StatusSource {
public:
    LeaderController(EventLoop& loop, NodeDriver& driver, Log& log, NoticeLog& notices,
                     const HealthMonitor& health, EventRecorder& recorder);

    // Loads election.state into `config`, before the node is created from it.
    // REQUIRES: `directory` is locked by this process, or empty.
    Result<void> open(const std::string& directory, NodeConfig& config, bool is_named_after_host);
    void on_cloned_disk() { store_.on_cloned_disk(); }
    // Logs what is unsafe or pointless about the election's configuration.
    void log_warnings(bool gossip_is_encrypted);
    // Writes the state, and reports the outcome to the node.
    void store(election::Write&& write) {
        writing_since_ = loop_.now();
        store_.write(std::move(write));
    }
    void note(const election::Event& event);
    // See CommandCalls::serve().
    bool serve(const remote::Incoming& call) { return commands_.serve(call); }
    // Waits a bounded time for the write in progress.
    void finish() { store_.finish(); }

    bool is_candidate() const { return config_.candidate; }
    // Returns why the state cannot be written, or an empty string if it can.
    const std::string& store_error() const { return store_.last_error(); }
    // Returns how long the write in progress has taken, or zero.
    Duration write_age() const {
        return writing_since_ ? loop_.now() - *writing_since_ : Duration();
    }
    // Describes the state that open() found to be lost. Returns an empty string if none was.
    const std::string& lost_state() const { return store_.loss(); }

    election::LeaderStatus leader() const override;
    void leader_request(const election::Request& request,
                        NodeDriver::Callback<election::Reply> done) override;
    void add_findings(diagnostics::Report& report) const override;

private:
    void add_quorum_facts(const election::LeaderStatus& status,
                          diagnostics::ElectionFacts& facts) const;
    void on_stored(std::uint64_t ticket, const Result<void>& result);

    const EventLoop& loop_;
    NodeDriver& driver_;
    Log& log_;
    NoticeLog& notices_;
    const HealthMonitor& health_;
    EventRecorder& recorder_;
    election::Config config_;
    bool is_named_after_host_ = false;
    std::optional<TimePoint> writing_since_;
    std::uint64_t last_term_ = 0;
    std::deque<TimePoint> leader_changes_;  // the latest ones
    std::string logged_error_;
    CommandCalls commands_;
    store::ElectionStore store_;
};

}  // namespace muster
