#include "agent/core/node/stand_in.h"

#include "swim/wire/codec.h"

namespace muster {

namespace {

constexpr Duration notice_interval = std::chrono::seconds(1);

}  // namespace

void StandIn::observe(TimePoint now, std::span<const swim::WireEvent> events) {
    for (const swim::WireEvent& event : events) {
        if (event.kind != swim::WireEvent::Kind::Join)
            continue;
        const cluster::Member* member = cluster_.members().find(event.name);
        if (member == nullptr || member->status != cluster::Status::Failed)
            continue;
        // A refutation that arrives this soon may have been sent before the verdict.
        const bool has_crossed =
            event.cause.kind == swim::CauseKind::Refuted && now - member->since < notice_interval;
        if (member->incarnation != event.incarnation && !has_crossed)
            continue;
        const election::LeaderStatus status = election_.leader(now);
        if (status.mode != election::Mode::View || !status.self)
            return;
        returned_[event.name] = event.incarnation;
        notify_at_ = now;
    }
}

void StandIn::notify(TimePoint now, swim::Output& out) {
    if (returned_.empty() || now < notify_at_)
        return;
    const auto found = returned_.find(election_.leader(now).leader.value_or(""));
    const swim::Member* leader =
        found != returned_.end() ? swim_.table().find(found->first) : nullptr;
    if (leader == nullptr || leader->incarnation != found->second)
        return returned_.clear();
    const std::size_t offset = out.bytes.size();
    swim::encode(swim::Suspect{leader->incarnation, leader->name, swim_.self().name}, out.bytes);
    out.datagrams.push_back({leader->endpoint, offset, out.bytes.size() - offset});
    notify_at_ = now + notice_interval;
}

}  // namespace muster
