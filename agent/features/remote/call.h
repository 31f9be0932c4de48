// A call from one agent to another. Its request and its result are opaque here. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster::remote {

inline constexpr std::size_t max_request_size = 64 * 1024;
inline constexpr std::size_t max_result_size = 1024 * 1024;

struct Call {
    Bytes member;
    Bytes body;
    Duration timeout{};
};

// The end of a Call.
struct Reply {
    std::uint64_t request = 0;
    std::string error = {};  // why there is no result; it does not repeat the member's name
    Bytes body = {};
};

// Another agent's call. Perform it, and pass the result to RemoteDriver::finish().
struct Incoming {
    std::uint64_t ticket = 0;
    Bytes from;
    Bytes body;
};

}  // namespace muster::remote
