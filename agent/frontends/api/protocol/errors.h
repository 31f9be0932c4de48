// Error texts that Serf's protocol fixes (docs/protocol/rpc.md section 6). Clients compare them, so
// they must not change.
#pragma once

#include <string_view>

namespace muster::api::errors {

inline constexpr std::string_view unsupported_command = "Unsupported command";
inline constexpr std::string_view unsupported_version = "Unsupported IPC version";
inline constexpr std::string_view duplicate_handshake = "Handshake already performed";
inline constexpr std::string_view handshake_required = "Handshake required";
inline constexpr std::string_view auth_required = "Authentication required";
inline constexpr std::string_view invalid_auth = "Invalid authentication token";
inline constexpr std::string_view duplicate_monitor = "Monitor already exists";
inline constexpr std::string_view duplicate_stream = "Stream with given sequence exists";
inline constexpr std::string_view invalid_filter = "Invalid event filter";
inline constexpr std::string_view no_pending_query = "No pending queries matching ID";
inline constexpr std::string_view internal_query = "Queries cannot contain the '_serf_' prefix";
inline constexpr std::string_view tags_too_large =
    "Encoded length of tags exceeds limit of 512 bytes";

// Starts each refusal for lack of permission. It is not Serf's, but muster's protocol fixes it too.
inline constexpr char permission_denied_prefix[] = "permission denied: ";

}  // namespace muster::api::errors
