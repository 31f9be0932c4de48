// HookController serves the API's requests about hooks, from the dispatcher and the journal. It
// also holds the reports of failing watches.
#pragma once

#include <utility>

#include "agent/controllers/status_source.h"
#include "agent/features/diagnostics/hook_findings.h"
#include "agent/features/hooks/runner/dispatcher.h"
#include "agent/features/hooks/runner/secrets.h"
#include "agent/frontends/api/backend/hooks.h"
#include "agent/runtime/event_loop.h"
#include "agent/runtime/node_driver.h"
#include "agent/storage/journal/journal.h"

namespace muster {

class HookController final : public api::HookBackend, public StatusSource {
public:
    HookController(hooks::Dispatcher& dispatcher, journal::Journal& journal,
                   const NodeDriver& driver, const EventLoop& loop)
        : dispatcher_(dispatcher), journal_(journal), driver_(driver), loop_(loop) {}

    const std::vector<hooks::Spec>& hook_specs() const override { return dispatcher_.specs(); }
    std::vector<hooks::HookStatus> hook_status() const override { return dispatcher_.status(); }
    std::map<std::string, std::size_t> removed_hooks() const override {
        return dispatcher_.removed_hooks();
    }
    std::string outbox_error() const override { return journal_.last_error(); }

    void dead_letters(
        const std::string& hook,
        std::function<void(const Result<std::vector<history::DeadLetter>>&)> done) override {
        journal_.dead(hook, [specs = hook_specs(), done = std::move(done)](
                                Result<std::vector<history::DeadLetter>> letters) {
            if (letters)
                for (history::DeadLetter& letter : *letters)
                    hooks::hide_stored_secrets(specs, letter);
            done(letters);
        });
    }
    void replay_delivery(const std::string& hook, std::uint64_t seq) override {
        dispatcher_.replay(hook, seq);
    }
    void drop_delivery(const std::string& hook, std::uint64_t seq) override {
        dispatcher_.drop(hook, seq);
    }
    void when_stored(std::function<void(const Result<void>&)> done) override {
        journal_.when_written(std::move(done));
    }
    void test_hook(const std::string& hook,
                   std::function<void(const Result<hooks::HookTest>&)> done) override {
        dispatcher_.test(hook, done);
    }
    Result<api::WatchReportReply> record_watch_report(std::optional<std::uint32_t> user,
                                                      const api::WatchReport& report) override {
        return watches_.record(loop_.now(), user, report);
    }

    void add_warnings(diagnostics::Report& report) const override {
        diagnose(diagnostics::HookFacts{.hooks = hook_status()}, report);
    }
    void add_findings(diagnostics::Report& report) const override { diagnose(facts(), report); }
    diagnostics::HookFacts facts() const {
        const election::LeaderStatus status = driver_.leader();
        const election::Mode mode = status.mode;
        return {hook_status(),
                hook_specs(),
                mode == election::Mode::View && knows_cluster(driver_.node().start_phase()),
                mode == election::Mode::Off,
                mode == election::Mode::Quorum,
                status.leader.value_or(""),
                watches_.failing(loop_.now()),
                dispatcher_.load_error(),
                removed_hooks()};
    }

private:
    hooks::Dispatcher& dispatcher_;
    journal::Journal& journal_;
    const NodeDriver& driver_;
    const EventLoop& loop_;
    diagnostics::WatchReports watches_;
};

}  // namespace muster
