#include "agent/features/services/roster.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/features/data/publisher.h"
#include "swim/base/hash.h"
#include "swim/wire/msgpack.h"

namespace muster::services {
namespace {

// An instance that may be extra takes a tag only if this many bytes remain for the operator. A
// service's second tag also leaves room for the first tags of later services.
constexpr std::size_t spare_after_first_tag = 48;
constexpr std::size_t spare_after_second_tag = 96;
constexpr std::size_t max_departed = 32;

// Adds up the encoded size of a member's tags, which may exceed the limit.
class TagSpace {
public:
    TagSpace(const Room& room, std::size_t health_size) {
        for (const auto& [key, value] : room.tags)
            add(key.size(), value.size());
        add(cluster::muster_tag_name.size(),
            cluster::muster_tag_value(room.muster_tag, /*drained=*/true).size());
        add(cluster::service_counter_tag_name.size(), 2);
        add(data::tag_name.size(), data::tag_base_size + health_size);
    }

    void add(ServiceTag tag) {
        tag.up = false;
        add(tag.name.tag_name().size(), tag.value().size());
    }
    // Adds the tag and returns true if `spare` bytes then remain.
    bool try_add(const ServiceTag& tag, std::size_t spare) {
        TagSpace next = *this;
        next.add(tag);
        if (next.size() + spare > cluster::max_tags_size)
            return false;
        *this = next;
        return true;
    }
    std::size_t size() const {
        Bytes head;
        swim::write_map(count_, head);
        return 1 + head.size() + bytes_;
    }

private:
    void add(std::size_t key_size, std::size_t value_size) {
        Bytes heads;
        swim::write_string_head(key_size, heads);
        swim::write_string_head(value_size, heads);
        bytes_ += heads.size() + key_size + value_size;
        ++count_;
    }

    std::size_t count_ = 0;
    std::size_t bytes_ = 0;
};

Error reserved_name_error(const Bytes& key) {
    return {"the tag '" + key +
            "' cannot be set by hand, because musterd uses it for a service of this agent"};
}

bool append_if_room(const Room& room, const ServiceTag& tag, std::vector<ServiceTag>& taken) {
    taken.push_back(tag);
    if (check_room(room.tags, taken, room.muster_tag))
        return true;
    taken.pop_back();
    return false;
}

// Adds as many tags of `is_candidate` offers to `is_tagged` as fit without the health bits.
template <class Predicate>
void fill_room(const std::vector<Offer>& offers, const Room& room, const Predicate& is_candidate,
               std::vector<bool>& is_tagged) {
    std::vector<ServiceTag> taken;
    for (std::size_t i = 0; i < offers.size(); ++i)
        if (is_tagged[i])
            taken.push_back(offers[i].tag);
    for (std::size_t i = 0; i < offers.size(); ++i)
        if (!is_tagged[i] && is_candidate(offers[i]))
            is_tagged[i] = append_if_room(room, offers[i].tag, taken);
}

bool has_room_for_bits(const Room& room, const TagSpace& space) {
    return space.size() <= cluster::max_tags_size && !room.tags.contains(data::tag_name);
}

std::set<Bytes> services_of(const std::vector<ServiceTag>& tags,
                            const std::vector<InstanceName>& names = {}) {
    std::set<Bytes> services;
    for (const ServiceTag& tag : tags)
        services.insert(tag.name.service);
    for (const InstanceName& name : names)
        services.insert(name.service);
    return services;
}

const char* advice_on_room(const Room& room) {
    return room.extra_instances
               ? "; instances keep their tags until you run `muster leave` and start the agent "
                 "again"
               : "; `extra_instances = true` allows more instances, "
                 "and frees their room after `muster leave` and a start";
}

}  // namespace

cluster::Tags reserved_tags(const std::vector<ServiceTag>& instances) {
    cluster::Tags tags;
    for (ServiceTag instance : instances) {
        instance.up = false;
        tags.emplace(instance.name.tag_name(), instance.value());
    }
    if (!tags.empty())
        tags.emplace(cluster::service_counter_tag_name, "00");
    return tags;
}

cluster::Tags reserved_names(const std::vector<Offer>& offers) {
    std::vector<ServiceTag> tags;
    tags.reserve(offers.size());
    for (const Offer& offer : offers)
        tags.push_back(offer.tag);
    return reserved_tags(tags);
}

Result<void> check_room(const cluster::Tags& tags, const std::vector<ServiceTag>& instances,
                        BytesView muster_tag) {
    cluster::Tags all = reserved_tags(instances);
    for (const auto& [key, value] : tags)
        if (!all.emplace(key, value).second)
            return reserved_name_error(key);
    const Result<Bytes> longest = cluster::encode_local_meta(all, muster_tag, /*drained=*/false);
    if (longest)
        return {};
    return Error{longest.error().text +
                 (instances.empty() ? "" : " (this includes the tags of this agent's services)")};
}

// `saved` is the next slot in one byte, followed by a section without descriptions.
Roster::Roster(std::uint64_t seed, BytesView saved) : seed_(seed) {
    if (saved.empty())
        return;
    const Section stored =
        Section::parse(std::make_shared<const Bytes>(saved.substr(1))).value_or(Section());
    next_slot_ = static_cast<Slot>(saved.front());
    layout_ = stored.layout();
    for (std::size_t i = 0; i < stored.size(); ++i) {
        const SectionEntry entry = stored.at(i);
        offers_.push_back({entry.tag(/*up=*/false)});
        slots_.push_back(entry.slot);
    }
}

Bytes Roster::save() const {
    return offers_.empty() ? Bytes()
                           : static_cast<char>(next_slot_) + encode(/*with_descriptions=*/false);
}

Roster Roster::with(std::vector<Offer> offers, const Room& room) const {
    std::ranges::sort(offers,
                      [](const Offer& a, const Offer& b) { return a.tag.name < b.tag.name; });
    Roster next(seed_);
    next.offers_ = std::move(offers);
    next.is_starting_ = false;
    next.assign_slots(*this, choose_tagged(next.offers_, room));
    next.update_section();

    for (ServiceTag& tag : tagged())
        next.departed_.push_back(std::move(tag.name));
    next.departed_.append_range(departed_);
    std::erase_if(next.departed_,
                  [&next](const InstanceName& name) { return next.find(name).has_value(); });
    // A successor has taken its predecessor's room.
    for (const ServiceTag& tag : next.tagged()) {
        const auto predecessor =
            std::ranges::find(next.departed_, tag.name.service, &InstanceName::service);
        if (is_extra(tag.name) && predecessor != next.departed_.end())
            next.departed_.erase(predecessor);
    }
    next.departed_.resize(std::min(next.departed_.size(), max_departed));
    return next;
}

std::optional<Roster> Roster::interim(const Roster& announced) const {
    std::optional<Roster> mixed;
    for (std::size_t i = 0; i < offers_.size(); ++i) {
        const std::optional<std::size_t> old = offers_[i].is_changing && !slots_[i]
                                                   ? announced.find(offers_[i].tag.name)
                                                   : std::nullopt;
        if (!old || !announced.offers_[*old].tag.up)
            continue;
        if (!mixed)
            mixed = *this;
        mixed->offers_[i] = announced.offers_[*old];
    }
    if (mixed)
        mixed->update_section();
    return mixed;
}

void Roster::update_section() {
    const auto is_described = [](const Offer& offer) { return !offer.description.empty(); };
    const bool is_needed = has_extras() || std::ranges::any_of(offers_, is_described);
    section_ = is_needed ? encode(/*with_descriptions=*/true) : Bytes();
}

std::vector<bool> Roster::choose_tagged(const std::vector<Offer>& offers, const Room& room) const {
    std::vector<bool> is_tagged(offers.size());
    std::set<BytesView> untagged;  // services without any tag
    for (const Offer& offer : offers)
        untagged.insert(offer.tag.name.service);
    TagSpace space(room, max_health_size);
    const auto give_tags = [&](const auto& takes_room) {
        for (std::size_t i = 0; i < offers.size(); ++i) {
            if (!is_tagged[i] && takes_room(offers[i])) {
                is_tagged[i] = true;
                untagged.erase(offers[i].tag.name.service);
            }
        }
    };
    const auto is_new = [this](const Offer& offer) {
        return is_starting_ || !find(offer.tag.name);
    };
    const auto take_room = [&space](const Offer& offer) {
        space.add(offer.tag);
        return true;
    };
    bool is_shared = false;  // with registered instances
    give_tags([&](const Offer& offer) {
        const bool has_tag = find(offer.tag.name) && !is_extra(offer.tag.name);
        is_shared = is_shared || (has_tag && offer.may_be_extra);
        return has_tag && take_room(offer);
    });
    // An instance is not refused for room that registered ones have taken. It becomes extra.
    const bool may_overflow = is_shared && has_room_for_bits(room, space);
    give_tags([&](const Offer& offer) {
        return is_new(offer) && !offer.may_be_extra && !room.extra_instances &&
               (may_overflow ? space.try_add(offer.tag, 0) : take_room(offer));
    });
    // If the health bits do not fit, a tag is the only way to announce an instance.
    if (!has_room_for_bits(room, space)) {
        fill_room(offers, room, is_new, is_tagged);
        return is_tagged;
    }
    // Registered instances return first after a reboot, and must leave attached ones their room.
    const auto try_new = [&](const Offer& offer, std::size_t spare) {
        return is_new(offer) && (!offer.may_be_extra || !find(offer.tag.name)) &&
               space.try_add(offer.tag, spare);
    };
    give_tags([&](const Offer& offer) {
        return std::ranges::count(departed_, offer.tag.name) > 0 && try_new(offer, 0);
    });
    // A service's last tag passes to a successor, so that a deploy under a new ID leaves the member
    // in that service's rings.
    give_tags([&, had_tag = services_of(tagged(), departed_)](const Offer& offer) {
        const Bytes& service = offer.tag.name.service;
        return untagged.contains(service) && had_tag.contains(service) &&
               (offer.tag.up || is_new(offer)) && space.try_add(offer.tag, 0);
    });
    give_tags([&](const Offer& offer) {
        return untagged.contains(offer.tag.name.service) && try_new(offer, spare_after_first_tag);
    });
    give_tags([&](const Offer& offer) {
        return untagged.empty() && try_new(offer, spare_after_second_tag);
    });
    return is_tagged;
}

void Roster::assign_slots(const Roster& before, const std::vector<bool>& is_tagged) {
    layout_ = before.layout_;
    next_slot_ = before.next_slot_;
    assigned_ = before.assigned_;
    slots_.resize(offers_.size());
    SlotBits used;
    for (std::size_t i = 0; i < offers_.size(); ++i) {
        const ServiceTag& tag = offers_[i].tag;
        const std::optional<std::size_t> old = is_tagged[i] ? std::nullopt : before.find(tag.name);
        if (old && before.offers_[*old].tag.port == tag.port &&
            before.offers_[*old].tag.address == tag.address) {
            slots_[i] = before.slots_[*old];
        }
        if (slots_[i])
            used.set(*slots_[i]);
    }
    for (std::size_t i = 0; i < offers_.size() && !used.all(); ++i)
        if (!is_tagged[i] && !slots_[i])
            slots_[i] = take_slot(used);
}

// REQUIRES: a slot is free.
Slot Roster::take_slot(SlotBits& used) {
    while (used[next_slot_ % max_instances])
        ++next_slot_;
    const auto slot = static_cast<Slot>(next_slot_);
    if (assigned_[slot]) {
        layout_ =
            static_cast<std::uint32_t>(xxh3_64(fmt::format("{}/{}", seed_, layout_)) & max_layout);
        assigned_ = used;
    }
    next_slot_ = slot + 1U;
    used.set(slot);
    assigned_.set(slot);
    return slot;
}

Bytes Roster::encode(bool with_descriptions) const {
    std::vector<Bytes> descriptions(offers_.size());
    std::vector<SectionEntry> entries;
    entries.reserve(offers_.size());
    for (std::size_t i = 0; i < offers_.size(); ++i) {
        if (with_descriptions)
            descriptions[i] = encode_description(offers_[i].description);
        entries.emplace_back(SectionEntry::of(offers_[i].tag, slots_[i])).description =
            descriptions[i];
    }
    return encode_section(layout_, entries);
}

Bytes Roster::health() const {
    HealthBits bits{.layout = layout_};
    for (std::size_t i = 0; i < offers_.size(); ++i)
        if (slots_[i])
            bits.up[*slots_[i]] = offers_[i].tag.up;
    return has_extras() ? encode_health(bits) : Bytes();
}

Result<void> Roster::check_names(const Room& room) const {
    if (offers_.size() > max_instances) {
        return Error{fmt::format("a member can have at most {} instances: remove {}", max_instances,
                                 offers_.size() - max_instances)};
    }
    for (const auto& [key, value] : reserved_names(offers_))
        if (room.tags.contains(key))
            return reserved_name_error(key);
    return {};
}

Result<void> Roster::check_tags(const Room& room) const {
    if (auto names = check_names(room); !names)
        return names;
    Result<void> result = check_room(room.tags, tagged(), room.muster_tag);
    if (!result && check_room(room.tags, {}, room.muster_tag))
        return Error{result.error().text + advice_on_room(room)};
    return result;
}

Result<void> Roster::check_all(const Room& room) const {
    if (section_.empty() || !check_names(room))
        return check_tags(room);
    if (auto size = data::check_size(section_.size()); !size)
        return size;
    if (room.tags.contains(data::tag_name)) {
        return Error{
            "instance tags, meta and extra instances need the tag 'muster.data': rename your own "
            "tag of that name"};
    }
    TagSpace space(room, has_extras() ? max_health_size : 0);
    for (const ServiceTag& tag : tagged())
        space.add(tag);
    if (space.size() <= cluster::max_tags_size)
        return {};
    return Error{fmt::format(
        "Encoded length of tags exceeds limit of {} bytes by {}: shorten or delete some tags "
        "(this includes the tags of this agent's services, and 'muster.data'){}",
        cluster::max_tags_size, space.size() - cluster::max_tags_size, advice_on_room(room))};
}

std::vector<ServiceTag> Roster::tagged() const {
    std::vector<ServiceTag> tags;
    for (std::size_t i = 0; i < offers_.size(); ++i)
        if (!slots_[i])
            tags.push_back(offers_[i].tag);
    return tags;
}

std::optional<std::size_t> Roster::find(const InstanceName& name) const {
    const auto found = std::ranges::partition_point(
        offers_, [&name](const Offer& offer) { return offer.tag.name < name; });
    if (found == offers_.end() || found->tag.name != name)
        return std::nullopt;
    return static_cast<std::size_t>(found - offers_.begin());
}

bool Roster::is_up(const InstanceName& name) const {
    const std::optional<std::size_t> index = find(name);
    return index && offers_[*index].tag.up;
}

bool Roster::is_extra(const InstanceName& name) const {
    const std::optional<std::size_t> index = find(name);
    return index && slots_[*index];
}

bool Roster::has_extras() const {
    return std::ranges::any_of(slots_, [](const auto& slot) { return slot.has_value(); });
}

}  // namespace muster::services
