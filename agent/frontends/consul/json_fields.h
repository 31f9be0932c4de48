// The parts of Consul's JSON that the catalog's routes and the agent's routes share. Pure.
#pragma once

#include <string>
#include <string_view>

#include "agent/frontends/consul/catalog.h"
#include "agent/platform/format/encoder.h"

namespace muster::consul {

using format::JsonEncoder;

struct HealthCheck {
    Bytes id = {};
    Bytes name = {};
    bool passing = false;
    Bytes output = {};
    Bytes notes = {};

    std::string_view status() const { return passing ? "passing" : "critical"; }
};

HealthCheck node_maintenance_check();
HealthCheck maintenance_check(const Instance& instance);
// Returns the check that stands for all of the instance's checks.
HealthCheck combined_check(const Instance& instance);

// Returns a UUID that all agents derive alike. Traefik tells equal service IDs apart by it.
std::string node_uuid(const Bytes& name);

template <class Write>
void write_object(JsonEncoder& json, Write write) {
    json.begin_map(0);
    write();
    json.end_map();
}

template <class Write>
void write_object(JsonEncoder& json, std::string_view key, Write write) {
    json.key(key);
    write_object(json, write);
}

void write_text_map(JsonEncoder& json, std::string_view key, const format::TextMap& map);
// Writes all fields but the service's name. Each key begins with `prefix`.
void write_instance_fields(JsonEncoder& json, const Instance& instance, const std::string& prefix);
// For a node's check, `subject` has only `node`.
void write_check_fields(JsonEncoder& json, const HealthCheck& check, const Instance& subject,
                        const Indexes& indexes);

}  // namespace muster::consul
