#include "agent/core/cluster/hold_out/hold_outs.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace muster::cluster {

HoldOuts::HoldOuts(const Config& config, Bytes name, Members& members)
    : enabled_(config.hold_out),
      name_(std::move(name)),
      members_(members),
      damper_(config.hold_time) {}

Circumstances HoldOuts::circumstances(const WireRecord& record) const {
    return {members_.expected(), record.suspects, record.observer_impaired};
}

bool HoldOuts::hold_on_return(TimePoint now, const swim::WireEvent& event, const WireRecord& record,
                              const Intent* buffered) {
    if (event.name == name_ || !enabled_)
        return false;
    const Member* before = members_.find(event.name);
    FlapDamper::Return info;
    if (before != nullptr) {
        info.status_ltime = before->status_ltime;
        info.moved = before->endpoint.plain() != record.endpoint.plain();
        info.incarnation_rose =
            event.incarnation > before->incarnation && before->meta == record.meta;
    } else if (buffered != nullptr) {
        info.status_ltime = buffered->ltime;
    }
    return damper_.returned(now, event.name, info);
}

// Cleared always restarts the hold timer, even if the incarnation did not rise, because the
// suspicion is over.
void HoldOuts::track_flapping(TimePoint now, const swim::WireEvent& event,
                              const WireRecord& record) {
    using Kind = swim::WireEvent::Kind;
    const Member* member = event.name == name_ ? nullptr : members_.find(event.name);
    if (member == nullptr)
        return;
    switch (event.kind) {
        case Kind::Suspect:
            return damper_.suspected(event.name);
        case Kind::Cleared:
            return damper_.incarnation_rose(now, event.name, record.meta != member->meta,
                                            members_.expected(), record.degraded);
        case Kind::Update:
        case Kind::Refreshed:
            // New tags are no sign of trouble. A flapping health check must not prolong a hold.
            if (event.incarnation > member->incarnation &&
                (event.kind == Kind::Refreshed || record.meta == member->meta)) {
                damper_.incarnation_rose(now, event.name, /*tags_changed=*/false,
                                         members_.expected(), record.degraded);
            }
            return;
        case Kind::Join:
        case Kind::Leave:
        case Kind::Conflict:
            return;
    }
}

void HoldOuts::departed(TimePoint now, BytesView name, const WireRecord& record) {
    const Member& member = *members_.find(name);
    if (member.status == Status::Failed)
        damper_.failed(now, name, latest_intent(member), circumstances(record));
    else
        damper_.forget(name);
}

// A degraded member refutes every suspicion, so SWIM never declares it dead, but it loses much of
// its traffic.
void HoldOuts::hold_if_unstable(TimePoint now, const swim::WireEvent& event,
                                const WireRecord& record, Output& out) {
    hold_if_crash_loop(now, event.name, out);
    if (!record.degraded || !enabled_ || event.name == name_)
        return;
    const Member* const member = members_.find(event.name);
    if (member != nullptr && is_present(member->status) &&
        damper_.hold_degraded(now, event.name, latest_intent(*member), circumstances(record))) {
        members_.hold(now, event.name, {swim::CauseKind::Relapsing, {}, {}}, out.events);
    }
}

// Holds out a member that restarts so quickly that SWIM never declares it dead.
void HoldOuts::hold_if_crash_loop(TimePoint now, BytesView name, Output& out) {
    const Member* const member = members_.find(name);
    if (enabled_ && member != nullptr && is_present(member->status) &&
        damper_.hold_crash_loop(now, name, latest_intent(*member))) {
        members_.hold(now, name, {swim::CauseKind::CrashLoop, {}, {}}, out.events);
    }
}

void HoldOuts::log_crash_loop(BytesView name, Output& out) const {
    if (damper_.reason(name) == HoldReason::CrashLoop) {
        out.notices.push_back(
            {Notice::Level::Warning, fmt::format("member {} is held out because {}", name,
                                                 describe(HoldReason::CrashLoop))});
    }
}

// Returns the time that a join intent must exceed to count as a restart of `member`. The member
// clock is not suitable. While any member is listed as left, each Serf agent advances its clock
// with every push/pull, so the join intent of a restarted member may be behind the receiver's
// clock.
LamportTime HoldOuts::latest_intent(const Member& member) const {
    return std::max(latest_intent_, member.status_ltime);
}

void HoldOuts::witness(const Intent& intent) {
    if (!intent.inferred)
        latest_intent_ = std::max(latest_intent_, intent.ltime);
}

void HoldOuts::note_intent(TimePoint now, BytesView name, const Intent& intent, bool is_first,
                           Output& out) {
    const Member* member = members_.find(name);
    if (member == nullptr || member->status == Status::Left)
        return damper_.forget(name);
    if (intent.kind != Intent::Kind::Join)
        return;
    if (!is_first) {
        damper_.note_join_intent(now, name);
        out.rate_resets.emplace_back(name);
    }
    const std::optional<HoldReason> before = damper_.reason(name);
    if (damper_.joined(now, name, intent.ltime))
        members_.release(now, name, out.events);
    else if (before != HoldReason::CrashLoop)
        log_crash_loop(name, out);
    hold_if_crash_loop(now, name, out);
}

void HoldOuts::forget_erased(std::size_t events_before, const Output& out) {
    for (std::size_t i = events_before; i < out.events.size(); ++i)
        if (out.events[i].kind == MemberEvent::Kind::Reap)
            damper_.forget(out.events[i].name);
}

void HoldOuts::tick(TimePoint now, Output& out) {
    std::vector<Bytes> released;
    damper_.tick(now, released);
    for (const Bytes& name : released) {
        out.rate_resets.push_back(name);
        members_.release(now, name, out.events);
    }
    if (now >= own_hold_.next_deadline())
        update_own_hold(now, out);
    count_held(now);
    notifier_.tick(now, name_, members_, damper_, out);
}

TimePoint HoldOuts::next_deadline() const {
    return std::min(
        {damper_.next_deadline(), notifier_.next_deadline(), own_hold_.next_deadline()});
}

bool HoldOuts::release(TimePoint now, BytesView name, Output& out) {
    if (name == name_) {
        own_hold_.release(now);
        update_own_hold(now, out);
        return false;
    }
    out.rate_resets.emplace_back(name);
    const bool was_held = damper_.release(name);
    if (was_held)
        members_.release(now, name, out.events);
    return was_held;
}

void HoldOuts::receive_hold_notice(TimePoint now, const HoldNotice& notice, Output& out) {
    if (notice.member != name_)
        return;
    own_hold_.receive(now, notice, members_);
    update_own_hold(now, out);
}

void HoldOuts::update_own_hold(TimePoint now, Output& out) {
    if (!own_hold_.update(now, name_, members_))
        return;
    members_.touch(name_);  // the rings must add or drop this agent
    const std::optional<OwnHold>& hold = own_hold_.hold();
    if (!hold) {
        out.notices.push_back({Notice::Level::Info, "this agent is no longer held out"});
        return;
    }
    out.notices.push_back({Notice::Level::Warning,
                           std::string("this agent is held out by the other members because ") +
                               describe(hold->reason) + " (see `muster doctor`)"});
}

// A peer that has restarted and meets this agent first would otherwise take it for the leader.
std::vector<HeldTime> HoldOuts::export_holds(TimePoint now) const {
    std::vector<HeldTime> holds = damper_.export_holds(now);
    if (own_hold() && own_hold()->until > now)
        holds.push_back({name_, own_hold()->until - now});
    return holds;
}

// A decoding error is ignored here because Cluster::merge_user_state() reports it.
void HoldOuts::import_holds(TimePoint now, BytesView bytes) {
    if (bytes.empty())
        return;
    swim::Scratch scratch;
    const Result<PushPull> state = decode_push_pull(bytes, scratch);
    if (!state)
        return;
    for (const HeldTime& held : state->held) {
        const Member* member = members_.find(held.name);
        const bool present = member != nullptr &&
                             (member->status == Status::Alive || member->status == Status::Leaving);
        if (held.name.empty() || held.name == name_ || present)
            continue;
        // Use the member's status time, not the peer's clock. When many members return at once, the
        // clock is ahead of join intents that are still in flight (schedule S18 in
        // docs/internals/detection.md).
        damper_.import_hold(now, held.name, held.remaining, status_ltime(*state, held.name));
    }
}

}  // namespace muster::cluster
