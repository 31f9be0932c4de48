#include "agent/services/announcer.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "agent/cluster/tags/muster_tag.h"

namespace muster::services {
namespace {

Bytes counter_text(std::uint8_t counter) {
    return fmt::format("{:02x}", counter);
}

bool has_up(const std::vector<ServiceTag>& instances, const InstanceName& name) {
    return std::any_of(instances.begin(), instances.end(),
                       [&name](const ServiceTag& each) { return each.up && each.name == name; });
}

std::vector<ServiceTag> sorted_by_name(std::vector<ServiceTag> instances) {
    std::sort(instances.begin(), instances.end(),
              [](const ServiceTag& a, const ServiceTag& b) { return a.name < b.name; });
    return instances;
}

}  // namespace

cluster::Tags reserved_tags(const std::vector<ServiceTag>& instances) {
    cluster::Tags tags;
    for (ServiceTag instance : instances) {
        instance.up = false;
        tags.emplace(instance.name.tag_name(), instance.value());
    }
    if (!tags.empty())
        tags.emplace(cluster::service_counter_tag_name, counter_text(0));
    return tags;
}

Result<void> check_room(const cluster::Tags& tags, const std::vector<ServiceTag>& instances,
                        BytesView muster_tag) {
    cluster::Tags all = reserved_tags(instances);
    for (const auto& [key, value] : tags) {
        if (!all.emplace(key, value).second) {
            return Error{"the tag '" + key +
                         "' cannot be set by hand, because musterd uses it for a service of this "
                         "agent"};
        }
    }
    const Result<Bytes> longest = cluster::encode_local_meta(all, muster_tag, /*drained=*/false);
    if (longest)
        return {};
    return Error{longest.error().text +
                 (instances.empty() ? "" : " (this includes the tags of this agent's services)")};
}

Announcer::Announcer(std::vector<ServiceTag> instances, std::uint8_t counter,
                     std::optional<std::uint8_t> saved_counter)
    : wanted_(sorted_by_name(std::move(instances))),
      announced_(wanted_),
      counter_(saved_counter.value_or(counter)),
      has_counter_(saved_counter || !wanted_.empty()) {}

void Announcer::set(std::vector<ServiceTag> instances) {
    wanted_ = sorted_by_name(std::move(instances));
    plan();
}

TimePoint Announcer::next_deadline(TimePoint quiet_until) const {
    return is_urgent_ ? due_ : std::max(due_, quiet_until);
}

void Announcer::announce(TimePoint now) {
    if (wanted_ == announced_)
        return;
    announced_ = wanted_;
    has_counter_ = true;
    ++counter_;
    ++announcements_;
    earliest_ = now + announcement_gap;
    plan();
}

cluster::Tags Announcer::tags() const {
    cluster::Tags all;
    for (const ServiceTag& instance : announced_)
        all.emplace(instance.name.tag_name(), instance.value());
    if (has_counter_)
        all.emplace(cluster::service_counter_tag_name, counter_text(counter_));
    return all;
}

bool Announcer::is_up(const InstanceName& name) const {
    return has_up(announced_, name);
}

std::optional<std::uint8_t> Announcer::counter() const {
    return has_counter_ ? std::optional(counter_) : std::nullopt;
}

// Computes due_ and is_urgent_, so that next_deadline() is cheap.
void Announcer::plan() {
    is_urgent_ = std::any_of(announced_.begin(), announced_.end(), [this](const ServiceTag& each) {
        return each.up && !has_up(wanted_, each.name);
    });
    due_ = wanted_ != announced_ ? earliest_ : never;
}

}  // namespace muster::services
