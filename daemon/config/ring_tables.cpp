#include "daemon/config/ring_tables.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "agent/platform/format/duration.h"
#include "agent/platform/format/input.h"

namespace muster {

namespace {

std::string origin_prefix(const Origin& origin) {
    return origin.file + ":" + std::to_string(origin.line) + ": ";
}

// Stores one value in `text`, or returns an error. The TOML reader has already checked its type.
Result<void> store_ring_value(const ConfigValue& setting, ring::RawRingConfig& text) {
    const std::string& value = setting.values.empty() ? std::string() : setting.values.front();
    const std::string_view key = setting.option->key;
    if (key == "filter") {
        text.filter.emplace();
        for (const std::string& pair : setting.values) {
            const std::size_t equals = pair.find('=');
            if (equals == std::string::npos) {
                return Error{"filter: must be a table such as { role = \"web\" }, got '" + pair +
                             "'"};
            }
            text.filter->emplace_back(pair.substr(0, equals), pair.substr(equals + 1));
        }
    } else if (key == "settle") {
        const Result<Duration> duration = format::parse_duration(value);
        if (!duration)
            return Error{"settle: " + duration.error().text};
        text.settle = *duration;
    } else {
        const std::pair<std::string_view, std::optional<std::string> ring::RawRingConfig::*>
            texts[] = {
                {"name", &ring::RawRingConfig::name},
                {"algorithm", &ring::RawRingConfig::algorithm},
                {"vnodes", &ring::RawRingConfig::vnodes},
                {"replicas", &ring::RawRingConfig::replicas},
                {"zone_tag", &ring::RawRingConfig::zone_tag},
                {"weight_tag", &ring::RawRingConfig::weight_tag},
                {"service", &ring::RawRingConfig::service},
            };
        for (const auto& [field_key, member] : texts)
            if (field_key == key)
                text.*member = key == "algorithm" ? format::keyword(value) : value;
    }
    return {};
}

// Returns the origin of `key`, or that of the table if it does not set the key.
const Origin& origin_of_key(std::string_view key, const ConfigTable& table) {
    const auto found = std::ranges::find_if(
        table.values, [&](const ConfigValue& setting) { return setting.option->key == key; });
    return found == table.values.end() ? table.origin : found->origin;
}

}  // namespace

const std::vector<Option>& ring_options() {
    using enum ValueKind;
    static const std::vector<Option> options{
        {"ring",
         "name",
         {Text},
         "Required and unique: 1 to 64 letters, digits, hyphens, underscores or dots."},
        {"ring",
         "filter",
         {Pairs},
         "A table of tags. Only members with these exact values are in the ring. A missing tag "
         "counts as empty."},
        {"ring", "algorithm", {Text}, "Either `vnodes` or `rendezvous`. Default: `vnodes`."},
        {"ring",
         "vnodes",
         {Number},
         "Virtual nodes per unit of weight, 1 to 65536. Not allowed with `rendezvous`. Default: "
         "`448`."},
        {"ring",
         "replicas",
         {Number},
         "Owners per key, unless the request specifies a number. From 1 to 64. Default: `1`."},
        {"ring", "zone_tag", {Text}, "The tag that holds a member's zone. Default: `zone`."},
        {"ring",
         "weight_tag",
         {Text},
         "The tag that holds a member's weight, 0 to 100. A member without it has weight 1. "
         "Default: `weight`."},
        {"ring",
         "settle",
         {Time},
         "How long membership must normally be stable before the ring changes, at most 1m. "
         "Constant changes delay the ring by at most five times this value. A member that leaves "
         "is removed at once. Default: `3s`."},
        {"ring",
         "service",
         {Text},
         "Admit only members with an instance of this service that is up. Their weights still come "
         "from `weight_tag`, and `settle` still applies."},
    };
    return options;
}

std::vector<ring::RingConfig> parse_ring_tables(const std::vector<ConfigTable>& tables,
                                                std::vector<std::string>& errors) {
    std::vector<ring::RingConfig> rings;
    std::vector<const ConfigTable*> accepted;
    for (const ConfigTable& table : tables) {
        ring::RawRingConfig text;
        const std::size_t before = errors.size();
        for (const ConfigValue& setting : table.values)
            if (const auto result = store_ring_value(setting, text); !result)
                errors.push_back(origin_prefix(setting.origin) + "ring." + result.error().text);
        if (errors.size() > before)
            continue;
        std::string_view invalid_key;
        const Result<ring::RingConfig> ring = ring::parse_config(text, &invalid_key);
        if (!ring) {
            errors.push_back(origin_prefix(origin_of_key(invalid_key, table)) + ring.error().text);
            continue;
        }
        const auto other =
            std::ranges::find_if(rings, [&](const auto& each) { return each.name == ring->name; });
        if (other != rings.end()) {
            const ConfigTable& first = *accepted[static_cast<std::size_t>(other - rings.begin())];
            errors.push_back(fmt::format("{}ring '{}': duplicate name (first defined at {})",
                                         origin_prefix(table.origin), ring->name,
                                         first.origin.relative_to(table.origin)));
            continue;
        }
        rings.push_back(*ring);
        accepted.push_back(&table);
    }
    if (rings.size() > ring::max_rings) {
        errors.push_back(fmt::format("{}at most {} rings are allowed, got {}",
                                     origin_prefix(accepted[ring::max_rings]->origin),
                                     ring::max_rings, rings.size()));
    }
    return rings;
}

}  // namespace muster
