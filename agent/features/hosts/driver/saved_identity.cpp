#include "agent/features/hosts/driver/saved_identity.h"

#include <utility>

#include "swim/wire/msgpack.h"

namespace muster {

std::optional<SavedIdentity> decode_saved_identity(BytesView bytes) {
    swim::Scratch scratch;
    swim::MsgpackReader in(bytes, scratch);
    SavedIdentity saved;
    BytesView fingerprint;
    BytesView key_fingerprint;
    std::size_t count = 0;
    in.read_string(fingerprint);
    saved.fingerprint = fingerprint;
    in.read_string(key_fingerprint);
    saved.key_fingerprint = key_fingerprint;
    in.read_bool(saved.withholds_events);
    in.read_array(count);
    for (; count >= 2 && !in.failed(); count -= 2) {
        cluster::EventDigest& digest = saved.former_events.emplace_back();
        in.read_uint(digest.ltime, cluster::max_lamport_time);
        in.read_uint(digest.hash, UINT64_MAX);
    }
    if (in.consumed() < bytes.size())
        in.read_bool(saved.covers_early_events);
    return in.failed() ? std::nullopt : std::optional(std::move(saved));
}

}  // namespace muster
