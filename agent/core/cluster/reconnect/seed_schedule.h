// SeedSchedule decides when to resolve and join the configured seeds. It never stops, because
// a name or a command may list other hosts later. It starts again from its shortest interval when
// one of these conditions arises:
// - No join has succeeded yet, and fewer than two members are alive.
// - A join has succeeded, and some members have failed without leaving.
// - A seed was unreachable at the last attempt or has left since. It may lead to a separate
//   cluster, for example if both sides started during a partition, or if its host was replaced by
//   one that lists only itself as a seed.
//
// The caller performs the lookups and joins, and calls start() only if there are seeds. Pure.
// Randomness is used only for jitter.
#pragma once

#include <cstddef>

#include "agent/core/cluster/config.h"
#include "swim/base/random.h"
#include "swim/base/time.h"

namespace muster::cluster {

class SeedSchedule {
public:
    SeedSchedule(const Config& config, Random random) : config_(config), random_(random) {}

    // Starts the schedule. The first lookup is due immediately.
    void start(TimePoint now);
    // Reports that a local join reached another member.
    void joined(TimePoint now);
    // Reports that all seeds were tried, and whether any could not be resolved or joined.
    void tried(TimePoint now, bool any_unreachable);
    // Sets the number of live members, including the local node, and the number of members that
    // failed without leaving.
    void set_counts(TimePoint now, std::size_t alive, std::size_t missing);

    // Returns true if the seeds should be looked up now.
    bool tick(TimePoint now);
    TimePoint next_deadline() const;

private:
    bool needs_lookup() const;
    void update(TimePoint now, bool was_needed);

    Config config_;
    Random random_;
    bool started_ = false;
    bool joined_ = false;
    bool any_unreachable_ = false;
    std::size_t alive_ = 0;
    std::size_t missing_ = 0;
    unsigned tries_ = 0;        // lookups since needs_lookup() became true
    TimePoint needed_since_;    // when lookups became necessary
    TimePoint last_;            // time of the last lookup, or when needs_lookup() became true
    std::uint16_t jitter_ = 0;  // see apply_jitter()
};

}  // namespace muster::cluster
