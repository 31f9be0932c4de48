// The golden vectors of Serf's gossip layer, tests/vectors/serf.json.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "swim/base/bytes.h"

namespace muster::cluster::test {

const nlohmann::json& vectors();

Bytes from_hex(const std::string& hex);

// Reads an integer. The vectors store those above 2^53 as decimal strings.
std::uint64_t number(const nlohmann::json& value);

// Reads bytes from null or {"hex": "..."}.
Bytes byte_string(const nlohmann::json& value);

}  // namespace muster::cluster::test
