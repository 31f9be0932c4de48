// The configuration of a named ring, and its validation (docs/ring.md, "Named rings").
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agent/core/cluster/tags/tags.h"
#include "agent/core/ring/member_set.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::ring {

// The ring that every agent has, and that a request without a ring's name gets.
inline constexpr char default_ring[] = "default";
inline constexpr std::size_t max_rings = 16;  // not counting a built-in default_ring
inline constexpr std::size_t max_ring_name_size = 64;
inline constexpr std::uint32_t max_replicas = 64;
inline constexpr Duration max_settle = std::chrono::minutes(1);

struct RingConfig {
    Bytes name = default_ring;
    cluster::Tags filter;  // required tag values; a missing tag counts as empty
    Placement placement;
    std::uint32_t replicas = 1;  // owners per key, unless the request specifies a number
    MemberTags tags;
    Duration settle = std::chrono::seconds(3);
    Bytes service = {};  // if set, a member needs an instance of this service that is up

    bool matches_filter(const cluster::Tags& member) const;
    bool operator==(const RingConfig&) const = default;
};

// A [[ring]] table from the configuration file, before validation.
struct RawRingConfig {
    std::optional<std::string> name;
    std::optional<std::vector<std::pair<std::string, std::string>>> filter;  // tags and values
    std::optional<std::string> algorithm, vnodes, replicas, zone_tag, weight_tag;
    std::optional<Duration> settle;
    std::optional<std::string> service = {};
};

// Validates one ring. An error names the ring, the key and the allowed values. If a value is
// invalid and `invalid_key` is not null, the value's key is stored there.
Result<RingConfig> parse_config(const RawRingConfig& text, std::string_view* invalid_key = nullptr);

}  // namespace muster::ring
