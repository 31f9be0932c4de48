#include "agent/node/local_metadata.h"

#include <algorithm>
#include <utility>

#include "swim/base/assert.h"

namespace muster {

namespace {

cluster::Tags without_keys(cluster::Tags tags, const cluster::Tags& removed) {
    std::erase_if(tags, [&removed](const auto& tag) { return removed.contains(tag.first); });
    return tags;
}

}  // namespace

LocalMetadata::LocalMetadata(const cluster::Tags& configured, services::Announcer announcer,
                             const Snapshot& snapshot, Bytes longest_muster_tag,
                             Duration broadcast_timeout, swim::Swim& swim,
                             SnapshotTracker& snapshot_tracker)
    : swim_(swim),
      snapshot_tracker_(snapshot_tracker),
      longest_muster_tag_(std::move(longest_muster_tag)),
      broadcast_timeout_(broadcast_timeout),
      announcer_(std::move(announcer)),
      configured_tags_(configured),
      tags_(
          tags_at_start(configured, snapshot.live_tags, longest_muster_tag_, announcer_.wanted())),
      drain_(snapshot.drained_until) {}

Bytes LocalMetadata::start(TimePoint now, Bytes muster_tag) {
    drain_.tick(now);
    muster_tag_ = std::move(muster_tag);
    return encode();
}

void LocalMetadata::warn_of_dropped_tags(const Snapshot& snapshot, Effects& effects) const {
    cluster::Tags all = configured_tags_;
    all.insert(snapshot.live_tags.begin(), snapshot.live_tags.end());
    if (tags_.size() < without_keys(all, services::reserved_tags(announcer_.wanted())).size()) {
        effects.notices.push_back(
            {Notice::Level::Warning,
             "tags set at runtime were dropped: together with the configured tags they exceed the "
             "size limit (set them again, or configure fewer tags)"});
    }
}

Result<void> LocalMetadata::validate(const cluster::Tags& tags,
                                     const std::vector<cluster::ServiceTag>& instances) const {
    if (tags.find(cluster::muster_tag_name) != tags.end())
        return Error{"the tag 'muster' is reserved for musterd: use a different name"};
    return services::check_room(tags, instances, longest_muster_tag_);
}

cluster::Tags LocalMetadata::tags_after_configuring(
    const cluster::Tags& configured, const std::vector<cluster::ServiceTag>& instances) const {
    return without_keys(tags_after_reload(tags_, configured_tags_, configured),
                        without_keys(services::reserved_tags(instances), configured));
}

void LocalMetadata::set_tags(TimePoint now, RequestId request, const cluster::Tags& tags,
                             Effects& effects) {
    tags_ = tags;
    // The new tags may use the room of an instance whose removal has not been announced yet.
    announcer_.announce(now);
    announce(now, request, effects);
}

bool LocalMetadata::announce_services(TimePoint now, Effects& effects) {
    if (now < announcer_.next_deadline(quiet_period_.end()))
        return false;
    announcer_.announce(now);
    announce(now, std::nullopt, effects);
    return true;
}

bool LocalMetadata::set_muster_tag(TimePoint now, Bytes muster_tag, Effects& effects) {
    muster_tag_deferred_ = muster_tag != muster_tag_ && now < quiet_period_.end();
    if (muster_tag == muster_tag_ || muster_tag_deferred_)
        return false;
    muster_tag_ = std::move(muster_tag);
    announce(now, std::nullopt, effects);
    return true;
}

bool LocalMetadata::set_drain(TimePoint now, RequestId request, std::optional<TimePoint> until,
                              Effects& effects) {
    snapshot_tracker_.mark_self_dirty();
    if (!drain_.set(until)) {
        effects.done.push_back({request, 0, {}, {}});
        return false;
    }
    announce(now, request, effects);
    return true;
}

bool LocalMetadata::on_broadcast_finished(std::uint64_t ticket, Effects& effects) {
    const auto update = std::find_if(updates_.begin(), updates_.end(),
                                     [&](const auto& each) { return each.ticket == ticket; });
    if (update == updates_.end())
        return false;
    effects.done.push_back({update->request, 0, {}, {}});
    updates_.erase(update);
    return true;
}

bool LocalMetadata::expire_drain(TimePoint now, Effects& effects) {
    if (!drain_.tick(now))
        return false;
    announce(now, std::nullopt, effects);
    return true;
}

void LocalMetadata::expire_updates(TimePoint now, Effects& effects) {
    std::erase_if(updates_, [&](const PendingUpdate& update) {
        if (now < update.deadline)
            return false;
        // The request still succeeds, because the update stays queued for later packets.
        effects.done.push_back({update.request, 0, {}, {}});
        return true;
    });
}

TimePoint LocalMetadata::next_deadline() const {
    TimePoint next =
        std::min(drain_.next_deadline(), muster_tag_deferred_ ? quiet_period_.end() : never);
    next = std::min(next, announcer_.next_deadline(quiet_period_.end()));
    for (const PendingUpdate& update : updates_)
        next = std::min(next, update.deadline);
    return next;
}

// This cannot fail, because the tags leave room for the services, the longest muster tag and the
// drain flag. No room is reserved for a counter that has outlived the last instance.
Bytes LocalMetadata::encode() const {
    cluster::Tags all = tags_;
    all.merge(announcer_.tags());
    Result<Bytes> meta = cluster::encode_local_meta(all, muster_tag_, drain_.active());
    if (!meta && all.size() == tags_.size() + 1)
        meta = cluster::encode_local_meta(tags_, muster_tag_, drain_.active());
    MUSTER_ASSERT(meta.has_value());
    return *std::move(meta);
}

// Broadcasts the current metadata. `request` completes when the broadcast has finished.
void LocalMetadata::announce(TimePoint now, std::optional<RequestId> request, Effects& effects) {
    const Bytes meta = encode();
    snapshot_tracker_.mark_self_dirty();
    // Skip the alive broadcast in two cases. After a leave, peers would mark this node alive again
    // and then detect it as failed. If the metadata is unchanged, peers would mistake the new
    // incarnation for a refutation.
    if (has_left_ || meta == swim_.self().meta) {
        if (request)
            effects.done.push_back({*request, 0, {}, {}});
        return;
    }
    const std::uint64_t ticket = ++last_ticket_;
    if (request)
        updates_.push_back({ticket, *request, now + broadcast_timeout_});
    const bool alone = swim_.table().live() <= 1;
    swim_.update(now, meta, ticket, effects.wire);
    if (alone)
        effects.wire.finished.push_back(ticket);
}

}  // namespace muster
