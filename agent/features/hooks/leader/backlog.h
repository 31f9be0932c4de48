// Backlog holds this agent's observations that no host is known to have reported. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "agent/features/hooks/leader/observation.h"

namespace muster::hooks {

class Backlog {
public:
    struct Item : Observation {
        std::uint64_t seq = 0;
        std::string label;  // such as "member-failed web-1"
        TimePoint added;
        std::int64_t wall_ns = 0;  // of the change
        bool needs_call = false;   // false if it has no delivery, and only has to be logged
        bool is_about_self = false;
        bool may_be_old = false;  // it is untried, and may be older than the hook (assumptions.h)
        TimePoint observed{};     // earlier than `added` if the journal was slow
        bool is_tried = false;    // a run has started, and may have had an effect even if it failed
        bool is_dead_letter = false;
    };
    struct Topic {
        std::set<std::uint64_t> seqs;  // never empty
        std::multiset<std::uint64_t> ltimes;
        std::uint64_t last_replacing = 0;         // the last item with `replaces_earlier`
        Endpoint address;                         // of that item
        std::uint64_t last_abandoning = 0;        // the last move with `abandons_address`
        std::uint64_t old_through = 0;            // the last item from before another host's call
        TimePoint held_until = TimePoint::min();  // applies to the same items
        bool is_running = false;
    };

    void add(const Item& item);  // REQUIRES: its number is the highest so far
    void remove(std::uint64_t seq);

    // These return null if there is no such item or topic.
    Item* find(std::uint64_t seq);
    const Item* find_user_event(std::uint64_t subject) const;
    const Item* find_reported_by(std::uint64_t subject, std::uint64_t logged) const;  // the first
    const Topic* find_topic(std::uint64_t topic) const;

    bool is_superseded(const Item& item) const;
    Topic& topic(std::uint64_t topic) { return topics_.at(topic); }
    const Item& at(std::uint64_t seq) const { return items_.at(seq); }
    const Item& first_of(const Topic& topic) const { return at(*topic.seqs.begin()); }
    const Item& last_of(const Topic& topic) const { return at(*topic.seqs.rbegin()); }
    const std::map<std::uint64_t, Item>& items() const { return items_; }
    const std::set<std::uint64_t>& heads() const { return heads_; }  // each topic's first item
    std::uint64_t last_seq() const { return last_seq_; }             // of any item so far

private:
    std::map<std::uint64_t, Item> items_;
    std::map<std::uint64_t, Topic> topics_;
    std::set<std::uint64_t> heads_;
    std::map<std::uint64_t, std::uint64_t> user_events_;  // their numbers, by subject
    std::uint64_t last_seq_ = 0;
};

}  // namespace muster::hooks
