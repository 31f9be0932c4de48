// Audience says who will read a reply. A hook's output may contain secrets, so the reply of
// `doctor` quotes it only to some of them.
#pragma once

#include <cstdint>

namespace muster::api {

enum class Audience : std::uint8_t {
    Local,   // a client of this agent's API gets the output of all hooks
    Member,  // another member gets that of the hooks with share_error_output
    Public,  // the read-only HTTP routes have no authentication, and get none
};

}  // namespace muster::api
