// The rules of `muster doctor` for membership and the host. Each feature has its own file of
// findings. A rule detects one kind of problem from a set of facts, and reports it with evidence
// and advice. Some rules also add a warning for `muster info`. Pure.
//
// Findings concern this agent. agent/features/history/explain.h covers the problems of a single
// other member. A finding disappears a few minutes after its cause does.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/node/node.h"
#include "agent/features/diagnostics/decrypt_failures.h"
#include "agent/features/diagnostics/health_window.h"
#include "agent/features/diagnostics/report.h"
#include "swim/base/time.h"

namespace muster::diagnostics {

struct Facts {
    bool is_dual_stack() const { return bind.is_wildcard() && !bind.is_ipv4(); }
    // Returns true if the agent is bound to IPv4, or is dual-stack and advertises IPv4.
    bool uses_ipv4() const { return (is_dual_stack() ? advertise : bind).is_ipv4(); }

    bool alone = false;  // no other member is present
    // Seed names that do not resolve, each with the error.
    std::vector<std::string> unresolved_seeds;
    // Seeds that could not be joined, each with the error. Unless the agent is alone, this lists
    // only seeds at whose address no member is known.
    std::vector<std::string> unreachable_seeds;
    std::vector<Error> declined_seeds;  // those in another cluster, each with the error
    std::string refused_cluster;  // the host of a former cluster that has recently tried to merge
    std::string join_command_error;
    std::string mdns_problem;         // why `discover` finds no agent; may be empty
    bool left_without_seeds = false;  // it is alone, left earlier, and has kept no seed
    // Set if the agent is alone and its only seed is its own advertised address, which does not
    // belong to this host.
    std::string own_seed;
    std::vector<std::string> members_at_own_address;  // other members that advertise our address
    // Members in an address family that this agent is not bound to, or that its host lacks.
    std::vector<std::string> other_family_members;
    Endpoint bind;
    std::string interface_without_bind;  // the `interface` setting, if it has lost `bind`
    bool awaits_network = false;         // the host does not have the advertised address yet
    bool is_behind_nat = false;  // `advertise` is set to an address that this host does not have
    // The UDP socket. `recent` counts the packets that it dropped or could not send.
    struct Socket {
        std::uint64_t requested_buffer = 0;  // the receive buffer, in bytes
        std::uint64_t granted_buffer = 0;
        std::size_t members = 0;  // that can send to it
        std::string send_error;   // the most recent one; empty if there was none
        Endpoint send_error_to;
        std::string send_advice;
        bool has_regained_route = false;  // the error was a missing route, which exists now
    };
    Socket socket;
    unsigned health = 0;
    swim::Connectivity connectivity = swim::Connectivity::Connected;
    unsigned slowdown = 1;
    // Set if fewer than half of the members are reachable. Describes how many are, and since when.
    std::optional<std::string> missing_since;
    // The other members hold this agent out.
    struct HeldOut {
        cluster::HoldReason reason;
        std::vector<std::string> reported_by;
        Duration remaining;
    };
    std::optional<HeldOut> held_out;
    ProbePaths paths;
    std::optional<swim::LargePacketLoss> large_packet_loss;
    HealthCounters recent;
    Duration worst_lag{};  // the recent maximum of the event loop's lag
    std::vector<RecentSender> decrypt_failures;
    bool is_enrolled = false;
    std::vector<std::string> key_warnings;  // about the encryption settings
    // Set to `rpc_addr` if it has no token and this agent has gossip keys.
    std::optional<Endpoint> rpc_without_token;
    // Totals since the start. `recent` has the same counts for the last minutes.
    std::uint64_t journal_lost = 0;
    std::uint64_t log_dropped = 0;
    std::uint64_t missed_events = 0;
    Endpoint advertise;
    std::string advertise_warning;  // empty if there is none
    std::string store_error;        // each of these three is empty if writes succeed
    std::string journal_error;
    std::string vote_error;
    std::vector<std::string> data_losses;  // unacknowledged losses of stored data
    std::string data_loss_file;            // removing it acknowledges them
    Duration vote_write_age{};             // of the write to election.state that is in progress
    struct Ring {
        std::string name;
        std::size_t members = 0;
        std::size_t owners = 0;  // the members whose weight is not 0
        std::size_t replicas = 0;
    };
    std::vector<Ring> rings;
    std::string reload_error;                // empty unless the last reload failed
    std::vector<std::string> needs_restart;  // settings that a reload could not apply
    std::optional<Duration> clock_step;      // a recent wall clock step; positive is forward
    struct Conflict {
        std::string name;
        std::string ours;  // the address that we have on record for the name
        std::string other;
        bool own = false;  // the name is this agent's
    };
    std::vector<Conflict> conflicts;  // recent name conflicts
    // The address of another host, while the members list this agent's name there.
    std::optional<Endpoint> name_holder;
};

// Findings that can explain other findings come first.
void diagnose(const Facts& facts, Report& out);

}  // namespace muster::diagnostics
