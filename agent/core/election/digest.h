// Digest builds a fingerprint of an election's state. The state explorer in the tests uses it to
// recognize states that it has visited. Times are relative to `now`, and all times in the distant
// past count as equal.
//
// A digest is never stored or parsed.
#pragma once

#include <cstdint>

#include "agent/core/election/hard_state.h"
#include "swim/base/byte_order.h"
#include "swim/base/time.h"

namespace muster::election {

class Digest {
public:
    explicit Digest(TimePoint now) : now_(now) {}

    void add(std::uint64_t number) { append_little_endian(number, 8, bytes_); }
    void add(Key key) {
        add(key.term);
        add(key.index);
    }
    void add(VoterId id) { add(static_cast<std::uint64_t>(id)); }
    // Adds a deadline. All deadlines that have passed count as equal.
    void add_deadline(TimePoint at) {
        const Duration left = at <= now_ ? Duration::zero() : at - now_;
        add(static_cast<std::uint64_t>(left.count()));
    }
    // Adds a time in the past. Times older than `horizon` count as unset.
    void add_past_time(TimePoint at, Duration horizon) {
        const bool old = at == TimePoint::min() || now_ - at > horizon;
        add(old ? ~std::uint64_t{0} : static_cast<std::uint64_t>((now_ - at).count()));
    }
    void add(const Bytes& bytes) {
        add(bytes.size());
        bytes_ += bytes;
    }
    void add(const HardState& state) {
        add(state.id);
        add(state.term);
        add(state.voted_for);
        add(state.key());
        add(state.longest_promise_ms);
        add(state.record && state.record->in_flight() ? 1U : 0U);
        add(state.prepared ? static_cast<std::uint64_t>(state.prepared->attempt) : 0U);
    }

    const Bytes& bytes() const { return bytes_; }

private:
    TimePoint now_;
    Bytes bytes_;
};

}  // namespace muster::election
