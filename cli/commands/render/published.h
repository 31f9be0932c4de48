// Published holds the keys that members publish. An agent stores no copy of them, so a watch
// remembers them while a restarted agent lacks them. Pure.
#pragma once

#include <map>
#include <optional>

#include "agent/frontends/api/protocol/data.h"
#include "cli/commands/render/view.h"

namespace muster::cli {

class Published {
public:
    void update(const api::DataReply& keys);
    void add_to(ClusterView& view) const;

private:
    std::map<Bytes, std::optional<format::TextMap>> members_;  // nullopt if the keys are unknown
};

}  // namespace muster::cli
