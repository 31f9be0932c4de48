#include "agent/frontends/consul/agent_routes.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "agent/frontends/consul/json_fields.h"
#include "agent/frontends/registry/object_reader.h"

namespace muster::consul {
namespace {

using Member = services::RoutingTable::Member;

std::uint64_t serf_status_number(cluster::Status status) {
    using enum cluster::Status;
    return status == Alive ? 1 : status == Leaving ? 2 : status == Left ? 3 : 4;
}

// The tags are those that Consul gives a client agent. The member's own tags are its node's Meta.
void write_member_fields(JsonEncoder& json, const Member& member, std::string_view datacenter) {
    json.text_field("Name", member.name);
    json.text_field("Addr", member.endpoint.ip_text());
    json.uint_field("Port", member.endpoint.port());
    write_text_map(json, "Tags",
                   {{"build", Bytes(reported_version) + ":muster"},
                    {"dc", Bytes(datacenter)},
                    {"id", node_uuid(member.name)},
                    {"role", "node"},
                    {"segment", ""},
                    {"vsn", "2"}});
    json.uint_field("Status", serf_status_number(member.status));
}

void write_agent_self(JsonEncoder& json, const Member& self, std::string_view datacenter) {
    write_object(json, "Config", [&] {
        json.text_field("Datacenter", datacenter);
        json.text_field("NodeName", self.name);
        json.text_field("NodeID", node_uuid(self.name));
        json.text_field("Revision", "muster");
        json.boolean_field("Server", false);
        json.text_field("Version", reported_version);
    });
    write_object(json, "Member", [&] { write_member_fields(json, self, datacenter); });
    write_text_map(json, "Meta", Node::of(self).meta);
}

// One of this agent's instances, with each of its checks.
struct CheckedInstance {
    explicit CheckedInstance(const api::InstanceInfo& info) : instance(Instance::of(info)) {
        const std::vector<api::CheckState> states = info.check.value_or(api::CheckInfo()).all;
        for (const api::CheckState& state : states) {
            HealthCheck check{state.id, state.name, state.passing, state.output, state.notes};
            // A declared check has no name, and its ID is distinct only within its instance. Its
            // output is for the local API's users, and this route needs no token.
            if (state.name.empty()) {
                const HealthCheck usual = combined_check(instance);
                check = {usual.id + (states.size() > 1 ? ":" + state.id : ""), usual.name,
                         state.passing};
            }
            checks.push_back(std::move(check));
        }
        if (instance.in_maintenance)
            checks.push_back(maintenance_check(instance));
    }

    bool is_passing(bool is_host_drained) const {
        return !is_host_drained && std::ranges::all_of(checks, &HealthCheck::passing);
    }
    std::string_view status(bool is_host_drained) const {
        if (is_host_drained || instance.in_maintenance)
            return "maintenance";
        return is_passing(is_host_drained) ? "passing" : "critical";
    }

    Instance instance;
    std::vector<HealthCheck> checks;
};

void write_local_service(JsonEncoder& json, std::string_view key, const Instance& instance) {
    write_object(json, key, [&] {
        json.text_field("Service", instance.service);
        write_instance_fields(json, instance, "");
    });
}

void write_local_checks(JsonEncoder& json, const std::vector<CheckedInstance>& all,
                        const Node& node) {
    const auto write = [&json](const HealthCheck& check, const Instance& subject) {
        write_object(json, check.id, [&] { write_check_fields(json, check, subject, {}); });
    };
    if (node.drained)
        write(node_maintenance_check(), {.node = node.name});
    for (const CheckedInstance& each : all)
        for (const HealthCheck& check : each.checks)
            write(check, each.instance);
}

void write_local_health(JsonEncoder& json, const CheckedInstance& each, const Node& node) {
    write_object(json, [&] {
        json.text_field("AggregatedStatus", each.status(node.drained));
        write_local_service(json, "Service", each.instance);
        json.key("Checks");
        json.begin_list(0);
        for (const HealthCheck& check : each.checks)
            write_object(json, [&] { write_check_fields(json, check, each.instance, {}); });
        json.end_list();
    });
}

// The status is that of the first instance that does not pass, if there is one.
http::Response local_health_response(const Query& query, std::vector<CheckedInstance> all,
                                     const Node& node) {
    const bool by_id = query.selection.route == Route::AgentHealthById;
    std::erase_if(all, [&](const CheckedInstance& each) {
        return (by_id ? each.instance.id : each.instance.service) != query.selection.name;
    });
    if (all.empty()) {
        return error_response(http::not_found, std::string("this agent has no service with the ") +
                                                   (by_id ? "ID " : "name ") +
                                                   registry::excerpt(query.selection.name));
    }
    const auto failing = std::ranges::find_if(
        all, [&node](const CheckedInstance& each) { return !each.is_passing(node.drained); });
    const int code = failing == all.end() ? 200 : http::unavailable;
    if (query.as_text) {
        return http::make_response(
            std::string(failing == all.end() ? "passing" : failing->status(node.drained)), code,
            http::plain_text);
    }
    std::string body;
    JsonEncoder json(body);
    if (by_id) {
        write_local_health(json, all.front(), node);
    } else {
        json.begin_list(0);
        for (const CheckedInstance& each : all)
            write_local_health(json, each, node);
        json.end_list();
    }
    return http::make_response(std::move(body), code);
}

}  // namespace

std::string render_agent(Route route, const Member& self, const std::vector<Member>& members,
                         std::string_view datacenter) {
    std::string body;
    JsonEncoder json(body);
    if (route == Route::AgentSelf) {
        write_object(json, [&] { write_agent_self(json, self, datacenter); });
    } else if (route == Route::AgentMembers) {
        json.begin_list(0);
        for (const Member& member : members)
            write_object(json, [&] { write_member_fields(json, member, datacenter); });
        json.end_list();
    } else if (route == Route::Leader) {
        // Clients ask for the leader to learn whether reads work, and every agent serves its own.
        json.text(self.endpoint.to_string());
    } else {
        json.begin_list(1);
        json.text(route == Route::Peers ? self.endpoint.to_string() : std::string(datacenter));
        json.end_list();
    }
    return body;
}

http::Response local_response(const Query& query, const Member& self,
                              const std::vector<api::InstanceInfo>& local) {
    std::vector<CheckedInstance> all(local.begin(), local.end());
    const Route route = query.selection.route;
    if (route != Route::AgentServices && route != Route::AgentChecks)
        return local_health_response(query, std::move(all), Node::of(self));
    std::string body;
    JsonEncoder json(body);
    write_object(json, [&] {
        if (route == Route::AgentChecks)
            return write_local_checks(json, all, Node::of(self));
        for (const CheckedInstance& each : all)
            write_local_service(json, each.instance.id, each.instance);
    });
    return http::make_response(std::move(body));
}

}  // namespace muster::consul
