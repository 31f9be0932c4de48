// A hook and configuration backend whose replies a test sets, and that records the calls.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "agent/frontends/api/backend/config.h"
#include "agent/frontends/api/backend/hooks.h"

namespace muster::api {

class FakeHooks final : public HookBackend, public ConfigBackend {
public:
    FakeHooks();
    ~FakeHooks() override;

    // ---- set by the test ----
    std::vector<hooks::Spec> specs;
    std::vector<hooks::HookStatus> statuses;
    Result<std::vector<history::DeadLetter>> letters = std::vector<history::DeadLetter>{};
    Result<hooks::HookTest> tested = hooks::HookTest{};
    std::map<std::string, std::size_t> removed;
    std::string outbox_failure;
    Result<ReloadReply> reloaded = ReloadReply{};
    std::vector<ConfigEntry> entries;
    cluster::Tags tags_in_file;

    // ---- inspected by the test ----
    std::vector<std::string> calls;  // "replay HOOK SEQ", ...

    const std::vector<hooks::Spec>& hook_specs() const override;
    std::vector<hooks::HookStatus> hook_status() const override;
    std::map<std::string, std::size_t> removed_hooks() const override { return removed; }
    std::string outbox_error() const override;
    Result<api::WatchReportReply> record_watch_report(std::optional<std::uint32_t> /*user*/,
                                                      const api::WatchReport& /*report*/) override {
        return api::WatchReportReply{};
    }
    void when_stored(std::function<void(const Result<void>&)> done) override {
        done(store_error.empty() ? Result<void>() : Error{store_error});
    }
    std::string store_error;  // the result of when_stored()
    void dead_letters(
        const std::string& hook,
        std::function<void(const Result<std::vector<history::DeadLetter>>&)> done) override;
    void replay_delivery(const std::string& hook, std::uint64_t seq) override;
    void drop_delivery(const std::string& hook, std::uint64_t seq) override;
    void test_hook(const std::string& hook,
                   std::function<void(const Result<hooks::HookTest>&)> done) override;
    void reload(ReloadDone done) override;
    void check_files(NotesDone done) override { done({}); }
    const std::vector<ConfigEntry>& configuration() const override;
    const cluster::Tags& configured_tags() const override { return tags_in_file; }
};

}  // namespace muster::api
