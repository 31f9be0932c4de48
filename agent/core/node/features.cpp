#include "agent/core/node/features.h"

#include "agent/features/data/driver/data_driver.h"
#include "agent/features/hosts/driver/host_driver.h"
#include "agent/features/kv/driver/kv_driver.h"
#include "agent/features/locks/driver/lock_driver.h"
#include "agent/features/remote/driver/remote_driver.h"
#include "agent/features/services/driver/publication.h"
#include "agent/features/services/driver/service_directory.h"
#include "agent/features/services/driver/start_roster.h"

namespace muster {

// An instance replaces a live tag with the same name.
cluster::Tags Features::initial_tags(const NodeConfig& config) {
    const cluster::Tags replaced =
        cluster::without_keys(services::reserved_names(config.services), config.tags);
    return tags_at_start(
        config.tags,
        cluster::without_keys(tags_after_restart(config.snapshot, config.tags), replaced),
        ElectionDriver::longest_muster_tag(config.election),
        roster_at_start(config, config.services).tagged());
}

template <class Added, class... Arguments>
Added& Features::add(Arguments&&... arguments) {
    auto feature = std::make_unique<Added>(std::forward<Arguments>(arguments)...);
    std::get<Added*>(by_type_) = feature.get();
    all_.push_back(std::move(feature));
    return get<Added>();
}

// Each feature salts the seed, so that its random numbers affect no other draw.
namespace {

kv::NewCredential new_credential(const NodeConfig& config) {
    if (config.identity && !hosts::open_list(config.host_list, config.identity->host_key))
        return kv::NewCredential::Identity;
    return config.kv_has_other_label ? kv::NewCredential::Label : kv::NewCredential::None;
}

// Returns true if `muster init` has made this host's list, and no other host was ever invited.
bool is_founder(const NodeConfig& config) {
    if (!config.identity || config.has_seeds)
        return false;
    const auto list = hosts::open_list(config.host_list, config.identity->host_key);
    return list && list->contents.counters.size() == 1;
}

}  // namespace

Features::Features(NodeConfig& config, const Core& core) {
    add<LockDriver>(core, config.seed ^ 0x6C6F636BU);
    const Publication& own = add<Publication>(core, config);
    const DataDriver& documents = add<DataDriver>(
        core, config.data.max_cluster_size, own.publisher(), Random(config.seed ^ 0x64617461U));
    add<ServiceDirectory>(core, documents);
    add<RemoteDriver>(core, Random(config.seed ^ 0x63616C6CU));
    add<KvDriver>(core, std::exchange(config.kv, {}), config.kv_was_lost, new_credential(config),
                  config.snapshot, is_founder(config), Random(config.seed ^ 0x6B76U));
    // This is last, because it holds back what the others send at the start.
    add<HostDriver>(core, config, Random(config.seed ^ 0x686F7374U));
}

Features::~Features() = default;

}  // namespace muster
