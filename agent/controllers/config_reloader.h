// ConfigReloader holds the configuration in effect, and applies the hooks, tags, services and log
// level of a reloaded one.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "agent/controllers/config_file_checker.h"
#include "agent/controllers/reloaded_config.h"
#include "agent/features/hooks/runner/dispatcher.h"
#include "agent/frontends/api/backend/config.h"
#include "agent/platform/log/log.h"
#include "agent/runtime/service_monitor.h"

namespace muster {

class ConfigReloader final : public api::ConfigBackend {
public:
    struct Rings {
        std::vector<ring::RingSettings> configured;
        std::function<void(const std::vector<ring::RingSettings>&)> replace;
    };

    // `read` reads the configuration again; it may be null. `entries` and `tags` are what the agent
    // started with.
    ConfigReloader(ServiceMonitor& monitor, hooks::Dispatcher& hooks, ConfigFileChecker& files,
                   Log& log, std::function<Result<ReloadedConfig>()> read,
                   std::vector<api::ConfigEntry> entries, cluster::Tags tags, Rings rings);

    const std::vector<api::ConfigEntry>& configuration() const override { return entries_; }
    // Also logs the outcome, because a reload by signal has no client to reply to.
    Result<api::ReloadReply> reload() override;
    void check_files(NotesDone done) override;
    // Returns why the last reload failed, or an empty string.
    const std::string& last_error() const { return last_error_; }
    // Returns the changed settings that the last successful reload could not apply.
    const std::vector<std::string>& needs_restart() const { return needs_restart_; }

private:
    Result<api::ReloadReply> apply(const ReloadedConfig& config);
    void add_rings(const ReloadedConfig& config, api::ReloadReply& reloaded);
    void log_changes(const api::ReloadReply& reloaded);

    ServiceMonitor& monitor_;
    hooks::Dispatcher& hooks_;
    ConfigFileChecker& files_;
    Log& log_;
    const std::function<Result<ReloadedConfig>()> read_;
    std::vector<api::ConfigEntry> entries_;
    Rings rings_;
    cluster::Tags configured_tags_;
    std::string last_error_;
    std::vector<std::string> needs_restart_;
};

}  // namespace muster
