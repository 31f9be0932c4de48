// The service section of a member's document, and the health text in its tag `muster.data`. Pure.
//
// clang-format off
//     section      [layout, [entry...]] in msgpack; the entries are sorted by service and ID
//     entry        [service, ID, description], and for an extra one also slot, port, weight, IP
//     description  a string that is empty or holds [[tag...], {meta}, name, ID, host], and without
//                  a port or an address also the listed weight and whether there is a port
//     health text  base64url digits: five for the layout, then one for every six slots
// clang-format on
//
// Decoders ignore further elements of these arrays, so a later version can add some.
#pragma once

#include <bitset>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "agent/features/data/document.h"
#include "agent/features/services/description.h"

namespace muster::services {

using Slot = std::uint8_t;
using SlotBits = std::bitset<max_instances>;

inline constexpr std::uint32_t max_layout = (1U << 30U) - 1;
inline constexpr std::size_t max_health_size = 48;

struct HealthBits {
    std::uint32_t layout = 0;
    SlotBits up = {};

    bool operator==(const HealthBits&) const = default;
};
Bytes encode_health(const HealthBits& health);
// No instance is up according to an empty or malformed text.
HealthBits decode_health(BytesView text);

Bytes encode_description(const Description& description);
// Returns nullopt if `encoded` is malformed or has too many tags or keys.
std::optional<Description> decode_description(BytesView encoded);
// Applies has_instance_tags() and has_tags() to a description without allocating.
// REQUIRES: decode_description() accepts `encoded`.
bool description_matches(BytesView encoded, std::span<const Bytes> tags, const cluster::Tags& meta);

struct SectionEntry {
    BytesView service = {};
    BytesView id = {};
    BytesView description = {};     // encoded
    std::optional<Slot> slot = {};  // the remaining fields count only if this is set
    std::uint16_t port = 0;
    std::uint8_t weight = 0;
    Endpoint address = {};

    // The result points into `tag`.
    static SectionEntry of(const cluster::ServiceTag& tag, std::optional<Slot> slot);
    cluster::ServiceTag tag(bool up) const;
};
// REQUIRES: `entries` are sorted by service and ID.
Bytes encode_section(std::uint32_t layout, std::span<const SectionEntry> entries);

// Reads an encoded section in place, with an index of two bytes for each entry.
class Section {
public:
    Section() = default;
    // Returns nullopt unless all names and slots are valid and distinct, and all limits hold.
    static std::optional<Section> parse(data::Body body);

    const data::Body& body() const { return body_; }
    std::uint32_t layout() const { return layout_; }
    const SlotBits& slots() const { return slots_; }
    std::size_t size() const { return offsets_.size(); }
    SectionEntry at(std::size_t index) const;
    // Returns the half-open range of the entries of `service`, or of all if that is empty.
    std::pair<std::size_t, std::size_t> range(BytesView service) const;
    std::optional<std::size_t> find(BytesView service, BytesView id) const;

private:
    std::pair<BytesView, BytesView> name_at(std::uint16_t offset) const;

    data::Body body_;
    std::vector<std::uint16_t> offsets_;
    SlotBits slots_;
    std::uint32_t layout_ = 0;
};

}  // namespace muster::services
