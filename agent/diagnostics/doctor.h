// What is wrong with this agent or around it, each with its evidence and what to do: what
// `muster doctor` says. A rule for each kind of trouble; facts in, findings out. Pure.
//
// A finding is about this agent: what one member suffers is that member's story
// (agent/history/explain.h). It goes when its cause has been gone for some minutes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/api/messages/finding.h"
#include "agent/diagnostics/health_window.h"
#include "agent/hooks/scheduler.h"
#include "agent/node/node.h"
#include "swim/base/time.h"

namespace muster {

struct FindingFacts {
    bool alone = false;                         // no other member is there
    std::vector<std::string> unresolved_seeds;  // names that have no address now, each with why
    // The seeds that came to nothing, each with why; unless it is alone, no member is known there.
    std::vector<std::string> silent_seeds;
    bool looks_for_nobody = false;  // set when it is alone: it left before, and has no seeds
    // Set when it is alone: its seeds are the address that it advertises, which this host has not.
    std::string own_seed;
    std::vector<std::string> same_address;  // other members that announce the address of this one
    std::vector<std::string> beyond;  // members whose address is of a family that is not bound here
    Endpoint bind;
    unsigned health = 0;
    // How many members are there, and since when, if fewer than half are.
    std::optional<std::string> missing_since;
    ProbePaths paths;
    Counters recent;
    Duration worst_lag{};  // of the loop, lately
    // Who sends what no key of ours opens: "10.0.0.7 (n3)", and how many packets.
    struct Sender {
        std::string who;
        std::uint64_t packets = 0;
    };
    std::vector<Sender> undeciphered;
    Endpoint advertise;
    std::string advertise_warning;  // empty: there is none
    std::string store_trouble;      // each: empty: it can be written
    std::string journal_trouble;
    std::string vote_trouble;
    // Nobody can be elected.
    struct Leaderless {
        std::string since;
        std::vector<std::string> missing;  // voters; none: their cluster is not founded
        std::size_t voters = 0;
        std::string reason;
    };
    std::optional<Leaderless> leaderless;
    // One can be elected, but a voter is missing.
    struct Weakened {
        std::string since;
        std::vector<std::string> missing;
        std::size_t voters = 0;
        std::size_t needed = 0;
    };
    std::optional<Weakened> weakened;
    std::vector<std::string> other_clusters;  // of voters: a leader of each, or its id
    std::optional<Duration> clock_step;       // lately, forward
    struct Claim {
        std::string name;
        std::string ours;  // where it is held to be
        std::string other;
        bool own = false;  // it is our own name
    };
    std::vector<Claim> claims;  // of names, lately
    std::vector<hooks::HookStatus> hooks;
};

// In the order of how much else each explains.
std::vector<api::Finding> findings(const FindingFacts& facts);

}  // namespace muster
