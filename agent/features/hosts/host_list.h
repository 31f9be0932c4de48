// The host list says who belongs to the cluster, and gives each of those hosts the gossip key
// (docs/internals/hosts.md). Only the holder of the admin key can write one. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>

#include "swim/wire/keyring.h"

namespace muster::hosts {

inline constexpr std::size_t max_listed = 256;
inline constexpr std::size_t max_list_size = std::size_t{1024} * 1024;

struct Contents {
    swim::Key key;       // the gossip key
    swim::Key list_key;  // encrypts these contents and the statuses; every list has its own
    std::uint64_t key_changes = 0;
    // One for every name that was ever invited. Inviting makes it odd, and evicting makes it even.
    std::map<Bytes, std::uint64_t, std::less<>> counters = {};
    // The key that `key` has replaced, and the hosts that were evicted by that change.
    std::optional<swim::Key> previous_key = {};
    std::set<Bytes, std::less<>> just_evicted = {};

    std::uint64_t counter(BytesView name) const;
    bool is_listed(BytesView name) const { return counter(name) % 2 == 1; }
    bool is_evicted(BytesView name) const { return counter(name) > 0 && !is_listed(name); }
    std::uint64_t evictions(BytesView name) const { return counter(name) / 2; }
    std::size_t listed_count() const;
    bool has_evictions_of(const Contents& other) const;
    bool has_invitations_of(const Contents& other) const;
};

// A list that has been decrypted and verified.
struct List {
    Contents contents;
    Bytes digest;  // of the contents
    Bytes sealed;
};

// Encrypts the contents for each listed host, and adds proofs of eviction as far as they fit. Fails
// if the contents exceed a limit.
Result<Bytes> seal_list(const Contents& contents, const swim::Key& admin_key);
// Returns nullopt if the list is damaged, forged or has no envelope for this host.
std::optional<List> open_list(BytesView sealed, const swim::Key& host_key);
// Returns true if the list was written for this host, even if it has been damaged since.
bool has_envelope_for(BytesView sealed, const swim::Key& host_key);

// Returns the list's proof that the host with this key was evicted, or an empty string. Only the
// admin key can make one, and it never lists that host key again. So a proof holds whoever presents
// it, and however old it is.
Bytes find_eviction_proof(BytesView sealed, const swim::Key& host_key);
bool is_eviction_proof(BytesView proof, const swim::Key& host_key);

// Returns true if an agent that has `current` must adopt `next`.
bool supersedes(const List& next, const List& current);

// ---- changes; `list_key` and `key` must be new and random ----

// REQUIRES: !contents.is_listed(name)
Contents with_host(Contents contents, const Bytes& name, const swim::Key& list_key);
// Merges the lists, evicts the name if it is not empty, and replaces the gossip key.
// REQUIRES: `lists` is not empty.
Contents with_new_key(std::span<const List> lists, const Bytes& evicted, const swim::Key& key,
                      const swim::Key& list_key);

// For the fuzz target. Every list that opens has passed through decode_contents().
Bytes encode_contents(const Contents& contents);
std::optional<Contents> decode_contents(BytesView bytes);

}  // namespace muster::hosts
