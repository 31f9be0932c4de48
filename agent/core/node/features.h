// Assembles a node's features. This header and its source are the only files of the core that
// include a feature. The structs are the features' parts of the node's own structs. Pure.
#pragma once

#include <memory>
#include <optional>
#include <tuple>
#include <vector>

#include "agent/features/data/document.h"
#include "agent/features/hosts/identity.h"
#include "agent/features/locks/request.h"
#include "agent/features/remote/call.h"
#include "agent/features/services/instance.h"
#include "agent/features/services/saved_state.h"

namespace muster {

struct FeatureConfig {
    // The instances in the first alive message. They must fit together with the tags.
    std::vector<services::Offer> services = {};
    bool extra_instances = false;  // see services::Room
    data::Config data = {};
    std::optional<hosts::Identity> identity = {};
    Bytes kv = {};  // the stored settings; see KvDriver
    bool kv_was_lost = false;
    bool kv_has_other_label = false;
    Bytes host_list = {};               // as stored; may be empty
    std::uint64_t min_key_changes = 0;  // a list with fewer is known to be outdated
    Bytes key_fingerprint = {};         // of the primary key at the start; see FormerEvents
};

struct FeatureEffects {
    std::vector<data::Change> data_changes;     // at most one for each member
    std::vector<locks::Reply> lock_replies;     // replies to LockDriver::submit()
    std::vector<remote::Reply> remote_replies;  // replies to RemoteDriver::call()
    std::vector<remote::Incoming> remote_calls;
    std::vector<Bytes> kv_changes;      // the shared settings whose values have changed
    bool has_new_kv_records = false;    // store KvDriver::map()
    bool has_dropped_kv = false;        // keep a copy of the stored map first
    std::optional<swim::Keyring> keys;  // replace the gossip keys before sending anything
    bool has_new_host_list = false;  // store HostDriver::list(), then call HostDriver::on_saved()
    std::vector<Bytes> readmitted_hosts;
    bool is_evicted = false;  // a peer has proved that this host was evicted; leave, and exit
};

struct FeatureSnapshot {
    std::optional<std::uint8_t> service_counter = {};  // see services::Announcer::counter()
    // The node's owner runs the checks, so it sets and reads this. It is nullopt if an older
    // version wrote the snapshot.
    std::optional<services::SavedState> checks = {};
    Bytes inherited_data = {};  // see data::Inheritance::save(); set by the node's owner
    Bytes roster = {};          // see services::Roster::save()
    Bytes host_addresses = {};  // see hosts::encode_addresses()
    Bytes former_events = {};   // see FormerEvents::save(); empty if an older version wrote it
    Bytes eviction_proof = {};  // see hosts::find_eviction_proof()
    // How many of Snapshot::delivered_events precede the journal's last 1,000 changes. Not stored.
    std::size_t early_events = 0;
    Bytes awaited_settings = {};  // not empty if KvDriver was still waiting for them
};

struct FeatureView {
    // The document that the member announces, or null. It stays while the member is listed.
    const data::Document* data = nullptr;
    std::shared_ptr<const services::Published> published = {};  // null without a service section
    bool is_shut_out = false;  // it is not in the host list, and the key has been changed
};

struct Core;
struct NodeConfig;
class Feature;
class DataDriver;
class HostDriver;
class KvDriver;
class LockDriver;
class Publication;
class RemoteDriver;
class ServiceDirectory;

class Features {
public:
    // Returns the user's tags for the start, which leave room for the features' tags.
    static cluster::Tags initial_tags(const NodeConfig& config);

    Features(NodeConfig& config, const Core& core);
    ~Features();

    template <class Wanted>
    Wanted& get() const {
        return *std::get<Wanted*>(by_type_);
    }
    const std::vector<std::unique_ptr<Feature>>& all() const { return all_; }

private:
    template <class Added, class... Arguments>
    Added& add(Arguments&&... arguments);

    std::vector<std::unique_ptr<Feature>> all_;
    std::tuple<LockDriver*, Publication*, DataDriver*, ServiceDirectory*, RemoteDriver*, KvDriver*,
               HostDriver*>
        by_type_;
};

}  // namespace muster
