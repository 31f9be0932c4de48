// DecryptFailures tracks the senders of packets that none of our keys can decrypt. A member with
// the wrong key appears silent, and these failures are the only evidence of it. The table is
// bounded because source addresses can be forged. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "agent/core/node/node.h"
#include "swim/base/endpoint.h"
#include "swim/base/time.h"

namespace muster::diagnostics {

inline constexpr std::size_t max_decrypt_failure_senders = 64;
// A sender without a failure for this long is assumed to have stopped or to have the right key.
inline constexpr Duration decrypt_failure_ttl = std::chrono::minutes(5);

class DecryptFailures {
public:
    struct Sender {
        Endpoint from;
        std::uint64_t packets = 0;  // failures since the last packet that was decrypted
        TimePoint last;
    };

    // Records a packet that failed to decrypt. If the table is full, a new sender evicts the one
    // with the oldest last failure.
    void record_failure(TimePoint now, const Endpoint& from);
    // Forgets a sender whose packet was decrypted.
    void record_success(const Endpoint& from);
    bool empty() const { return senders_.empty(); }
    // Returns the tracked senders, including expired ones, in no particular order.
    std::span<const Sender> senders() const { return senders_; }

private:
    std::vector<Sender> senders_;
};

struct RecentSender {
    std::string description;  // such as "10.0.0.7 (n3)"
    std::uint64_t packets = 0;
    bool is_member = false;
};
// Returns the senders that have not expired, each with the name of the member at its address.
std::vector<RecentSender> recent_senders(const DecryptFailures& failures, TimePoint now,
                                         std::span<const MemberView> members);

}  // namespace muster::diagnostics
