#include "agent/core/node/local_metadata.h"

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

LocalMetadata::LocalMetadata(const services::Room& configured, services::Announcer announcer,
                             data::Publisher publisher, const Snapshot& snapshot,
                             Duration broadcast_timeout, swim::Swim& swim,
                             SnapshotTracker& snapshot_tracker)
    : swim_(swim),
      snapshot_tracker_(snapshot_tracker),
      longest_muster_tag_(configured.muster_tag),
      extra_instances_(configured.extra_instances),
      broadcast_timeout_(broadcast_timeout),
      announcer_(std::move(announcer)),
      publisher_(std::move(publisher)),
      configured_tags_(configured.tags),
      tags_(tags_at_start(
          configured.tags,
          without_keys(snapshot.live_tags, services::reserved_names(announcer_.wanted().offers())),
          longest_muster_tag_, announcer_.wanted().tagged())),
      drain_(snapshot.drained_until) {}

Bytes LocalMetadata::start(TimePoint now, Bytes name, Bytes muster_tag, Effects& effects) {
    name_ = std::move(name);
    announce_instances(now);
    drain_.tick(now);
    muster_tag_ = std::move(muster_tag);
    if (const std::string problem = data_problem(); !problem.empty()) {
        effects.notices.push_back(
            {Notice::Level::Warning, "member data is not published: " + problem});
    }
    return encode();
}

void LocalMetadata::warn_of_dropped_tags(const Snapshot& snapshot, Effects& effects) const {
    cluster::Tags all = configured_tags_;
    all.insert(snapshot.live_tags.begin(), snapshot.live_tags.end());
    if (tags_.size() <
        without_keys(all, services::reserved_names(announcer_.wanted().offers())).size()) {
        effects.notices.push_back(
            {Notice::Level::Warning,
             "tags set at runtime were dropped: together with the configured tags they exceed the "
             "size limit (set them again, or configure fewer tags)"});
    }
}

Result<void> LocalMetadata::validate(const cluster::Tags& tags,
                                     const std::vector<services::Offer>& instances) const {
    if (tags.find(cluster::muster_tag_name) != tags.end())
        return Error{"the tag 'muster' is reserved for musterd: use a different name"};
    const services::Roster& current = announcer_.wanted();
    const services::Room room = room_with(tags);
    const services::Roster next = current.with(instances, room);
    if (auto result = next.check_tags(room); !result)
        return result;
    if (next.section().size() > current.section().size()) {
        if (auto size = data::check_size(next.section().size() + publisher_.values_size()); !size)
            return size;
    }
    const auto has_document = [this](const services::Roster& roster) {
        return publisher_.values_size() > 0 || !roster.section().empty();
    };
    const bool adds_extra = std::any_of(instances.begin(), instances.end(), [&](const auto& each) {
        return next.is_extra(each.tag.name) && !current.is_extra(each.tag.name);
    });
    // A document that is already unpublished must not block the instances with tags.
    const bool is_unpublished = has_document(current) && !check_data_tag(tags_, current);
    if (!has_document(next) || (is_unpublished && !adds_extra))
        return {};
    return check_data_tag(tags, next);
}

// Returns an error if the tag of a document could not be announced with these tags and instances.
Result<void> LocalMetadata::check_data_tag(cluster::Tags tags,
                                           const services::Roster& roster) const {
    if (!roster.section().empty())
        return roster.check_section(room_with(tags));
    if (!tags.emplace(data::tag_name, Bytes(data::tag_base_size, '0')).second) {
        return Error{
            "member data needs the tag 'muster.data', so it cannot also be set by hand: use a "
            "different name for your tag"};
    }
    if (auto room = services::check_room(tags, roster.tagged(), longest_muster_tag_); !room) {
        return Error{"there is no room for the tag 'muster.data', which announces member data. " +
                     room.error().text};
    }
    return {};
}

Result<Bytes> LocalMetadata::prepare_data(const data::Values& values) const {
    Bytes section = publisher_.prepare(values);
    if (publisher_.only_deletes(values))
        return section;
    if (auto size = data::check_size(section.size() + announcer_.wanted().section().size()); !size)
        return size.error();
    if (auto room = check_data_tag(tags_, announcer_.wanted()); !room)
        return room.error();
    return section;
}

std::string LocalMetadata::data_problem() const {
    if (!publisher_.tag())
        return {};
    const Result<void> room = check_data_tag(tags_, announcer_.wanted());
    return room ? std::string() : room.error().text;
}

TimePoint LocalMetadata::values_deadline() const {
    return std::max(publisher_.next_deadline(), quiet_period_.end());
}

cluster::Tags LocalMetadata::tags_after_configuring(
    const cluster::Tags& configured, const std::vector<services::Offer>& instances) const {
    return without_keys(tags_after_reload(tags_, configured_tags_, configured),
                        without_keys(services::reserved_names(instances), configured));
}

void LocalMetadata::set_tags(TimePoint now, RequestId request, const cluster::Tags& tags,
                             Effects& effects) {
    tags_ = tags;
    plan_interim(tags);
    // The new tags may use the room of an instance whose removal has not been announced yet.
    announce_instances(now);
    announce(now, request, effects);
}

void LocalMetadata::set_services(const cluster::Tags& tags,
                                 std::vector<services::Offer> instances) {
    announcer_.set(announcer_.wanted().with(std::move(instances), room_with(tags)));
    plan_interim(tags);
}

// Room is reserved for the new form of a changing instance, so that its first result always fits.
// The old form stays only if it fits too.
void LocalMetadata::plan_interim(const cluster::Tags& tags) {
    std::optional<services::Roster> interim = announcer_.wanted().interim(announcer_.announced());
    if (interim && !validate(tags, interim->offers()))
        interim.reset();
    announcer_.set_interim(std::move(interim));
}

// One alive message carries both a new instance's tag and the hash of its description.
void LocalMetadata::announce_instances(TimePoint now) {
    announcer_.announce(now);
    publisher_.announce_services(announcer_.announced().section(), announcer_.announced().health());
}

bool LocalMetadata::announce_due(TimePoint now, Effects& effects) {
    if (now >= values_deadline())
        publisher_.announce_values(now);
    else if (now < announcer_.next_deadline(quiet_period_.end()))
        return false;
    announce_instances(now);
    const std::uint32_t incarnation = swim_.self().incarnation;
    announce(now, std::nullopt, effects);
    // Gossip can miss a member. Repair relies on probes, which are rare just after an outage.
    if (swim_.self().incarnation != incarnation)
        swim_.send_update_to_all(effects.wire);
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
    next = std::min({next, announcer_.next_deadline(quiet_period_.end()), values_deadline()});
    for (const PendingUpdate& update : updates_)
        next = std::min(next, update.deadline);
    return next;
}

// This cannot fail, because the tags leave room for the services, the longest muster tag and the
// drain flag. No room is reserved for a counter that has outlived the last instance, or for the
// marks of instances.
Bytes LocalMetadata::encode() const {
    cluster::Tags all = tags_;
    all.merge(announcer_.tags());
    const bool has_only_counter =
        all.size() == tags_.size() + 1 && !tags_.contains(cluster::service_counter_tag_name);
    const std::optional<data::Tag> document = publisher_.tag();
    if (document && data_problem().empty())
        all.emplace(data::tag_name, data::encode_tag(name_, *document));
    const auto attempt = [&] {
        return cluster::encode_local_meta(all, muster_tag_, drain_.active());
    };
    Result<Bytes> meta = attempt();
    if (!meta) {
        // The document may need the room of an instance whose removal is not announced yet.
        all.erase(Bytes(has_only_counter ? cluster::service_counter_tag_name : data::tag_name));
        meta = attempt();
    }
    MUSTER_ASSERT(meta.has_value());
    const Bytes counter(cluster::service_counter_tag_name);
    for (std::size_t marks = 1; marks <= announcer_.mark_count(); ++marks) {
        all[counter] = announcer_.tags(marks)[counter];
        Result<Bytes> marked = attempt();
        if (!marked)
            break;
        meta = std::move(marked);
    }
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
