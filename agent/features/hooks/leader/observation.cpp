#include "agent/features/hooks/leader/observation.h"

#include <algorithm>

#include "agent/features/history/member_rows.h"
#include "agent/features/history/member_snapshot.h"
#include "agent/features/history/settings_update.h"
#include "swim/base/hash.h"
#include "swim/base/hex.h"

namespace muster::hooks {

namespace {

using history::Change;
using history::Kind;
using history::MemberState;

std::uint64_t hash_of(const std::vector<Bytes>& parts) {
    return xxh3_64(history::encode_names(parts));
}

bool selects_any(const Filter& filter, std::initializer_list<Kind> kinds) {
    return std::ranges::any_of(kinds, [&](Kind kind) { return filter.on().contains(kind, {}); });
}

Observation state_of(const std::vector<Bytes>& subject, std::uint64_t value) {
    const std::uint64_t hash = hash_of(subject);
    return {.subject = hash, .topic = hash, .value = value};
}

std::optional<Observation> observe_member(const Change& change, const Filter& filter) {
    const bool sees_tags = selects_any(filter, {Kind::MemberUpdate});
    const bool sees_suspicions = selects_any(filter, {Kind::MemberSuspect, Kind::MemberCleared});
    const bool sees_reaps = selects_any(filter, {Kind::MemberReap});
    const bool sees_members =
        sees_tags || sees_suspicions || sees_reaps ||
        selects_any(filter, {Kind::MemberJoin, Kind::MemberLeave, Kind::MemberFailed});
    const bool is_presence = change.kind == Kind::MemberJoin || change.kind == Kind::MemberLeave ||
                             change.kind == Kind::MemberFailed;
    const bool changes_selection = change.tags_before && filter.matches_tags(*change.tags_before) !=
                                                             filter.matches_tags(change.tags);
    const bool is_update = change.kind == Kind::MemberUpdate;
    const bool matters =
        is_presence || (change.kind == Kind::MemberReap
                            ? sees_reaps || history::is_live(change.from)
                            : sees_suspicions || (is_update && (sees_tags || changes_selection)));
    if (!sees_members || !matters || !filter.matches_name(change.subject) ||
        history::only_announces_settings(change)) {
        return std::nullopt;
    }

    Observation seen = state_of({"member", change.subject}, value::absent);
    seen.address = change.endpoint.plain();
    // An update that a restarted agent finds may have been a join.
    seen.is_local =
        history::is_forgotten(change) || (is_update && change.cause == history::cause_restart);
    if (change.to == MemberState::None || !filter.matches_tags(change.tags))
        return seen;
    const bool is_suspect = sees_suspicions && change.to == MemberState::Suspect;
    if (history::is_live(change.to)) {
        seen.value = hash_of(
            {is_suspect ? "suspect" : "alive", seen.address.to_string(),
             sees_tags ? history::without_settings_tag(change.subject, change.tags) : Bytes()});
    } else {
        seen.value = change.to == MemberState::Left ? value::left : value::failed;
    }
    seen.replaces_earlier = is_presence;
    seen.abandons_address = change.kind == Kind::MemberJoin && change.from == MemberState::Failed &&
                            filter.is_selective();
    seen.is_doubtful = is_suspect || seen.value == value::failed;
    seen.is_inferred = seen.value == value::failed && change.cause == history::cause_restart;
    return seen;
}

// The address is part of the subject, so that an instance that moves is taken down at its old one.
std::optional<Observation> observe_instance(const Change& change, const Filter& filter) {
    if (!selects_any(filter, {Kind::ServiceUp, Kind::ServiceDown}) ||
        !filter.matches_name(change.subject)) {
        return std::nullopt;
    }
    Observation seen =
        state_of({"instance", change.subject, change.payload, change.endpoint.plain().to_string()},
                 value::absent);
    seen.is_local = history::is_forgotten(change);
    if (filter.matches_tags(change.tags)) {
        seen.value = change.kind == Kind::ServiceUp ? value::up : value::down;
        seen.replaces_earlier = true;
        seen.is_doubtful = seen.value == value::down && change.cause != "left";
    }
    return seen;
}

}  // namespace

std::uint64_t user_event_id(const Change& change) {
    return hash_of({"event", change.subject, hex16(change.ltime()), change.payload});
}

std::optional<Observation> observe(const Change& change, const Filter& filter) {
    if (history::is_member_event(change.kind))
        return observe_member(change, filter);
    if (history::is_service_event(change.kind))
        return observe_instance(change, filter);
    if (!filter.matches(change))
        return std::nullopt;
    switch (change.kind) {
        case Kind::UserEvent:
            return Observation{.subject = user_event_id(change),
                               .topic = hash_of({"events", change.subject}),
                               .value = value::done,
                               .ltime = change.ltime()};
        case Kind::Ring: {
            Observation seen =
                state_of({"ring", change.subject}, hash_of({hex16(change.fingerprint())}));
            seen.replaces_earlier = seen.is_doubtful = true;
            return seen;
        }
        case Kind::KvChanged:
            return state_of({"settings"}, hash_of({hex16(change.number_before)}));
        case Kind::ServiceTags:
            return state_of({"tags", change.subject, change.payload}, hash_of({change.cause}));
        default:
            return std::nullopt;
    }
}

}  // namespace muster::hooks
