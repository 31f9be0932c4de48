// The node's rings, and the drain that takes its weight in them: what the other parts say goes to
// the rings.
#include <algorithm>
#include <utility>

#include "agent/node/node_parts.h"
#include "swim/base/assert.h"

namespace muster {

namespace {

ring::Standing standing_of(const cluster::Member* member) {
    if (member == nullptr) {
        return ring::Standing::Gone;
    }
    switch (cluster::reported(*member)) {
        case cluster::Status::Alive:
            return ring::Standing::Here;
        case cluster::Status::Leaving:
        case cluster::Status::Left:
            return ring::Standing::Left;
        case cluster::Status::Failed:
        case cluster::Status::None:
            break;
    }
    return ring::Standing::Gone;
}

}  // namespace

// ---- rings ----

void Node::Parts::put_into_rings(TimePoint now, BytesView name) {
    const cluster::Member* member = cluster.members().find(name);
    const ring::Standing standing = standing_of(member);
    cluster::Tags its_tags;
    if (standing == ring::Standing::Here) {
        its_tags = cluster::decode_tags(member->meta);
    }
    rings->put(now, name, standing, its_tags, cluster::is_drained(its_tags));
}

void Node::Parts::turn_rings(TimePoint now, Effects& effects) {
    for (const Bytes& name : cluster.take_touched()) {
        remembering.note(name);
        put_into_rings(now, name);
    }
    if (first_join_over && !told_rings_of_join) {
        told_rings_of_join = true;
        rings->joined();
    } else if (rings->waits_for_join() && !looks_for_others()) {
        rings->joined();
    }
    rings->tick(now, effects.adoptions);
}

Effects Node::set_rings(TimePoint now, std::vector<ring::RingSettings> settings) {
    Effects effects = parts_->take();
    parts_->rings->configure(now, std::move(settings));
    for (const auto& [name, member] : parts_->cluster.members().table()) {
        parts_->put_into_rings(now, name);
    }
    parts_->settle(now, effects);
    return effects;
}

const ring::Rings& Node::rings() const {
    MUSTER_ASSERT(parts_->rings.has_value());
    return *parts_->rings;
}

// ---- drain ----

Result<Bytes> Node::Parts::meta_of(const cluster::Tags& own) const {
    return cluster::encode_own(own, mark, draining.active());
}

Effects Node::drain(TimePoint now, RequestId request, std::optional<TimePoint> until) {
    Effects effects = parts_->take();
    parts_->remembering.note_own();
    if (parts_->draining.set(until)) {
        // There was room for it in the tags that we have: encode_own() sees to that.
        const auto meta = parts_->meta_of(parts_->tags);
        MUSTER_ASSERT(meta.has_value());
        parts_->announce(now, request, *meta, effects);
        // A leader that drains hands over.
        parts_->election.set_draining(now, parts_->draining.active(), effects);
    } else {
        RequestDone done;
        done.request = request;
        effects.done.push_back(std::move(done));
    }
    parts_->settle(now, effects);
    return effects;
}

void Node::Parts::tick_drain(TimePoint now, Effects& effects) {
    if (!draining.tick(now)) {
        return;
    }
    const auto meta = meta_of(tags);
    MUSTER_ASSERT(meta.has_value());
    announce(now, std::nullopt, *meta, effects);
    election.set_draining(now, /*draining=*/false, effects);
    effects.notices.push_back(
        {Notice::Level::Info, "the time for which this agent was drained is over"});
}

const std::optional<TimePoint>& Node::drained_until() const {
    return parts_->draining.until();
}

}  // namespace muster
