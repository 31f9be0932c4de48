#include "agent/core/ring/config.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/core/cluster/tags/service_tag.h"
#include "swim/base/ascii.h"
#include "swim/base/integers.h"

namespace muster::ring {
namespace {

Result<void> parse_number(const std::string& text, std::uint32_t max, std::uint32_t& out) {
    const std::uint32_t number = parse_integer<std::uint32_t>(text).value_or(0);
    if (number < 1 || number > max)
        return Error{fmt::format("'{}' is not valid (use an integer from 1 to {})", text, max)};
    out = number;
    return {};
}

Result<void> parse_name(const std::string& text, Bytes& out) {
    if (text.empty() || text.size() > max_ring_name_size ||
        !ascii::has_only(text, ascii::is_alphanumeric, "-_.")) {
        return Error{
            fmt::format("'{}' is not valid (use 1 to {} ASCII letters, digits, '-', '_' or '.')",
                        text, max_ring_name_size)};
    }
    out = text;
    return {};
}

Result<void> parse_tag(const std::string& text, Bytes& out) {
    if (text.empty())
        return Error{"a tag needs a name"};
    out = text;
    return {};
}

Result<void> parse_filter(const std::vector<std::pair<std::string, std::string>>& filter,
                          cluster::Tags& out) {
    for (const auto& [tag, value] : filter) {
        if (tag.empty())
            return Error{"a tag needs a name"};
        if (!out.emplace(tag, value).second)
            return Error{"the tag '" + tag + "' appears twice"};
    }
    return {};
}

Result<void> parse_service(const std::string& text, Bytes& out) {
    if (auto result = cluster::validate_service_name(text); !result)
        return result;
    out = text;
    return {};
}

Result<void> parse_algorithm(const std::string& text, Placement& out) {
    for (const Algorithm algorithm : {Algorithm::Vnodes, Algorithm::Rendezvous}) {
        if (text == to_string(algorithm)) {
            out.algorithm = algorithm;
            return {};
        }
    }
    return Error{"'" + text + "' is not an algorithm (vnodes or rendezvous)"};
}

Result<void> parse_vnodes(const std::string& text, Placement& out) {
    if (out.algorithm == Algorithm::Rendezvous) {
        return Error{
            "rendezvous has no virtual nodes: remove this key, or use algorithm = \"vnodes\""};
    }
    return parse_number(text, max_vnodes, out.vnodes);
}

Result<void> parse_settle(Duration settle, Duration& out) {
    if (settle < Duration::zero() || settle > max_settle)
        return Error{"must be from 0s to 1m"};
    out = settle;
    return {};
}

// Parses optional fields and keeps the first error, prefixed with its key.
class FieldParser {
public:
    template <class Value, class Parse>
    void operator()(const char* key, const std::optional<Value>& value, Parse parse) {
        if (result && value) {
            if (const Result<void> parsed = parse(*value); !parsed) {
                result = Error{std::string(key) + ": " + parsed.error().text};
                failed_key = key;
            }
        }
    }

    Result<void> result;
    std::string_view failed_key;
};

}  // namespace

bool RingConfig::matches_filter(const cluster::Tags& member) const {
    if (!service.empty() && !cluster::offers_service(member, service))
        return false;
    return std::ranges::all_of(filter, [&member](const auto& required) {
        return cluster::tag_value(member, required.first) == required.second;
    });
}

Result<RingConfig> parse_config(const RawRingConfig& text, std::string_view* invalid_key) {
    if (!text.name)
        return Error{"a [[ring]] needs a name"};
    RingConfig config;
    FieldParser parse;
    parse("name", text.name, [&](const auto& value) { return parse_name(value, config.name); });
    parse("filter", text.filter,
          [&](const auto& value) { return parse_filter(value, config.filter); });
    parse("service", text.service,
          [&](const auto& value) { return parse_service(value, config.service); });
    parse("algorithm", text.algorithm,
          [&](const auto& value) { return parse_algorithm(value, config.placement); });
    parse("vnodes", text.vnodes,
          [&](const auto& value) { return parse_vnodes(value, config.placement); });
    parse("replicas", text.replicas,
          [&](const auto& value) { return parse_number(value, max_replicas, config.replicas); });
    parse("zone_tag", text.zone_tag,
          [&](const auto& value) { return parse_tag(value, config.tags.zone); });
    parse("weight_tag", text.weight_tag,
          [&](const auto& value) { return parse_tag(value, config.tags.weight); });
    parse("settle", text.settle,
          [&](Duration value) { return parse_settle(value, config.settle); });
    if (parse.result && config.tags.weight == config.tags.zone) {
        parse.result = Error{"weight_tag: '" + config.tags.weight + "' must differ from zone_tag"};
        parse.failed_key = "weight_tag";
    }
    if (!parse.result) {
        if (invalid_key != nullptr)
            *invalid_key = parse.failed_key;
        return Error{fmt::format("ring '{}': {}", *text.name, parse.result.error().text)};
    }
    if (config.placement.algorithm == Algorithm::Rendezvous)
        config.placement.vnodes = 0;
    return config;
}

}  // namespace muster::ring
