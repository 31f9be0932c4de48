#include "agent/frontends/http/services.h"

#include <algorithm>
#include <functional>

#include "agent/platform/format/encoder.h"
#include "agent/platform/format/escape.h"
#include "swim/base/ascii.h"

namespace muster::http {

namespace {

// Returns the value of the member's tag, or an empty string if it has none.
BytesView tag_value(const api::InstanceInfo& instance, BytesView key) {
    if (!instance.tags)
        return {};
    const auto found = instance.tags->find(key);
    return found != instance.tags->end() ? BytesView(found->second) : BytesView();
}

// Prometheus rejects the whole response if one label's name has any other character.
std::string to_label_name(BytesView key) {
    std::string name(key);
    std::ranges::replace_if(name, std::not_fn(ascii::is_alphanumeric), '_');
    return name;
}

void add_labels(const std::string& prefix, const format::TextMap& values, format::TextMap& labels) {
    for (const auto& [key, value] : values) {
        // If several keys map to one label, the one that needs no change wins.
        const std::string name = to_label_name(key);
        if (name == key || !labels.contains(prefix + name))
            labels[prefix + name] = value;
    }
}

// Returns the labels without their common prefix.
format::TextMap target_labels(const api::InstanceInfo& instance) {
    format::TextMap labels{{"service", instance.service},
                           {"id", instance.id},
                           {"member", instance.member},
                           {"healthy", instance.healthy ? "true" : "false"}};
    add_labels("tag_", instance.tags.value_or(format::TextMap{}), labels);
    add_labels("meta_", instance.meta, labels);
    // With a comma at both ends, the pattern `.*,TAG,.*` finds a tag in any position.
    for (const Bytes& tag : instance.instance_tags)
        labels.try_emplace("instance_tags", ",").first->second += tag + ",";
    return labels;
}

}  // namespace

Result<api::ServicesReply> filter_services(const api::ServicesReply& all,
                                           const ServicesQuery& query) {
    Result<api::ServicesReply> reply =
        api::select_instances(all, {.name = query.name,
                                    .tags = {query.tags.begin(), query.tags.end()},
                                    .instance_tags = query.instance_tags,
                                    .meta = query.meta,
                                    .described = query.described});
    if (!reply)
        return reply;
    // A query can also ask for unhealthy instances, and repeat a tag's key.
    std::erase_if(reply->instances, [&query](const api::InstanceInfo& instance) {
        return query.healthy.value_or(instance.healthy) != instance.healthy ||
               std::ranges::any_of(query.tags, [&](const auto& tag) {
                   return tag_value(instance, tag.first) != tag.second;
               });
    });
    return reply;
}

std::string target_groups(const api::ServicesReply& reply) {
    std::string text;
    format::JsonEncoder json(text);
    json.begin_list(0);
    for (const api::InstanceInfo& instance : reply.instances) {
        if (!instance.has_endpoint())
            continue;
        const std::string target = instance.endpoint().to_string();
        const format::TextMap labels = target_labels(instance);
        json.begin_map(2);
        json.text_list_field("targets", {&target, 1});
        json.key("labels");
        json.begin_map(labels.size());
        for (const auto& [name, value] : labels) {
            // For invalid UTF-8 the encoder would add a second label in base64.
            std::string utf8;
            format::append_utf8(value, utf8);
            json.text_field("__meta_muster_" + name, utf8);
        }
        json.end_map();
        json.end_map();
    }
    json.end_list();
    return text += '\n';
}

}  // namespace muster::http
