#include "agent/features/services/spec.h"

#include <algorithm>

#include "agent/features/services/host_address.h"
#include "agent/platform/format/input.h"
#include "swim/base/lookup.h"

namespace muster::services {

const char* to_string(CheckKind kind) {
    return enum_name(kind, {"tcp", "http", "command", "ttl", "attached", "none"});
}

ServiceTag Spec::tag(bool up) const {
    const bool has_endpoint = port != 0 && !is_unresolved(address);
    return {name, port != 0 ? port : placeholder_port, up, has_endpoint ? weight : 0, address};
}

Offer Spec::offer(bool up) const {
    Offer offer{tag(up), description, registered};
    offer.description.listed_weight = weight - offer.tag.weight;
    offer.description.has_port = port != 0;
    return offer;
}

Bytes hide_secrets(const CheckSpec& spec, BytesView text) {
    // Secrets may overlap, so all are marked before any is replaced.
    std::vector<bool> is_secret(text.size());
    const auto mark = [&](BytesView secret) {
        if (secret.size() < 4)
            return;
        for (std::size_t at = 0; (at = text.find(secret, at)) != BytesView::npos;
             at += secret.size()) {
            std::fill_n(is_secret.begin() + static_cast<std::ptrdiff_t>(at), secret.size(), true);
        }
    };
    for (const auto& [name, value] : spec.environment)
        mark(value);
    for (const auto& [name, value] : spec.headers) {
        if (format::keyword(name) == "host")
            continue;
        mark(value);
        // A server may quote only the token of "Bearer TOKEN", or the value of one cookie.
        for (BytesView rest = value; !rest.empty();) {
            const BytesView word = rest.substr(0, rest.find_first_of(" \t,;=\""));
            mark(word);
            rest.remove_prefix(std::min(word.size() + 1, rest.size()));
        }
    }
    Bytes hidden;
    for (std::size_t i = 0; i < text.size(); ++i)
        if (!is_secret[i])
            hidden += text[i];
        else if (i == 0 || !is_secret[i - 1])
            hidden += "***";
    return hidden;
}

}  // namespace muster::services
