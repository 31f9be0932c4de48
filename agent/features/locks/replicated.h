// Replicated tracks the record's extension on the leader, in three versions: the committed one, the
// one in the latest proposal, and the one that the leader wants next. Requests change the wanted
// version, so all that arrive during one commit share the next.
//
// The next leader may start from any of the three. The leader therefore relies only on what is in
// all of them, and treats a slot as taken if any of them says so (docs/internals/locks.md, rule 8,
// L2, L3, L12).
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "agent/core/election/record.h"
#include "agent/features/locks/extension.h"
#include "agent/features/locks/jobs.h"
#include "swim/base/result.h"

namespace muster::locks {

class Replicated {
public:
    explicit Replicated(const Extension& committed)
        : committed_(committed), proposed_(committed), wanted_(committed) {}

    const Extension& committed() const { return committed_; }
    const Extension& wanted() const { return wanted_; }
    std::array<const Extension*, 3> versions() const { return {&committed_, &proposed_, &wanted_}; }

    // Returns the cover that every version has for a bucket, in milliseconds.
    std::uint32_t cover_ms(std::size_t bucket) const;
    // Returns true if every version has this kept hold.
    bool is_settled(const KeptHold& hold) const;
    // Returns true if all versions have the same entry for this job, or none has one.
    bool is_settled(const Job& job) const;
    // Returns the kept holds of a lock in all versions, so a hold may be listed three times.
    std::vector<KeptHold> kept_anywhere(BytesView name) const;

    // Makes `next` the wanted version. Returns false, and changes nothing, if that would grow
    // `record` beyond `max_size`.
    bool want(Extension next, const election::Record& record, std::size_t max_size);
    // Like want(), for a version with one more kept hold or job. Makes room by removing abandoned
    // jobs, and then by moving the rows to the annex. Returns the limit that remains, or None.
    Reason want_more(Extension next, const election::Record& record, const VoterClocks& clocks);
    // Wants the rows in the annex, because the operator has asked for it.
    Result<void> want_annex(const election::Record& record);
    // Sets whether every voter can store an annex.
    void set_annex_supported(bool supported) { annex_supported_ = supported; }
    bool has_changes() const { return has_changes_; }
    // Returns `record` with the wanted extension, which the caller must propose under the next key.
    // Drops the changes and returns nullopt if the record has lost the room for them, or if they
    // need an annex that a voter cannot store. REQUIRES: `record` is committed, and on_committed()
    // has been told so.
    std::optional<election::Record> propose(const election::Record& record);
    // Reports the key of the newest committed record. Returns true if it commits a proposal.
    bool on_committed(election::Key key);

    void check() const;  // see Server::check()

private:
    Extension committed_;
    Extension proposed_;
    Extension wanted_;
    bool has_changes_ = false;  // wanted_ != proposed_
    bool annex_supported_ = false;
    std::optional<election::Key> in_flight_;  // of the record that has proposed_
};

}  // namespace muster::locks
