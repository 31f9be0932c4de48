#include "agent/features/data/fetcher.h"

#include <algorithm>
#include <utility>

#include "agent/features/data/messages.h"

namespace muster::data {
namespace {

constexpr Duration first_backoff = std::chrono::milliseconds(50);
// The last document of a failed member may exist nowhere.
constexpr Duration max_orphan_backoff = std::chrono::minutes(10);
// With more sections due than this, one member is asked for all of them before their owners are.
constexpr std::size_t bulk_threshold = 16;
// An owner whose last request failed gets one request for this many to other members.
constexpr unsigned relay_turns_after_error = 3;
// An owner that refuses connections is usually restarting, which is faster than a slow member.
constexpr unsigned misses_before_slow_relay = 8;
// After a failed request, a member is asked only for its own document for this long.
constexpr Duration relay_pause = std::chrono::seconds(30);

}  // namespace

Duration fetch_jitter(Random& random, std::size_t members) {
    // An owner can serve this many members at once.
    constexpr std::size_t max_members_without_jitter = 10;
    return members > max_members_without_jitter
               ? random.below(jitter_per_member * static_cast<int>(members))
               : Duration::zero();
}

Duration fetch_backoff(unsigned misses, Duration limit) {
    return std::min(first_backoff * (1U << std::min(misses, 16U)), limit);
}

void Fetcher::set_peer(TimePoint now, const Bytes& name, Presence presence, bool publishes) {
    if (presence == Presence::Absent) {
        peers_.erase(name);
        return;
    }
    if (peers_.empty())
        for (auto& [id, wanted] : wanted_)
            expedite(now, wanted);  // their backoff grew while no member could be asked
    Peer& peer = peers_[name];
    const bool began_publishing = !std::exchange(peer.publishes, publishes) && publishes;
    if (std::exchange(peer.presence, presence) >= presence && !began_publishing)
        return;
    // The member has joined or refuted a suspicion, so earlier failures no longer count.
    peer = Peer{.presence = presence, .publishes = publishes};
    for (const Part part : all_parts) {
        if (const auto found = wanted_.find({part, name}); found != wanted_.end()) {
            found->second = Wanted{.since = now};
            expedite(now, found->second);
        }
    }
}

void Fetcher::want(TimePoint now, const SectionId& id) {
    expedite(now, wanted_.try_emplace(id, Wanted{.since = now}).first->second);
}

// Sections share one random delay, so that they can share a request.
void Fetcher::expedite(TimePoint now, Wanted& wanted) {
    if (round_ < now)
        round_ = now + fetch_jitter(random_, member_count_);
    wanted.misses = 0;
    wanted.due = std::min(wanted.due, round_);
    wake_ = std::min(wake_, wanted.due);
}

std::optional<Fetch> Fetcher::next(TimePoint now) {
    if (now < next_deadline())
        return std::nullopt;
    const std::vector<const SectionId*> due = collect_due(now);
    const bool for_absent_owner =
        std::ranges::any_of(due, [this](const SectionId* id) { return is_owner_absent(*id); });
    const Bytes* relay = due.empty() ? nullptr : choose_relay(now, for_absent_owner);
    std::vector<SectionId> batch;
    for (const SectionId* id : due) {
        const auto owner = peers_.find(id->second);
        if (relay != nullptr && is_relay_turn(*id, peers_.at(*relay), due.size())) {
            if (batch.size() < max_request_entries)
                batch.push_back(*id);
        } else if (owner == peers_.end()) {
            back_off(now, *id, {});
        } else if (batch.empty() && !(owner->second.is_slow() && is_asking_slow_peer_)) {
            return start(now, owner->first, {*id});
        }
    }
    if (relay == nullptr || batch.empty())
        return std::nullopt;
    return start(now, *relay, std::move(batch));
}

// Returns the sections that are due, and sets wake_ for the others. Service sections come first,
// but a section that has waited for a whole timeout precedes them, so that none starves.
std::vector<const SectionId*> Fetcher::collect_due(TimePoint now) {
    std::vector<std::pair<TimePoint, const SectionId*>> ranked;
    wake_ = never;
    for (const auto& [id, wanted] : wanted_) {
        const Duration penalty =
            id.first == Part::UserValues ? max_fetch_timeout : Duration::zero();
        if (wanted.due > now)
            wake_ = std::min(wake_, wanted.due);
        else if (!in_flight_.contains(id))
            ranked.emplace_back(wanted.due + penalty, &id);
    }
    std::ranges::stable_sort(ranked,
                             [](const auto& a, const auto& b) { return a.first < b.first; });
    std::vector<const SectionId*> due(ranked.size());
    std::ranges::transform(ranked, due.begin(), [](const auto& each) { return each.second; });
    return due;
}

// A live owner counts as absent if its requests time out, or fail for longer than a restart takes.
bool Fetcher::is_owner_absent(const SectionId& id) const {
    const auto owner = peers_.find(id.second);
    return owner == peers_.end() ||
           (!owner->second.error.empty() &&
            (owner->second.is_slow() || wanted_.at(id).misses >= misses_before_slow_relay));
}

// Returns a random member to ask for the documents of others, or null. Half of the choices are
// among the members that have answered, because few have after a start.
const Bytes* Fetcher::choose_relay(TimePoint now, bool for_absent_owner) {
    std::vector<const Bytes*> usable;
    std::vector<const Bytes*> proven;
    for (const auto& [name, peer] : peers_) {
        if (peer.presence != Presence::Alive || now < peer.avoid_until ||
            (!peer.publishes && !for_absent_owner) || (peer.is_slow() && is_asking_slow_peer_)) {
            continue;
        }
        usable.push_back(&name);
        if (peer.has_answered)
            proven.push_back(&name);
    }
    const auto& choices = !proven.empty() && random_.chance(0.5) ? proven : usable;
    return choices.empty() ? nullptr : choices[random_.below(choices.size())];
}

bool Fetcher::is_relay_turn(const SectionId& id, const Peer& relay, std::size_t due) const {
    const auto owner = peers_.find(id.second);
    const Wanted& wanted = wanted_.at(id);
    if (owner == peers_.end())
        return true;
    if (!relay.publishes && !is_owner_absent(id))
        return false;
    if (relay.is_slow() && !owner->second.is_slow() && wanted.misses < misses_before_slow_relay)
        return false;
    if (!owner->second.error.empty())
        return wanted.relay_turns < relay_turns_after_error;
    const bool in_bulk = due > bulk_threshold && relay.has_answered;
    return wanted.relay_turns == 0 &&
           (wanted.has_asked_owner || in_bulk || owner->second.presence == Presence::Suspect);
}

Fetch Fetcher::start(TimePoint now, const Bytes& peer, std::vector<SectionId> sections) {
    const Peer& target = peers_.at(peer);
    ++running_;
    is_asking_slow_peer_ = is_asking_slow_peer_ || target.is_slow();
    in_flight_.insert_range(sections);
    wake_ = now;  // more may be due
    return {peer, std::move(sections), now, target.timeout};
}

void Fetcher::succeeded(TimePoint now, const Fetch& fetch, const std::vector<bool>& received) {
    finish(now, fetch, {});
    for (std::size_t i = 0; i < received.size(); ++i)
        if (received[i])
            cancel(fetch.sections[i]);
        else
            back_off(now, fetch.sections[i], fetch.peer);
}

void Fetcher::failed(TimePoint now, const Fetch& fetch, const std::string& error) {
    finish(now, fetch, error);
    for (const SectionId& id : fetch.sections)
        back_off(now, id, fetch.peer);
}

void Fetcher::finish(TimePoint now, const Fetch& fetch, const std::string& error) {
    --running_;
    if (fetch.timeout > min_fetch_timeout)
        is_asking_slow_peer_ = false;
    for (const SectionId& id : fetch.sections)
        in_flight_.erase(id);
    wake_ = now;
    if (const auto found = peers_.find(fetch.peer); found != peers_.end()) {
        Peer& peer = found->second;
        peer.timeout = std::clamp(2 * (now - fetch.started), min_fetch_timeout, max_fetch_timeout);
        peer.has_answered = error.empty();
        peer.avoid_until = error.empty() ? now : now + relay_pause;
        peer.error = error;
    }
}

void Fetcher::back_off(TimePoint now, const SectionId& id, const Bytes& asked) {
    const auto found = wanted_.find(id);
    if (found == wanted_.end())
        return;
    Wanted& wanted = found->second;
    const bool asked_owner = asked == id.second;
    wanted.has_asked_owner = wanted.has_asked_owner || asked_owner;
    wanted.relay_turns = asked_owner ? 0 : wanted.relay_turns + 1;
    const Duration limit = peers_.contains(id.second) ? max_fetch_backoff : max_orphan_backoff;
    wanted.due = now + fetch_backoff(wanted.misses++, limit);
    wake_ = std::min(wake_, wanted.due);
}

TimePoint Fetcher::waiting_since(const Bytes& member) const {
    TimePoint since = never;
    for (const Part part : all_parts)
        if (const auto found = wanted_.find({part, member}); found != wanted_.end())
            since = std::min(since, found->second.since);
    return since;
}

std::string Fetcher::last_error(const Bytes& member) const {
    const auto found = peers_.find(member);
    return found == peers_.end() ? std::string() : found->second.error;
}

}  // namespace muster::data
