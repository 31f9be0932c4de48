#include "agent/features/services/spec.h"

#include <algorithm>

#include "agent/features/services/host_address.h"
#include "agent/platform/format/input.h"
#include "agent/platform/format/secrets.h"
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
    std::vector<BytesView> secrets;
    secrets.reserve(spec.environment.size());
    for (const auto& [name, value] : spec.environment)
        secrets.emplace_back(value);
    for (const auto& [name, value] : spec.headers) {
        if (!format::is_secret_header(name))
            continue;
        secrets.emplace_back(value);
        // A server may quote only the token of "Bearer TOKEN", or the value of one cookie.
        for (BytesView rest = value; !rest.empty();) {
            const BytesView word = rest.substr(0, rest.find_first_of(" \t,;=\""));
            secrets.push_back(word);
            rest.remove_prefix(std::min(word.size() + 1, rest.size()));
        }
    }
    return format::hide_secrets(secrets, text);
}

}  // namespace muster::services
