// MoveDetector decides whether a host with new credentials is still in the cluster that its stored
// settings belong to. A whole cluster may get a new label or admin key, so the credentials do not
// tell. The first peers do. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "agent/core/cluster/snapshot.h"
#include "swim/member_table.h"

namespace muster::kv {

enum class NewCredential : std::uint8_t { None, Label, Identity };

class MoveDetector {
public:
    MoveDetector(NewCredential credential, const std::vector<cluster::SavedMember>& members)
        : credential_(credential) {
        for (const cluster::SavedMember& member : members)
            former_members_.emplace(member.name, member.endpoint.plain());
    }

    // What a host has written while it was evicted must not reach the cluster.
    void note_readmission() { former_members_.clear(); }

    // Call after the first push/pull. The roots identify the settings of both sides, or are 0.
    bool has_moved(const swim::MemberTable& table, BytesView self, std::uint64_t own_root,
                   std::uint64_t peer_root) const {
        // Otherwise one new host could make all of a relabelled cluster drop its settings.
        if (peer_root == own_root || (peer_root == 0 && credential_ == NewCredential::Label))
            return false;
        // One former member proves nothing, because it may have moved first.
        return std::ranges::any_of(table.entries(), [&](const auto& each) {
            return each->is_live() && each->name != self &&
                   !former_members_.contains({each->name, each->endpoint.plain()});
        });
    }

private:
    NewCredential credential_;
    std::set<std::pair<Bytes, Endpoint>> former_members_;
};

}  // namespace muster::kv
