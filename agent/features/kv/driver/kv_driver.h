// KvDriver holds the shared settings, spreads this member's writes and receives those of others.
// The node's owner stores the map. Pure.
#pragma once

#include <map>

#include "agent/core/node/feature.h"
#include "agent/features/kv/driver/copy_sender.h"
#include "agent/features/kv/driver/move_detector.h"
#include "agent/features/kv/map.h"
#include "agent/features/kv/messages.h"
#include "agent/features/kv/puller.h"
#include "swim/base/token_bucket.h"

namespace muster {

class KvDriver final : public Feature {
public:
    // `saved` is empty, or a result of kv::encode_stored().
    // `was_lost` is set if the stored settings have been set aside.
    // `is_founder` is set if no other host can have the cluster's settings.
    KvDriver(const Core& core, BytesView saved, bool was_lost, kv::NewCredential credential,
             const Snapshot& snapshot, bool is_founder, Random random);

    // Applies and spreads local writes. REQUIRES: they are stored.
    void commit(TimePoint now, const std::vector<kv::Record>& records, Effects& effects);

    const kv::Map& map() const { return map_; }
    // Returns false while an absent key might only be one that has not arrived.
    bool is_ready() const { return is_ready_; }
    // Returns true if the node is ready, or has no reason to expect settings from its cluster.
    bool accepts_writes() const;
    // Returns true if the stored settings were lost, and no member has had others.
    bool is_lost() const { return was_lost_ && !is_ready_; }
    // Returns the view's index at the last change of a value, or at the start.
    std::uint64_t version() const { return version_; }
    const kv::Puller& puller() const { return puller_; }
    // Returns true if the member's tags have room for an announcement.
    bool can_announce() const;

    bool receive(TimePoint now, const swim::UserMessage& message) override;
    bool receive_stream(TimePoint now, swim::StreamId id, const swim::StreamMessage& message,
                        Effects& effects) override;
    bool stream_failed(TimePoint now, swim::StreamId id, const Error& error) override;
    Bytes sync_state() const override;
    void receive_sync_state(TimePoint now, BytesView state) override;
    bool update_tags(TimePoint now) override;
    void on_leaving() override;
    void add_tags(cluster::Tags& tags, const Fits& fits) const override;
    void tick(TimePoint now, Effects& effects) override;
    void poll(TimePoint now, const std::vector<Bytes>& touched, Effects& effects) override;
    TimePoint next_deadline() const override;
    void save(Snapshot& snapshot) const override;

private:
    bool expects_no_settings() const;
    bool is_waiting() const {
        return !is_ready_ && (was_lost_ || !knows_of_none_ || awaited_root_ != 0);
    }
    void check_for_move(Effects& effects);
    void add_relays();
    Bytes serve(BytesView payload);
    void merge(const std::vector<kv::Record>& records, Effects& effects);
    void merge_received(TimePoint now, std::vector<kv::Record> records, Effects& effects);
    void withdraw_copy();
    TimePoint next_announcement() const;
    void observe(TimePoint now, const Bytes& member, std::uint64_t root);
    void update_member(TimePoint now, const Bytes& name);
    void send(TimePoint now, kv::Pull pull, Effects& effects);

    const Core core_;
    kv::Map map_;
    kv::Puller puller_;
    kv::CopySender copies_;
    std::vector<kv::Copy> received_copies_;  // until poll()
    // While this is set, the map may be another cluster's, and no peer gets it.
    std::optional<kv::MoveDetector> move_detector_;
    std::optional<Bytes> first_peer_state_;  // for `move_detector_`
    std::map<swim::StreamId, kv::Pull> streams_;
    std::map<Bytes, std::uint64_t> tagged_roots_;  // of the live members that have the tag
    Duration timeout_;
    const bool was_lost_;
    // The previous run, or a peer, had no settings and awaited none.
    bool knows_of_none_;
    bool is_saved_as_waiting_ = false;
    bool is_ready_ = false;
    std::uint64_t awaited_root_ = 0;  // the last that a peer has shown before the first pull
    std::uint64_t version_ = 0;
    std::uint64_t announced_root_ = 0;
    TimePoint announce_by_ = never;  // `never` if every write is announced
    TimePoint pause_ends_ = never;   // after the last copy
    TokenBucket announcements_;
};

}  // namespace muster
