#include "agent/features/services/description.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/platform/format/escape.h"

namespace muster::services {
namespace {

Error described_text_error(std::string_view what, BytesView text, std::string_view problem) {
    constexpr std::size_t shown = 40;
    return {fmt::format("{} '{}{}' {}", what, format::printable(text.substr(0, shown)),
                        text.size() > shown ? "..." : "", problem)};
}

Result<void> check_described_text(std::string_view what, BytesView text, std::size_t limit) {
    if (text.size() > limit) {
        return described_text_error(
            what, text,
            fmt::format("exceeds the limit of {} bytes by {}", limit, text.size() - limit));
    }
    if (!format::is_utf8(text))
        return described_text_error(what, text, "is not valid UTF-8");
    return {};
}

Result<void> check_described_name(std::string_view what, BytesView text, std::size_t limit) {
    if (std::ranges::any_of(text, [](unsigned char c) { return c < ' ' || c == 127; }))
        return described_text_error(what, text, "contains a control character");
    return check_described_text(what, text, limit);
}

Error too_many_entries(std::string_view what, std::size_t count, std::size_t limit) {
    return {
        fmt::format("an instance can have at most {} {}: remove {}", limit, what, count - limit)};
}

Result<void> check_instance_meta(const cluster::Tags& meta) {
    if (meta.size() > max_meta_keys)
        return too_many_entries("meta keys", meta.size(), max_meta_keys);
    for (const auto& [key, value] : meta) {
        if (key.empty())
            return Error{"a meta key must not be empty"};
        if (auto result = check_described_name("meta key", key, max_meta_key_size); !result)
            return result;
        if (auto result = check_described_text("meta value", value, max_meta_value_size); !result)
            return result;
    }
    return {};
}

}  // namespace

Result<void> validate(const Description& description) {
    if (description.tags.size() > max_instance_tags)
        return too_many_entries("tags", description.tags.size(), max_instance_tags);
    for (const Bytes& tag : description.tags)
        if (auto result = check_described_text("tag", tag, max_instance_tag_size); !result)
            return result;
    const std::pair<std::string_view, BytesView> names[] = {
        {"name", description.name}, {"ID", description.id}, {"host name", description.host}};
    for (const auto& [what, text] : names)
        if (auto result = check_described_name(what, text, max_foreign_name_size); !result)
            return result;
    return check_instance_meta(description.meta);
}

bool has_tags(const cluster::Tags& tags, const cluster::Tags& required) {
    return std::ranges::all_of(required, [&tags](const auto& wanted) {
        return cluster::tag_value(tags, wanted.first) == wanted.second;
    });
}

bool has_instance_tags(std::span<const Bytes> tags, std::span<const Bytes> required) {
    return std::ranges::all_of(
        required, [tags](const Bytes& wanted) { return std::ranges::contains(tags, wanted); });
}

}  // namespace muster::services
