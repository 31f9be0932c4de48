// Published holds what members publish beyond their tags: keys, descriptions and extra instances.
// An agent stores no copy of these, so a watch remembers them while the agent lacks them. Pure.
#pragma once

#include <map>
#include <vector>

#include "agent/api/protocol/data.h"
#include "cli/commands/render/view.h"

namespace muster::cli {

class Published {
public:
    // `listed` are the agent's members, and `shown` is RenderGuard's result for them.
    void update(const std::vector<api::MemberInfo>& listed,
                const std::vector<api::MemberInfo>& shown, const api::ServicesReply& instances,
                const api::DataReply& keys);
    // With `described_only`, removes the instances whose description is unknown.
    void add_to(ClusterView& view, const ViewFilter& filter, bool described_only) const;

private:
    struct Entry {
        std::optional<format::TextMap> data = format::TextMap();  // nullopt if it is unknown
        std::vector<api::InstanceInfo> instances;
        bool lacks_instances = false;
    };

    void add_instances(ClusterView& view, bool healthy_only, bool described_only) const;

    std::map<Bytes, Entry> members_;
};

}  // namespace muster::cli
