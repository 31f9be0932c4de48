// ConfigReloader holds the configuration in effect, and applies the hooks, tags, services and log
// level of a reloaded one. The FileWorker reads it.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "agent/controllers/file_checker.h"
#include "agent/controllers/reloaded_config.h"
#include "agent/features/hooks/runner/dispatcher.h"
#include "agent/frontends/api/backend/config.h"
#include "agent/platform/log/log.h"
#include "agent/runtime/file_worker.h"
#include "agent/runtime/service_monitor.h"

namespace muster {

class ConfigReloader final : public api::ConfigBackend {
public:
    struct Rings {
        std::vector<ring::RingConfig> configured;
        std::function<void(const std::vector<ring::RingConfig>&)> replace;
    };

    struct Source {
        ReadConfig read;                    // may be null
        std::function<void()> on_reloaded;  // also if the configuration is invalid; may be null
    };

    // `entries` and `tags` are what the agent started with.
    ConfigReloader(ServiceMonitor& monitor, hooks::Dispatcher& hooks, FileWorker& worker,
                   FileChecker& files, Log& log, Source source,
                   std::vector<api::ConfigEntry> entries, cluster::Tags tags, Rings rings);

    const std::vector<api::ConfigEntry>& configuration() const override { return entries_; }
    const cluster::Tags& configured_tags() const override { return configured_tags_; }
    // Also logs the outcome, because a reload by signal has no client to reply to.
    void reload(ReloadDone done) override;
    void check_files(NotesDone done) override;
    // Returns why the last reload failed, or an empty string.
    const std::string& last_error() const { return last_error_; }
    // Returns the changed settings that the last successful reload could not apply.
    const std::vector<std::string>& needs_restart() const { return needs_restart_; }

private:
    FileWorker::Job read_job();
    void on_read(const Result<ReloadedConfig>& config);
    void note_failure(const Error& error);
    Result<api::ReloadReply> apply(const ReloadedConfig& config);
    void add_rings(const ReloadedConfig& config, api::ReloadReply& reloaded);
    void log_changes(const api::ReloadReply& reloaded);

    ServiceMonitor& monitor_;
    hooks::Dispatcher& hooks_;
    FileWorker& worker_;
    FileChecker& files_;
    Log& log_;
    const Source source_;
    const FileWorker::Task read_task_;
    std::vector<api::ConfigEntry> entries_;
    Rings rings_;
    cluster::Tags configured_tags_;
    Result<api::ReloadReply> outcome_ = api::ReloadReply();  // of the last reload that has ended
    std::string last_error_;
    std::vector<std::string> needs_restart_;
};

}  // namespace muster
