// LamportBuffer is a fixed-size ring of recently received items, indexed by Lamport time. It
// classifies an item as new, duplicate or too old (docs/protocol/serf.md sections 7.2, 7.3 and
// 8.2). User events and queries each have one.
#pragma once

#include <algorithm>
#include <vector>

#include "agent/core/cluster/lamport.h"

namespace muster::cluster {

struct Weightless {
    template <class Item>
    std::size_t operator()(const Item& /*item*/) const {
        return 0;
    }
};

// Item must be equality-comparable. Weight returns the size of an item in bytes.
template <class Item, class Weight = Weightless>
class LamportBuffer {
public:
    struct Slot {
        LamportTime ltime = 0;
        std::vector<Item> items;  // empty if the slot is unused
    };

    // REQUIRES: size >= 1
    explicit LamportBuffer(std::size_t size, std::size_t max_weight = 0)
        : slots_(size), max_weight_(max_weight) {}

    enum class Verdict : std::uint8_t { New, Duplicate, TooOld };

    // Classifies `item`, and stores it if it is new. `now` is the clock's time after witnessing
    // `ltime`. An item that would exceed max_items_per_slot or `max_weight` is treated as a
    // duplicate. Only a flood reaches these limits.
    Verdict insert(LamportTime now, LamportTime ltime, Item item) {
        if (ltime < minimum_ || (now > slots_.size() && ltime < now - slots_.size()))
            return Verdict::TooOld;
        Slot& slot = slots_[static_cast<std::size_t>(ltime % slots_.size())];
        if (slot.items.empty() || slot.ltime != ltime) {
            slot.ltime = ltime;
            clear_slot(slot);
        } else if (slot.items.size() >= max_items_per_slot ||
                   std::ranges::contains(slot.items, item)) {
            return Verdict::Duplicate;
        }
        const std::size_t weight = Weight()(item);
        if (weight > 0 && weight_ + weight > max_weight_)
            return Verdict::Duplicate;
        weight_ += weight;
        slot.items.push_back(std::move(item));
        return Verdict::New;
    }

    // Treats items before `ltime` as too old from now on. The minimum never decreases.
    void ignore_before(LamportTime ltime) { minimum_ = std::max(minimum_, ltime); }

    LamportTime minimum() const { return minimum_; }

    const std::vector<Slot>& slots() const { return slots_; }

private:
    static constexpr std::size_t max_items_per_slot = 1024;

    void clear_slot(Slot& slot) {
        for (const Item& item : slot.items)
            weight_ -= Weight()(item);
        slot.items.clear();
    }

    std::vector<Slot> slots_;
    std::size_t max_weight_;
    std::size_t weight_ = 0;  // total of all items
    LamportTime minimum_ = 0;
};

}  // namespace muster::cluster
