// RenderGuard keeps a restart of the local agent from emptying a rendered file. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/commands/render/template.h"

namespace muster::cli {

class RenderGuard {
public:
    // How long an agent that has just started may need for its checks and an election.
    static constexpr Duration settle_time = std::chrono::seconds(30);

    // Call whenever the agent cannot be read, because it may be restarting.
    void reset() { connected_at_.reset(); }

    // Call with each member list, after with_doubted_alive().
    void note_members(TimePoint now, const std::vector<api::MemberInfo>& members);

    // How writing the new output would change the file.
    enum class Change : std::uint8_t { None, Creates, Shrinks, Other };
    // Returns what the file must wait for, or an empty string if it may be written. `view` is made
    // from the members of the last note_members().
    std::string wait_reason(TimePoint now, const ClusterView& view, const TemplateUses& uses,
                            Change change);

private:
    std::string unsettled_reason(TimePoint now, const ClusterView& view, const TemplateUses& uses,
                                 Change change) const;

    std::optional<TimePoint> connected_at_;
    bool has_peer_ = false;    // another member is alive or has left
    bool is_settled_ = false;  // the file has matched the agent's view since connected_at_
};

}  // namespace muster::cli
