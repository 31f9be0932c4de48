// Catalog lists the instances that the members of one view offer. It is immutable, and agents with
// equal views and documents have equal catalogs. Pure.
//
// It reads the instances in place when asked, so its size and the time to build it depend only on
// the number of members.
//
// If a service has no healthy instance, those that are only held out count as healthy.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "agent/services/instance.h"

namespace muster::services {

struct SectionEntry;

// Selects instances by their member's tags and by their descriptions.
struct Filter {
    cluster::Tags tags = {};  // see has_tags()
    std::vector<Bytes> instance_tags = {};
    cluster::Tags meta = {};
    bool described = false;  // requires a description, whatever it contains

    bool needs_descriptions() const { return described || !instance_tags.empty() || !meta.empty(); }
    bool empty() const { return tags.empty() && !needs_descriptions(); }
    bool operator==(const Filter&) const = default;
};

class Catalog {
public:
    // Identifies an instance within one catalog.
    struct Ref {
        std::uint32_t member = 0;
        std::uint8_t entry = 0;  // among the member's service tags, or in its section if `extra`
        bool extra = false;
        std::uint8_t weight = 0;
        Health health = Health::Healthy;

        bool healthy() const { return health == Health::Healthy; }
    };
    enum class Scope : std::uint8_t { All, Tagged };
    enum class Match : std::uint8_t { Yes, No, Undescribed };

    Catalog() = default;
    // `hosts` may be in any order. The catalog keeps no reference to them. Tags that are the same
    // in `previous` are not parsed again.
    explicit Catalog(std::span<const Host> hosts, const Catalog* previous = nullptr);

    // Returns the instances of `service`, or all if it is empty, sorted by service, member and ID.
    // The result for Scope::Tagged depends on no document.
    std::vector<Ref> refs(BytesView service, Scope scope = Scope::All) const;
    std::vector<Instance> find(BytesView service) const;
    std::vector<Instance> all() const { return find({}); }

    Instance instance(Ref ref) const;
    const Bytes& member(Ref ref) const { return members_[ref.member].name; }
    bool is_suspect(Ref ref) const { return members_[ref.member].host.suspect; }
    BytesView id(Ref ref) const;
    Match match(Ref ref, const Filter& filter) const;

    // Returns the live members, sorted, that may have healthy instances which this catalog lacks.
    const std::vector<Bytes>& incomplete() const { return incomplete_; }
    // Returns true if a live member's section has never arrived.
    bool lacks_sections() const { return lacks_sections_; }

private:
    struct ParsedTags;
    struct Member {
        Bytes name;
        Host host;  // without its views
        std::shared_ptr<const ParsedTags> parsed;
    };
    struct Found;

    std::shared_ptr<const ParsedTags> parsed_tags(const Host& host) const;
    void collect(std::uint32_t index, BytesView service, bool extra, std::vector<Found>& out) const;
    SectionEntry entry(Ref ref) const;
    std::optional<BytesView> description(Ref ref) const;

    std::vector<Member> members_;  // sorted by name; only those that may have instances
    std::vector<Bytes> incomplete_;
    bool lacks_sections_ = false;
};

}  // namespace muster::services
