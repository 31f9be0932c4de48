// Commands that query rings and drain the agent. In every request, an empty ring name selects the
// ring `default`.
#pragma once

#include "agent/frontends/api/protocol/command.h"

namespace muster::api {

struct RingRequest {
    Bytes ring = {};
    // Selects the ring as it was after a change in the journal, or else at a time.
    std::optional<std::uint64_t> seq = {};
    std::optional<std::int64_t> time_ns = {};

    Fields fields() {
        return {
            {"Ring", ring}, {"At", seq, Field::OmitIfEmpty}, {"Time", time_ns, Field::OmitIfEmpty}};
    }
    bool is_historical() const { return seq || time_ns; }
};

struct RingReply {
    struct Member {
        Bytes name = {};
        std::uint64_t weight = 0;
        bool bad_weight = false;  // its weight tag is invalid
        Bytes zone = {};
        double share = 0;  // the fraction of all keys
        bool held_out = false;

        Fields fields() {
            return {{"Name", "name", name},
                    {"Weight", "weight", weight},
                    {"BadWeight", "bad_weight", bad_weight},
                    {"Zone", "zone", zone},
                    {"Share", "share", share},
                    {"HeldOut", "held_out", held_out}};
        }
    };
    Bytes ring = {};
    Bytes fingerprint = {};
    std::optional<std::int64_t> since_ns = {};  // not known for a past ring
    Bytes algorithm = {};
    std::uint64_t vnodes = 0;
    std::uint64_t replicas = 0;
    // The ring that will be adopted next, when that will be, and what it changes.
    std::optional<Bytes> pending = {};
    std::optional<Duration> pending_in = {};
    std::vector<Bytes> held = {};
    std::optional<double> moving = {};  // the fraction of keys that get a new owner
    std::vector<Bytes> joining = {};
    std::vector<Bytes> leaving = {};
    std::vector<Member> members = {};
    bool approximate = false;  // a past ring differs from the one that was in use
    bool starting = false;     // a past ring is empty, because the agent was starting

    Fields fields() {
        return {{"Ring", "ring", ring},
                {"Fingerprint", "fingerprint", fingerprint},
                {"Approximate", "approximate", approximate,
                 Field::OmitIfEmpty | Field::JsonOmitIfEmpty},
                {"Starting", "starting", starting, Field::OmitIfEmpty | Field::JsonOmitIfEmpty},
                {"Since", "since", since_ns, Field::Timestamp},
                {"Algorithm", "algorithm", algorithm},
                {"Vnodes", "vnodes", vnodes},
                {"Replicas", "replicas", replicas},
                {"Pending", "pending", pending},
                {"PendingIn", "pending_ms", pending_in, Field::WholeMillis},
                {"HeldOut", "held_out", held},
                {"Moving", "moving", moving},
                {"Joining", "joining", joining},
                {"Leaving", "leaving", leaving},
                {"Members", "members", members}};
    }
};

inline constexpr std::uint64_t max_owners = 65535;

struct RingOwnersRequest {
    Bytes ring = {};
    std::vector<Bytes> keys = {};
    std::uint64_t owners = 0;  // for each key; 0 selects the ring's replica count
    bool distinct_zones = false;
    bool addresses = false;

    Fields fields() {
        return {{"Keys", keys, Field::Binary},
                {"Ring", ring},
                {"N", owners},
                {"DistinctZones", distinct_zones},
                {"Addresses", addresses, Field::OmitIfEmpty}};
    }
    Result<void> validate() const {
        if (owners <= max_owners)
            return {};
        return Error{"field N: at most " + std::to_string(max_owners) +
                     " owners can be requested, got " + std::to_string(owners)};
    }
};

// The server encodes this reply by hand, to avoid copying the names.
struct RingOwnersReply {
    Bytes ring = {};
    Bytes fingerprint = {};
    std::vector<std::vector<Bytes>> owners = {};  // in the order of the keys
    // Like `owners`, if requested: IP:PORT of the instance in a ring with a service, and else the
    // IP.
    std::vector<std::vector<Bytes>> addresses = {};

    Fields fields() {
        return {{"Ring", ring},
                {"Fingerprint", fingerprint},
                {"Owners", owners},
                {"Addresses", addresses, Field::OmitIfEmpty}};
    }
};

// Compares the current ring with a hypothetical or a past one.
struct RingDiffRequest {
    Bytes ring = {};
    std::optional<Bytes> without = {};
    std::optional<Bytes> with = {};  // a new member, or an existing one with a new weight
    std::uint64_t weight = 1;
    std::optional<std::uint64_t> seq = {};
    std::optional<std::int64_t> time_ns = {};

    Fields fields() {
        return {{"Ring", ring},
                {"Without", without, Field::OmitIfEmpty},
                {"With", with, Field::OmitIfEmpty},
                {"Weight", weight},
                {"At", seq, Field::OmitIfEmpty},
                {"Time", time_ns, Field::OmitIfEmpty}};
    }
    Result<void> validate() const {
        if (int{without.has_value()} + int{with.has_value()} + int{seq.has_value()} +
                int{time_ns.has_value()} !=
            1) {
            return Error{"exactly one of the fields Without, With, At and Time is required"};
        }
        if (with && weight > 100)
            return Error{"field Weight: expected 0 to 100, got " + std::to_string(weight)};
        return {};
    }
    bool is_historical() const { return seq || time_ns; }
};

struct RingDiffReply {
    struct Move {
        std::optional<Bytes> from = {};  // nullopt if the keys had no owner
        std::optional<Bytes> to = {};
        double share = 0;

        Fields fields() {
            return {{"From", "from", from}, {"To", "to", to}, {"Share", "share", share}};
        }
    };
    Bytes ring = {};
    Bytes fingerprint = {};
    Bytes fingerprint_after = {};
    double moved = 0;
    bool exact = true;   // false if `moved` was estimated by sampling
    bool listed = true;  // false if there were too many moves to list
    std::vector<Move> moves = {};

    Fields fields() {
        return {{"Ring", "ring", ring},
                {"Fingerprint", "fingerprint", fingerprint},
                {"FingerprintAfter", "fingerprint_after", fingerprint_after},
                {"Moved", "moved", moved},
                {"Exact", "exact", exact},
                {"Listed", "listed", listed},
                {"Moves", "moves", moves}};
    }
};

inline constexpr std::uint64_t max_export = 1U << 16U;  // points in one reply

// Requests one page of the ring's points.
struct RingExportRequest {
    Bytes ring = {};
    std::uint64_t from = 0;
    std::uint64_t count = 0;    // 0 selects max_export
    bool members_only = false;  // for clients that compute the points themselves

    Fields fields() {
        return {{"Ring", ring}, {"From", from}, {"Count", count}, {"MembersOnly", members_only}};
    }
};

struct RingExportReply {
    struct Member {
        Bytes name = {};
        std::uint64_t weight = 0;
        Bytes zone = {};

        Fields fields() {
            return {{"Name", "name", name}, {"Weight", "weight", weight}, {"Zone", "zone", zone}};
        }
    };
    Bytes ring = {};
    Bytes fingerprint = {};
    Bytes algorithm = {};
    std::uint64_t vnodes = 0;
    std::uint64_t replicas = 0;
    Bytes self = {};                   // the agent that replies
    std::uint64_t count = 0;           // the number of points on all pages
    std::uint64_t from = 0;            // the index of this page's first point
    std::vector<Member> members = {};  // on the first page only
    std::vector<std::uint64_t> positions = {};
    std::vector<std::uint64_t> owners = {};  // for each position, an index into `members`

    Fields fields() {
        return {{"Ring", ring},           {"Fingerprint", fingerprint},
                {"Algorithm", algorithm}, {"Vnodes", vnodes},
                {"Replicas", replicas},   {"Node", self},
                {"Count", count},         {"From", from},
                {"Members", members},     {"Positions", positions},
                {"Owners", owners}};
    }
    Result<void> validate() const {
        return owners.size() == positions.size() ? Result<void>()
                                                 : Error{"Owners and Positions differ in length"};
    }
};

struct RingStatusRequest {
    Bytes ring = {};
    Duration timeout = {};  // zero selects the default query timeout

    Fields fields() { return {{"Ring", ring}, {"Timeout", timeout}}; }
};

// Which agents use the same ring as the one that replies.
struct RingStatusReply {
    struct Differing {
        Bytes name = {};
        std::optional<Bytes> fingerprint = {};  // nullopt if it has no such ring
        std::optional<Bytes> pending = {};
        std::optional<Duration> pending_in = {};
        std::vector<Bytes> held = {};  // the members that it holds out
        std::uint64_t held_more = 0;   // how many of those did not fit into its response
        Bytes error = {};

        Fields fields() {
            return {{"Name", "name", name},
                    {"Fingerprint", "fingerprint", fingerprint},
                    {"Pending", "pending", pending},
                    {"PendingIn", "pending_ms", pending_in, Field::WholeMillis},
                    {"Held", "held", held},
                    {"HeldMore", "held_more", held_more},
                    {"Error", "error", error, Field::JsonNullIfEmpty}};
        }
    };
    Bytes ring = {};
    Bytes fingerprint = {};
    std::optional<Bytes> pending = {};
    std::optional<Duration> pending_in = {};
    std::vector<Bytes> agree = {};
    std::vector<Differing> differ = {};
    std::vector<Bytes> silent = {};

    Fields fields() {
        return {{"Ring", "ring", ring},
                {"Fingerprint", "fingerprint", fingerprint},
                {"Pending", "pending", pending},
                {"PendingIn", "pending_ms", pending_in, Field::WholeMillis},
                {"Agree", "agree", agree},
                {"Differ", "differ", differ},
                {"Silent", "silent", silent}};
    }
};

inline constexpr Duration max_drain = std::chrono::hours(24 * 365);

struct DrainRequest {
    std::optional<bool> on = {};  // required
    Duration time = {};           // zero drains until further notice

    Fields fields() { return {{"On", on}, {"For", time}}; }
    Result<void> validate() const {
        if (!on)
            return Error{"field On is missing (true or false)"};
        if (time < Duration::zero() || time > max_drain)
            return Error{"field For: expected 0 to 365 days"};
        return {};
    }
};

struct DrainReply {
    bool draining = false;
    std::optional<std::int64_t> until_ns = {};

    Fields fields() {
        return {{"Draining", "draining", draining}, {"Until", "until", until_ns, Field::Timestamp}};
    }
};

namespace commands {
inline constexpr Command<RingRequest, RingReply> ring{"ring", Read, Slow};
inline constexpr Command<RingOwnersRequest, RingOwnersReply> ring_owners{"ring-owners", Read, Slow};
inline constexpr Command<RingDiffRequest, RingDiffReply> ring_diff{"ring-diff", Read, Slow};
inline constexpr Command<RingExportRequest, RingExportReply> ring_export{"ring-export", Read, Slow};
inline constexpr Command<RingStatusRequest, RingStatusReply> ring_status{"ring-status", Read, Slow};
inline constexpr Command<DrainRequest, DrainReply> drain{"drain", Write};
inline constexpr Command<NoBody, DrainReply> drain_status{"drain-status", Read};
}  // namespace commands

}  // namespace muster::api
