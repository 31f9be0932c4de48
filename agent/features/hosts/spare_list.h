// Chooses between the files `hosts` and `hosts.spare` (docs/internals/state.md, "An overwritten
// host list"). Every reader of those files must use it. Pure.
#pragma once

#include <optional>

#include "agent/features/hosts/host_list.h"
#include "agent/features/hosts/list_layout.h"

namespace muster::hosts {

// Returns false if `sealed` is no cluster's list, or is a damaged list for this host.
inline bool is_intact_list(BytesView sealed, const swim::Key& host_key) {
    return end_of_envelopes(sealed) &&
           (!has_envelope_for(sealed, host_key) || open_list(sealed, host_key));
}

struct SpareList {
    List list;
    bool has_outdated_key = false;  // it may lack an eviction, and so may any list with its key
};

// Returns the spare copy if it is newer than `stored`, or if `stored` is no list. `keyring` has the
// keys of the file of that name, and is empty if that cannot be read.
inline std::optional<SpareList> choose_spare_list(BytesView stored, BytesView spare_copy,
                                                  const swim::Keyring& keyring,
                                                  const swim::Key& host_key) {
    const std::optional<List> spare = open_list(spare_copy, host_key);
    if (!spare)
        return std::nullopt;
    if (const std::optional<List> list = open_list(stored, host_key))
        return supersedes(*spare, *list) ? std::optional(SpareList{*spare}) : std::nullopt;
    // An intact list for another identity is from a later `muster init`.
    if (is_intact_list(stored, host_key))
        return std::nullopt;
    // Versions up to 0.6.0 do not update the spare copy. But every eviction changes the key, and
    // they write that to `keyring`. A crash while the list is saved leaves the previous key there.
    return SpareList{*spare, !keyring.empty() && keyring.keys().front() != spare->contents.key &&
                                 keyring.keys().front() != spare->contents.previous_key};
}

}  // namespace muster::hosts
