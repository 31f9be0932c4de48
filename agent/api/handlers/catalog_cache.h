// CatalogCache answers `services` and `pick` from the member list. It builds the catalog once for
// each index, and encodes the common replies once for all clients.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "agent/api/backend/backend.h"
#include "agent/api/server/reply_sink.h"
#include "agent/services/picker.h"

namespace muster::api {

class CatalogCache {
public:
    // REQUIRES: `backend` outlives the cache.
    explicit CatalogCache(const Backend& backend) : backend_(&backend) {}

    // These return the body of the reply.
    SharedBytes list(const ServicesRequest& request, format::Encoding encoding);
    Result<SharedBytes> pick(const PickRequest& request, format::Encoding encoding);

private:
    using Bodies = std::array<SharedBytes, format::encoding_count>;

    services::Picker& current();

    const Backend* backend_;
    std::optional<services::Picker> picker_;  // holds the catalog
    std::uint64_t index_ = 0;                 // of the catalog and the bodies
    // By the request's Name and Healthy. Only for names that are in the catalog.
    std::map<std::pair<Bytes, bool>, Bodies> lists_;
    std::map<const services::Instance*, Bodies> single_picks_;
};

}  // namespace muster::api
