#include "agent/features/history/overtaking.h"

#include <algorithm>

#include "agent/features/history/settings_update.h"

namespace muster::history {

namespace {

constexpr KindBits presence_kinds =
    bit_of(Kind::MemberJoin) | bit_of(Kind::MemberLeave) | bit_of(Kind::MemberFailed);
constexpr KindBits suspicion_kinds = bit_of(Kind::MemberSuspect) | bit_of(Kind::MemberCleared);

bool follows(const Change& later, const Change& earlier, const Related& related) {
    const bool is_same_instance =
        later.payload == earlier.payload && later.endpoint.plain() == earlier.endpoint.plain();
    return later.seq > earlier.seq && (related.kinds & bit_of(later.kind)) != 0 &&
           (!related.has_same_subject || later.subject == earlier.subject) &&
           (!is_service_event(earlier.kind) || is_same_instance);
}

}  // namespace

Related overtaking(Kind kind) {
    const auto about_cluster = [](auto... kinds) { return Related{(bit_of(kinds) | ...), false}; };
    switch (kind) {
        case Kind::MemberSuspect:
        case Kind::MemberCleared:
            return {presence_kinds | suspicion_kinds};
        case Kind::ServiceUp:
        case Kind::ServiceDown:
            return {bit_of(Kind::ServiceUp) | bit_of(Kind::ServiceDown)};
        case Kind::Ring:
        case Kind::UserEvent:
            return {bit_of(kind)};
        case Kind::LeaderAcquired:  // after a crash, there is no LeaderLost
            return about_cluster(Kind::LeaderAcquired, Kind::LeaderLost, Kind::Start);
        case Kind::LeaderLost:
            return about_cluster(Kind::LeaderAcquired, Kind::LeaderLost);
        case Kind::NewLeader:
        case Kind::UnfencedLeader:
            return about_cluster(kind);
        case Kind::QuorumLost:
        case Kind::QuorumRegained:
            return about_cluster(Kind::QuorumLost, Kind::QuorumRegained);
        case Kind::MembersMissing:
        case Kind::MembersBack:
            return about_cluster(Kind::MembersMissing, Kind::MembersBack);
        default:
            return {is_member_event(kind) ? presence_kinds | bit_of(kind) : 0};
    }
}

Related related_to(Kind letter) {
    if (is_member_event(letter)) {
        return {presence_kinds | suspicion_kinds | bit_of(Kind::MemberUpdate) |
                bit_of(Kind::MemberReap)};
    }
    const bool ends_leadership = letter == Kind::LeaderLost || letter == Kind::Start;
    return overtaking(ends_leadership ? Kind::LeaderAcquired : letter);
}

bool overtakes(const Change& later, const Change& earlier) {
    return follows(later, earlier, overtaking(earlier.kind)) && !only_announces_settings(later);
}

std::vector<std::uint64_t> repeats_after(const Change& letter, const std::vector<Change>& later,
                                         const HookRoute& hook) {
    if (letter.kind == Kind::UserEvent)
        return {};
    const auto is_at_letter_address = [&](const Change& change) {
        return change.endpoint.plain() == letter.endpoint.plain();
    };
    std::vector<const Change*> kept;  // the newest first
    for (std::size_t i = later.size(); i > 0; --i) {
        const Change* const each = &later[i - 1];
        if (!follows(*each, letter, related_to(letter.kind)))
            continue;
        // A hook that keeps addresses needs the leave at the letter's, even if the member has
        // moved.
        const auto replaces = [&](const Change* newer) {
            return overtakes(*newer, *each) &&
                   (is_at_letter_address(*newer) || !is_at_letter_address(*each));
        };
        if (hook.matches(*each) && std::ranges::none_of(kept, replaces))
            kept.push_back(each);
        if (each->kind == Kind::Start)  // the leadership of an earlier run is over
            break;
    }
    // A second page for a failure would only say the same again.
    if (!kept.empty() && (is_member_event(letter.kind) || is_service_event(letter.kind))) {
        const Change& first = *kept.back();
        if (first.kind == letter.kind && first.tags == letter.tags && is_at_letter_address(first))
            kept.pop_back();
    }
    std::vector<std::uint64_t> seqs(kept.size());
    std::ranges::transform(kept, seqs.rbegin(), &Change::seq);
    return seqs;
}

}  // namespace muster::history
