#include "agent/features/data/replicas.h"

#include "swim/base/assert.h"

namespace muster::data {
namespace {

std::size_t index_of(Part part) {
    return static_cast<std::size_t>(part);
}

template <class MaybeConstDocument>
auto& section_of(MaybeConstDocument& document, Part part) {
    return part == Part::Services ? document.services : document.values;
}

State state_of(Hash announced, Hash held) {
    if (held == 0)
        return announced == 0 ? State::None : State::Missing;
    return held == announced ? State::Current : State::Stale;
}

}  // namespace

void Replicas::observe(const Bytes& member, const std::optional<Tag>& tag) {
    if (!tag && !entries_.contains(member))
        return;
    Entry& entry = entries_[member];
    const Tag next = tag.value_or(Tag());
    const std::size_t size_before = size();
    if (next.health != entry.document.health) {
        record_change(member, entry.document);
        entry.document.health = next.health;
    }
    announce({Part::Services, member}, entry, next.services);
    announce({Part::UserValues, member}, entry, next.values);
    if (!tag)
        entries_.erase(member);
    if (size() < size_before)
        await_dropped();
}

bool Replicas::is_awaited(const SectionId& id) const {
    const Document* document = find(id.second);
    return document != nullptr && section_of(*document, id.first).is_awaited();
}

Hash Replicas::request(const SectionId& id) {
    MUSTER_ASSERT(is_awaited(id));
    Hashes& hashes = entries_.at(id.second).hashes[index_of(id.first)];
    hashes.requested = hashes.announced;
    return hashes.requested;
}

bool Replicas::receive(const SectionId& id, Body body) {
    if (!body || body->empty() || !is_awaited(id))
        return false;
    Entry& entry = entries_.at(id.second);
    const Hash hash = hash_of(*body);
    if (hash != entry.hashes[index_of(id.first)].requested)
        return false;
    const std::size_t size_before = size();
    hold(id, entry, hash, std::move(body));
    enforce_limit(id, entry);
    if (size() < size_before)
        await_dropped();
    return true;
}

const Document* Replicas::find(BytesView member) const {
    const auto found = entries_.find(member);
    return found == entries_.end() ? nullptr : &found->second.document;
}

BytesView Replicas::find_body(BytesView member, Hash hash) const {
    const auto found = entries_.find(member);
    for (const Part part : all_parts)
        if (found != entries_.end() && found->second.hashes[index_of(part)].held == hash)
            return section_of(found->second.document, part).bytes();
    return {};
}

void Replicas::take_changes(std::vector<Change>& out) {
    for (auto& [member, change] : changes_)
        out.push_back(std::move(change));
    changes_.clear();
}

void Replicas::announce(const SectionId& id, Entry& entry, Hash hash) {
    Hashes& hashes = entry.hashes[index_of(id.first)];
    if (std::exchange(hashes.announced, hash) == hash)
        return;
    if (hash == 0)
        hold(id, entry, 0, nullptr);
    else
        hold(id, entry, hashes.held, section_of(entry.document, id.first).body);
}

// Makes `body` the copy in use, and updates everything that follows from it.
void Replicas::hold(const SectionId& id, Entry& entry, Hash hash, Body body) {
    const auto& [part, member] = id;
    Section& section = section_of(entry.document, part);
    Hashes& hashes = entry.hashes[index_of(part)];
    if (part == Part::Services)
        record_change(member, entry.document);
    if (member != self_) {
        sizes_[index_of(part)] -= section.bytes().size();
        sizes_[index_of(part)] += body ? body->size() : 0;
    }
    hashes.held = hash;
    section = {state_of(hashes.announced, hash), std::move(body)};
    if (!section.is_awaited())
        hashes.requested = 0;
    dropped_.erase(id);
    touched_.push_back(id);
}

// Only the size of a current body shows that the announced one does not fit.
void Replicas::drop(const SectionId& id, Entry& entry) {
    Section& section = section_of(entry.document, id.first);
    const bool was_current = section.state == State::Current;
    const std::size_t body_size = section.bytes().size();
    hold(id, entry, 0, nullptr);
    if (was_current) {
        section.state = State::Dropped;
        dropped_.emplace(id, body_size);
    }
}

// Restores the limit after the section `id` has arrived. Only a service section displaces others.
void Replicas::enforce_limit(const SectionId& id, Entry& entry) {
    if (size() <= max_size_)
        return;
    if (id.first == Part::UserValues || sizes_[index_of(Part::Services)] > max_size_)
        return drop(id, entry);
    for (auto other = entries_.begin(); size() > max_size_; ++other)
        if (other->first != self_ && other->second.document.values.body)
            drop({Part::UserValues, other->first}, other->second);
}

// Awaits the dropped sections for which there is room again.
void Replicas::await_dropped() {
    std::size_t planned = 0;
    std::vector<SectionId> fitting;
    for (const auto& [id, body_size] : dropped_) {
        const std::size_t used = id.first == Part::UserValues ? size() : sizes_[index_of(id.first)];
        if (used + planned + body_size <= max_size_) {
            planned += body_size;
            fitting.push_back(id);
        }
    }
    for (const SectionId& id : fitting)
        hold(id, entries_.at(id.second), 0, nullptr);
}

void Replicas::record_change(const Bytes& member, const Document& before) {
    changes_.try_emplace(member, Change{member, before.services});
}

void Replicas::check() const {
    std::size_t total = 0;
    for (const auto& [member, entry] : entries_) {
        for (const Part part : all_parts) {
            const Section& section = section_of(entry.document, part);
            const Hashes& hashes = entry.hashes[index_of(part)];
            MUSTER_ASSERT((hashes.held == 0) == (section.body == nullptr));
            MUSTER_ASSERT(section.state == (dropped_.contains({part, member})
                                                ? State::Dropped
                                                : state_of(hashes.announced, hashes.held)));
            total += member == self_ ? 0 : section.bytes().size();
        }
    }
    MUSTER_ASSERT(total == size() && total <= max_size_);
}

}  // namespace muster::data
