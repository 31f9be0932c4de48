#include "agent/api/protocol/services.h"

namespace muster::api {

namespace {

// Returns what is wrong with the name or the optional ID of an instance, or an empty string.
std::string instance_name_error(const Bytes& name, const Bytes& id) {
    if (auto result = cluster::validate_service_name(name); !result)
        return result.error().text;
    if (id.empty())
        return {};
    const Result<void> valid = cluster::validate_service_name(id, "instance ID");
    return valid ? "" : valid.error().text;
}

std::string tag_filter_error(const format::TextMap& tags) {
    if (tags.size() <= max_tag_filters)
        return {};
    return "field Tags: at most " + std::to_string(max_tag_filters) + " tags are allowed, got " +
           std::to_string(tags.size());
}

std::string port_or_weight_error(std::uint64_t port, std::uint64_t weight) {
    if (port > 65535)
        return "field Port: expected 1 to 65535, got " + std::to_string(port);
    if (weight > cluster::max_service_weight)
        return "field Weight: expected 0 to 100, got " + std::to_string(weight);
    return {};
}

}  // namespace

std::string InstanceInfo::validate() const {
    if (std::string error = instance_name_error(service, id); !error.empty())
        return error;
    if (!cluster::parse_service_address(addr))
        return "field Addr: expected an IP address";
    return port == 0 ? "field Port is missing" : port_or_weight_error(port, weight);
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

std::string ServicesRequest::validate() const {
    if (std::string error = name.empty() ? "" : instance_name_error(name, {}); !error.empty())
        return error;
    return tag_filter_error(tags);
}

std::string PickRequest::validate() const {
    if (std::string error = instance_name_error(name, {}); !error.empty())
        return error;
    if (!by.empty() && by != "round-robin" && by != "random" && by != "nearest")
        return "field By: expected round-robin, random or nearest";
    if (!by.empty() && key)
        return "the fields By and Key cannot be combined";
    if (count > max_picks) {
        return "field N: at most " + std::to_string(max_picks) +
               " instances can be requested, got " + std::to_string(count);
    }
    return tag_filter_error(tags);
}

std::string ServiceAttachRequest::validate() const {
    if (std::string error = instance_name_error(name, id); !error.empty())
        return error;
    return port_or_weight_error(port, weight.value_or(1));
}

std::string ServiceReportRequest::validate() const {
    if (std::string error = instance_name_error(name, id); !error.empty())
        return error;
    if (!up)
        return "field Up is missing (true or false)";
    if (note.size() > max_note_size) {
        return "field Note: at most " + std::to_string(max_note_size) + " bytes are allowed, got " +
               std::to_string(note.size());
    }
    return {};
}

}  // namespace muster::api
