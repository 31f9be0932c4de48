// What is left of a large state that another member has sent: merged part by part, so that ten
// thousand members at once do not hold up the answer to a ping.
//
// Holds a copy: the state itself ends with its stream. Stays where it was made.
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
    // `peer`: whose it is, empty if that is not known; `last`: what is told after all of it.
    Unmerged(std::span<const NodeState> nodes, BytesView peer, UserState last)
        : last_(std::move(last)), peer_(peer), nodes_(nodes.begin(), nodes.end()) {
        static constexpr std::array texts = {&NodeState::name, &NodeState::ip, &NodeState::meta,
                                             &NodeState::vsn};
        std::size_t size = 0;
        for (const NodeState& node : nodes_) {
            for (const auto text : texts)
                size += (node.*text).size();
        }
        bytes_.reserve(size);  // so the views into it stay valid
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
