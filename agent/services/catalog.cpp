#include "agent/services/catalog.h"

#include <algorithm>
#include <map>
#include <utility>

#include "agent/services/published.h"
#include "swim/base/hash.h"

namespace muster::services {

// The service tags are kept in the form of a section, which is compact and can be searched.
struct Catalog::ParsedTags {
    explicit ParsedTags(const Host& host) : hash(xxh3_64(host.tags)) {
        SplitTags split = split_tags(host);
        std::vector<SectionEntry> entries;
        for (std::size_t i = 0; i < std::min(split.services.size(), max_instances); ++i) {
            entries.push_back(SectionEntry::of(split.services[i], static_cast<Slot>(i)));
            up[i] = split.services[i].up;
        }
        services = Section::parse(std::make_shared<const Bytes>(encode_section(0, entries)))
                       .value_or(Section());
        others = std::move(split.others);
        drained = split.drained;
    }

    std::uint64_t hash;
    Section services;
    SlotBits up;
    std::shared_ptr<const cluster::Tags> others;
    bool drained = false;
};

struct Catalog::Found {
    std::pair<BytesView, BytesView> name;
    Ref ref;
    bool is_reserve = false;
};

Catalog::Catalog(std::span<const Host> hosts, const Catalog* previous) {
    std::vector<const Host*> sorted;
    for (const Host& host : hosts)
        if (may_have_instances(host))
            sorted.push_back(&host);
    std::sort(sorted.begin(), sorted.end(),
              [](const Host* a, const Host* b) { return a->name < b->name; });
    members_.reserve(sorted.size());
    for (const Host* host : sorted) {
        Member added{Bytes(host->name), *host,
                     previous != nullptr ? previous->parsed_tags(*host) : nullptr};
        if (!added.parsed)
            added.parsed = std::make_shared<const ParsedTags>(*host);
        added.host.name = added.host.tags = {};
        if (host->published && (host->status == cluster::Status::Alive || host->held_out)) {
            lacks_sections_ = lacks_sections_ || !host->published->section.body();
            if (host->published->hides_extras)
                incomplete_.push_back(added.name);
        }
        members_.push_back(std::move(added));
    }
}

// Returns null unless this catalog has the member with the same tags.
std::shared_ptr<const Catalog::ParsedTags> Catalog::parsed_tags(const Host& host) const {
    const auto found =
        std::partition_point(members_.begin(), members_.end(),
                             [&host](const Member& each) { return each.name < host.name; });
    const bool is_same = found != members_.end() && found->name == host.name &&
                         found->parsed->hash == xxh3_64(host.tags);
    return is_same ? found->parsed : nullptr;
}

// Appends one member's instances with a tag, or its extra ones.
void Catalog::collect(std::uint32_t index, BytesView service, bool extra,
                      std::vector<Found>& out) const {
    const Host& host = members_[index].host;
    const ParsedTags& parsed = *members_[index].parsed;
    const Section& section = extra ? host.published->section : parsed.services;
    const SlotBits& up = extra ? host.published->up : parsed.up;
    for (auto [i, end] = section.range(service); i < end; ++i) {
        const SectionEntry each = section.at(i);
        if (!each.slot ||
            !is_reachable(each.address.is_unspecified() ? host.endpoint : each.address)) {
            continue;
        }
        const Health own = own_health(parsed.drained, up[*each.slot], each.weight);
        out.push_back(
            {{each.service, each.id},
             {index, static_cast<std::uint8_t>(i), extra, each.weight, health_on(host, own)},
             host.held_out && own == Health::Healthy});
    }
}

std::vector<Catalog::Ref> Catalog::refs(BytesView service, Scope scope) const {
    struct Group {
        std::vector<Ref> refs;
        std::vector<std::size_t> reserves;
    };
    std::map<BytesView, Group> groups;
    std::vector<Found> found;
    for (std::uint32_t index = 0; index < members_.size(); ++index) {
        found.clear();
        collect(index, service, /*extra=*/false, found);
        const auto tagged = std::ssize(found);
        if (scope == Scope::All && members_[index].host.published)
            collect(index, service, /*extra=*/true, found);
        // A stale section may still have a slot for an instance that has a tag. The tag wins.
        std::inplace_merge(found.begin(), found.begin() + tagged, found.end(),
                           [](const Found& a, const Found& b) { return a.name < b.name; });
        found.erase(std::unique(found.begin(), found.end(),
                                [](const Found& a, const Found& b) { return a.name == b.name; }),
                    found.end());
        for (const Found& each : found) {
            Group& group = groups[each.name.first];
            if (each.is_reserve)
                group.reserves.push_back(group.refs.size());
            group.refs.push_back(each.ref);
        }
    }
    std::vector<Ref> sorted;
    for (auto& [name, group] : groups) {
        if (std::none_of(group.refs.begin(), group.refs.end(),
                         [](Ref ref) { return ref.healthy(); })) {
            for (const std::size_t reserve : group.reserves)
                group.refs[reserve].health = Health::Healthy;
        }
        sorted.insert(sorted.end(), group.refs.begin(), group.refs.end());
    }
    return sorted;
}

std::vector<Instance> Catalog::find(BytesView service) const {
    std::vector<Instance> instances;
    for (const Ref ref : refs(service))
        instances.push_back(instance(ref));
    return instances;
}

SectionEntry Catalog::entry(Ref ref) const {
    const Member& owner = members_[ref.member];
    return (ref.extra ? owner.host.published->section : owner.parsed->services).at(ref.entry);
}

BytesView Catalog::id(Ref ref) const {
    return entry(ref).id;
}

// Returns the encoded description, or nullopt if it has not arrived.
std::optional<BytesView> Catalog::description(Ref ref) const {
    const Published* published = members_[ref.member].host.published.get();
    const SectionEntry own = entry(ref);
    if (ref.extra || published == nullptr)
        return own.description;
    if (const std::optional<std::size_t> index = published->section.find(own.service, own.id))
        return published->section.at(*index).description;
    return published->is_bare(own.service, own.id) ? std::optional(BytesView()) : std::nullopt;
}

Instance Catalog::instance(Ref ref) const {
    const Member& owner = members_[ref.member];
    const ServiceTag tag = entry(ref).tag(ref.healthy());
    const std::optional<BytesView> encoded = description(ref);
    return {.name = tag.name,
            .member = owner.name,
            .endpoint = tag.endpoint(owner.host.endpoint),
            .weight = ref.weight,
            .health = ref.health,
            .suspect = owner.host.suspect,
            .tags = owner.parsed->others,
            .extra = ref.extra,
            .description = encoded ? decode_description(*encoded) : std::nullopt};
}

Catalog::Match Catalog::match(Ref ref, const Filter& filter) const {
    if (!has_tags(*members_[ref.member].parsed->others, filter.tags))
        return Match::No;
    if (!filter.needs_descriptions())
        return Match::Yes;
    const std::optional<BytesView> encoded = description(ref);
    if (!encoded)
        return Match::Undescribed;
    return description_matches(*encoded, filter.instance_tags, filter.meta) ? Match::Yes
                                                                            : Match::No;
}

}  // namespace muster::services
