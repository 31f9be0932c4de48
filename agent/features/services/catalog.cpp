#include "agent/features/services/catalog.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "agent/features/services/marks.h"
#include "agent/features/services/published.h"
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
        counter = std::move(split.counter);
    }

    std::uint64_t hash;
    Section services;
    SlotBits up;
    std::shared_ptr<const cluster::Tags> others;
    bool drained = false;
    Bytes counter;
};

struct Catalog::Found {
    std::pair<BytesView, BytesView> name;
    Ref ref;
    Endpoint endpoint;
    bool is_offered = false;  // it would be healthy on a live member
};

Catalog::Catalog(std::span<const Host> hosts, const Catalog* previous, TierInputs inputs)
    : tests_(std::move(inputs.tests)) {
    std::vector<const Host*> sorted;
    for (const Host& host : hosts)
        if (may_have_instances(host))
            sorted.push_back(&host);
    std::ranges::sort(sorted, {}, &Host::name);
    members_.reserve(sorted.size());
    for (const Host* host : sorted) {
        Member added{Bytes(host->name), *host,
                     previous != nullptr ? previous->parsed_tags(*host) : nullptr};
        if (!added.parsed)
            added.parsed = std::make_shared<const ParsedTags>(*host);
        added.host.name = added.host.tags = {};
        added.is_preferred = has_tags(*added.parsed->others, inputs.preferred);
        members_.push_back(std::move(added));
        if (host->published && is_live(static_cast<std::uint32_t>(members_.size() - 1))) {
            lacks_sections_ = lacks_sections_ || !host->published->section.body();
            if (host->published->hides_extras)
                incomplete_.emplace_back(host->name);
        }
    }
}

std::optional<std::uint32_t> Catalog::index_of(BytesView member) const {
    const auto found = std::ranges::partition_point(
        members_, [member](const Member& each) { return each.name < member; });
    if (found == members_.end() || found->name != member)
        return std::nullopt;
    return static_cast<std::uint32_t>(found - members_.begin());
}

// Returns null unless this catalog has the member with the same tags.
std::shared_ptr<const Catalog::ParsedTags> Catalog::parsed_tags(const Host& host) const {
    const std::optional<std::uint32_t> index = index_of(host.name);
    const bool is_same = index && members_[*index].parsed->hash == xxh3_64(host.tags);
    return is_same ? members_[*index].parsed : nullptr;
}

bool Catalog::is_live(std::uint32_t index) const {
    const Host& host = members_[index].host;
    if (!host.doubted)
        return host.status == cluster::Status::Alive || host.held_out;
    std::vector<Found> found;
    collect(index, {}, /*extra=*/false, found);
    return std::ranges::any_of(found, [](const Found& each) { return each.ref.healthy(); });
}

// Sets the health and the tier of an instance. `own` is its health on a live member.
void Catalog::judge(const Member& member, Health own, const Endpoint& endpoint, Ref& ref) const {
    const Host& host = member.host;
    ref.health = host.departing ? Health::Leaving : health_on(host, own);
    bool may_work = own == Health::Healthy && (host.held_out || host.departing || host.doubted);
    if (const auto test = tests_.find(endpoint); may_work && host.doubted && test != tests_.end()) {
        may_work = test->second == TestResult::Connected;
        ref.health = may_work ? Health::Healthy : Health::Failed;
    }
    if (ref.healthy())
        ref.tier = member.is_preferred ? Tier::Preferred : Tier::Backup;
    else
        ref.tier = may_work ? Tier::Reserve : Tier::Unusable;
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
        const Endpoint& address = each.address.is_unspecified() ? host.endpoint : each.address;
        if (!each.slot || !is_reachable(address))
            continue;
        const bool is_damped = !up[*each.slot] && has_mark(parsed.counter, Mark::Damped,
                                                           {Bytes(each.service), Bytes(each.id)});
        const Health own = own_health(parsed.drained, up[*each.slot] || is_damped, each.weight);
        Found found{.name = {each.service, each.id},
                    .ref = {.member = index,
                            .entry = static_cast<std::uint8_t>(i),
                            .extra = extra,
                            .weight = each.weight},
                    .endpoint = address.plain().with_port(each.port),
                    .is_offered = own == Health::Healthy};
        judge(members_[index], own, found.endpoint, found.ref);
        if (is_damped && found.ref.healthy()) {
            found.ref.health = Health::Down;
            found.ref.tier = Tier::Reserve;
        }
        if (const auto test = tests_.find(found.endpoint);
            host.unconfirmed && found.ref.healthy() && test != tests_.end() &&
            test->second == TestResult::Unreachable) {
            found.ref.health = Health::Unreachable;
            found.ref.tier = Tier::Reserve;
        }
        out.push_back(found);
    }
}

// Replaces `out` with one member's instances, sorted by name.
void Catalog::collect_all(std::uint32_t index, BytesView service, Scope scope,
                          std::vector<Found>& out) const {
    out.clear();
    collect(index, service, /*extra=*/false, out);
    const auto tagged = std::ssize(out);
    if (scope == Scope::All && members_[index].host.published)
        collect(index, service, /*extra=*/true, out);
    // A stale section may still have a slot for an instance that has a tag. The tag wins.
    std::ranges::inplace_merge(out, out.begin() + tagged, {}, &Found::name);
    out.erase(std::ranges::unique(out, {}, &Found::name).begin(), out.end());
}

std::vector<Catalog::Ref> Catalog::candidates(BytesView service, Scope scope) const {
    std::map<BytesView, std::vector<Ref>> by_service;
    std::vector<Found> found;
    for (std::uint32_t index = 0; index < members_.size(); ++index) {
        collect_all(index, service, scope, found);
        for (const Found& each : found)
            by_service[each.name.first].push_back(each.ref);
    }
    std::vector<Ref> sorted;
    std::uint32_t number = 0;
    for (const auto& [name, group] : by_service) {
        for (const Ref ref : group)
            sorted.emplace_back(ref).service = number;
        ++number;
    }
    return sorted;
}

void Catalog::apply_tiers(std::vector<Ref>& refs) const {
    for_each_with_best_tier(
        refs, [](Ref ref) { return ref.service; }, [](Ref ref) { return ref.tier; },
        [](Ref& ref, Tier best) {
            ref.health = is_healthy(ref.tier, best) ? Health::Healthy : ref.health;
            ref.backup = is_backup(ref.tier, best);
        });
    std::vector<Ref> listed;
    std::ranges::copy_if(refs, std::back_inserter(listed), [&](Ref ref) {
        return ref.healthy() || !has_left(ref) ||
               (ref.tier == Tier::Reserve && has_unique_tag(ref, refs));
    });
    refs = std::move(listed);
}

bool Catalog::has_unique_tag(Ref ref, std::span<const Ref> all) const {
    const auto peers =
        std::ranges::equal_range(all, ref, [](Ref a, Ref b) { return a.service < b.service; });
    const Description own = instance(ref).description.value_or(Description());
    return std::ranges::any_of(own.tags, [&](const Bytes& tag) {
        const Filter filter{.instance_tags = {tag}};
        return std::ranges::none_of(peers, [&](Ref other) {
            return other.healthy() && match(other, filter) == Match::Yes;
        });
    });
}

std::vector<Catalog::Ref> Catalog::refs(BytesView service) const {
    std::vector<Ref> all = candidates(service);
    apply_tiers(all);
    return all;
}

std::map<BytesView, TestTargets> Catalog::test_targets() const {
    std::map<BytesView, TestTargets> endpoints;
    std::vector<Found> found;
    for (std::uint32_t index = 0; index < members_.size(); ++index) {
        const Host& host = members_[index].host;
        if (!host.doubted && !host.unconfirmed)
            continue;
        const Bytes failed =
            host.status == cluster::Status::Failed ? members_[index].name : Bytes();
        collect_all(index, {}, Scope::All, found);
        for (const Found& each : found)
            if (each.is_offered)
                endpoints[each.name.first].emplace(each.endpoint, failed);
    }
    return endpoints;
}

// Returns the service and the fingerprint of each of the member's candidates.
std::set<std::pair<BytesView, std::uint64_t>> Catalog::fingerprints_of(BytesView member) const {
    std::vector<Found> found;
    if (const std::optional<std::uint32_t> index = index_of(member))
        collect_all(*index, {}, Scope::All, found);
    std::set<std::pair<BytesView, std::uint64_t>> fingerprints;
    for (const Found& each : found)
        fingerprints.emplace(each.name.first, fingerprint(each.ref));
    return fingerprints;
}

std::set<Bytes> Catalog::services_of(BytesView member) const {
    std::set<Bytes> services;
    for (const auto& each : fingerprints_of(member))
        services.emplace(each.first);
    return services;
}

std::set<Bytes> Catalog::changed_services(const Catalog& before) const {
    const auto inputs_of = [](const Member& member) {
        const Host& host = member.host;
        return std::tie(member.parsed, member.is_preferred, host.endpoint, host.status,
                        host.held_out, host.published, host.doubted, host.departing,
                        host.unconfirmed);
    };
    const bool has_same_tests = tests_ == before.tests_;
    std::set<Bytes> changed;
    const auto compare = [&](BytesView member) {
        const auto then = before.fingerprints_of(member);
        const auto now = fingerprints_of(member);
        std::vector<std::pair<BytesView, std::uint64_t>> different;
        std::ranges::set_symmetric_difference(then, now, std::back_inserter(different));
        for (const auto& each : different)
            changed.emplace(each.first);
    };
    for (const Member& member : members_) {
        const std::optional<std::uint32_t> old = before.index_of(member.name);
        if (!old || inputs_of(before.members_[*old]) != inputs_of(member) ||
            ((member.host.doubted || member.host.unconfirmed) && !has_same_tests)) {
            compare(member.name);
        }
    }
    for (const Member& member : before.members_)
        if (!index_of(member.name))
            compare(member.name);
    return changed;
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

bool Catalog::is_drained(Ref ref) const {
    if (ref.tier != Tier::Unusable)
        return false;
    const SectionEntry own = entry(ref);
    return has_mark(members_[ref.member].parsed->counter, Mark::Drained,
                    {Bytes(own.service), Bytes(own.id)});
}

Endpoint Catalog::endpoint(Ref ref) const {
    return endpoint(ref, entry(ref));
}

Endpoint Catalog::endpoint(Ref ref, const SectionEntry& own) const {
    const Endpoint& member = members_[ref.member].host.endpoint;
    return (own.address.is_unspecified() ? member : own.address).plain().with_port(own.port);
}

std::uint64_t Catalog::fingerprint(Ref ref) const {
    const SectionEntry own = entry(ref);
    const Endpoint where = endpoint(ref, own);
    const std::optional<BytesView> encoded = description(ref, own);
    Bytes text(own.id);
    text += {'/',
             static_cast<char>(where.port() >> 8U),
             static_cast<char>(where.port()),
             static_cast<char>(ref.weight),
             static_cast<char>(ref.health),
             static_cast<char>(ref.tier),
             static_cast<char>(ref.backup),
             static_cast<char>(is_drained(ref)),
             static_cast<char>(members_[ref.member].host.status),
             static_cast<char>(encoded.has_value())};
    return xxh3_64(text.append(where.ip()).append(encoded.value_or(BytesView())));
}

std::optional<BytesView> Catalog::description(Ref ref) const {
    return description(ref, entry(ref));
}

std::optional<BytesView> Catalog::description(Ref ref, const SectionEntry& own) const {
    const Published* published = members_[ref.member].host.published.get();
    if (ref.extra || published == nullptr)
        return own.description;
    if (const std::optional<std::size_t> index = published->section.find(own.service, own.id))
        return published->section.at(*index).description;
    return published->is_bare(own.service, own.id) ? std::optional(BytesView()) : std::nullopt;
}

Instance Catalog::instance(Ref ref) const {
    const Member& owner = members_[ref.member];
    const SectionEntry own = entry(ref);
    const ServiceTag tag = own.tag(ref.healthy());
    const std::optional<BytesView> encoded = description(ref, own);
    return {.name = tag.name,
            .member = owner.name,
            .endpoint = tag.endpoint(owner.host.endpoint),
            .weight = ref.weight,
            .health = ref.health,
            .suspect = owner.host.suspect,
            .tags = owner.parsed->others,
            .extra = ref.extra,
            .description = encoded ? decode_description(*encoded) : std::nullopt,
            .tier = ref.tier,
            .backup = ref.backup};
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
