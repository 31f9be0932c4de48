#include "agent/features/diagnostics/data_findings.h"

#include <fmt/format.h>

#include "agent/features/events/log_lines.h"
#include "agent/platform/format/escape.h"
#include "swim/base/lists.h"

namespace muster::diagnostics {

namespace {

// A read gives up after this time, and points to `muster doctor`.
constexpr Duration data_overdue_after = std::chrono::seconds(5);

std::string data_owners_text(const std::vector<Bytes>& names) {
    constexpr std::size_t max_shown = 10;
    return join_first(names, max_shown, events::quote_name);
}

bool is_overdue_state(data::State state) {
    return data::Section{.state = state}.is_awaited();
}

void check_data_fetches(const DataFacts& facts, Report& out) {
    std::vector<Bytes> names;
    std::string error;
    bool affects_services = false;
    for (const data::Lag& lag : facts.status.lagging) {
        if (facts.now < lag.since + data_overdue_after ||
            (!is_overdue_state(lag.services) && !is_overdue_state(lag.values))) {
            continue;
        }
        names.push_back(lag.member);
        affects_services = affects_services || is_overdue_state(lag.services);
        if (!lag.error.empty())
            error = "; " + events::quote_name(lag.member) + ": " + format::printable(lag.error);
    }
    if (!names.empty()) {
        out.add({"this agent cannot fetch the data of " + data_owners_text(names),
                 (affects_services ? "lists of instances may be incomplete"
                                   : "keys are stale or missing here") +
                     error,
                 "check that this host can reach their gossip port over TCP"});
    }
}

void check_data_limit(const data::Status& status, Report& out) {
    std::vector<Bytes> names;
    bool affects_services = false;
    for (const data::Lag& lag : status.lagging) {
        if (lag.services == data::State::Dropped || lag.values == data::State::Dropped)
            names.push_back(lag.member);
        affects_services = affects_services || lag.services == data::State::Dropped;
    }
    if (!names.empty()) {
        out.add({"the cluster's data exceeds this agent's limit of " +
                     std::to_string(status.max_cluster_size) + " bytes",
                 "it has dropped the keys of " + data_owners_text(names) +
                     (affects_services ? ", and lists of instances are incomplete" : ""),
                 "raise cluster.max_data_size and restart the agent, or delete keys"});
    }
}

}  // namespace

void diagnose(const DataFacts& facts, Report& out) {
    if (!facts.status.blocked.empty()) {
        out.add({"this agent does not publish its data", facts.status.blocked,
                 "correct this; until then, other members may lack its keys, instance tags "
                 "and extra instances"});
    }
    if (!facts.store_error.empty()) {
        out.add({"this agent cannot store its member data", facts.store_error,
                 "check the disk of the data directory, and repeat the muster data command"});
    }
    if (const auto& [owner, keys] = facts.inherited; !keys.empty()) {
        out.add(
            {"this agent publishes data that was set on " + events::quote_name(owner),
             fmt::format("its data directory was copied or its name has changed, and it still has "
                         "{} from then, such as {}",
                         pluralize(keys.size(), "key", "keys"), events::quote_name(*keys.begin())),
             "run muster data set for each key that belongs to this host, even with the same "
             "value, and muster data remove for the others"});
    }
    check_data_fetches(facts, out);
    check_data_limit(facts.status, out);
    for (const auto& [ring, members] : facts.ignored_by_rings) {
        out.add({"ring " + events::quote_name(ring) + " ignores extra instances",
                 "instances of its service on " + data_owners_text(members) +
                     " have no svc.* tag, and rings use only those tags",
                 "make room in the tags of those members, or move the instances"});
    }
}

}  // namespace muster::diagnostics
