// What the DNS responder has done since the agent started.
#pragma once

#include <cstdint>
#include <map>

#include "agent/frontends/dns/message.h"

namespace muster::dns {

struct Counters {
    std::map<Rcode, std::uint64_t> responses = {};
    std::uint64_t truncated = 0;
    std::uint64_t dropped = 0;  // messages that got no response
};

}  // namespace muster::dns
