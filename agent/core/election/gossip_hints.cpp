#include "agent/core/election/gossip_hints.h"

#include <algorithm>
#include <utility>

#include "swim/base/hex.h"
#include "swim/base/integers.h"

namespace muster::election {

namespace {

constexpr std::size_t id_digits = 16;

template <class T>
bool read_number(BytesView& text, char letter, std::size_t max_digits, int base, T& value) {
    if (text.empty() || text.front() != letter)
        return false;
    const BytesView digits = text.substr(1, max_digits);
    BytesView rest = digits;
    const std::optional<T> number = take_integer<T>(rest, base);
    if (!number)
        return false;
    value = *number;
    text.remove_prefix(1 + digits.size() - rest.size());
    return true;
}

}  // namespace

Bytes encode(const CandidateTag& tag) {
    Bytes text = "1";
    if (tag.candidate) {
        text.push_back('v');
        text += hex16(static_cast<std::uint64_t>(tag.id));
        text.push_back('c');
        text += hex16(static_cast<std::uint64_t>(tag.cluster));
        text += "n" + std::to_string(tag.expect) + "p" + std::to_string(tag.priority);
    }
    return text;
}

Bytes longest_candidate_tag(bool candidate) {
    CandidateTag tag;
    tag.candidate = candidate;
    tag.expect = tag.priority = UINT8_MAX;
    return encode(tag);
}

std::optional<CandidateTag> decode_candidate_tag(BytesView text) {
    if (text.empty() || text.front() != '1')
        return std::nullopt;
    CandidateTag tag;
    text.remove_prefix(1);
    if (text.empty() || text == "d")  // "d" means drained (agent/core/cluster/tags/muster_tag.h)
        return tag;
    std::uint64_t id = 0;
    std::uint64_t cluster = 0;
    tag.candidate = read_number(text, 'v', id_digits, 16, id) &&
                    read_number(text, 'c', id_digits, 16, cluster) &&
                    read_number(text, 'n', 3, 10, tag.expect) &&
                    read_number(text, 'p', 3, 10, tag.priority) && id != 0;
    tag.id = VoterId{id};
    tag.cluster = ClusterId{cluster};
    // Trailing text is ignored, because a newer version may append fields.
    return tag.candidate ? std::optional(tag) : std::nullopt;
}

bool GossipHints::update(const MemberHint& member) {
    const auto [known, first] = members_.try_emplace(member.name, member);
    if (first) {
        add_to_counts(member);
        return true;
    }
    const bool changed = !(known->second == member);
    remove_from_counts(known->second);
    known->second = member;
    add_to_counts(member);
    return changed;
}

bool GossipHints::remove(BytesView name) {
    const auto known = members_.find(name);
    if (known == members_.end())
        return false;
    remove_from_counts(known->second);
    members_.erase(known);
    return true;
}

void GossipHints::add_to_counts(const MemberHint& member) {
    if (member.alive && member.tag.candidate && member.tag.cluster != no_cluster)
        ++clusters_[member.tag.cluster];
}

void GossipHints::remove_from_counts(const MemberHint& member) {
    if (member.alive && member.tag.candidate && member.tag.cluster != no_cluster) {
        const auto counted = clusters_.find(member.tag.cluster);
        if (--counted->second == 0)
            clusters_.erase(counted);
    }
}

bool GossipHints::has_other_cluster(ClusterId cluster) const {
    return clusters_.size() > clusters_.count(cluster);
}

const MemberHint* GossipHints::find(BytesView name) const {
    const auto known = members_.find(name);
    return known == members_.end() ? nullptr : &known->second;
}

bool GossipHints::any_candidates() const {
    return std::ranges::any_of(members_,
                               [](const auto& each) { return each.second.tag.candidate; });
}

bool GossipHints::is_last_candidate(BytesView name) const {
    const MemberHint* known = find(name);
    return known != nullptr && known->tag.candidate &&
           std::ranges::none_of(members_, [&](const auto& each) {
               return each.second.tag.candidate && each.first != name;
           });
}

const MemberHint* GossipHints::bully_leader() const {
    const bool all_announce = std::ranges::all_of(members_, [](const auto& each) {
        return !each.second.alive || each.second.view_priority.has_value();
    });
    const auto priority = [all_announce](const MemberHint& member) {
        return all_announce && member.view_priority ? *member.view_priority : member.tag.priority;
    };
    const auto rank = [&](const MemberHint& member) {
        return std::pair(!member.drained, priority(member));
    };
    const MemberHint* best = nullptr;
    for (const auto& [name, member] : members_) {
        const bool eligible =
            member.alive && !member.leaving && !member.held_out && priority(member) > 0;
        if (eligible && (best == nullptr || rank(member) > rank(*best)))
            best = &member;  // members are sorted by name, so the lowest name wins a tie
    }
    return best;
}

}  // namespace muster::election
