#include "agent/features/services/announcer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "agent/features/services/marks.h"

namespace muster::services {
namespace {

// The marks are sorted, so that a restart changes no tag.
Bytes counter_text(std::uint8_t counter, std::vector<Bytes> marks) {
    std::ranges::sort(marks);
    Bytes text = fmt::format("{:02x}", counter);
    for (const Bytes& mark : marks)
        text += mark;
    return text;
}

}  // namespace

Announcer::Announcer(Roster instances, std::uint8_t counter,
                     std::optional<std::uint8_t> saved_counter)
    : wanted_(std::move(instances)),
      announced_(wanted_),
      counter_(saved_counter.value_or(counter)),
      has_counter_(saved_counter || !wanted_.offers().empty()) {
    update_marks();
}

void Announcer::set(Roster instances) {
    wanted_ = std::move(instances);
    set_interim(std::nullopt);
}

void Announcer::set_interim(std::optional<Roster> instances) {
    interim_ = std::move(instances);
    plan();
}

TimePoint Announcer::next_deadline(TimePoint quiet_until) const {
    return is_urgent_ ? due_ : std::max(due_, quiet_until);
}

void Announcer::announce(TimePoint now) {
    if (due_ == never)
        return;
    announced_ = next();
    update_marks();
    has_counter_ = true;
    ++counter_;
    ++announcements_;
    limit_.take(now);
    plan();
}

cluster::Tags Announcer::tags(std::size_t mark_limit) const {
    cluster::Tags all;
    for (const ServiceTag& instance : announced_.tagged())
        all.emplace(instance.name.tag_name(), instance.value());
    std::vector<Bytes> marks = marks_;
    marks.resize(std::min(mark_limit, marks.size()));
    if (has_counter_)
        all.emplace(cluster::service_counter_tag_name, counter_text(counter_, std::move(marks)));
    return all;
}

bool Announcer::is_up(const InstanceName& name) const {
    return announced_.is_up(name) && (!interim_ || wanted_.is_up(name));
}

std::optional<std::uint8_t> Announcer::counter() const {
    return has_counter_ ? std::optional(counter_) : std::nullopt;
}

// Other members need a mark mostly when its instance goes down, so older marks give up their room.
void Announcer::update_marks() {
    std::vector<Bytes> marks;
    for (const Offer& offer : announced_.offers()) {
        if (offer.drained || offer.damped) {
            marks.push_back(
                encode_mark(offer.drained ? Mark::Drained : Mark::Damped, offer.tag.name));
        }
    }
    const auto age = [this](const Bytes& mark) {
        const auto found = std::ranges::find(marks_, mark);
        return found == marks_.end() ? -1 : found - marks_.begin();
    };
    std::ranges::stable_sort(marks,
                             [&age](const Bytes& a, const Bytes& b) { return age(a) < age(b); });
    marks_ = std::move(marks);
}

// Computes due_ and is_urgent_, so that next_deadline() is cheap.
void Announcer::plan() {
    const std::vector<Offer>& offers = announced_.offers();
    is_urgent_ = std::ranges::any_of(
        offers, [this](const Offer& each) { return each.tag.up && !next().is_up(each.tag.name); });
    const bool has_changed = next().offers() != offers || next().section() != announced_.section();
    due_ = has_changed ? limit_.next_token() : never;
}

}  // namespace muster::services
