// The part of a peer's large push/pull state that has not been merged yet. The state is merged in
// batches, so that ten thousand members do not delay the ack to a ping.
//
// Copies its input, which lives only as long as the stream. It cannot be copied or moved, because
// it holds views into its own buffer.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>
#include <utility>
#include <vector>

#include "swim/membership.h"
#include "swim/output.h"
#include "swim/wire/message.h"

namespace muster::swim {

class PendingMerge {
public:
    // `user_state` is delivered after the last batch.
    PendingMerge(std::span<const NodeState> nodes, Origin origin, UserState user_state)
        : user_state_(std::move(user_state)),
          peer_(origin.peer),
          is_peer_reachable_(origin.is_peer_reachable),
          nodes_(nodes.begin(), nodes.end()) {
        static constexpr std::array fields = {&NodeState::name, &NodeState::ip, &NodeState::meta,
                                              &NodeState::vsn};
        std::size_t size = 0;
        for (const NodeState& node : nodes_)
            for (const auto field : fields)
                size += (node.*field).size();
        bytes_.reserve(size);  // keeps the views into bytes_ valid
        for (NodeState& node : nodes_) {
            for (const auto field : fields) {
                const std::size_t offset = bytes_.size();
                bytes_ += node.*field;
                node.*field = BytesView(bytes_).substr(offset);
            }
        }
    }
    PendingMerge(const PendingMerge&) = delete;
    PendingMerge& operator=(const PendingMerge&) = delete;

    std::span<const NodeState> next(std::size_t max_count) {
        const auto part = std::span(nodes_).subspan(merged_);
        const std::size_t count = std::min(max_count, part.size());
        merged_ += count;
        return part.first(count);
    }
    bool done() const { return merged_ == nodes_.size(); }

    Origin origin() const { return {Origin::Kind::PushPull, peer_, is_peer_reachable_}; }
    UserState& user_state() { return user_state_; }

private:
    UserState user_state_;
    Bytes peer_;
    bool is_peer_reachable_;
    Bytes bytes_;
    std::vector<NodeState> nodes_;
    std::size_t merged_ = 0;
};

}  // namespace muster::swim
