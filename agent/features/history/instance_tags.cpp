#include "agent/features/history/instance_tags.h"

#include <algorithm>
#include <utility>

#include "agent/features/services/published.h"
#include "swim/base/hash.h"

namespace muster::history {

namespace {

std::uint64_t hash_of(const cluster::InstanceName& name) {
    return xxh3_64(name.to_string());
}

std::vector<Bytes> instance_tags_in(const services::Section& section,
                                    const cluster::InstanceName& name) {
    const std::optional<std::size_t> index = section.find(name.service, name.id);
    const std::optional<services::Description> description =
        index ? services::decode_description(section.at(*index).description) : std::nullopt;
    return description ? description->tags : std::vector<Bytes>();
}

// Returns a text such as "+primary -replica". It omits the tags that do not fit.
std::string tag_change_text(const std::vector<Bytes>& before, const std::vector<Bytes>& after) {
    constexpr std::size_t max_size = 200;
    std::string text;
    bool is_cut = false;
    const auto add = [&](char sign, const std::vector<Bytes>& tags,
                         const std::vector<Bytes>& others) {
        for (const Bytes& tag : tags) {
            const bool fits = text.size() + tag.size() < max_size;
            if (!std::ranges::contains(others, tag) && fits)
                text.append(1, ' ').append(1, sign).append(tag);
            is_cut = is_cut || (!fits && !std::ranges::contains(others, tag));
        }
    };
    add('+', after, before);
    add('-', before, after);
    return text.append(is_cut ? " ..." : "").erase(0, 1);
}

}  // namespace

std::vector<Change> InstanceTagTracker::update(const services::Host& host) {
    Seen now{{}, host.published != nullptr ? host.published->section : services::Section()};
    const std::vector<services::Instance> instances = services::instances_of(host);
    now.instances.reserve(instances.size());
    for (const services::Instance& instance : instances)
        now.instances.push_back(hash_of(instance.name));
    std::ranges::sort(now.instances);
    const auto before = seen_.extract(Bytes(host.name));
    std::vector<Change> changes;
    for (const services::Instance& instance : instances) {
        if (!before || before.mapped().section.body() == now.section.body())
            break;
        const Seen& old = before.mapped();
        const cluster::InstanceName& name = instance.name;
        if (!std::ranges::binary_search(old.instances, hash_of(name)))
            continue;
        std::string text = tag_change_text(instance_tags_in(old.section, name),
                                           instance_tags_in(now.section, name));
        if (text.empty())
            continue;
        Change& change = changes.emplace_back();
        change.kind = Kind::ServiceTags;
        change.subject = host.name;
        change.payload = name.to_string();
        change.cause = std::move(text);
    }
    if (!now.instances.empty())
        seen_.emplace(host.name, std::move(now));
    return changes;
}

}  // namespace muster::history
