// The API server's settings and counters.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/frontends/api/protocol/command.h"
#include "swim/base/endpoint.h"
#include "swim/base/notice.h"
#include "swim/base/time.h"

namespace muster::api {

struct Limits {
    std::size_t connections = 256;
    std::size_t kept_for_root = 8;  // of those, so that root can see what uses up the rest
    // Clients that wait for a lock have these connections in addition. One lock cannot use them
    // all.
    std::size_t waiters = 320;
    std::size_t waiters_per_lock = 256;
    std::size_t request_bytes = max_request_bytes;
    // While a client has more unread output than this, its stream records are dropped and counted,
    // and its further requests wait.
    std::size_t queued_bytes = std::size_t{1} << 20;
    // The unread output of all clients, with shared bodies counted once. Above it, the client with
    // the most is dropped, unless it is the only one.
    std::size_t held_bytes = std::size_t{64} << 20;
    Duration half_request = std::chrono::seconds(10);   // from a request's first byte to its last
    Duration stalled_write = std::chrono::seconds(30);  // without the client reading a byte
    Duration index_wait = std::chrono::seconds(60);     // the longest wait for a MinIndex
};

struct ServerConfig {
    // The Unix socket, or empty for none. At most 107 bytes. Its directory must exist.
    std::string path;
    unsigned mode = 0660;
    // Users who may write through the Unix socket, besides root and the daemon's own user.
    std::vector<uid_t> writers;
    // Users and groups who may take locks and claim jobs through the Unix socket.
    std::vector<uid_t> lock_users;
    std::vector<gid_t> lock_groups;
    // Those who may also do what an application needs on its own host. See Access::is_app.
    std::vector<uid_t> app_users;
    std::vector<gid_t> app_groups;
    // They may write the settings and the member data whose keys begin with one of these.
    std::vector<std::string> app_prefixes;
    // Serf's RPC over TCP. An address other than loopback requires an auth_key.
    std::optional<Endpoint> rpc;
    std::string auth_key;    // the token of TCP clients; empty if none is required
    bool serf_stats = true;  // clients that are not extended get only Serf's sections of `stats`
    Limits limits;
    std::function<void(const Notice&)> notice;  // receives warnings for the log; may be empty
    // Called before a client gets the reply to a write, or a record of a stream. May be empty.
    std::function<void()> on_announce = {};
};

struct ServerStats {
    std::size_t connections = 0;  // open now
    std::size_t waiters = 0;      // of those, see Limits::waiters
    std::uint64_t accepted = 0;
    std::uint64_t requests = 0;
    std::uint64_t records_dropped = 0;  // because their client did not read in time
    // Rejected requests and dropped clients, by reason: "undecodable", "permission", ...
    std::map<std::string, std::uint64_t> refused;
};

}  // namespace muster::api
