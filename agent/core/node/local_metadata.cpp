#include "agent/core/node/local_metadata.h"

#include <algorithm>
#include <utility>

#include "agent/core/node/election_driver.h"
#include "agent/core/node/node.h"
#include "swim/base/assert.h"

namespace muster {

namespace {

// A candidate has its priority in the muster tag.
Bytes priority_to_announce(const std::optional<election::Setup>& setup) {
    const bool is_sent = setup && setup->config.has_priority && !setup->config.candidate;
    return is_sent ? std::to_string(setup->config.priority) : Bytes();
}

}  // namespace

LocalMetadata::LocalMetadata(const NodeConfig& config, swim::Swim& swim,
                             SnapshotTracker& snapshot_tracker, const Features& features)
    : swim_(swim),
      snapshot_tracker_(snapshot_tracker),
      features_(features),
      longest_muster_tag_(ElectionDriver::longest_muster_tag(config.election)),
      priority_(priority_to_announce(config.election)),
      broadcast_timeout_(config.cluster.broadcast_timeout),
      configured_tags_(config.tags),
      tags_(Features::initial_tags(config)),
      drain_(config.snapshot.drained_until) {}

Bytes LocalMetadata::start(TimePoint now, Bytes muster_tag) {
    for (const auto& feature : features_.all())
        feature->on_tags_changed(now);
    drain_.tick(now);
    muster_tag_ = std::move(muster_tag);
    return encode();
}

Result<void> LocalMetadata::check_names(const cluster::Tags& tags) {
    if (tags.contains(cluster::muster_tag_name))
        return Error{"the tag 'muster' is reserved for musterd: use a different name"};
    return {};
}

Result<void> LocalMetadata::validate(const cluster::Tags& tags) const {
    Result<void> result = check_names(tags);
    for (const auto& feature : features_.all())
        if (result)
            result = feature->check_tags(tags);
    return result;
}

void LocalMetadata::set_tags(TimePoint now, RequestId request, const cluster::Tags& tags,
                             Effects& effects) {
    tags_ = tags;
    for (const auto& feature : features_.all())
        feature->on_tags_changed(now);
    announce(now, request, swim::DirectCopies::IfIdle, effects);
}

void LocalMetadata::set_configured_tags(const cluster::Tags& tags) {
    if (std::exchange(configured_tags_, tags) != tags)
        snapshot_tracker_.mark_self_dirty();  // see save_tags()
}

bool LocalMetadata::announce_due(TimePoint now, Effects& effects) {
    bool is_due = false;
    for (const auto& feature : features_.all())
        is_due = feature->update_tags(now) || is_due;
    if (!is_due)
        return false;
    // Gossip can miss a member. Repair relies on probes, which are rare just after an outage.
    announce(now, std::nullopt, swim::DirectCopies::Always, effects);
    return true;
}

void LocalMetadata::stop_announcing(TimePoint now, Effects& effects) {
    for (const auto& feature : features_.all())
        feature->on_leaving();
    announce_due(now, effects);
    has_left_ = true;
}

bool LocalMetadata::set_muster_tag(TimePoint now, Bytes muster_tag, Effects& effects) {
    muster_tag_deferred_ = muster_tag != muster_tag_ && now < quiet_period_.end();
    if (muster_tag == muster_tag_ || muster_tag_deferred_)
        return false;
    muster_tag_ = std::move(muster_tag);
    announce(now, std::nullopt, swim::DirectCopies::Never, effects);
    return true;
}

bool LocalMetadata::set_drain(TimePoint now, RequestId request, std::optional<TimePoint> until,
                              Effects& effects) {
    snapshot_tracker_.mark_self_dirty();
    if (!drain_.set(until)) {
        effects.done.push_back({request, 0, {}, {}});
        return false;
    }
    announce(now, request, swim::DirectCopies::IfIdle, effects);
    return true;
}

bool LocalMetadata::on_broadcast_finished(std::uint64_t ticket, Effects& effects) {
    const auto update =
        std::ranges::find_if(updates_, [&](const auto& each) { return each.ticket == ticket; });
    if (update == updates_.end())
        return false;
    effects.done.push_back({update->request, 0, {}, {}});
    updates_.erase(update);
    return true;
}

bool LocalMetadata::expire_drain(TimePoint now, Effects& effects) {
    if (!drain_.tick(now))
        return false;
    announce(now, std::nullopt, swim::DirectCopies::IfIdle, effects);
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
    for (const PendingUpdate& update : updates_)
        next = std::min(next, update.deadline);
    return next;
}

// This cannot fail, because the tags leave room for the longest muster tag and the drain flag.
Bytes LocalMetadata::encode() const {
    const auto attempt = [this](const cluster::Tags& tags) {
        return cluster::encode_local_meta(tags, muster_tag_, drain_.active());
    };
    cluster::Tags all = tags_;
    for (const auto& feature : features_.all()) {
        feature->add_tags(all,
                          [&](const cluster::Tags& tags) { return attempt(tags).has_value(); });
    }
    if (!priority_.empty()) {  // last, so that it takes no room from any other tag
        const auto [tag, is_new] = all.emplace(cluster::priority_tag_name, priority_);
        if (is_new && !attempt(all))
            all.erase(tag);
    }
    Result<Bytes> meta = attempt(all);
    MUSTER_ASSERT(meta.has_value());
    return *std::move(meta);
}

// Broadcasts the current metadata. `request` completes when the broadcast has finished.
void LocalMetadata::announce(TimePoint now, std::optional<RequestId> request,
                             swim::DirectCopies copies, Effects& effects) {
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
    swim_.update(now, meta, ticket, effects.wire, copies);
    if (alone)
        effects.wire.finished.push_back(ticket);
}

}  // namespace muster
