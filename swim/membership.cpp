#include "swim/membership.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "swim/base/assert.h"
#include "swim/formulas.h"
#include "swim/precedence.h"
#include "swim/wire/codec.h"

namespace muster::swim {

namespace {

// See section 3.12. Fewer than six bytes mean unknown versions, and a node that stored them would
// fail every later push/pull. memberlist rejects them too when it has an alive delegate.
bool acceptable_versions(BytesView vsn) {
    return vsn.size() >= 6 && octet(vsn[0]) != 0 && octet(vsn[1]) != 0 &&
           octet(vsn[0]) <= octet(vsn[1]);
}

Cause cause_of_alive(Origin origin, const Member& member) {
    if (origin.kind == Origin::Kind::Exchange) {
        return {CauseKind::PushPull, Bytes(origin.peer), {}};
    }
    const bool accused = member.state == State::Suspect || member.state == State::Dead;
    return {accused && member.incarnation > 0 ? CauseKind::Refuted : CauseKind::Alive, {}, {}};
}

Cause cause_of_suspect(Origin origin, BytesView from) {
    switch (origin.kind) {
        case Origin::Kind::OwnProbe:
            return {CauseKind::ProbeFailed, Bytes(from), {}};
        case Origin::Kind::Exchange:
            return {CauseKind::PushPull, Bytes(origin.peer), {}};
        default:
            return {CauseKind::Accused, Bytes(from), {}};
    }
}

Cause cause_of_dead(Origin origin, const Dead& dead, const Member& member) {
    if (dead.from == dead.node) {
        return {CauseKind::Left, {}, {}};
    }
    if (origin.kind == Origin::Kind::Timeout && member.suspicion) {
        const auto& accusers = member.suspicion->accusers();
        return {CauseKind::TimedOut, accusers.front(), {accusers.begin() + 1, accusers.end()}};
    }
    return {CauseKind::DeclaredDead, Bytes(dead.from), {}};
}

}  // namespace

Membership::Membership(const Config& config, MemberTable& table, Sender& sender,
                       Awareness& awareness, Random& random)
    : config_(config),
      table_(table),
      sender_(sender),
      awareness_(awareness),
      random_(random),
      incarnation_(config.former ? config.former->incarnation : 0) {}

Member& Membership::self() {
    MUSTER_ASSERT(self_ != nullptr);
    return *self_;
}

const Member& Membership::self() const {
    MUSTER_ASSERT(self_ != nullptr);
    return *self_;
}

void Membership::resize() {
    sender_.set_member_population(table_.size());
}

void Membership::announce(TimePoint now, const Endpoint& endpoint, BytesView meta,
                          std::uint64_t ticket, Output& out) {
    const bool first = self_ == nullptr;
    if (first) {
        self_ = &table_.insert(config_.name, endpoint, random_);
        resize();
    }
    leaving_ = false;
    silent_ = false;
    here_ = endpoint;
    const Endpoint before_endpoint = std::exchange(self_->endpoint, endpoint);
    self_->meta = meta;
    self_->versions = config_.versions;
    self_->incarnation = raise();
    if (!first && before_endpoint != endpoint) {
        arrived_ = incarnation_;
    }
    const State before = self_->state;
    if (before != State::Alive) {
        table_.set_state(*self_, State::Alive, now);
    }
    broadcast_alive(*self_, ticket, out);
    const auto kind = first ? WireEvent::Kind::Join : WireEvent::Kind::Update;
    const auto cause = first ? CauseKind::Alive : CauseKind::Updated;
    out.events.push_back(
        {kind, self_->name, before, State::Alive, incarnation_, {cause, {}, {}}, {}});
}

void Membership::leave(TimePoint now, std::uint64_t ticket, Output& out) {
    leaving_ = true;
    silent_ = false;
    const Dead statement{incarnation_, config_.name, config_.name};
    declare_dead(now, self(), statement, {CauseKind::Left, {}, {}}, out);
    broadcast_dead(statement, ticket, out);
}

void Membership::doubt_all() {
    for (const auto& member : table_.entries()) {
        member->doubted = member.get() != self_;
    }
}

void Membership::alive(TimePoint now, const Alive& alive, Origin origin, Output& out) {
    if (alive.node.size() > max_name || alive.meta.size() > max_meta) {
        ++refused_;
        return;
    }
    const bool about_self = alive.node == config_.name;
    if ((about_self && leaving_) || alive.node.empty() || !acceptable_versions(alive.vsn)) {
        return;
    }
    const std::uint16_t port = alive.port != 0 ? alive.port : config_.bind_port;
    const auto endpoint = Endpoint::from_bytes(alive.ip, port);
    if (!endpoint) {
        return;
    }
    Member* member = table_.find(alive.node);
    if (member == nullptr) {
        if (table_.size() >= config_.max_members || alive.incarnation == 0) {
            return;
        }
        member = &table_.insert(alive.node, *endpoint, random_);
        resize();
    }
    member->doubted = false;
    bool moves = false;
    if (about_self && member->endpoint != *endpoint &&
        (endpoint == former_ || endpoint->plain() == here_.plain())) {
        // This is not a conflict. It is an echo of our earlier update, or the peer is out of date.
        incarnation_ = std::max(incarnation_, alive.incarnation);
        return;
    }
    if (member->endpoint != *endpoint) {
        if (about_self || !may_move(*member, now)) {
            out.events.push_back({WireEvent::Kind::Conflict,
                                  member->name,
                                  member->state,
                                  member->state,
                                  member->incarnation,
                                  {},
                                  *endpoint});
            return;
        }
        moves = true;
    }
    if (about_self) {
        const bool same =
            alive.meta == member->meta && Versions::from_bytes(alive.vsn) == member->versions;
        if (judge_about_self({member->state, member->incarnation}, Claim::Alive, alive.incarnation,
                             same, leaving_) == Verdict::Refute) {
            refute(alive.incarnation, out);
        }
        return;
    }
    if (!moves && judge({member->state, member->incarnation}, Claim::Alive, alive.incarnation) ==
                      Verdict::Ignore) {
        remind(*member, out);
        return;
    }
    apply_alive(now, *member, alive, *endpoint, cause_of_alive(origin, *member), out);
}

// Handles a stale alive message about a member that we record as dead or left. The member has
// rejoined through a peer that had reaped it, so it does not know its previous incarnation. A dead
// message makes it refute at once. Under memberlist's rules it would stay dead here until the next
// push/pull. Only about eight members need to send that message.
void Membership::remind(const Member& member, Output& out) {
    constexpr double enough = 8;
    if (config_.correct_stale && !member.is_live() &&
        random_.chance(enough / static_cast<double>(table_.live()))) {
        tell_of_its_end(member, out);
    }
}

void Membership::tell_of_its_end(const Member& member, Output& out) {
    const BytesView from = member.state == State::Left ? BytesView(member.name) : config_.name;
    message_.clear();
    encode(Dead{member.incarnation, member.name, from}, message_);
    const BytesView parts[] = {message_};
    sender_.send(member.endpoint, parts, Sender::Fill::Bare, member.understands_crc(), out);
}

// A member that has left may change its address. A dead member may do so only after
// dead_node_reclaim_time, which is disabled by default (section 7.2 step 4).
bool Membership::may_move(const Member& member, TimePoint now) const {
    if (member.state == State::Left) {
        return true;
    }
    return member.state == State::Dead && config_.dead_node_reclaim_time > Duration::zero() &&
           now - member.state_change > config_.dead_node_reclaim_time;
}

void Membership::apply_alive(TimePoint now, Member& member, const Alive& alive,
                             const Endpoint& endpoint, Cause cause, Output& out) {
    const State before = member.state;
    const bool changed = member.meta != alive.meta;
    if (!changed && before != State::Left && alive.incarnation > member.incarnation) {
        member.relapses.note(now, config_.probe_interval, alive.incarnation - member.incarnation);
    }
    member.endpoint = endpoint;
    member.meta = alive.meta;
    member.versions = Versions::from_bytes(alive.vsn);
    member.incarnation = alive.incarnation;
    if (before != State::Alive) {
        table_.set_state(member, State::Alive, now);
    }
    broadcast_alive(member, 0, out);
    const auto tell = [&](WireEvent::Kind kind, Cause why) {
        out.events.push_back(
            {kind, member.name, before, State::Alive, member.incarnation, std::move(why), {}});
    };
    if (before == State::Dead || before == State::Left) {
        tell(WireEvent::Kind::Join, std::move(cause));
        return;
    }
    if (before == State::Suspect) {
        tell(WireEvent::Kind::Cleared, cause);
    }
    if (changed) {
        tell(WireEvent::Kind::Update, {CauseKind::Updated, {}, {}});
    }
    if (!changed && before == State::Alive) {
        tell(WireEvent::Kind::Refreshed, cause);
    }
}

void Membership::suspect(TimePoint now, const Suspect& suspect, Origin origin, Output& out) {
    if (suspect.from.size() > max_name) {
        ++refused_;
        return;
    }
    Member* member = table_.find(suspect.node);
    if (member == nullptr) {
        return;
    }
    if (member == self_) {
        if (judge_about_self({member->state, member->incarnation}, Claim::Suspect,
                             suspect.incarnation,
                             /*same=*/false, leaving_) == Verdict::Refute) {
            refute(suspect.incarnation, out);
        } else if (!hear_straggler(HeldAs::Alive, suspect.incarnation, suspect.from)) {
            correct(suspect.incarnation, suspect.from, out);
        }
        return;
    }
    const Verdict verdict =
        judge({member->state, member->incarnation}, Claim::Suspect, suspect.incarnation);
    if (verdict == Verdict::Ignore) {
        return;
    }
    const auto pass_on = [&] {
        message_.clear();
        encode(suspect, message_);
        sender_.broadcast(member->name, message_, 0, out);
    };
    if (verdict == Verdict::Confirm) {
        if (member->suspicion->confirm(suspect.from)) {
            table_.retimed(*member);
            pass_on();
        }
        return;
    }
    pass_on();
    member->incarnation = suspect.incarnation;
    table_.set_state(*member, State::Suspect, now);
    // Expect no confirmations if there are too few members to provide them (section 8.5).
    const std::size_t n = table_.size();
    const unsigned expected = config_.suspicion_mult > 2 ? config_.suspicion_mult - 2 : 0;
    const bool enough = n >= 2 && n - 2 >= expected;
    const Duration min = suspicion_timeout(config_.suspicion_mult, n, config_.interval());
    member->suspicion = std::make_unique<Suspicion>(
        now,
        Suspicion::Limits{enough && config_.confirm_suspicions ? expected : 0, min,
                          min * static_cast<Duration::rep>(config_.suspicion_max_timeout_mult)},
        suspect.from);
    if (config_.accuse_first) {
        member->suspicion->tell_at = now + hearsay_delay(config_, min);
    }
    table_.retimed(*member);
    out.events.push_back({WireEvent::Kind::Suspect,
                          member->name,
                          State::Alive,
                          State::Suspect,
                          member->incarnation,
                          cause_of_suspect(origin, suspect.from),
                          {}});
}

void Membership::dead(TimePoint now, const Dead& dead, Origin origin, Output& out) {
    if (dead.from.size() > max_name) {
        ++refused_;
        return;
    }
    Member* member = table_.find(dead.node);
    if (member == nullptr) {
        return;
    }
    if (member == self_) {
        if (judge_about_self({member->state, member->incarnation}, Claim::Dead, dead.incarnation,
                             /*same=*/false, leaving_) == Verdict::Refute) {
            refute(dead.incarnation, out);
        } else if (!hear_straggler(HeldAs::Dead, dead.incarnation, dead.from)) {
            correct(dead.incarnation, dead.from, out);
        }
        return;
    }
    if (judge({member->state, member->incarnation}, Claim::Dead, dead.incarnation) ==
        Verdict::Ignore) {
        return;
    }
    // Compute the cause and broadcast before changing the member. The cause reads its suspicion,
    // and the views in `dead` may point into it.
    Cause cause = cause_of_dead(origin, dead, *member);
    broadcast_dead(dead, 0, out);
    declare_dead(now, *member, dead, std::move(cause), out);
    // A peer's table may contain the leave of a previous run that all other members have reaped.
    // Left members receive no gossip, so notify the member directly to let it refute.
    if (origin.kind == Origin::Kind::Exchange && config_.correct_stale) {
        tell_of_its_end(*member, out);
    }
}

void Membership::declare_dead(TimePoint now, Member& member, const Dead& dead, Cause cause,
                              Output& out) {
    const State before = member.state;
    const State after = dead.from == dead.node ? State::Left : State::Dead;
    member.incarnation = dead.incarnation;
    table_.set_state(member, after, now);
    out.events.push_back({WireEvent::Kind::Leave,
                          member.name,
                          before,
                          after,
                          member.incarnation,
                          std::move(cause),
                          {}});
}

// Only a forged or corrupted message can push the incarnation to its maximum. It then wraps to 1,
// which peers accept once they have reaped the dead entry.
std::uint32_t Membership::raise() {
    incarnation_ = incarnation_ == std::numeric_limits<std::uint32_t>::max() ? 1 : incarnation_ + 1;
    return incarnation_;
}

// See section 7.5.
void Membership::refute(std::uint32_t accused, Output& out) {
    incarnation_ = std::max(incarnation_, accused);
    self().incarnation = raise();
    ++refutations_;
    awareness_.apply(1);
    if (!silent_) {
        broadcast_alive(self(), 0, out);
    }
    out.events.push_back({WireEvent::Kind::Refreshed,
                          config_.name,
                          State::Alive,
                          State::Alive,
                          incarnation_,
                          {CauseKind::Refuted, {}, {}},
                          {}});
}

// Sends our alive message to a member that suspects an incarnation we have already refuted. That
// member missed the refutation, whose broadcast has finished. Under memberlist's rules we would
// ignore the message, and the member would declare us dead.
void Membership::correct(std::uint32_t accused, BytesView accuser, Output& out) {
    const Member* member = table_.find(accuser);
    if (!config_.correct_stale || leaving_ || silent_ || accused >= incarnation_ ||
        member == nullptr || member == self_ || !member->is_live()) {
        return;
    }
    encode_alive(self(), message_);
    const BytesView parts[] = {message_};
    sender_.send(member->endpoint, parts, Sender::Fill::Bare, member->understands_crc(), out);
}

void encode_alive(const Member& member, Bytes& message) {
    message.clear();
    const auto vsn = member.versions.to_bytes();
    encode(Alive{member.incarnation, member.name, member.endpoint.ip(), member.endpoint.port(),
                 member.meta, BytesView(vsn.data(), vsn.size())},
           message);
}

void Membership::broadcast_alive(const Member& member, std::uint64_t ticket, Output& out) {
    encode_alive(member, message_);
    sender_.broadcast(member.name, message_, ticket, out);
}

void Membership::broadcast_dead(const Dead& dead, std::uint64_t ticket, Output& out) {
    message_.clear();
    encode(dead, message_);
    sender_.broadcast(dead.node, message_, ticket, out);
}

void Membership::expire_suspicions(TimePoint now, Output& out) {
    // Declaring a member dead removes it from the list, so search again after each one.
    while (table_.due().verdict <= now) {
        const auto& suspects = table_.suspects();
        const auto expired = std::find_if(
            suspects.begin(), suspects.end(),
            [&](const Member* member) { return member->suspicion->deadline() <= now; });
        MUSTER_ASSERT(expired != suspects.end());
        const Member& member = **expired;
        Suspicion& suspicion = *member.suspicion;
        // A node that has received nothing for the whole suspicion is isolated and decides alone.
        // The extension is bounded, because members that already know of the death do not confirm
        // it.
        const bool in_touch = now - heard_others_ < suspicion.longest();
        if (config_.second_opinion && in_touch && suspicion.unconfirmed() &&
            now < suspicion.start() + 2 * suspicion.longest()) {
            suspicion.wait(now + config_.interval());
            table_.retimed(member);
            continue;
        }
        dead(now, {member.incarnation, member.name, config_.name}, {Origin::Kind::Timeout, {}},
             out);
    }
}

TimePoint Membership::next_suspicion_deadline() const {
    return table_.due().verdict;
}

// Merging a peer's table (docs/protocol/memberlist.md sections 3.13 and 9.4).

namespace {

// The versions that all alive members of both tables support. Every member must use one of them.
struct Common {
    std::uint8_t protocol_min = 0;
    std::uint8_t protocol_max = 255;
    std::uint8_t delegate_min = 0;
    std::uint8_t delegate_max = 255;

    void narrow(const Versions& versions) {
        protocol_min = std::max(protocol_min, versions.protocol_min);
        protocol_max = std::min(protocol_max, versions.protocol_max);
        delegate_min = std::max(delegate_min, versions.delegate_min);
        delegate_max = std::min(delegate_max, versions.delegate_max);
    }

    std::optional<std::string> refuses(BytesView name, const Versions& versions) const {
        const auto outside = [&](const char* what, unsigned current, unsigned min, unsigned max) {
            return std::string(what) + " version " + std::to_string(current) + " of member " +
                   std::string(name) + " is outside what all understand: [" + std::to_string(min) +
                   ", " + std::to_string(max) + "]";
        };
        if (versions.protocol_current < protocol_min || versions.protocol_current > protocol_max) {
            return outside("protocol", versions.protocol_current, protocol_min, protocol_max);
        }
        if (versions.delegate_current < delegate_min || versions.delegate_current > delegate_max) {
            return outside("Serf protocol", versions.delegate_current, delegate_min, delegate_max);
        }
        return std::nullopt;
    }
};

// Fewer than six bytes count as version 0 (section 3.13 step 2).
Versions spoken(BytesView vsn) {
    return vsn.size() < 6 ? Versions{} : Versions::from_bytes(vsn);
}

}  // namespace

std::optional<std::string> Membership::incompatible(const PushPull& remote) const {
    Common common;
    for (const NodeState& node : remote.nodes) {
        if (node.state == static_cast<std::int64_t>(State::Alive) && node.vsn.size() >= 5) {
            common.narrow(Versions::from_bytes(node.vsn));
        }
    }
    for (const auto& member : table_.entries()) {
        if (member->state == State::Alive) {
            common.narrow(member->versions);
        }
    }
    for (const NodeState& node : remote.nodes) {
        if (auto refusal = common.refuses(node.name, spoken(node.vsn))) {
            return refusal;
        }
    }
    for (const auto& member : table_.entries()) {
        if (auto refusal = common.refuses(member->name, member->versions)) {
            return refusal;
        }
    }
    return std::nullopt;
}

void Membership::merge(TimePoint now, std::span<const NodeState> nodes, BytesView peer,
                       Output& out) {
    const Origin origin{Origin::Kind::Exchange, peer};
    // memberlist records itself as the reporter of a peer's suspicion. A lone reporter would then
    // see its own suspicion come back as a confirmation (docs/detection.md, S13).
    const bool ours = !config_.second_opinion || peer.empty();
    const BytesView accuser = ours ? config_.name : peer;
    const auto suspected = [this](BytesView name) {
        const Member* member = table_.find(name);
        return member != nullptr && member->state == State::Suspect;
    };
    for (const NodeState& node : nodes) {
        switch (node.state) {
            case static_cast<std::int64_t>(State::Alive):
                alive(now, {node.incarnation, node.name, node.ip, node.port, node.meta, node.vsn},
                      origin, out);
                break;
            case static_cast<std::int64_t>(State::Left):
                dead(now, {node.incarnation, node.name, node.name}, origin, out);
                break;
            // A member that the peer records as dead only becomes suspect here.
            case static_cast<std::int64_t>(State::Suspect):
            case static_cast<std::int64_t>(State::Dead):
                if (ours || !suspected(node.name)) {
                    suspect(now, {node.incarnation, node.name, accuser}, origin, out);
                }
                break;
            default:
                break;
        }
    }
}

// Address changes: sending the updates, and detecting peers that still use the old address.
// swim/address_change.h decides what to send and when.

namespace {

// The largest cluster in which an address change is also sent directly to each member. In larger
// clusters, gossip sends enough copies that members rarely miss an update.
constexpr std::size_t told_directly = 64;
// The same limit for the final leave. It is higher because a member that misses the leave cannot
// learn of it after we restart. With 500 members, that happens to one pair in 60,000. From this
// size on, each member transmits an update 16 times instead of 12, and misses are very rare.
constexpr std::size_t told_of_our_end = 1000;

}  // namespace

void Membership::begin(TimePoint now, const Endpoint& endpoint, const Endpoint& here,
                       BytesView meta, Output& out) {
    MUSTER_ASSERT(self_ == nullptr);
    self_ = &table_.insert(config_.name, endpoint, random_);
    resize();
    silent_ = true;
    here_ = here;
    self_->meta = meta;
    self_->versions = config_.versions;
    self_->incarnation = raise();
    const State before = self_->state;
    table_.set_state(*self_, State::Alive, now);
    out.events.push_back({WireEvent::Kind::Join,
                          self_->name,
                          before,
                          State::Alive,
                          incarnation_,
                          {CauseKind::Alive, {}, {}},
                          {}});
}

void Membership::revive(TimePoint now, std::uint64_t ticket, Output& out) {
    MUSTER_ASSERT(former_.has_value());
    leaving_ = false;
    silent_ = false;
    self().endpoint = *former_;
    self().incarnation = raise();
    if (self().state != State::Alive) {
        table_.set_state(self(), State::Alive, now);
    }
    broadcast_alive(self(), ticket, out);
}

void Membership::set_here(const Endpoint& here) {
    here_ = here;
}

void Membership::depart(TimePoint now, std::uint64_t ticket, Output& out) {
    leaving_ = true;
    silent_ = false;
    table_.set_state(self(), State::Left, now);
    broadcast_dead({incarnation_, config_.name, config_.name}, ticket, out);
}

void Membership::repeat(Output& out) {
    broadcast_alive(self(), 0, out);
}

// In a small cluster, gossip sends each update only a few times. A member that misses one keeps
// sending to the old address, so we might never find out and retry.
void Membership::tell_all(Output& out) {
    tell_each(told_directly, out);
}

// This is not done in leave(), because Serf reports a failure if the dead message arrives before
// our leave intent.
void Membership::say_goodbye(Output& out) {
    MUSTER_ASSERT(leaving_);
    message_.clear();
    encode(Dead{incarnation_, config_.name, config_.name}, message_);
    tell_each(told_of_our_end, out);
}

void Membership::tell_each(std::size_t most, Output& out) {
    if (table_.live() > most) {
        return;
    }
    const BytesView parts[] = {message_};
    for (const auto& member : table_.entries()) {
        if (member->is_live() && member.get() != self_) {
            sender_.send(member->endpoint, parts, Sender::Fill::Bare, member->understands_crc(),
                         out);
        }
    }
}

// Adopts the other form (4 or 16 bytes) of our address if a peer uses it. That happens when a Serf
// agent ran here under our name and did not leave. Peers compare raw bytes and would reject our
// form. This is done only once, because two peers could disagree.
void Membership::take_form(const Endpoint& held) {
    if (former_ || leaving_ || held == here_ || held.plain() != here_.plain() ||
        std::exchange(has_taken_form_, true)) {
        return;
    }
    here_ = held;
    self().endpoint = held;
}

void Membership::hear_about_self(const PushPull& remote, BytesView peer) {
    const auto entry =
        std::find_if(remote.nodes.begin(), remote.nodes.end(),
                     [&](const NodeState& node) { return node.name == config_.name; });
    const auto endpoint =
        entry == remote.nodes.end() ? std::nullopt : Endpoint::from_bytes(entry->ip, entry->port);
    if (!former_) {
        if (endpoint && entry->state != static_cast<std::int64_t>(State::Left)) {
            take_form(*endpoint);
        }
        return;
    }
    if (entry == remote.nodes.end()) {
        heard_ = Heard{HeldAs::Unknown, 0, Bytes(peer)};
        return;
    }
    if (endpoint == here_ || entry->state == static_cast<std::int64_t>(State::Left)) {
        heard_ = Heard{HeldAs::Left, entry->incarnation, Bytes(peer)};
    } else if (endpoint == former_) {
        const bool dead = entry->state == static_cast<std::int64_t>(State::Dead);
        heard_ = Heard{dead ? HeldAs::Dead : HeldAs::Alive, entry->incarnation, Bytes(peer)};
    } else {
        return;  // an unrelated address, so not a previous run of this node
    }
    incarnation_ = std::max(incarnation_, entry->incarnation);
}

// A peer that suspects an incarnation from the old address still records us there. Returns true if
// this is such a peer.
bool Membership::hear_straggler(HeldAs held, std::uint32_t accused, BytesView accuser) {
    if (!former_ || accused >= arrived_ || accuser == config_.name) {
        return false;
    }
    heard_ = Heard{held, accused, Bytes(accuser)};
    return true;
}

void Membership::tell(TimePoint now, const Stragglers::Statement& statement, Output& out) {
    const Member* peer = table_.find(statement.peer);
    if (peer == nullptr || !peer->is_live() || leaving_ || !former_) {
        return;
    }
    // The peer will rebroadcast this update, so it must be stale for all other members.
    if (self().incarnation <= statement.incarnation) {
        incarnation_ = std::max(incarnation_, statement.incarnation);
        announce(now, Endpoint(here_), Bytes(self().meta), 0, out);
    }
    message_.clear();
    switch (statement.action) {
        case Relocation::Action::Revive: {
            const auto vsn = self().versions.to_bytes();
            encode(Alive{statement.incarnation, config_.name, former_->ip(), former_->port(),
                         self().meta, BytesView(vsn.data(), vsn.size())},
                   message_);
            break;
        }
        case Relocation::Action::Depart:
            encode(Dead{statement.incarnation, config_.name, config_.name}, message_);
            break;
        default:
            encode_alive(self(), message_);
            break;
    }
    const BytesView parts[] = {message_};
    sender_.send(peer->endpoint, parts, Sender::Fill::Bare, peer->understands_crc(), out);
}

}  // namespace muster::swim
