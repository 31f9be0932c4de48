// MessagingController serves the API's user events, queries and key changes. It limits the rate of
// user events.
#pragma once

#include "agent/frontends/api/backend/messaging.h"
#include "agent/runtime/event_loop.h"
#include "agent/runtime/keyring_updater.h"
#include "agent/runtime/node_driver.h"
#include "agent/runtime/reply_barrier.h"
#include "swim/base/token_bucket.h"

namespace muster {

class MessagingController final : public api::MessagingBackend {
public:
    MessagingController(const EventLoop& loop, NodeDriver& driver, const KeyringUpdater& keyring,
                        ReplyBarrier& barrier, const TokenBucket::Limits& event_limits)
        : loop_(loop),
          driver_(driver),
          keyring_(keyring),
          barrier_(barrier),
          event_budget_(event_limits) {}

    void user_event(const Bytes& name, const Bytes& payload, bool coalesce,
                    std::function<void(const Result<cluster::LamportTime>&)> done) override;
    Result<cluster::LamportTime> query(
        const cluster::QueryRequest& request,
        NodeDriver::Callback<cluster::QueryReply> on_response) override;
    Result<void> respond(cluster::QueryHandle handle, const Bytes& payload) override;
    void keys(cluster::KeyAction action, const Bytes& key,
              NodeDriver::Callback<cluster::KeyReport> done) override;

private:
    Result<void> check_key_count(cluster::KeyAction action, BytesView key) const;

    const EventLoop& loop_;
    NodeDriver& driver_;
    const KeyringUpdater& keyring_;
    ReplyBarrier& barrier_;
    TokenBucket event_budget_;
};

}  // namespace muster
