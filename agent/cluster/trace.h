// `muster trace`: the answer to its query as bytes, and the tree that the answers make
// (docs/protocol/serf.md section 8.7).
//
// Times. No clock is compared with another. An agent says for how long it had the message when it
// answered, by its own clock; who asked knows how long after the message that answer came, by its
// own. The difference is when the message was there at the latest:
//
//     after(m) = answer(m) - sent - held(m),  and never more than after(n) of any n that has it by
//     m
//
// It is too large by the time for which that answer was under way, which no clock here can tell.
// Pure.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::cluster {

// What an agent says of the message.
struct TraceAnswer {
    Bytes from;       // who gave it first: a member's name, or the address where none is known
    Duration held{};  // since then; whole microseconds, rounded down

    bool operator==(const TraceAnswer&) const = default;
};
Bytes encode_trace(const TraceAnswer& answer);
// The error names the field, what was expected and what was found.
Result<TraceAnswer> decode_trace(BytesView payload);

// One agent in the tree.
struct Traced {
    Bytes member;
    std::optional<Bytes> from;      // none: it is who asked, or it did not answer
    bool by_serf = false;           // `from` is an agent of Serf, which does not say from whom
    std::optional<Duration> after;  // none: it did not answer
    std::size_t depth = 0;          // below who asked
    unsigned sending = 1;           // which of the messages it answered

    bool operator==(const Traced&) const = default;
};

// Gathers the answers.
class Trace {
public:
    using Names = std::set<Bytes, std::less<>>;
    // `musterds`: whose answers are awaited; `serfs`: members that give none.
    Trace(Bytes asker, Names musterds, Names serfs);

    // The message leaves now: first, and once more for those that did not answer.
    void send(TimePoint now);
    // Also of somebody who was not awaited. Of a second answer of one member, and of one that
    // cannot be read, nothing is taken.
    void take(TimePoint now, BytesView from, BytesView payload);
    const Names& silent() const { return silent_; }
    // Each agent once, after the one that gave it the message where that is known; who asked first.
    std::vector<Traced> tree() const;

private:
    struct Hop {
        Bytes from;
        Duration after{};
        unsigned sending = 1;
    };
    using Hops = std::map<Bytes, Hop, std::less<>>;
    static void tighten(Hops& hops);
    Traced describe(const Hops& hops, const Bytes& member, std::size_t depth) const;

    Bytes asker_;
    Names silent_;
    Names serfs_;
    TimePoint sent_{};
    unsigned sendings_ = 0;
    Hops hops_;
};

}  // namespace muster::cluster
