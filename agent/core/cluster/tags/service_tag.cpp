#include "agent/core/cluster/tags/service_tag.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/platform/format/escape.h"
#include "swim/base/ascii.h"
#include "swim/base/integers.h"

namespace muster::cluster {
namespace {

constexpr BytesView service_tag_prefix = "svc.";

// Parses a decimal number without a sign.
std::optional<std::uint32_t> parse_at_most(BytesView text, std::uint32_t max) {
    const auto number = parse_integer<std::uint32_t>(text);
    return number <= max ? number : std::nullopt;
}

std::vector<BytesView> split_at_slashes(BytesView text) {
    std::vector<BytesView> parts;
    for (std::size_t slash = text.find('/'); slash != BytesView::npos; slash = text.find('/')) {
        parts.push_back(text.substr(0, slash));
        text.remove_prefix(slash + 1);
    }
    parts.push_back(text);
    return parts;
}

}  // namespace

bool is_service_name(BytesView text) {
    return !text.empty() && text.size() <= max_service_name_size && text.front() != '-' &&
           text.back() != '-' && ascii::has_only(text, ascii::is_lower_or_digit, "-");
}

Result<void> validate_service_name(BytesView text, std::string_view what) {
    if (is_service_name(text))
        return {};
    return Error{fmt::format(
        "invalid {} '{}': use 1 to 32 characters of a-z, 0-9 and '-', with no '-' at either end",
        what, format::printable(text.substr(0, 64)))};
}

Result<InstanceName> InstanceName::parse(BytesView text) {
    const std::size_t dot = text.find('.');
    InstanceName name{.service = Bytes(text.substr(0, dot))};
    if (auto result = validate_service_name(name.service); !result)
        return result.error();
    if (dot == BytesView::npos)
        return name;
    name.id = text.substr(dot + 1);
    if (auto result = validate_service_name(name.id, "instance ID"); !result)
        return result.error();
    return name;
}

std::string InstanceName::to_string() const {
    return id.empty() ? service : service + "." + id;
}

Bytes InstanceName::tag_name() const {
    return Bytes(service_tag_prefix) + to_string();
}

Bytes ServiceTag::value() const {
    Bytes text = std::to_string(port) + (up ? "/up" : "/down");
    if (weight != 1 || !address.is_unspecified())
        text += "/" + std::to_string(weight);
    if (!address.is_unspecified())
        text += "/" + address.ip_text();
    return text;
}

Endpoint ServiceTag::endpoint(const Endpoint& member) const {
    return (address.is_unspecified() ? member : address).plain().with_port(port);
}

std::optional<Endpoint> parse_service_address(BytesView text) {
    // Endpoint::parse() also accepts brackets, and a port after an IPv4 address.
    if (text.starts_with('[') || std::ranges::count(text, ':') == 1)
        return std::nullopt;
    const Result<Endpoint> parsed = Endpoint::parse(text, 0);
    if (!parsed || parsed->is_unspecified() || parsed->is_wildcard())
        return std::nullopt;
    return parsed->plain();
}

std::optional<ServiceTag> parse_service_tag(BytesView key, BytesView value) {
    if (!key.starts_with(service_tag_prefix))
        return std::nullopt;
    Result<InstanceName> name = InstanceName::parse(key.substr(service_tag_prefix.size()));
    const std::vector<BytesView> parts = split_at_slashes(value);
    if (!name || parts.size() < 2 || parts.size() > 4 || (parts[1] != "up" && parts[1] != "down"))
        return std::nullopt;
    const std::uint32_t port = parse_at_most(parts[0], 65535).value_or(0);
    const auto weight = parse_at_most(parts.size() > 2 ? parts[2] : "1", max_service_weight);
    const auto address = parts.size() > 3 ? parse_service_address(parts[3]) : Endpoint();
    if (port == 0 || !weight || !address)
        return std::nullopt;
    return ServiceTag{*std::move(name), static_cast<std::uint16_t>(port), parts[1] == "up", *weight,
                      *address};
}

std::vector<ServiceTag> service_tags(const Tags& tags) {
    std::vector<ServiceTag> found;
    for (const auto& [key, value] : tags)
        if (std::optional<ServiceTag> tag = parse_service_tag(key, value))
            found.push_back(*std::move(tag));
    std::ranges::sort(found, std::less(), &ServiceTag::name);
    return found;
}

bool may_have_service_tags(BytesView meta) {
    return meta.contains(service_tag_prefix);
}

bool offers_service(const Tags& tags, BytesView service) {
    const std::vector<ServiceTag> offered = service_tags(tags);
    return std::ranges::any_of(offered, [service](const ServiceTag& tag) {
        return tag.up && tag.name.service == service;
    });
}

}  // namespace muster::cluster
