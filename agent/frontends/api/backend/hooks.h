// What the local API needs to inspect, test and repair hooks (docs/hooks.md).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/features/history/outbox.h"
#include "agent/features/hooks/scheduler.h"
#include "agent/features/hooks/spec.h"
#include "agent/frontends/api/protocol/watch_report.h"
#include "swim/base/result.h"

namespace muster::api {

class HookBackend {
public:
    virtual ~HookBackend() = default;

    // Both return one entry for each configured hook, in the same order.
    virtual const std::vector<hooks::Spec>& hook_specs() const = 0;
    virtual std::vector<hooks::HookStatus> hook_status() const = 0;
    // Returns the number of dead letters of each hook that has any, and is no longer configured.
    virtual std::map<std::string, std::size_t> removed_hooks() const = 0;
    // Reads the dead letters of one hook, or of all hooks if `hook` is empty.
    virtual void dead_letters(
        const std::string& hook,
        std::function<void(const Result<std::vector<history::DeadLetter>>&)> done) = 0;
    // Returns why the outbox cannot be written, or an empty string if it can.
    virtual std::string outbox_error() const = 0;

    // Delivers a dead letter again. An unknown `seq` is ignored.
    // REQUIRES: outbox_error() is empty. Otherwise requests would queue up without a limit.
    virtual void replay_delivery(const std::string& hook, std::uint64_t seq) = 0;
    // Discards a dead letter or a waiting delivery. An unknown `seq` is ignored.
    // REQUIRES: outbox_error() is empty.
    virtual void drop_delivery(const std::string& hook, std::uint64_t seq) = 0;
    // Calls `done` once the replays and drops so far are stored, or with the reason why they are
    // not.
    virtual void when_stored(std::function<void(const Result<void>&)> done) = 0;
    // Runs the hook once, now, with a synthetic event.
    virtual void test_hook(const std::string& hook,
                           std::function<void(const Result<hooks::HookTest>&)> done) = 0;
    // Records the report of a watch for `muster doctor`. `user` is known only on the Unix socket.
    virtual Result<WatchReportReply> record_watch_report(std::optional<std::uint32_t> user,
                                                         const WatchReport& report) = 0;
};

}  // namespace muster::api
