// StatusController describes membership and the host for `muster info`, `muster doctor` and the
// service manager, and adds what the features contribute. It changes nothing.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/controllers/agent_status.h"
#include "agent/controllers/config_reloader.h"
#include "agent/controllers/file_checker.h"
#include "agent/controllers/leader_controller.h"
#include "agent/controllers/status_source.h"
#include "agent/features/diagnostics/doctor.h"
#include "agent/features/diagnostics/member_notes.h"
#include "agent/frontends/api/server/server.h"
#include "agent/runtime/discovery.h"
#include "agent/runtime/gossip_transport.h"
#include "agent/runtime/health_monitor.h"
#include "agent/runtime/route_monitor.h"
#include "agent/runtime/shutdown.h"
#include "agent/storage/store/loss_log.h"
#include "agent/storage/store/snapshotter.h"
#include "swim/base/build_commit.h"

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
        RouteMonitor& routes;
        const Shutdown& shutdown;
        const LeaderController& leader;
        const std::optional<api::Server>& server;
        const Log& log;
        const std::string& version;
        const std::string& api_path;
        const FileChecker& files;
        bool allows_unencrypted;
        const store::LossLog& losses;
        const api::ServerConfig& api_config;
        const ConfigReloader& reloader;
        std::vector<const StatusSource*> features;  // in the order of their findings
    };

    explicit StatusController(Sources sources) : agent_(std::move(sources)) {}

    AgentStatus summary() const;
    // Returns the warnings that concern the encryption settings. They are also logged at startup.
    std::vector<std::string> key_warnings() const;

    TimePoint now() const override { return agent_.loop.now(); }
    std::int64_t wall_time(TimePoint at) const override {
        return agent_.loop.clock().stable_wall(at);
    }
    api::Stats stats() const override;
    api::VersionReply version() const override { return {agent_.version, build_commit()}; }
    std::vector<std::string> warnings() const override;
    std::vector<api::Finding> findings(api::Audience audience) const override;
    std::vector<std::string> notes(api::Audience audience) const override;
    std::vector<api::AbsentHost> absent_hosts() const override;
    bool is_searching() const override { return !has_view(agent_.driver.node().start_phase()); }
    void replay_log(events::Subscriber& subscriber) const override;

private:
    // Returns a text such as "3 of 10 known members reachable since 03:12", or nullopt if at least
    // half are reachable.
    std::optional<std::string> partition_warning() const;
    // Returns a note if other hosts can read the gossip or join without a key, unless the operator
    // has accepted that.
    std::optional<std::string_view> encryption_note() const;
    diagnostics::Facts shared_facts() const;
    diagnostics::MemberFacts member_facts() const;
    void add_network_facts(diagnostics::Facts& facts) const;

    const Sources agent_;
};

}  // namespace muster
