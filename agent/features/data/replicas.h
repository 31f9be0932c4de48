// Replicas holds this node's copy of each member's document. It decides which bodies are accepted,
// and which are dropped to stay within the size limit (docs/internals/data.md).
//
// A body is accepted only if it was requested while its hash was in the member's tag, and the
// section has been awaited ever since. A copy therefore never goes back to an earlier one. Pure.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "agent/features/data/document.h"
#include "agent/features/data/tag.h"

namespace muster::data {

enum class Part : std::uint8_t { Services, UserValues };
inline constexpr Part all_parts[] = {Part::Services, Part::UserValues};

// Service sections sort first.
using SectionId = std::pair<Part, Bytes>;

class Replicas {
public:
    // The document of the member `self` does not count towards `max_size`.
    Replicas(Bytes self, std::size_t max_size) : self_(std::move(self)), max_size_(max_size) {}

    // Records a member's current tag. Passing nullopt drops its document.
    void observe(const Bytes& member, const std::optional<Tag>& tag);
    bool is_awaited(const SectionId& id) const;
    // Returns the hash to ask for. It supersedes any earlier request. REQUIRES: is_awaited(id)
    Hash request(const SectionId& id);
    // Returns false, and changes nothing, unless `body` answers the last request.
    bool receive(const SectionId& id, Body body);

    // Returns null if the member announces no document.
    const Document* find(BytesView member) const;
    // Returns the member's section with this hash, or nothing if another copy is in use.
    BytesView find_body(BytesView member, Hash hash) const;
    std::size_t count() const { return entries_.size(); }
    std::size_t size() const { return sizes_[0] + sizes_[1]; }
    std::size_t max_size() const { return max_size_; }

    // These return what has changed since their last call. A section is touched if its state, its
    // body or its announced hash has changed.
    std::vector<SectionId> take_touched() { return std::exchange(touched_, {}); }
    void take_changes(std::vector<Change>& out);
    // Asserts the invariants. For tests.
    void check() const;

private:
    struct Hashes {
        Hash announced = 0;
        Hash held = 0;
        Hash requested = 0;
    };
    struct Entry {
        Document document;
        std::array<Hashes, 2> hashes;  // by Part
    };

    void announce(const SectionId& id, Entry& entry, Hash hash);
    void hold(const SectionId& id, Entry& entry, Hash hash, Body body);
    void drop(const SectionId& id, Entry& entry);
    void enforce_limit(const SectionId& id, Entry& entry);
    void await_dropped();
    void record_change(const Bytes& member, const Document& before);

    const Bytes self_;
    const std::size_t max_size_;
    std::map<Bytes, Entry, std::less<>> entries_;
    std::array<std::size_t, 2> sizes_{};        // by Part
    std::map<SectionId, std::size_t> dropped_;  // with the size of the body
    std::vector<SectionId> touched_;
    std::map<Bytes, Change> changes_;
};

}  // namespace muster::data
