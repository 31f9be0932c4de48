#include "agent/frontends/consul/render.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <utility>

#include "agent/features/services/foreign_name.h"
#include "agent/frontends/consul/json_fields.h"
#include "agent/platform/format/input.h"

namespace muster::consul {

namespace {

// Returns the name of the node that `name` stands for. It ignores letter case, unless some node has
// exactly that name.
Bytes find_node_name(const Catalog& catalog, const Bytes& name) {
    if (!catalog.nodes().contains(name)) {
        for (const auto& [each, node] : catalog.nodes())
            if (format::keyword(each) == format::keyword(name))
                return each;
    }
    return name;
}

struct CatalogRow {
    const Indexed<Node>* node = nullptr;
    std::optional<Indexed<Instance>> instance = {};  // nullopt in a list of nodes
};

// Finds the nodes and instances that match a selection. It holds only one service at a time.
class RowFinder {
public:
    RowFinder(const Catalog& catalog, const Selection& selection,
              std::function<void(CatalogRow)> on_row)
        : catalog_(catalog), selection_(selection), on_row_(std::move(on_row)) {
        if (selection.route == Route::CatalogNode || selection.route == Route::HealthNode)
            node_ = find_node_name(catalog, selection.name);
    }

    void find() const {
        switch (selection_.route) {
            case Route::CatalogService:
            case Route::HealthService:
            case Route::HealthChecks:
                add_named_service();
                break;
            case Route::CatalogServices:
                add_all_instances();
                break;
            case Route::CatalogNodes:
                add_nodes();
                break;
            default:
                add_nodes();
                add_all_instances();
        }
    }

private:
    bool matches(const Node& node) const {
        if (node_)
            return node.name == *node_;
        const auto& wanted = selection_.node_meta;
        return std::ranges::all_of(wanted, [&node](const auto& pair) {
            const auto found = node.meta.find(pair.first);
            return found != node.meta.end() && found->second == pair.second;
        });
    }

    bool matches(const Instance& instance) const {
        if (format::keyword(instance.service) != format::keyword(selection_.name))
            return false;
        if (selection_.route == Route::HealthChecks)
            return true;
        return std::ranges::all_of(selection_.tags, [&](const auto& wanted) {
            return std::ranges::any_of(
                instance.tags, [&](const Bytes& tag) { return format::keyword(tag) == wanted; });
        });
    }

    void add_nodes() const {
        for (const auto& [name, node] : catalog_.nodes())
            if (matches(node.value))
                on_row_({&node});
    }

    std::vector<Indexed<Instance>> instances_of(BytesView service) const {
        return catalog_.instances(service, [this](const Node& node) { return matches(node); });
    }

    void add(Indexed<Instance> instance) const {
        const Indexed<Node>& node = catalog_.nodes().at(instance.value.node);
        on_row_({&node, std::move(instance)});
    }

    void add_named_service() const {
        auto instances = instances_of(services::service_name_for(selection_.name));
        std::erase_if(instances, [this](const auto& each) { return !matches(each.value); });
        const bool only_passing = selection_.route == Route::HealthService && selection_.passing;
        services::for_each_with_best_tier(
            instances, [](const auto& /*each*/) { return 0; },
            [](const auto& each) { return each.value.tier; },
            [&](Indexed<Instance>& each, services::Tier best) {
                each.value.apply_tier(best);
                if (!only_passing || each.value.failure.empty())
                    add(std::move(each));
            });
    }

    void add_all_instances() const {
        for (const BytesView service : catalog_.services())
            for (Indexed<Instance>& instance : instances_of(service))
                add(std::move(instance));
    }

    const Catalog& catalog_;
    const Selection& selection_;
    std::function<void(CatalogRow)> on_row_;
    std::optional<Bytes> node_;  // the only one that the route selects
};

class RowWriter {
public:
    RowWriter(std::string& out, const Selection& selection, std::string_view datacenter)
        : json_(out), selection_(selection), datacenter_(datacenter) {
        if (selection_.route != Route::CatalogServices && selection_.route != Route::CatalogNode)
            json_.begin_list(0);
    }

    void add(CatalogRow row) {
        if (selection_.route == Route::CatalogServices) {
            const Instance& instance = row.instance->value;
            tags_by_service_[instance.service].insert_range(instance.tags);
        } else if (selection_.route == Route::CatalogNode) {
            node_rows_.push_back(std::move(row));
        } else {
            write_element(row);
        }
    }

    void finish() {
        if (selection_.route == Route::CatalogServices)
            write_names();
        else if (selection_.route == Route::CatalogNode)
            write_node_services(node_rows_);
        else
            json_.end_list();
    }

private:
    void write_element(const CatalogRow& row) {
        switch (selection_.route) {
            case Route::CatalogNodes:
                return write_node(*row.node);
            case Route::CatalogService:
                return write_flat(row);
            case Route::HealthService:
                return write_health(row);
            default:
                return row.instance ? write_instance_checks(row) : write_node_checks(*row.node);
        }
    }

    void write_names() {
        write_object(json_, [&] {
            for (const auto& [name, tags] : tags_by_service_)
                json_.text_list_field(name, std::vector(tags.begin(), tags.end()));
        });
    }

    // The first row is the node, and the others are its instances.
    void write_node_services(std::span<const CatalogRow> rows) {
        if (rows.empty())
            return json_.nil();
        write_object(json_, [&] {
            json_.key("Node");
            write_node(*rows.front().node);
            write_object(json_, "Services", [&] {
                for (const CatalogRow& row : rows.subspan(1))
                    write_instance(row.instance->value.id, *row.instance);
            });
        });
    }

    void write_flat(const CatalogRow& row) {
        write_object(json_, [&] {
            write_node_fields(row.node->value, "NodeMeta");
            json_.text_field("ServiceName", row.instance->value.service);
            write_instance_fields(json_, row.instance->value, "Service");
            write_indexes(row.instance->indexes);
        });
    }

    void write_health(const CatalogRow& row) {
        write_object(json_, [&] {
            json_.key("Node");
            write_node(*row.node);
            write_instance("Service", *row.instance);
            json_.key("Checks");
            json_.begin_list(0);
            // A filter can make a reserve pass, and clients combine its checks with its node's.
            write_node_checks(*row.node, row.instance->value.failure.empty());
            write_instance_checks(row);
            json_.end_list();
        });
    }

    void write_indexes(const Indexes& indexes) {
        json_.uint_field("CreateIndex", indexes.created);
        json_.uint_field("ModifyIndex", indexes.modified);
    }

    void write_node_fields(const Node& node, std::string_view meta_key) {
        json_.text_field("ID", node_uuid(node.name));
        json_.text_field("Node", node.name);
        json_.text_field("Address", node.address);
        json_.text_field("Datacenter", datacenter_);
        write_text_map(json_, "TaggedAddresses", {{"lan", node.address}, {"wan", node.address}});
        write_text_map(json_, meta_key, node.meta);
    }

    void write_node(const Indexed<Node>& node) {
        write_object(json_, [&] {
            write_node_fields(node.value, "Meta");
            write_indexes(node.indexes);
        });
    }

    void write_instance(std::string_view key, const Indexed<Instance>& instance) {
        write_object(json_, key, [&] {
            json_.text_field("Service", instance.value.service);
            write_instance_fields(json_, instance.value, "");
            write_indexes(instance.indexes);
        });
    }

    void write_node_checks(const Indexed<Node>& node, bool is_serving = false) {
        const Instance subject{.node = node.value.name};
        const Bytes failure = is_serving ? "" : node.value.failure;
        write_check({"serfHealth", "Serf Health Status", failure.empty(), failure}, subject,
                    node.indexes);
        if (node.value.drained)
            write_check(node_maintenance_check(), subject, node.indexes);
    }

    // The check has its instance's indexes. Traefik watches only the checks and the names, and
    // would otherwise miss a new port.
    void write_instance_checks(const CatalogRow& row) {
        const Instance& instance = row.instance->value;
        write_check(combined_check(instance), instance, row.instance->indexes);
        if (instance.in_maintenance)
            write_check(maintenance_check(instance), instance, row.instance->indexes);
    }

    void write_check(const HealthCheck& check, const Instance& subject, const Indexes& indexes) {
        if (selection_.route != Route::HealthState || selection_.name == "any" ||
            selection_.name == check.status()) {
            write_object(json_, [&] { write_check_fields(json_, check, subject, indexes); });
        }
    }

    JsonEncoder json_;
    const Selection& selection_;
    std::string_view datacenter_;
    std::map<Bytes, std::set<Bytes>> tags_by_service_;
    std::vector<CatalogRow> node_rows_;
};

}  // namespace

Distances distances_from(BytesView near, const api::CoordinatesReply& coordinates) {
    const BytesView name = near == "_agent" ? BytesView(coordinates.self) : near;
    const auto& all = coordinates.all;
    auto origin = std::ranges::find_if(all, [name](const auto& each) { return each.name == name; });
    if (origin == all.end()) {
        origin = std::ranges::find_if(all, [name](const auto& each) {
            return format::keyword(each.name) == format::keyword(name);
        });
    }
    Distances distances{{origin != all.end() ? origin->name : Bytes(name), Duration::min()}};
    if (origin != all.end())
        for (const cluster::NamedCoordinate& each : all)
            distances.emplace(each.name, cluster::distance(origin->coordinate, each.coordinate));
    return distances;
}

std::string render_catalog(const Catalog& catalog, const Selection& selection,
                           std::string_view datacenter, const Distances& distances) {
    std::string body;
    if (selection.route == Route::KeyValue)
        return body;
    RowWriter writer(body, selection, datacenter);
    std::vector<CatalogRow> rows;  // only those that must be sorted
    RowFinder(catalog, selection, [&](CatalogRow row) {
        distances.empty() ? writer.add(std::move(row)) : rows.push_back(std::move(row));
    }).find();
    const auto distance_to = [&distances](const CatalogRow& row) {
        const auto found = distances.find(row.node->value.name);
        return found == distances.end() ? Duration::max() : found->second;
    };
    std::ranges::stable_sort(
        rows, [&](const auto& a, const auto& b) { return distance_to(a) < distance_to(b); });
    for (CatalogRow& row : rows)
        writer.add(std::move(row));
    writer.finish();
    return body;
}

}  // namespace muster::consul
