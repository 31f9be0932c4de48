#include <fmt/format.h>

#include "agent/features/diagnostics/kv_findings.h"
#include "agent/features/events/log_lines.h"
#include "swim/base/lists.h"

namespace muster::diagnostics {

void diagnose(const KvFacts& facts, Report& out) {
    if (facts.behind_for >= std::chrono::seconds(10)) {
        out.add(
            {"this agent cannot fetch the shared settings",
             fmt::format("it has tried for {}; {}", rounded(facts.behind_for), facts.pull_error),
             "check that this host reaches the gossip port of the other members over TCP, and "
             "that a member with the settings is running"});
    }
    if (!facts.store_error.empty()) {
        out.add({"this agent cannot store the shared settings", facts.store_error,
                 "check the disk of the data directory; until then, write on another member"});
    }
    if (!facts.loss.empty()) {
        out.add({"this agent has lost the shared settings, and no member has sent them", facts.loss,
                 "start a member that has them, restore a backup on one host, or start again with "
                 "muster kv put"});
    }
    if (!facts.future_keys.empty()) {
        constexpr std::size_t max_shown = 10;
        out.add({"settings are dated in the future: " +
                     join_first(facts.future_keys, max_shown, events::quote_name),
                 "a writer's clock was ahead, or this host's is behind; if two hosts write such a "
                 "key while they are apart, the earlier write can win",
                 "synchronize the clocks; until the time that muster kv list shows, write these "
                 "keys only while all hosts are running, or move them to new names"});
    }
    if (facts.is_full) {
        out.add({"this agent lacks some of the shared settings",
                 "they have grown to 4 MiB, probably during a partition",
                 "remove keys with muster kv remove"});
    } else if (!facts.excess.empty()) {
        out.add({"the shared settings are over their limit, so writes that add to them fail",
                 "writes on several hosts have taken them " + facts.excess + " over it",
                 "remove keys with muster kv remove"});
    }
}

}  // namespace muster::diagnostics
