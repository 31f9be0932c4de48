#include "agent/features/services/published.h"

#include <algorithm>

namespace muster::services {
namespace {

// Returns the slots of `section` whose instances are up in `before`, at the same endpoint.
SlotBits slots_that_were_up(const Published& before, const Section& section) {
    SlotBits up;
    for (std::size_t i = 0; i < section.size(); ++i) {
        const SectionEntry entry = section.at(i);
        const std::optional<std::size_t> found = before.section.find(entry.service, entry.id);
        if (!entry.slot || !found)
            continue;
        const SectionEntry old = before.section.at(*found);
        up[*entry.slot] = old.slot && before.up[*old.slot] && old.port == entry.port &&
                          old.address == entry.address;
    }
    return up;
}

}  // namespace

Published Published::updated(const data::Document& document) const {
    const data::Body& body = document.services.body;
    Published next{.section =
                       body == section.body() ? section : Section::parse(body).value_or(Section())};
    const HealthBits health = decode_health(document.health);
    const bool is_same_layout = health.layout == next.section.layout();
    next.up = health.up &
              (is_same_layout ? next.section.slots() : slots_that_were_up(*this, next.section));
    next.is_current = next.section.body() && document.services.state == data::State::Current;
    next.hides_extras =
        !next.is_current && (is_same_layout ? next.up != health.up : health.up.any());
    if (!next.is_current)
        next.bare = bare;
    return next;
}

bool Published::is_bare(BytesView service, BytesView id) const {
    return is_current || std::ranges::any_of(bare, [&](const auto& name) {
               return name.service == service && name.id == id;
           });
}

std::vector<cluster::ServiceTag> Published::extras() const {
    std::vector<cluster::ServiceTag> all;
    for (std::size_t i = 0; i < section.size(); ++i)
        if (const SectionEntry entry = section.at(i); entry.slot)
            all.push_back(entry.tag(up[*entry.slot]));
    return all;
}

}  // namespace muster::services
