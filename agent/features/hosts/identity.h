// An identity is the lasting secret of one host, in the line that `muster invite` prints. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "swim/base/endpoint.h"
#include "swim/wire/keyring.h"

namespace muster::hosts {

inline constexpr std::size_t max_identity_seeds = 5;
inline constexpr std::size_t max_identity_size = 4096;  // of the text

struct Identity {
    Bytes name;
    swim::Key host_key;
    std::vector<Endpoint> seeds = {};
};

// Returns the key of the host that is listed with this name and counter.
swim::Key derive_host_key(const swim::Key& admin_key, BytesView name, std::uint64_t counter);

// Returns one line, without a line ending.
std::string write_identity(const Identity& identity);
// Ignores white space, also where a terminal has wrapped the line. Errors never quote `text`.
Result<Identity> read_identity(std::string_view text);

}  // namespace muster::hosts
