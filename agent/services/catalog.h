// Catalog lists the instances that the members of one view offer. It is derived from the members'
// tags and is immutable, so agents with equal views have equal catalogs. Pure.
//
// If a service has no healthy instance, those that are only held out count as healthy.
#pragma once

#include <span>
#include <vector>

#include "agent/services/instance.h"

namespace muster::services {

class Catalog {
public:
    Catalog() = default;
    // `hosts` may be in any order. The catalog keeps no reference to them.
    explicit Catalog(std::span<const Host> hosts);

    // Returns all instances, sorted by service, member and ID.
    std::span<const Instance> all() const { return instances_; }
    // Returns the instances of one service, in the same order.
    std::span<const Instance> find(BytesView service) const;

private:
    std::vector<Instance> instances_;
};

}  // namespace muster::services
