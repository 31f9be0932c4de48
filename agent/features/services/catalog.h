// Catalog lists the instances that the members of one view offer, each with its tier. It is
// immutable, so threads may share it. Pure.
//
// It reads the instances in place when asked, so its size and the time to build it depend only on
// the number of members.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "agent/features/services/instance.h"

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

enum class TestResult : std::uint8_t {
    Connected,
    Refused,      // which a working UDP service does too
    Unreachable,  // a timeout, or no route
};
// The result of the last connection to each endpoint.
using TestResults = std::map<Endpoint, TestResult>;

// Maps each endpoint to the name of its member if that has failed, and otherwise to an empty name.
using TestTargets = std::map<Endpoint, Bytes>;

// What the tiers depend on besides the members.
struct TierInputs {
    TestResults tests = {};        // they count only for doubted and unconfirmed members
    cluster::Tags preferred = {};  // the instances of members without these tags are backups
};

class Catalog {
public:
    // Identifies an instance within one catalog.
    struct Ref {
        std::uint32_t member = 0;
        std::uint32_t service = 0;  // numbers the services within one list
        std::uint8_t entry = 0;     // among the member's service tags, or in its section if `extra`
        bool extra = false;
        std::uint8_t weight = 0;
        Health health = Health::Healthy;
        Tier tier = Tier::Preferred;
        bool backup = false;  // see is_backup()

        bool healthy() const { return health == Health::Healthy; }
    };
    enum class Scope : std::uint8_t { All, Tagged };
    enum class Match : std::uint8_t { Yes, No, Undescribed };

    Catalog() = default;
    // `hosts` may be in any order. The catalog keeps no reference to them. Tags that are the same
    // in `previous` are not parsed again.
    explicit Catalog(std::span<const Host> hosts, const Catalog* previous = nullptr,
                     TierInputs inputs = {});

    // Returns the instances of `service`, or all if it is empty, sorted by service, member and ID.
    // The result for Scope::Tagged depends on no document. Filter it, and then call apply_tiers().
    std::vector<Ref> candidates(BytesView service, Scope scope = Scope::All) const;
    // Marks the backups and the reserves that are needed. Removes the other instances of members
    // that have left, except for the reserves that a later filter by instance tag would need.
    void apply_tiers(std::vector<Ref>& refs) const;
    // Returns the candidates after apply_tiers().
    std::vector<Ref> refs(BytesView service) const;
    std::vector<Instance> find(BytesView service) const;
    std::vector<Instance> all() const { return find({}); }

    Instance instance(Ref ref) const;
    const Bytes& member(Ref ref) const { return members_[ref.member].name; }
    bool is_suspect(Ref ref) const { return members_[ref.member].host.suspect; }
    bool is_alive(Ref ref) const {
        return members_[ref.member].host.status == cluster::Status::Alive;
    }
    bool has_left(Ref ref) const {
        return members_[ref.member].host.status == cluster::Status::Left;
    }
    BytesView id(Ref ref) const;
    // Returns true if the instance itself is drained, and its member has room to say so (marks.h).
    bool is_drained(Ref ref) const;
    Endpoint endpoint(Ref ref) const;
    // Returns the encoded description, or nullopt if it has not arrived.
    std::optional<BytesView> description(Ref ref) const;
    bool is_described(Ref ref) const { return description(ref).has_value(); }
    Match match(Ref ref, const Filter& filter) const;
    // Returns true if the instance has a tag that no healthy instance of its service has.
    // REQUIRES: `all` is sorted by service.
    bool has_unique_tag(Ref ref, std::span<const Ref> all) const;
    // Returns a hash of the member's status and of what instance() returns, except for the member's
    // tags and suspicion.
    std::uint64_t fingerprint(Ref ref) const;

    // Returns the services that have an instance on `member`.
    std::set<Bytes> services_of(BytesView member) const;
    // Returns the services in which some candidate's fingerprint differs from `before`.
    std::set<Bytes> changed_services(const Catalog& before) const;
    // Returns the endpoints whose connection tests would count, by service.
    std::map<BytesView, TestTargets> test_targets() const;

    // Returns the live members, sorted, that may have healthy instances which this catalog lacks.
    // A member also counts as live if one of its instances has passed a connection test.
    const std::vector<Bytes>& incomplete() const { return incomplete_; }
    // Returns true if a live member's section has never arrived.
    bool lacks_sections() const { return lacks_sections_; }

private:
    struct ParsedTags;
    struct Member {
        Bytes name;
        Host host;  // without its views
        std::shared_ptr<const ParsedTags> parsed;
        bool is_preferred = true;
    };
    struct Found;

    std::optional<std::uint32_t> index_of(BytesView member) const;
    std::shared_ptr<const ParsedTags> parsed_tags(const Host& host) const;
    bool is_live(std::uint32_t index) const;
    void collect(std::uint32_t index, BytesView service, bool extra, std::vector<Found>& out) const;
    void collect_all(std::uint32_t index, BytesView service, Scope scope,
                     std::vector<Found>& out) const;
    void judge(const Member& member, Health own, const Endpoint& endpoint, Ref& ref) const;
    std::set<std::pair<BytesView, std::uint64_t>> fingerprints_of(BytesView member) const;
    SectionEntry entry(Ref ref) const;
    std::optional<BytesView> description(Ref ref, const SectionEntry& own) const;
    Endpoint endpoint(Ref ref, const SectionEntry& own) const;

    std::vector<Member> members_;  // sorted by name; only those that may have instances
    TestResults tests_;
    std::vector<Bytes> incomplete_;
    bool lacks_sections_ = false;
};

}  // namespace muster::services
