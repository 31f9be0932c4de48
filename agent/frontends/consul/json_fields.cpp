#include "agent/frontends/consul/json_fields.h"

#include <cstddef>
#include <cstdint>
#include <vector>

#include "swim/base/hash.h"
#include "swim/base/hex.h"

namespace muster::consul {

HealthCheck node_maintenance_check() {
    return {.id = "_node_maintenance", .name = "Node Maintenance Mode", .output = "drained"};
}

HealthCheck maintenance_check(const Instance& instance) {
    return {.id = "_service_maintenance:" + instance.id,
            .name = "Service Maintenance Mode",
            .output = "drained"};
}

HealthCheck combined_check(const Instance& instance) {
    return {.id = "service:" + instance.id,
            .name = "Service '" + instance.service + "' check",
            .passing = instance.failure.empty(),
            .output = instance.failure};
}

std::string node_uuid(const Bytes& name) {
    std::string id;
    for (const char* const half : {"0", "1"}) {
        const std::uint64_t hash = xxh3_64(half + name);
        for (unsigned shift = 0; shift < 64; shift += 4)
            id += hex_digit(hash >> shift);
    }
    for (const std::size_t position : {8U, 13U, 18U, 23U})
        id.insert(position, 1, '-');
    return id;
}

void write_text_map(JsonEncoder& json, std::string_view key, const format::TextMap& map) {
    json.key(key);
    json.text_map(std::vector<format::TextPair>(map.begin(), map.end()));
}

void write_instance_fields(JsonEncoder& json, const Instance& instance, const std::string& prefix) {
    json.text_field(prefix + "ID", instance.id);
    json.text_list_field(prefix + "Tags", instance.tags);
    write_text_map(json, prefix + "Meta", instance.meta);
    json.text_field(prefix + "Address", instance.address);
    json.uint_field(prefix + "Port", instance.port);
    write_object(json, prefix + "Weights", [&] {
        json.uint_field("Passing", instance.weight);
        json.uint_field("Warning", instance.weight);
    });
    json.boolean_field(prefix + "EnableTagOverride", false);
}

void write_check_fields(JsonEncoder& json, const HealthCheck& check, const Instance& subject,
                        const Indexes& indexes) {
    json.text_field("Node", subject.node);
    json.text_field("CheckID", check.id);
    json.text_field("Name", check.name);
    json.text_field("Status", check.status());
    json.text_field("Notes", check.notes);
    json.text_field("Output", check.output);
    json.text_field("ServiceID", subject.id);
    json.text_field("ServiceName", subject.service);
    json.text_list_field("ServiceTags", subject.tags);
    json.uint_field("CreateIndex", indexes.created);
    json.uint_field("ModifyIndex", indexes.modified);
}

}  // namespace muster::consul
