#include "agent/services/announcer.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace muster::services {
namespace {

Bytes counter_text(std::uint8_t counter) {
    return fmt::format("{:02x}", counter);
}

}  // namespace

Announcer::Announcer(Roster instances, std::uint8_t counter,
                     std::optional<std::uint8_t> saved_counter)
    : wanted_(std::move(instances)),
      announced_(wanted_),
      counter_(saved_counter.value_or(counter)),
      has_counter_(saved_counter || !wanted_.offers().empty()) {}

void Announcer::set(Roster instances) {
    wanted_ = std::move(instances);
    plan();
}

TimePoint Announcer::next_deadline(TimePoint quiet_until) const {
    return is_urgent_ ? due_ : std::max(due_, quiet_until);
}

void Announcer::announce(TimePoint now) {
    if (due_ == never)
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
    for (const ServiceTag& instance : announced_.tagged())
        all.emplace(instance.name.tag_name(), instance.value());
    if (has_counter_)
        all.emplace(cluster::service_counter_tag_name, counter_text(counter_));
    return all;
}

bool Announcer::is_up(const InstanceName& name) const {
    return announced_.is_up(name);
}

std::optional<std::uint8_t> Announcer::counter() const {
    return has_counter_ ? std::optional(counter_) : std::nullopt;
}

// Computes due_ and is_urgent_, so that next_deadline() is cheap.
void Announcer::plan() {
    const std::vector<Offer>& offers = announced_.offers();
    is_urgent_ = std::any_of(offers.begin(), offers.end(), [this](const Offer& each) {
        return each.tag.up && !wanted_.is_up(each.tag.name);
    });
    const bool has_changed =
        wanted_.offers() != offers || wanted_.section() != announced_.section();
    due_ = has_changed ? earliest_ : never;
}

}  // namespace muster::services
