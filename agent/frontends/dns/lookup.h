// The forms of the names in the agent's domain (docs/proxies.md, "Names"). Pure.
#pragma once

#include <optional>
#include <span>

#include "agent/frontends/dns/zone.h"

namespace muster::dns {

// What a name stands for.
struct Lookup {
    bool exists = false;
    const Zone::Records* records = nullptr;
    std::optional<Endpoint> address = {};  // of HEX.addr
    bool is_loading = false;               // see Zone::is_loading()
};

// `labels` are those that precede the domain, in lower case.
Lookup look_up(std::span<const BytesView> labels, BytesView datacenter, const Zone& zone);

}  // namespace muster::dns
