// StatusController collects facts from all parts of the agent for `muster info`, `muster doctor`
// and the service manager. It changes nothing.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/controllers/agent_status.h"
#include "agent/controllers/config_reloader.h"
#include "agent/controllers/data_controller.h"
#include "agent/controllers/leader_controller.h"
#include "agent/controllers/lock_controller.h"
#include "agent/controllers/service_controller.h"
#include "agent/features/diagnostics/doctor.h"
#include "agent/frontends/api/backend/status.h"
#include "agent/frontends/api/server/server.h"
#include "agent/runtime/discovery.h"
#include "agent/runtime/gossip_transport.h"
#include "agent/runtime/health_monitor.h"
#include "agent/runtime/shutdown.h"
#include "agent/storage/store/loss_log.h"
#include "agent/storage/store/snapshotter.h"

namespace muster {

class StatusController final : public api::StatusBackend {
public:
    struct Sources {
        const EventLoop& loop;
        const NodeDriver& driver;
        const swim::Seal& seal;
        const GossipTransport& transport;
        const Discovery& discovery;
        const store::Snapshotter& snapshotter;
        const journal::Journal& journal;
        const hooks::Dispatcher& hooks;
        const HealthMonitor& health;
        const Shutdown& shutdown;
        const LeaderController& leader;
        const std::optional<api::Server>& server;
        const Log& log;
        const std::string& version;
        const std::string& api_path;
        const std::string& keyring_file;
        const store::LossLog& losses;
        const api::ServerConfig& api_config;
        const ServiceController& instances;
        const LockController& locks;
        const DataController& member_data;
        const ConfigReloader& reloader;
    };

    explicit StatusController(const Sources& sources) : agent_(sources) {}

    void set_start_time(TimePoint started) { started_ = started; }
    AgentStatus summary() const;
    // Returns the warnings that concern the encryption settings. They are also logged at startup.
    std::vector<std::string> key_warnings() const;

    TimePoint now() const override { return agent_.loop.now(); }
    std::int64_t wall_time(TimePoint at) const override {
        return agent_.loop.clock().stable_wall(at);
    }
    api::Stats stats() const override;
    std::vector<std::string> warnings() const override;
    std::vector<api::Finding> findings() const override;
    void replay_log(events::Subscriber& subscriber) const override;

private:
    std::string time_of_day(TimePoint at) const;
    // Returns a text such as "3 of 10 known members reachable since 03:12", or nullopt if at least
    // half are reachable.
    std::optional<std::string> partition_warning() const;
    diagnostics::Facts shared_facts() const;
    void add_network_facts(diagnostics::Facts& facts) const;
    void add_quorum_facts(const election::LeaderStatus& status, diagnostics::Facts& facts) const;
    void add_election_facts(diagnostics::Facts& facts) const;

    const Sources agent_;
    TimePoint started_{};
};

}  // namespace muster
