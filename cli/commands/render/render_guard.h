// RenderGuard keeps a fault or a restart of the local agent from emptying a rendered file. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "agent/api/protocol/isolation_guard.h"
#include "cli/commands/render/template.h"

namespace muster::cli {

using api::IsolationGuard;
using api::PeerContact;

class RenderGuard {
public:
    // How long an agent that has just started may need for its checks and an election.
    static constexpr Duration settle_time = std::chrono::seconds(30);

    // Call whenever the agent cannot be read, because it may be restarting.
    void reset() { connected_at_.reset(); }

    // Returns the agent's members. Those that IsolationGuard keeps are as they were when alive.
    std::vector<api::MemberInfo> apply(TimePoint now, const PeerContact& contact);
    bool keeps_members() const { return isolation_.kept_members() > 0; }

    // How writing the new output would change the file.
    enum class Change : std::uint8_t { None, Creates, Shrinks, Other };
    // Returns what the file must wait for, or an empty string if it may be written. `view` is made
    // from the result of the last apply().
    std::string wait_reason(TimePoint now, const ClusterView& view, const TemplateUses& uses,
                            Change change);

private:
    std::string unsettled_reason(TimePoint now, const ClusterView& view, const TemplateUses& uses,
                                 Change change) const;

    IsolationGuard isolation_;
    std::map<Bytes, api::MemberInfo> last_alive_;
    std::optional<TimePoint> connected_at_;
    bool has_started_ = false;
    bool has_peer_ = false;      // another member is alive or has left
    bool keeps_unseen_ = false;  // a kept member had already failed when the watch started
    bool is_settled_ = false;    // the file has matched the agent's view since connected_at_
};

}  // namespace muster::cli
