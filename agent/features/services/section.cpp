#include "agent/features/services/section.h"

#include <algorithm>

#include "swim/wire/msgpack.h"

namespace muster::services {
namespace {

using swim::MsgpackReader;

constexpr BytesView health_digits =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
constexpr std::size_t digit_bits = 6;
constexpr std::size_t layout_digits = 5;
constexpr std::size_t tagged_fields = 3;
constexpr std::size_t extra_fields = 7;
constexpr std::size_t description_fields = 5;
constexpr std::size_t placeholder_fields = 7;

struct ForeignNames {
    BytesView name;
    BytesView id;
    BytesView host;
    std::uint64_t listed_weight = 0;
    bool has_port = true;
};

// Calls `on_tag(tag)` and `on_meta(key, value)` for each of them. Returns nullopt if malformed.
template <class OnTag, class OnMeta>
std::optional<ForeignNames> scan_description(BytesView encoded, OnTag on_tag, OnMeta on_meta) {
    ForeignNames names;
    if (encoded.empty())
        return names;
    swim::Scratch scratch;
    MsgpackReader reader(encoded, scratch);
    std::size_t fields = 0;
    std::size_t count = 0;
    if (!reader.read_array(fields) || fields < description_fields || !reader.read_array(count) ||
        count > max_instance_tags) {
        return std::nullopt;
    }
    BytesView text;
    for (; count > 0 && reader.read_string(text); --count)
        on_tag(text);
    if (!reader.read_map(count) || count > max_meta_keys)
        return std::nullopt;
    for (BytesView key; count > 0 && reader.read_string(key) && reader.read_string(text); --count)
        on_meta(key, text);
    const bool is_whole = reader.read_string(names.name) && reader.read_string(names.id) &&
                          reader.read_string(names.host);
    if (!is_whole)
        return std::nullopt;
    // The further elements are optional, and malformed ones are ignored.
    if (ForeignNames all = names;
        fields >= placeholder_fields &&
        reader.read_uint(all.listed_weight, cluster::max_service_weight) &&
        reader.read_bool(all.has_port)) {
        return all;
    }
    return names;
}

constexpr auto ignore_texts = [](auto... /*texts*/) {};

bool read_slot(MsgpackReader& reader, SectionEntry& entry) {
    std::uint64_t slot = 0;
    std::uint64_t port = 0;
    std::uint64_t weight = 0;
    BytesView ip;
    if (!reader.read_uint(slot, max_instances - 1) || !reader.read_uint(port, 65535) ||
        !reader.read_uint(weight, cluster::max_service_weight) || !reader.read_string(ip)) {
        return false;
    }
    entry.slot = static_cast<Slot>(slot);
    entry.port = static_cast<std::uint16_t>(port);
    entry.weight = static_cast<std::uint8_t>(weight);
    entry.address = Endpoint::from_bytes(ip, 0).value_or(Endpoint());
    return port != 0 && entry.address.ip().size() == ip.size() && !entry.address.is_wildcard();
}

bool read_section_entry(MsgpackReader& reader, SectionEntry& entry) {
    std::size_t fields = 0;
    if (!reader.read_array(fields) || !reader.read_string(entry.service) ||
        !reader.read_string(entry.id) || !reader.read_string(entry.description)) {
        return false;
    }
    if (fields == tagged_fields)
        return true;
    if (fields < extra_fields || !read_slot(reader, entry))
        return false;
    while (fields > extra_fields && reader.skip())
        --fields;
    return !reader.failed();
}

bool may_follow(const SectionEntry& previous, const SectionEntry& entry) {
    return cluster::is_service_name(entry.service) &&
           (entry.id.empty() || cluster::is_service_name(entry.id)) &&
           std::pair(previous.service, previous.id) < std::pair(entry.service, entry.id) &&
           scan_description(entry.description, ignore_texts, ignore_texts);
}

}  // namespace

Bytes encode_health(const HealthBits& health) {
    Bytes text;
    for (std::size_t i = 0; i < layout_digits; ++i)
        text += health_digits[(health.layout >> (i * digit_bits)) % health_digits.size()];
    for (SlotBits rest = health.up; rest.any(); rest >>= digit_bits)
        text += health_digits[(rest & SlotBits(health_digits.size() - 1)).to_ulong()];
    return text;
}

HealthBits decode_health(BytesView text) {
    if (text.size() > max_health_size || text.find_first_not_of(health_digits) != BytesView::npos)
        return {};
    HealthBits health;
    for (std::size_t i = 0; i < text.size(); ++i) {
        const auto digit = static_cast<std::uint32_t>(health_digits.find(text[i]));
        if (i < layout_digits)
            health.layout |= digit << (i * digit_bits);
        else
            health.up |= SlotBits(digit) << ((i - layout_digits) * digit_bits);
    }
    return health;
}

Bytes encode_description(const Description& description) {
    Bytes out;
    if (description.empty())
        return out;
    const bool has_placeholder = description.listed_weight != 0 || !description.has_port;
    swim::write_array(has_placeholder ? placeholder_fields : description_fields, out);
    swim::write_array(description.tags.size(), out);
    for (const Bytes& tag : description.tags)
        swim::write_string(tag, out);
    swim::write_map(description.meta.size(), out);
    for (const auto& [key, value] : description.meta) {
        swim::write_string(key, out);
        swim::write_string(value, out);
    }
    for (const Bytes* text : {&description.name, &description.id, &description.host})
        swim::write_string(*text, out);
    if (has_placeholder) {
        swim::write_uint(description.listed_weight, out);
        swim::write_bool(description.has_port, out);
    }
    return out;
}

std::optional<Description> decode_description(BytesView encoded) {
    Description description;
    const std::optional<ForeignNames> names = scan_description(
        encoded, [&](BytesView tag) { description.tags.emplace_back(tag); },
        [&](BytesView key, BytesView value) { description.meta[Bytes(key)] = value; });
    if (!names)
        return std::nullopt;
    description.name = names->name;
    description.id = names->id;
    description.host = names->host;
    description.listed_weight = static_cast<std::uint32_t>(names->listed_weight);
    description.has_port = names->has_port;
    return description;
}

bool description_matches(BytesView encoded, std::span<const Bytes> tags,
                         const cluster::Tags& meta) {
    const auto has_tag = [encoded](const Bytes& wanted) {
        bool found = false;
        scan_description(
            encoded, [&](BytesView tag) { found = found || tag == wanted; }, ignore_texts);
        return found;
    };
    const auto has_value = [encoded](const cluster::Tags::value_type& wanted) {
        BytesView found;
        scan_description(encoded, ignore_texts, [&](BytesView key, BytesView value) {
            if (key == wanted.first)
                found = value;
        });
        return found == wanted.second;
    };
    return std::ranges::all_of(tags, has_tag) && std::ranges::all_of(meta, has_value);
}

SectionEntry SectionEntry::of(const cluster::ServiceTag& tag, std::optional<Slot> slot) {
    return {.service = tag.name.service,
            .id = tag.name.id,
            .slot = slot,
            .port = tag.port,
            .weight = static_cast<std::uint8_t>(tag.weight),
            .address = tag.address};
}

cluster::ServiceTag SectionEntry::tag(bool up) const {
    return {{Bytes(service), Bytes(id)}, port, up, weight, address};
}

Bytes encode_section(std::uint32_t layout, std::span<const SectionEntry> entries) {
    Bytes out;
    swim::write_array(2, out);
    swim::write_uint(layout, out);
    swim::write_array(entries.size(), out);
    for (const SectionEntry& entry : entries) {
        swim::write_array(entry.slot ? extra_fields : tagged_fields, out);
        for (const BytesView text : {entry.service, entry.id, entry.description})
            swim::write_string(text, out);
        if (!entry.slot)
            continue;
        swim::write_uint(*entry.slot, out);
        swim::write_uint(entry.port, out);
        swim::write_uint(entry.weight, out);
        swim::write_string(entry.address.ip(), out);
    }
    out.shrink_to_fit();
    return out;
}

std::optional<Section> Section::parse(data::Body body) {
    if (!body || body->size() > data::max_document_size)
        return std::nullopt;
    swim::Scratch scratch;
    MsgpackReader reader(*body, scratch);
    std::size_t count = 0;
    std::uint64_t number = 0;
    if (!reader.read_array(count) || count < 2 || !reader.read_uint(number, max_layout) ||
        !reader.read_array(count) || count > max_instances) {
        return std::nullopt;
    }
    Section section;
    section.layout_ = static_cast<std::uint32_t>(number);
    section.offsets_.reserve(count);
    for (SectionEntry previous; count > 0; --count) {
        section.offsets_.push_back(static_cast<std::uint16_t>(reader.consumed()));
        SectionEntry entry;
        if (!read_section_entry(reader, entry) || !may_follow(previous, entry) ||
            (entry.slot && section.slots_[*entry.slot])) {
            return std::nullopt;
        }
        if (entry.slot)
            section.slots_.set(*entry.slot);
        previous = entry;
    }
    section.body_ = std::move(body);
    return section;
}

SectionEntry Section::at(std::size_t index) const {
    swim::Scratch scratch;
    MsgpackReader reader(BytesView(*body_).substr(offsets_[index]), scratch);
    SectionEntry entry;
    read_section_entry(reader, entry);
    return entry;
}

std::pair<BytesView, BytesView> Section::name_at(std::uint16_t offset) const {
    swim::Scratch scratch;
    MsgpackReader reader(BytesView(*body_).substr(offset), scratch);
    std::size_t fields = 0;
    std::pair<BytesView, BytesView> name;
    reader.read_array(fields);
    reader.read_string(name.first);
    reader.read_string(name.second);
    return name;
}

std::pair<std::size_t, std::size_t> Section::range(BytesView service) const {
    if (service.empty())
        return {0, size()};
    const auto first = std::ranges::partition_point(
        offsets_, [&](std::uint16_t offset) { return name_at(offset).first < service; });
    const auto last = std::find_if(first, offsets_.end(), [&](std::uint16_t offset) {
        return name_at(offset).first != service;
    });
    return {static_cast<std::size_t>(first - offsets_.begin()),
            static_cast<std::size_t>(last - offsets_.begin())};
}

std::optional<std::size_t> Section::find(BytesView service, BytesView id) const {
    const std::pair name(service, id);
    const auto found = std::ranges::partition_point(
        offsets_, [&](std::uint16_t offset) { return name_at(offset) < name; });
    if (found == offsets_.end() || name_at(*found) != name)
        return std::nullopt;
    return static_cast<std::size_t>(found - offsets_.begin());
}

}  // namespace muster::services
