#include "agent/frontends/api/protocol/local_services.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/features/services/description.h"
#include "agent/frontends/api/protocol/ring.h"

namespace muster::api {

Result<void> check_instance_name(const Bytes& name, const Bytes& id) {
    if (auto result = cluster::validate_service_name(name); !result || id.empty())
        return result;
    return cluster::validate_service_name(id, "instance ID");
}

Result<void> check_port_or_weight(std::uint64_t port, std::uint64_t weight) {
    if (port > 65535)
        return Error{"field Port: expected 1 to 65535, got " + std::to_string(port)};
    if (weight > cluster::max_service_weight)
        return Error{"field Weight: expected 0 to 100, got " + std::to_string(weight)};
    return {};
}

Result<void> ServiceAttachRequest::validate() const {
    if (auto result = check_instance_name(name, id); !result)
        return result;
    if (auto result = services::validate({instance_tags, meta}); !result)
        return result;
    return check_port_or_weight(port, weight.value_or(1));
}

services::AttachTerms ServiceAttachRequest::terms() const {
    services::AttachTerms all{.port = static_cast<std::uint16_t>(port),
                              .description = {instance_tags, meta}};
    if (weight)
        all.weight = static_cast<std::uint32_t>(*weight);
    return all;
}

Result<void> ServiceReportRequest::validate() const {
    if (auto result = check_instance_name(name, id); !result)
        return result;
    if (!up)
        return Error{"field Up is missing (true or false)"};
    if (note.size() > max_note_size) {
        return Error{fmt::format("field Note: at most {} bytes are allowed, got {}", max_note_size,
                                 note.size())};
    }
    return {};
}

Result<void> ServiceDrainRequest::validate() const {
    if (time < Duration::zero() || time > max_drain)
        return Error{"field For: expected 0 to 365 days"};
    return check_instance_name(name, id);
}

Result<void> ServiceTagsRequest::validate() const {
    if (std::max(add.size(), remove.size()) > services::max_instance_tags)
        return Error{"at most 128 tags can be added or removed"};
    for (const Bytes& tag : add)
        if (std::ranges::contains(remove, tag))
            return Error{"the tag '" + format::printable(tag) + "' is both added and removed"};
    return check_instance_name(name, id);
}

}  // namespace muster::api
