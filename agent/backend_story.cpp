// What this agent knows of a member now, for its story; what it finds wrong with itself, and what
// it looks at for that now and then.
#include <algorithm>
#include <utility>

#include "agent/agent_parts.h"
#include "agent/cluster/coordinates/coordinate.h"
#include "agent/events/log_lines.h"

namespace muster {

namespace {

// Not more often, however often the members change.
constexpr Duration census_pace = std::chrono::seconds(1);

// "03:12", in UTC; with the day, if that is not today's.
std::string short_moment(std::int64_t wall_ns, std::int64_t now_ns) {
    constexpr std::size_t date = 10;
    constexpr std::size_t with_minutes = 16;
    const std::string moment = history::moment_text(wall_ns);
    const bool today = history::moment_text(now_ns).compare(0, date, moment, 0, date) == 0;
    return today ? moment.substr(date + 1, with_minutes - date - 1)
                 : moment.substr(0, with_minutes);
}

// One that has failed or left may have made room for this one.
std::vector<std::string> same_address(const std::vector<MemberView>& members,
                                      const Endpoint& advertise) {
    std::vector<std::string> names;
    for (const MemberView& member : members) {
        if (!member.self && member.status == cluster::Status::Alive &&
            member.endpoint.plain() == advertise.plain())
            names.push_back(in_words(member.name));
    }
    return names;
}

// Addresses that an agent of the other family alone cannot reach, each with whose it is.
std::vector<std::string> beyond(const std::vector<MemberView>& members, const Endpoint& bind) {
    std::vector<std::string> found;
    for (const MemberView& member : members) {
        const bool is_reached = member.endpoint.plain().is_ipv4() == bind.is_ipv4() ||
                                (bind.is_wildcard() && !bind.is_ipv4());
        if (!is_reached && member.status != cluster::Status::Left)
            found.push_back(in_words(member.name) + " at " + member.endpoint.to_string());
    }
    return found;
}

// A claim is settled when the member is where the claim came from, its host having been replaced,
// or when nobody has the name.
std::vector<FindingFacts::Claim> open_claims(const Node& node,
                                             const std::vector<Checkup::Conflict>& conflicts) {
    std::vector<FindingFacts::Claim> open;
    for (const auto& [at, claim] : conflicts) {
        const std::optional<MemberView> member = node.member(claim.name);
        if (member && member->status != cluster::Status::Left &&
            member->endpoint.plain() != claim.other.plain())
            open.push_back({in_words(claim.name), claim.ours.plain().to_string(),
                            claim.other.plain().to_string(), claim.name == node.name()});
    }
    return open;
}

bool can_elect(const election::LeaderView& view) {
    return view.missing.empty() && !view.unfounded;
}

// Only of a voter, who sees the others for itself.
std::vector<std::string> missing_voters(const election::LeaderView& view, BytesView own_name) {
    std::vector<std::string> missing;
    bool votes = false;
    for (const election::LeaderView::VoterSeen& voter : view.voters) {
        votes = votes || voter.name == own_name;
        if (!voter.reachable)
            missing.push_back(in_words(voter.name));
    }
    return votes ? missing : std::vector<std::string>{};
}

FindingFacts::Leaderless leaderless(const election::LeaderView& view, std::string since) {
    FindingFacts::Leaderless found;
    found.since = std::move(since);
    found.voters = view.voters.size();
    found.reason = view.reason;
    for (const Bytes& name : view.missing)
        found.missing.push_back(in_words(name));
    return found;
}

}  // namespace

history::Live Agent::Parts::live(const Bytes& member) const {
    history::Live live;
    live.health = node->health();
    const std::optional<MemberView> view = node->member(member);
    if (!view)
        return live;
    const auto wall = [this](std::optional<TimePoint> at) {
        return at ? std::optional(clock.wall(*at)) : std::nullopt;
    };
    live.standing = history::standing_of(view->status, view->suspect);
    live.leaving = view->status == cluster::Status::Leaving;
    live.self = view->self;
    live.since_ns = clock.wall(view->since);
    live.incarnation = view->incarnation;
    live.endpoint = view->endpoint;
    if (view->held_until)
        live.held_until_ns = *view->held_until == never ? 0 : clock.wall(*view->held_until);
    if (const std::optional<swim::LastHeard> heard = node->last_heard(member)) {
        live.direct_ns = wall(heard->direct());
        live.relayed_ns = wall(heard->relayed());
        live.streamed_ns = wall(heard->streamed());
        live.probe_time = heard->round_trip();
    }
    const auto ours = node->coordinate(node->name());
    const auto theirs = node->coordinate(member);
    if (ours && theirs && !view->self)
        live.distance = cluster::distance(*ours, *theirs);
    for (const Undeciphered::Sender& sender : undeciphered.senders()) {
        if (sender.from.plain() == view->endpoint.plain() &&
            clock.now() - sender.last <= undeciphered_memory)
            live.undeciphered += sender.packets;
    }
    return live;
}

// ---- what is wrong ----

Counters Agent::Parts::counters() const {
    const NodeStats now = node->stats();
    return {now.probes.begun,  now.probes.failed, now.refutations,
            now.stalls,        log.dropped(),     journaling.lost(),
            now.missed_events, now.exchanges,     now.exchanges_failed};
}

api::Turnout Agent::Parts::turnout() const {
    const NodeStats now = node->stats();
    const std::size_t there = now.alive + now.leaving;
    return {.alive = there, .known = there + now.absent};
}

// In the turns that come anyway: the node wakes every second at least.
void Agent::Parts::check_up(TimePoint now) {
    const bool has_changed = node->index() != census_index;
    if (checkup.due(now) || (has_changed && now >= next_census)) {
        next_census = now + census_pace;
        census_index = node->index();
        if (const std::optional<api::Turnout> crossing = missing.look(now, turnout()))
            tell(*crossing);
    }
    if (checkup.due(now)) {
        const election::LeaderView voters = leader();
        checkup.note_voters(now, can_elect(voters), missing_voters(voters, node->name()).empty());
        // Who does not vote may know of voters that are none any more, or has not heard of any yet.
        const bool seeks = voters.mode == election::Mode::Quorum && !voters.leader;
        if (seeks || !can_elect(voters))
            lead(election::AskLeader{}, [](const election::Answer& /*answer*/) {});
        checkup.look(now, clock.wall(now), counters());
    }
}

void Agent::Parts::tell(const api::Turnout& turnout) {
    const bool too_few = turnout.fewer_than_half();
    const std::string counted = std::to_string(turnout.alive) + " of " +
                                std::to_string(turnout.known) + " known members are reachable";
    log.write(too_few ? LogLevel::Warn : LogLevel::Info,
              too_few ? "only " + counted + ": this host, or many others, may be cut off"
                      : counted + " again");
    history::Change change;
    change.kind = too_few ? history::Kind::MembersMissing : history::Kind::MembersBack;
    change.number = turnout.alive;
    change.number_before = turnout.known;
    record(std::move(change));
    for_each_subscriber([&](api::Subscriber& subscriber) { subscriber.on_turnout(turnout); });
}

std::optional<std::string> Agent::Parts::missing_since() const {
    if (!missing.since())
        return std::nullopt;
    const api::Turnout now = turnout();
    return std::to_string(now.alive) + " of " + std::to_string(now.known) +
           " known members reachable since " +
           short_moment(clock.wall(*missing.since()), clock.wall(clock.now()));
}

std::vector<FindingFacts::Sender> Agent::Parts::undeciphered_senders() const {
    std::vector<MemberView> members;
    std::vector<FindingFacts::Sender> senders;
    if (!undeciphered.empty())
        node->members(members);
    for (const Undeciphered::Sender& sender : undeciphered.senders()) {
        if (clock.now() - sender.last > undeciphered_memory)
            continue;
        const auto member = std::find_if(
            members.begin(), members.end(),
            [&](const MemberView& view) { return view.endpoint.plain() == sender.from.plain(); });
        std::string who = sender.from.plain().ip_text();
        if (member != members.end())
            who += " (" + in_words(member->name) + ")";
        senders.push_back({std::move(who), sender.packets});
    }
    return senders;
}

// A seed that is a member and has failed is that member's story.
std::vector<std::string> Agent::Parts::silent_seeds(bool alone) const {
    std::vector<std::string> silent;
    std::vector<MemberView> members;
    if (!alone && !node->silent_seeds().empty())
        node->members(members);
    const auto& failures = node->silent_seeds();
    const auto answers = [&](const Endpoint& endpoint) {
        return !advertised->is_self(endpoint) &&
               std::none_of(failures.begin(), failures.end(), [&](const auto& each) {
                   return each.peer.plain() == endpoint.plain();
               });
    };
    // Of the addresses of a name one is enough.
    std::vector<Endpoint> excused;
    for (const net::Resolved& seed : resolved_seeds) {
        if (std::any_of(seed.endpoints.begin(), seed.endpoints.end(), answers))
            excused.insert(excused.end(), seed.endpoints.begin(), seed.endpoints.end());
    }
    // A member's address is that member's story.
    for (const MemberView& member : members)
        excused.push_back(member.endpoint);
    for (const RequestDone::Failure& seed : failures) {
        if (std::none_of(excused.begin(), excused.end(), [&](const Endpoint& endpoint) {
                return endpoint.plain() == seed.peer.plain();
            }))
            silent.push_back(seed.peer.to_string() + ": " + seed.error);
    }
    return silent;
}

std::vector<api::Finding> Agent::Parts::findings() const {
    const TimePoint now = clock.now();
    FindingFacts facts;
    facts.hooks = hooking.status();
    facts.alone = turnout().alive <= 1;
    facts.unresolved_seeds = unresolved_seeds;
    facts.silent_seeds = silent_seeds(facts.alone);
    facts.looks_for_nobody = facts.alone && node->looks_for_nobody();
    if (const auto seed = advertised->own_seed(); seed && facts.alone)
        facts.own_seed = seed->to_string();
    std::vector<MemberView> members;
    node->members(members);
    facts.same_address = same_address(members, node->advertise());
    facts.bind = advertised->bind();
    facts.beyond = beyond(members, facts.bind);
    facts.health = node->health();
    facts.missing_since = missing_since();
    facts.paths = node->probe_paths(now);
    facts.recent = checkup.recent(counters());
    facts.worst_lag = loop_lag.worst(now);
    facts.undeciphered = undeciphered_senders();
    facts.advertise = node->advertise();
    facts.advertise_warning = advertised->choice().warning;
    facts.store_trouble = keeping.trouble();
    facts.journal_trouble = journaling.trouble();
    facts.vote_trouble = voting.trouble();
    const election::LeaderView voters = leader();
    if (const auto since = checkup.leaderless(now); since && !can_elect(voters))
        facts.leaderless = leaderless(voters, short_moment(clock.wall(*since), clock.wall(now)));
    std::vector<std::string> away = missing_voters(voters, node->name());
    if (const auto since = checkup.incomplete(now);
        since && !facts.leaderless && can_elect(voters) && !away.empty())
        facts.weakened = {short_moment(clock.wall(*since), clock.wall(now)), std::move(away),
                          voters.voters.size(), voters.needed};
    for (const election::Knowledge::Known& other : voters.conflict)
        facts.other_clusters.push_back("one led by " +
                                       (other.leader.empty() ? "nobody" : in_words(other.leader)) +
                                       " in term " + std::to_string(other.term));
    if (const std::optional<Checkup::Step> step = checkup.step(now))
        facts.clock_step = step->by;
    facts.claims = open_claims(*node, checkup.conflicts(now));
    return muster::findings(facts);
}

}  // namespace muster
