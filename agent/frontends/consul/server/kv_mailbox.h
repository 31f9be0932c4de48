// KvMailbox passes the changes of the shared settings from the agent's thread to the HTTP thread.
// Fetching all settings through the API would make the cost of a write grow with their size.
//
// Thread safety: any thread may call these methods.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "agent/frontends/api/protocol/kv.h"
#include "agent/frontends/http/wakeup.h"

namespace muster::consul {

class KvMailbox {
public:
    struct Update {
        std::uint64_t version = 0;                             // as in api::KvListReply
        std::string error = {};                                // why reads fail, if they do
        std::map<Bytes, std::optional<api::KvEntry>> changes;  // nullopt for a removed key
    };

    // Combines the update with those that have not been taken.
    void post(Update update) {
        {
            const std::lock_guard lock(mutex_);
            if (pending_)
                update.changes.merge(pending_->changes);
            pending_ = std::move(update);
        }
        wakeup_.notify(/*is_change=*/true);
    }
    std::optional<Update> take() {
        const std::lock_guard lock(mutex_);
        return std::exchange(pending_, std::nullopt);
    }
    // It is notified after each post().
    http::Wakeup& wakeup() { return wakeup_; }

private:
    std::mutex mutex_;
    std::optional<Update> pending_;
    http::Wakeup wakeup_;
};

}  // namespace muster::consul
