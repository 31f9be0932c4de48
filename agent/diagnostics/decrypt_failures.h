// DecryptFailures tracks the senders of packets that none of our keys can decrypt. A member with
// the wrong key appears silent, and these failures are the only evidence of it. The table is
// bounded because source addresses can be forged. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "agent/node/node.h"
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

// Returns the endpoint of the only member on `host`, or nullopt if there are none or several. Used
// to identify the sender of a stream, whose source port is arbitrary.
std::optional<Endpoint> only_member_at(const Endpoint& host, std::span<const MemberView> members);

// Returns a warning for each recent sender that has a member's address, such as "5 packets from
// 10.0.0.7 (n3) could not be decrypted: is its key current?".
std::vector<std::string> decrypt_warnings(const DecryptFailures& failures, TimePoint now,
                                          std::span<const MemberView> members);

}  // namespace muster::diagnostics
