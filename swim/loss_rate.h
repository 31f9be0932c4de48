// LossRate estimates whether the network loses packets, from the members that did answer. A member
// that answers only through a relay or over TCP shows a loss. A dead member or
// a clean cut shows none. Pure.
#pragma once

#include <algorithm>

namespace muster::swim {

class LossRate {
public:
    void note_answer(bool was_direct) {
        credit_ = std::clamp(credit_ + (was_direct ? -1 : weight), 0, 4 * weight);
    }
    // Returns true after about two losses within a few answers. Silence then proves little.
    bool is_high() const { return credit_ > weight; }

private:
    static constexpr int weight = 8;  // the direct answers that outweigh one loss

    int credit_ = 0;
};

}  // namespace muster::swim
