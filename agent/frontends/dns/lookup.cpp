#include "agent/frontends/dns/lookup.h"

#include <algorithm>

#include "agent/features/services/foreign_name.h"
#include "swim/base/integers.h"

namespace muster::dns {

namespace {

// Parses an address of 8 or 32 hex digits.
std::optional<Endpoint> parse_address_label(BytesView label) {
    if (label.size() % 2 != 0)
        return std::nullopt;
    Bytes ip;
    for (; !label.empty(); label.remove_prefix(2)) {
        const auto byte = parse_integer<std::uint8_t>(label.substr(0, 2), 16);
        if (!byte)
            return std::nullopt;
        ip.push_back(static_cast<char>(*byte));
    }
    return Endpoint::from_bytes(ip, 0);
}

Lookup look_up_records(std::span<const BytesView> labels, BytesView parent, const Zone& zone) {
    Bytes name;
    for (const BytesView label : labels)
        name.append(label).push_back('.');
    const Zone::Records* records = zone.find(name.append(parent));
    return {.exists = records != nullptr, .records = records};
}

Lookup look_up_instances(std::span<const BytesView> tag, BytesView name, const Zone& zone) {
    const Bytes service = services::service_name_for(name);
    Lookup found = look_up_records(tag, service + ".service", zone);
    found.is_loading = zone.is_loading(service, !tag.empty());
    return found;
}

// REQUIRES: `labels`, which precede "service", are not empty.
Lookup look_up_service(std::span<const BytesView> labels, const Zone& zone) {
    if (!labels.back().starts_with('_'))
        return look_up_instances(labels.first(labels.size() - 1), labels.back(), zone);
    if (labels.size() != 2 || !labels.front().starts_with('_'))
        return look_up_records(labels, "service", zone);
    const BytesView tag = labels.back().substr(1);
    return look_up_instances({&tag, tag == "tcp" ? 0U : 1U}, labels.front().substr(1), zone);
}

}  // namespace

Lookup look_up(std::span<const BytesView> labels, BytesView datacenter, const Zone& zone) {
    // The zone's names use dots only between labels.
    if (std::ranges::any_of(labels, [](BytesView label) { return label.contains('.'); }))
        return {};
    const auto take = [&labels](BytesView last) {
        const bool matches = !labels.empty() && labels.back() == last;
        if (matches)
            labels = labels.first(labels.size() - 1);
        return matches;
    };
    take(datacenter);
    Lookup found;
    if (take("addr")) {
        if (labels.size() == 1)
            found.address = parse_address_label(labels.front());
    } else if (take("node")) {
        found = look_up_records(labels, "node", zone);
    } else if (take("service") && !labels.empty()) {
        found = look_up_service(labels, zone);
    }
    found.exists = found.exists || found.address || labels.empty();
    return found;
}

}  // namespace muster::dns
