// Registry holds the instances that clients have registered with this agent, by Consul's ID. Pure.
//
// It is cheap to copy, so that the caller can try a change and discard it.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "agent/features/services/host_address.h"
#include "agent/features/services/local_instances.h"
#include "agent/frontends/api/protocol/registrations.h"

namespace muster::registry {

// Consul has the same minimum. Clients that ask for less rely on it to survive their own start.
inline constexpr Duration min_deregister_after = std::chrono::minutes(1);
inline constexpr std::size_t max_stored_size = std::size_t{1} << 20;  // of all entries

struct Entry {
    api::Registration registration;
    services::Spec spec;
    Bytes stored;  // for Registry::restore()
    // An older version stored the member's address, as it also did for a name that did not resolve.
    bool is_address_guessed = false;
};

class Registry {
public:
    explicit Registry(services::TargetLimit limit) : limit_(std::move(limit)) {}

    // Adds or replaces a registration. `resolved` is the address of its host name, if it has one.
    // An error changes nothing.
    Result<void> put(const api::Registration& registration,
                     const Endpoint& resolved = services::unresolved_address());
    Result<void> restore(BytesView stored);
    void erase(const Bytes& id) { entries_.erase(id); }

    // Fails if a check names an IP address that it may not connect to. `own` has this host's.
    Result<void> check_targets(const services::Spec& spec, const std::vector<Endpoint>& own) const;
    // Returns the IDs of the instances that have failed a check for its `deregister_after`.
    std::vector<Bytes> expired(TimePoint now, const services::LocalInstances& instances) const;

    // These return null if there is no such entry.
    const Entry* find(const Bytes& id) const;
    const Entry* find_by_check(BytesView check_id) const;
    const Entry* find_by_host(BytesView host) const;

    // Returns `registration` as it is to be stored, after applying its `keep_checks`.
    api::Registration with_kept_checks(api::Registration registration) const;

    const std::map<Bytes, std::shared_ptr<const Entry>>& all() const { return entries_; }
    std::vector<services::Spec> specs() const;
    std::vector<Bytes> save() const;

private:
    Result<void> put_stored(const api::Registration& registration, BytesView resolved);
    Result<void> check_fits(const Entry& entry) const;

    services::TargetLimit limit_;
    std::map<Bytes, std::shared_ptr<const Entry>> entries_;
};

}  // namespace muster::registry
