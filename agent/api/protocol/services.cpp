#include "agent/api/protocol/services.h"

namespace muster::api {

namespace {

// Checks the name and the optional ID of an instance.
Result<void> check_instance_name(const Bytes& name, const Bytes& id) {
    if (auto result = cluster::validate_service_name(name); !result || id.empty())
        return result;
    return cluster::validate_service_name(id, "instance ID");
}

Result<void> check_tag_filter(const format::TextMap& tags) {
    if (tags.size() <= max_tag_filters)
        return {};
    return Error{"field Tags: at most " + std::to_string(max_tag_filters) +
                 " tags are allowed, got " + std::to_string(tags.size())};
}

Result<void> check_port_or_weight(std::uint64_t port, std::uint64_t weight) {
    if (port > 65535)
        return Error{"field Port: expected 1 to 65535, got " + std::to_string(port)};
    if (weight > cluster::max_service_weight)
        return Error{"field Weight: expected 0 to 100, got " + std::to_string(weight)};
    return {};
}

}  // namespace

Result<void> InstanceInfo::validate() const {
    if (auto result = check_instance_name(service, id); !result)
        return result;
    if (!cluster::parse_service_address(addr))
        return Error{"field Addr: expected an IP address"};
    return port == 0 ? Error{"field Port is missing"} : check_port_or_weight(port, weight);
}

InstanceInfo InstanceInfo::of(const services::Instance& instance) {
    return {.service = instance.name.service,
            .id = instance.name.id,
            .member = instance.member,
            .addr = instance.endpoint.ip_text(),
            .port = instance.endpoint.port(),
            .weight = instance.weight,
            .healthy = instance.healthy(),
            .reason = services::reason_name(instance.health),
            .suspect = instance.suspect};
}

Endpoint InstanceInfo::endpoint() const {
    const Endpoint address = cluster::parse_service_address(addr).value_or(Endpoint());
    return address.with_port(static_cast<std::uint16_t>(port));
}

Result<void> ServicesRequest::validate() const {
    if (auto result = name.empty() ? Result<void>() : check_instance_name(name, {}); !result)
        return result;
    return check_tag_filter(tags);
}

Result<void> PickRequest::validate() const {
    if (auto result = check_instance_name(name, {}); !result)
        return result;
    if (!by.empty() && by != "round-robin" && by != "random" && by != "nearest")
        return Error{"field By: expected round-robin, random or nearest"};
    if (!by.empty() && key)
        return Error{"the fields By and Key cannot be combined"};
    if (count > max_picks) {
        return Error{"field N: at most " + std::to_string(max_picks) +
                     " instances can be requested, got " + std::to_string(count)};
    }
    return check_tag_filter(tags);
}

Result<void> ServiceAttachRequest::validate() const {
    if (auto result = check_instance_name(name, id); !result)
        return result;
    return check_port_or_weight(port, weight.value_or(1));
}

Result<void> ServiceReportRequest::validate() const {
    if (auto result = check_instance_name(name, id); !result)
        return result;
    if (!up)
        return Error{"field Up is missing (true or false)"};
    if (note.size() > max_note_size) {
        return Error{"field Note: at most " + std::to_string(max_note_size) +
                     " bytes are allowed, got " + std::to_string(note.size())};
    }
    return {};
}

}  // namespace muster::api
