// The query behind `muster ring status`, which requests every agent's ring fingerprints
// (docs/internals/rings.md, "Ring status protocol"). This file encodes and decodes the responses
// and determines which agents agree.
//
// The query travels like any other query. This code performs no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "agent/core/ring/rings.h"
#include "swim/base/bytes.h"
#include "swim/base/random.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::ring {

// The query's name. Its payload is a ring's name, or empty for all rings.
inline constexpr const char* status_query = "muster:ring";

// The state that an agent reports for one of its rings.
struct RingState {
    std::uint64_t in_use = 0;              // fingerprint
    std::optional<std::uint64_t> pending;  // fingerprint of the set that will be used next
    Duration pending_in{};                 // time until `pending` is used, if it is set

    bool operator==(const RingState&) const = default;
};

struct StatusResponse {
    std::map<Bytes, RingState, std::less<>> rings;
    std::vector<Bytes> held;    // members that the responder holds out
    std::size_t held_more = 0;  // number of held-out members that did not fit

    bool operator==(const StatusResponse&) const = default;
};

// Builds the response to a status query with the given payload.
StatusResponse make_status_response(TimePoint now, const Rings& rings, BytesView payload,
                                    std::vector<Bytes> held);
// Returns a random delay for the response, so that the responses of many agents do not arrive
// together. It is drawn from
//
//     [0, min(timeout / 4, members * 1 ms))
Duration response_delay(Duration timeout, std::size_t members, Random& random);

// Encodes a response in at most `limit` bytes. Rings get the space first, then held-out names.
// Entries that do not fit are omitted.
Bytes encode_status(const StatusResponse& response, std::size_t limit);
// Decodes a response. An error names the field, what was expected and what was found.
Result<StatusResponse> decode_status(BytesView payload);

inline constexpr std::size_t max_held_names = 1024;  // limit when decoding a response

// The outcome of a status query for one ring.
struct Agreement {
    // An agent whose fingerprint differs from ours, that has no ring of this name, or whose
    // response is malformed.
    struct Differing {
        Bytes name;
        std::optional<RingState> state;  // nullopt if it has no such ring or `error` is set
        std::vector<Bytes> held;
        std::size_t held_more = 0;
        std::string error;  // why its response could not be decoded
    };
    std::vector<Bytes> agree;  // all three lists are sorted by name
    std::vector<Differing> differ;
    std::vector<Bytes> silent;
};

// Collects the responses to one status query.
class AgreementCount {
public:
    // `expected` holds the alive members that have the muster tag. Serf agents do not know this
    // query and must not be reported as silent.
    AgreementCount(Bytes ring, std::set<Bytes, std::less<>> expected);

    // Records a response. Further responses from the same member are ignored.
    void add_response(BytesView from, BytesView payload);
    // Returns true once every expected member has responded.
    bool complete() const { return waiting_.empty(); }
    // Returns the expected members that have not responded.
    const std::set<Bytes, std::less<>>& silent() const { return waiting_; }
    // Compares the responses with the fingerprint that this agent currently uses.
    Agreement finish(std::uint64_t local_fingerprint) const;

private:
    Bytes ring_;
    std::set<Bytes, std::less<>> waiting_;
    std::map<Bytes, Result<StatusResponse>, std::less<>> responses_;
};

}  // namespace muster::ring
