// ConsulFeed tells Consul's API on the HTTP thread of changes to the view and the shared settings.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/frontends/api/backend/kv.h"
#include "agent/frontends/consul/server/api.h"
#include "agent/runtime/node_driver.h"

namespace muster {

class ConsulFeed {
public:
    // REQUIRES: the arguments outlive this object.
    ConsulFeed(const NodeDriver& driver, const api::KvBackend& backend)
        : driver_(driver), backend_(backend) {}

    // With `has_settings`, the mailbox starts with all settings. REQUIRES: the node exists.
    consul::Feeds open(bool has_settings);
    // Call after each input of the node, before any reply, so that a client reads its own write.
    void publish(const std::vector<Bytes>& changed_keys);

private:
    void post_settings(const std::vector<Bytes>& keys);

    const NodeDriver& driver_;
    const api::KvBackend& backend_;
    consul::Feeds feeds_;
    std::uint64_t index_ = 0;                  // of the view, at the last publish()
    std::optional<std::string> posted_error_;  // nullopt before the first update
};

}  // namespace muster
