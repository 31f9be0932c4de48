// The statistics' shape: agent/api/messages/shapes.h.
#include <charconv>

#include "agent/api/messages/shapes.h"

namespace muster::api {

namespace {

const format::TextMap& section_of(const ReadStats& reply, std::string_view name) {
    static const format::TextMap none;
    const auto found = reply.sections.find(name);
    return found != reply.sections.end() ? found->second : none;
}

std::string value_of(const format::TextMap& section, std::string_view key) {
    const auto found = section.find(key);
    return found != section.end() ? found->second : "";
}

std::optional<std::uint64_t> as_number(std::string_view text) {
    std::uint64_t number = 0;
    const auto result = std::from_chars(text.data(), text.data() + text.size(), number);
    const bool whole = result.ec == std::errc() && result.ptr == text.data() + text.size();
    const bool shortest = text.size() == 1 || !text.starts_with('0');
    return whole && shortest ? std::optional(number) : std::nullopt;
}

// Sections whose values are text, even where they look like numbers.
bool holds_text(std::string_view name) {
    return name == "agent" || name == "tags" || name == "event_handlers" || name == "view" ||
           name == "ring_fingerprints";
}

void write_section(format::JsonEncoder& json, std::string_view name,
                   const format::TextMap& section) {
    json.begin_map(0);
    for (const auto& [key, value] : section) {
        const auto number = holds_text(name) ? std::nullopt : as_number(value);
        if (number)
            json.uint_field(key, *number);
        else
            json.text_field(key, value);
    }
    json.end_map();
}

void write_text(format::JsonEncoder& json, std::string_view key, const std::string& value) {
    json.key(key);
    if (value.empty())
        json.nil();
    else
        json.text(value);
}

}  // namespace

std::string stat(const ReadStats& reply, std::string_view section, std::string_view key) {
    return value_of(section_of(reply, section), key);
}

std::optional<std::uint64_t> stat_number(const ReadStats& reply, std::string_view section,
                                         std::string_view key) {
    return as_number(stat(reply, section, key));
}

format::TextMap member_counts(const ReadStats& reply) {
    if (const format::TextMap& ours = section_of(reply, "members"); !ours.empty())
        return ours;
    const format::TextMap& serf = section_of(reply, "serf");
    const auto all = as_number(value_of(serf, "members"));
    const auto failed = as_number(value_of(serf, "failed"));
    const auto left = as_number(value_of(serf, "left"));
    if (!all || !failed || !left || *failed + *left > *all)
        return {};
    return {{"alive", std::to_string(*all - *failed - *left)},
            {"failed", std::to_string(*failed)},
            {"left", std::to_string(*left)}};
}

std::string stats_json(const ReadStats& reply) {
    std::string text;
    format::JsonEncoder json(text, true_bytes);
    json.begin_map(0);
    write_text(json, "node", value_of(section_of(reply, "agent"), "name"));
    write_text(json, "version", value_of(section_of(reply, "runtime"), "version"));
    json.key("index");
    if (reply.index)
        json.uint(*reply.index);
    else
        json.nil();
    json.key("members");
    write_section(json, "members", member_counts(reply));
    json.key("rejected");
    if (reply.sections.contains("rejected"))
        write_section(json, "rejected", section_of(reply, "rejected"));
    else
        json.nil();
    json.key("health");
    if (const auto health = as_number(value_of(section_of(reply, "serf"), "health_score")))
        json.uint(*health);
    else
        json.nil();
    json.key("warnings");
    json.begin_list(0);
    for (const Bytes& warning : reply.warnings.value_or(std::vector<Bytes>()))
        json.text(warning);
    json.end_list();
    for (const auto& [name, values] : reply.sections) {
        if (name == "members" || name == "rejected")
            continue;
        json.key(name);
        write_section(json, name, values);
    }
    json.end_map();
    return text += '\n';
}

}  // namespace muster::api
