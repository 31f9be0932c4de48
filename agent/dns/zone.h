// Zone holds the records of all services, prepared once per view so that a query only has to
// shuffle and copy them. It is immutable. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"

namespace muster::dns {

class Zone {
public:
    struct Instance {
        BytesView service;
        Endpoint endpoint;
        std::uint16_t weight = 1;
        bool healthy = true;
        bool suspect = false;
    };
    struct Target {
        Endpoint endpoint;  // in its shortest form
        std::uint16_t weight = 1;
    };
    // The instances that should get traffic. No list has duplicates.
    struct Service {
        std::vector<Target> targets;
        std::vector<Endpoint> ipv4;  // with port 0
        std::vector<Endpoint> ipv6;
    };

    // `instances` may be in any order. The zone keeps no reference to them.
    explicit Zone(std::span<const Instance> instances);

    // Returns null if the service has no instance at all, healthy or not.
    const Service* find(BytesView name) const;

private:
    std::map<Bytes, Service, std::less<>> services_;
};

}  // namespace muster::dns
