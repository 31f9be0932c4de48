// MirrorFetch gets a new leader its predecessor's table from the voters' mirrors
// (docs/internals/locks.md, rule 19). Any page reports how far a mirror has got, so only the
// highest mirror needs to arrive whole. Pure.
#pragma once

#include <optional>
#include <vector>

#include "agent/core/election/record.h"
#include "agent/features/locks/extension.h"
#include "agent/features/locks/snapshot.h"

namespace muster::locks {

// Returns the value of Mark::voters for this record.
std::uint64_t hash_of_voters(const election::Record& record);
// Returns the number of mirrors that share a voter with every majority.
std::size_t mirrors_needed(std::size_t voters);
// Returns the epoch whose mirrors a new leader may adopt, if there is one.
std::optional<Epoch> inherited_epoch(const election::Record& record, election::Term inherited_term);

class MirrorFetch {
public:
    // `own` is this voter's mirror of the epoch. Messages are appended to `out`.
    // REQUIRES: the lease for the term of `record` has been acquired.
    MirrorFetch(TimePoint now, const election::Record& record, Epoch epoch, election::VoterId self,
                const TableSnapshot& own, std::vector<Outgoing>& out);

    void on_report(TimePoint now, std::uint64_t seq, MirrorReport report);
    // Returns a table that has every change that a majority has mirrored, once that is certain.
    std::optional<FinalTable> table() const;

    // Repeats the requests. Returns false when it is time to give up.
    bool tick(TimePoint now);
    TimePoint next_deadline() const;

private:
    struct Source {
        election::Voter voter;
        TableSnapshot mirror;
        TimePoint request_at = never;
    };

    const Epoch epoch_;
    const election::Term term_;
    std::vector<Outgoing>& out_;
    std::vector<Source> sources_;
    TimePoint give_up_at_;
};

}  // namespace muster::locks
