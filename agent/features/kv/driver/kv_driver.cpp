#include "agent/features/kv/driver/kv_driver.h"

#include <algorithm>
#include <utility>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/core/node/join_coordinator.h"
#include "agent/core/node/local_metadata.h"
#include "agent/features/data/fetcher.h"
#include "agent/features/data/tag.h"
#include "agent/features/kv/messages.h"

namespace muster {

namespace {

constexpr Duration settings_announcement_interval = std::chrono::seconds(1);
constexpr std::uint32_t settings_announcement_burst = 8;
// After a direct copy, the tag only repairs a loss. It therefore waits for a pause in the writes.
constexpr Duration pause_before_announcement = std::chrono::milliseconds(50);
constexpr Duration max_announcement_delay = std::chrono::milliseconds(500);
// A write can exceed every stamp that is accepted.
constexpr auto max_stamp_lead = std::chrono::years(100);

std::uint64_t latest_accepted_time(Duration wall) {
    const auto limit = std::chrono::floor<std::chrono::milliseconds>(wall) + max_stamp_lead;
    return static_cast<std::uint64_t>(limit.count());
}

}  // namespace

KvDriver::KvDriver(const Core& core, BytesView saved, bool was_lost, kv::NewCredential credential,
                   const Snapshot& snapshot, bool is_founder, Random random)
    : core_(core),
      puller_(random),
      copies_(core.swim),
      timeout_(data::min_fetch_timeout),
      was_lost_(was_lost),
      knows_of_none_(snapshot.empty() ? is_founder : snapshot.awaited_settings.empty()),
      version_(core.cluster.members().index()),
      announcements_(settings_announcement_interval, settings_announcement_burst) {
    // An empty file says only that the node has dropped another cluster's settings.
    if (std::optional<kv::Stored> stored = kv::decode_stored(saved);
        stored && stored->map.root() != 0) {
        map_ = std::move(stored->map);
        is_ready_ = true;
        if (credential != kv::NewCredential::None)
            move_detector_.emplace(credential, snapshot.members);
    }
}

// REQUIRES: first_peer_state_ is set.
void KvDriver::check_for_move(Effects& effects) {
    const Bytes state = *std::exchange(first_peer_state_, std::nullopt);
    const std::optional<kv::ShownRoot> shown = kv::decode_root(state);
    const bool has_moved = move_detector_->has_moved(core_.swim.table(), core_.name, map_.root(),
                                                     shown ? shown->root : 0);
    move_detector_.reset();
    effects.has_new_kv_records = true;  // the file gets the new label
    copies_.discard();
    announce_by_ = has_moved ? never : TimePoint::min();  // the peers have not seen the root yet
    if (!has_moved)
        return;
    for (const auto& [hash, record] : map_.records())
        if (record.entry)
            effects.kv_changes.push_back(record.entry->key);
    if (map_.key_count() > 0) {
        effects.losses.emplace_back(
            "this host has joined another cluster, or was readmitted, so its former settings were "
            "moved to kv.former-* in its data directory; if you intended that, nothing needs to be "
            "restored");
    }
    effects.has_dropped_kv = true;
    map_ = {};
    is_ready_ = false;
    knows_of_none_ = state.empty();
    core_.cluster.raise_index();
    version_ = core_.cluster.members().index();
}

void KvDriver::commit(TimePoint now, const std::vector<kv::Record>& records, Effects& effects) {
    if (!move_detector_)  // otherwise check_for_move() decides whether the write spreads
        copies_.add(map_.root(), records);
    merge(records, effects);
    is_ready_ = true;
    tick(now, effects);
}

bool KvDriver::accepts_writes() const {
    const StartPhase phase = core_.joins.phase();
    const bool has_looked = was_lost_ ? knows_cluster(phase) : has_view(phase);
    return is_ready_ || (awaited_root_ == 0 && has_looked);
}

// Two new nodes learn nothing from each other, because a host that neither has reached may have
// settings.
bool KvDriver::expects_no_settings() const {
    return !was_lost_ && (knows_of_none_ || (knows_cluster(core_.joins.phase()) &&
                                             core_.joins.has_reached_all_seeds()));
}

void KvDriver::merge(const std::vector<kv::Record>& records, Effects& effects) {
    const std::size_t changes_before = effects.kv_changes.size();
    for (kv::Record record : records) {
        // A local write keeps the index with which it was stored.
        const auto old = map_.records().find(record.hash);
        if (record.index == 0 || (old != map_.records().end() && old->second.index == record.index))
            record.index = core_.cluster.members().index() + 1;
        effects.has_new_kv_records =
            map_.merge(std::move(record), effects.kv_changes) || effects.has_new_kv_records;
    }
    if (effects.kv_changes.size() > changes_before) {
        core_.cluster.raise_index();
        version_ = core_.cluster.members().index();
    }
}

void KvDriver::merge_received(TimePoint now, std::vector<kv::Record> records, Effects& effects) {
    const std::uint64_t limit = latest_accepted_time(core_.metadata.wall(now));
    std::erase_if(records, [limit](const kv::Record& each) { return each.stamp.time_ms > limit; });
    const std::uint64_t root = map_.root();
    merge(records, effects);
    // A later write may depend on these records, so it must not arrive without them.
    if (map_.root() != root)
        withdraw_copy();
}

// ---- direct copies ----

void KvDriver::tick(TimePoint now, Effects& effects) {
    if (now < copies_.next_deadline())
        return;
    const bool has_reached_all = copies_.send(now, effects.wire);
    announce_by_ = std::min(announce_by_, has_reached_all ? now + max_announcement_delay : now);
    pause_ends_ = now + pause_before_announcement;
}

// Leaves the writes that wait for their copy to the tag.
void KvDriver::withdraw_copy() {
    if (copies_.discard())
        announce_by_ = TimePoint::min();
}

bool KvDriver::receive(TimePoint /*now*/, const swim::UserMessage& message) {
    if (!message.payload.starts_with(kv::message_type))
        return false;
    std::optional<kv::Copy> copy = kv::decode_copy(message.payload);
    if (!copy) {
        core_.swim.count_rejected(swim::RejectReason::Body);
        return true;
    }
    const swim::Member* writer = core_.swim.table().find(copy->writer);
    // NAT may change the port.
    if (writer != nullptr && writer->is_live() && writer->endpoint.same_host(message.from))
        received_copies_.push_back(*std::move(copy));
    return true;
}

// ---- announcing ----

// A root that is ahead of the copies would make every member pull.
TimePoint KvDriver::next_announcement() const {
    if (announce_by_ == never || copies_.has_unsent())
        return never;
    return std::max(std::min(announce_by_, pause_ends_), announcements_.next_token());
}

bool KvDriver::update_tags(TimePoint now) {
    if (now < next_announcement())
        return false;
    announcements_.take(now);
    announce_by_ = never;
    announced_root_ = map_.root();
    return true;
}

void KvDriver::on_leaving() {
    if (copies_.discard() || announce_by_ != never)
        announce_by_ = TimePoint::min();
    announcements_.refill();
}

void KvDriver::add_tags(cluster::Tags& tags, const Fits& fits) const {
    if (announced_root_ == 0)
        return;
    const auto [tag, is_new] = tags.emplace(
        data::settings_tag_name, data::encode_tag(core_.name, {.values = announced_root_}));
    if (is_new && !fits(tags))
        tags.erase(tag);
}

bool KvDriver::can_announce() const {
    cluster::Tags tags = cluster::decode_tags(core_.swim.self().meta);
    tags.erase(Bytes(cluster::priority_tag_name));  // it gives way
    const bool is_users = core_.metadata.tags().contains(data::settings_tag_name);
    tags[Bytes(data::settings_tag_name)] = Bytes(data::tag_base_size, '0');
    return !is_users && cluster::encode_tags(tags).has_value();
}

// A node that is not ready shows the root that it awaits, or else 0, so that its peers wait too.
// They must not await a map that may be another cluster's.
Bytes KvDriver::sync_state() const {
    if (move_detector_)
        return kv::encode_root({core_.name, 0});
    const std::uint64_t root = is_ready_ ? map_.root() : awaited_root_;
    if (is_ready_ && root == 0)
        return {};
    return kv::encode_root({core_.name, root, core_.swim.self().incarnation});
}

// ---- pulling ----

void KvDriver::observe(TimePoint now, const Bytes& member, std::uint64_t root) {
    awaited_root_ = root;
    const swim::Member* peer = core_.swim.table().find(member);
    if (peer != nullptr && peer->is_live())
        puller_.observe(now, member, root, core_.swim.table().live());
}

void KvDriver::receive_sync_state(TimePoint now, BytesView state) {
    knows_of_none_ = knows_of_none_ || state.empty();
    if (move_detector_ && core_.swim.table().live() > 1)
        first_peer_state_ = state;
    const std::optional<kv::ShownRoot> shown = kv::decode_root(state);
    if (!shown || shown->member == core_.name)
        return;
    copies_.set_subscription(shown->member, shown->incarnation);
    if (shown->root != 0)
        observe(now, shown->member, shown->root);
}

void KvDriver::update_member(TimePoint now, const Bytes& name) {
    const swim::Member* peer = core_.swim.table().find(name);
    if (peer == nullptr || !peer->is_live()) {
        tagged_roots_.erase(name);
        copies_.set_subscription(name, std::nullopt);
        return puller_.lose(name);
    }
    const auto tag = data::find_tag_in_meta(name, peer->meta, data::settings_tag_name);
    if (!tag || tag->values == 0 || std::exchange(tagged_roots_[name], tag->values) == tag->values)
        return;
    copies_.on_announcement(*peer);
    observe(now, name, tag->values);
}

void KvDriver::send(TimePoint now, kv::Pull pull, Effects& effects) {
    const swim::Member* peer = core_.swim.table().find(pull.peer);
    if (peer == nullptr) {
        puller_.lose(pull.peer);
        return puller_.finish(now, pull, "it is no longer a member");
    }
    swim::StreamOpen& open = effects.wire.opens.emplace_back();
    open.id = core_.swim.next_stream();
    open.to = peer->endpoint;
    open.deadline = now + timeout_ + 2 * peer->path.round_trip();
    open.kind = swim::MessageType::User;
    const kv::Subscription subscription{core_.name, core_.swim.self().incarnation};
    swim::encode_stream_user(kv::encode_pull({map_.bucket_hashes(), subscription}), open.bytes);
    streams_.emplace(open.id, std::move(pull));
}

// An empty reply closes the stream, so the peer asks another member.
Bytes KvDriver::serve(BytesView payload) {
    const std::optional<kv::PullRequest> request = kv::decode_pull(payload);
    if (!request) {
        core_.swim.count_rejected(swim::RejectReason::Body);
        return {};
    }
    if (const std::optional<kv::Subscription>& subscription = request->subscription)
        copies_.set_subscription(subscription->member, subscription->incarnation);
    Bytes reply;
    if (is_ready_ && !move_detector_)
        swim::encode_stream_user(kv::encode_response(map_, request->hashes), reply);
    return reply;
}

bool KvDriver::receive_stream(TimePoint now, swim::StreamId id, const swim::StreamMessage& message,
                              Effects& effects) {
    const auto* user = std::get_if<swim::User>(&message);
    const BytesView payload = user != nullptr ? user->payload : BytesView();
    if (id.inbound && payload.starts_with(kv::message_type)) {
        effects.wire.replies.push_back({id, serve(payload), swim::MessageType::User});
        return true;
    }
    if (!streams_.contains(id))
        return false;
    std::optional<std::vector<kv::Record>> records = kv::decode_response(payload);
    if (!records)
        return stream_failed(now, id, Error{"its response is not valid"});
    merge_received(now, *std::move(records), effects);
    if (!std::exchange(is_ready_, true))
        core_.cluster.raise_index();
    timeout_ = data::min_fetch_timeout;
    puller_.finish(now, streams_.extract(id).mapped(), {});
    return true;
}

void KvDriver::add_relays() {
    constexpr std::size_t max_candidates = 16;  // the order is random
    const auto& members = core_.swim.table().entries();
    for (std::size_t i = 0; i < std::min(members.size(), max_candidates); ++i) {
        const swim::Member& member = *members[i];
        if (member.is_live() && member.name != core_.name &&
            cluster::has_muster_tag(cluster::decode_tags(member.meta))) {
            puller_.add_relay(member.name);
        }
    }
}

// A large map on a slow link needs more time.
bool KvDriver::stream_failed(TimePoint now, swim::StreamId id, const Error& error) {
    const auto stream = streams_.extract(id);
    if (!stream)
        return false;
    timeout_ = std::min(2 * timeout_, data::max_fetch_timeout);
    puller_.finish(now, stream.mapped(), error.text);
    // A relay may lack the settings, so it must not be the source of the first pull.
    if (is_ready_)
        add_relays();
    return true;
}

void KvDriver::poll(TimePoint now, const std::vector<Bytes>& touched, Effects& effects) {
    if (move_detector_ && std::ranges::contains(effects.readmitted_hosts, core_.name))
        move_detector_->note_readmission();
    if (first_peer_state_)
        check_for_move(effects);
    // A copy counts only on the map that its writer had, so no write arrives before an earlier one.
    for (kv::Copy& copy : std::exchange(received_copies_, {}))
        if (is_ready_ && !move_detector_ && copy.base == map_.root())
            merge_received(now, std::move(copy.records), effects);
    for (const Bytes& name : touched)
        if (name != core_.name)
            update_member(now, name);
    is_ready_ = is_ready_ || (expects_no_settings() && accepts_writes());
    if (std::exchange(is_saved_as_waiting_, is_waiting()) != is_waiting())
        core_.snapshot.mark_self_dirty();
    while (now >= puller_.next_deadline())
        if (std::optional<kv::Pull> pull = puller_.next(now, map_.root()))
            send(now, *std::move(pull), effects);
}

// An empty map has no file, so the snapshot tells "there are none" from "they have not arrived".
void KvDriver::save(Snapshot& snapshot) const {
    snapshot.awaited_settings = is_waiting() ? "waiting" : "";
}

TimePoint KvDriver::next_deadline() const {
    return std::min({puller_.next_deadline(), copies_.next_deadline(), next_announcement()});
}

}  // namespace muster
