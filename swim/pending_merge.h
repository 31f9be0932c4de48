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

#include "swim/output.h"
#include "swim/wire/message.h"

namespace muster::swim {

class Unmerged {
public:
    // `peer` is the sender's name, or empty if unknown. `user_state` is delivered after the last
    // batch.
    Unmerged(std::span<const NodeState> nodes, BytesView peer, UserState last)
        : last_(std::move(last)), peer_(peer), nodes_(nodes.begin(), nodes.end()) {
        static constexpr std::array texts = {&NodeState::name, &NodeState::ip, &NodeState::meta,
                                             &NodeState::vsn};
        std::size_t size = 0;
        for (const NodeState& node : nodes_) {
            for (const auto text : texts)
                size += (node.*text).size();
        }
        bytes_.reserve(size);  // keeps the views into bytes_ valid
        for (NodeState& node : nodes_) {
            for (const auto text : texts) {
                const std::size_t offset = bytes_.size();
                bytes_ += node.*text;
                node.*text = BytesView(bytes_).substr(offset);
            }
        }
    }
    Unmerged(const Unmerged&) = delete;
    Unmerged& operator=(const Unmerged&) = delete;

    std::span<const NodeState> next(std::size_t most) {
        const auto part = std::span(nodes_).subspan(merged_);
        const std::size_t count = std::min(most, part.size());
        merged_ += count;
        return part.first(count);
    }
    bool done() const { return merged_ == nodes_.size(); }

    const Bytes& peer() const { return peer_; }
    UserState& last() { return last_; }

private:
    UserState last_;
    Bytes peer_;
    Bytes bytes_;
    std::vector<NodeState> nodes_;
    std::size_t merged_ = 0;
};

}  // namespace muster::swim
