// What a member publishes about an instance beyond its `svc.*` tag (docs/services.md). Pure.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "agent/core/cluster/tags/service_tag.h"

namespace muster::services {

inline constexpr std::size_t max_instances = 256;  // of one member
inline constexpr std::size_t max_instance_tags = 128;
inline constexpr std::size_t max_instance_tag_size = 2048;
inline constexpr std::size_t max_meta_keys = 64;
inline constexpr std::size_t max_meta_key_size = 128;
inline constexpr std::size_t max_meta_value_size = 512;
inline constexpr std::size_t max_foreign_name_size = 255;  // for `name`, `id` and `host`

struct Description {
    std::vector<Bytes> tags = {};  // in the owner's order
    cluster::Tags meta = {};
    // What a Consul client registered. Each is empty if the `svc.*` tag expresses it.
    Bytes name = {};
    Bytes id = {};
    Bytes host = {};  // a host name that replaces the address
    // An instance that lacks a port or an address has the weight 0 in its tag, so that no agent of
    // any version routes to it. This is then its own weight, which Consul's clients see.
    std::uint32_t listed_weight = 0;
    bool has_port = true;  // if false, the tag has placeholder_port

    bool empty() const { return *this == Description(); }
    bool operator==(const Description&) const = default;
};

// Returns an error that states the excess if a limit is exceeded. All texts must be UTF-8. Only
// tags and values of meta may contain control characters, and a key must not be empty.
Result<void> validate(const Description& description);

// Returns true if `tags` have all the `required` values. A missing tag counts as empty.
bool has_tags(const cluster::Tags& tags, const cluster::Tags& required);
// Returns true if `tags` contain each of `required`.
bool has_instance_tags(std::span<const Bytes> tags, std::span<const Bytes> required);

// One of this agent's instances, as the node should announce it.
struct Offer {
    cluster::ServiceTag tag = {};
    Description description = {};
    bool may_be_extra = false;  // if the member's tags have no room for it
    bool drained = false;       // by `muster service drain`; the tag is then down
    bool damped = false;        // the tag is down, but lookups by instance tag may need it
    bool is_changing = false;   // the tag is down only because changed checks have no result yet

    bool operator==(const Offer&) const = default;
};

}  // namespace muster::services
