// KvConfirmer waits until every live musterd has stored a write of the shared settings.
//
// It asks the members that have not confirmed the write for `kv-status`, at once and then after
// growing pauses. A member that fails meanwhile is no longer waited for.
#pragma once

#include <map>
#include <memory>

#include "agent/frontends/api/backend/kv.h"
#include "agent/frontends/api/backend/remote.h"
#include "agent/runtime/node_driver.h"

namespace muster {

class KvConfirmer {
public:
    struct Write {
        Bytes key;
        api::KvWriteReply reply;  // as it would be without a wait
        Duration wait{};
        api::KvBackend::Client client;
        api::KvBackend::Done done;
    };

    KvConfirmer(EventLoop& loop, const NodeDriver& driver, api::RemoteBackend& remote)
        : loop_(loop), driver_(driver), remote_(remote) {}

    // REQUIRES: the write is stored on this host.
    void confirm(Write write);
    void tick(TimePoint now);
    TimePoint next_deadline() const { return paused_.empty() ? never : paused_.begin()->first; }

private:
    struct Wait;

    // Updates the lists of missing and failed members.
    void list_members(Wait& wait) const;
    // Asks the members that are due, or ends the wait.
    void advance(const std::shared_ptr<Wait>& wait);
    void ask_due(const std::shared_ptr<Wait>& wait);
    void on_answer(const std::shared_ptr<Wait>& wait, const api::ForwardedReply& answer);

    EventLoop& loop_;
    const NodeDriver& driver_;
    api::RemoteBackend& remote_;
    // By the time of a member's next question. Each wait belongs to a connection of the API, which
    // limits them.
    std::multimap<TimePoint, std::shared_ptr<Wait>> paused_;
};

}  // namespace muster
