// CatalogCache answers `services` and `pick` from the routing table. It encodes the common replies
// once for all clients.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <tuple>

#include "agent/features/services/picker.h"
#include "agent/frontends/api/backend/backend.h"
#include "agent/frontends/api/handlers/instance_list.h"

namespace muster::api {

class CatalogCache {
public:
    // REQUIRES: `backend` outlives the cache.
    explicit CatalogCache(const Backend& backend) : backend_(&backend) {}

    std::shared_ptr<InstanceList> list(const ServicesRequest& request, format::Encoding encoding);
    // Returns the body of the reply.
    Result<SharedBytes> pick(const PickRequest& request, format::Encoding encoding);

private:
    services::Picker& current();

    const Backend* backend_;
    std::optional<services::Picker> picker_;
    std::shared_ptr<const services::RoutingTable> table_;  // of the picker and the bodies
    // By the request's Name, Healthy and Described. Only for names that are in the catalog.
    std::map<std::tuple<Bytes, bool, bool, format::Encoding>, std::shared_ptr<InstanceList>> lists_;
    // By the member, entry and `extra` of the picked instance.
    std::map<std::tuple<std::uint32_t, std::uint8_t, bool, format::Encoding>, SharedBytes>
        single_picks_;
};

}  // namespace muster::api
