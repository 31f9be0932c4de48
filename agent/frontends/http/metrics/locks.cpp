// The metrics of locks and jobs.
#include "agent/frontends/http/metrics.h"

namespace muster::http {
namespace {

constexpr std::array lock_scalar_metrics{
    ScalarMetric{"muster_locks_held", Type::Gauge,
                 "Locks that this agent's clients hold, excluding kept holds.", "locks", "held"},
    ScalarMetric{"muster_lock_requests_total", Type::Counter,
                 "Requests about locks and jobs from this agent's clients, excluding listings.",
                 "locks", "requests"},
    ScalarMetric{"muster_lock_events_omitted_total", Type::Counter,
                 "Lock and job events that the rate limit kept out of the history.", "locks",
                 "events_omitted"},
    ScalarMetric{"muster_jobs_claimed_total", Type::Counter,
                 "Successful claims of a job's period by this agent's clients.", "locks",
                 "jobs_claimed"},
    ScalarMetric{"muster_lock_mirrors", Type::Gauge,
                 "Other voters that mirror the lock table. 0 unless this host is the leader.",
                 "locks", "leader_mirrors"},
    ScalarMetric{"muster_lock_table_mirrored", Type::Gauge,
                 "1 if this host is the leader and a successor could adopt its lock table.",
                 "locks", "leader_mirrored"},
    ScalarMetric{"muster_lock_mirrors_adopted_total", Type::Counter,
                 "Failovers in which this host adopted a mirrored lock table.", "locks",
                 "leader_mirrors_adopted"},
    ScalarMetric{"muster_lock_record_bytes", Type::Gauge,
                 "Size of the voters' record, which locks may grow to 900 bytes. 0 unless this "
                 "host is the leader.",
                 "locks", "leader_record_bytes"},
};

constexpr std::array lock_labelled_metrics{
    LabelledMetric{"muster_lock_events_total",
                   Type::Counter,
                   "Locks that this agent's clients acquired, released and lost.",
                   "event",
                   {{{"acquired", "locks", "acquired"},
                     {"released", "locks", "released"},
                     {"lost", "locks", "lost"}}}},
    LabelledMetric{"muster_lock_failures_total",
                   Type::Counter,
                   "Requests to change a lock or a job that no leader served, or that it refused.",
                   "reason",
                   {{{"unavailable", "locks", "unavailable"}, {"refused", "locks", "refused"}}}},
    LabelledMetric{"muster_lock_table_entries",
                   Type::Gauge,
                   "Entries in the cluster's lock table. 0 unless this host is the leader.",
                   "kind",
                   {{{"holder", "locks", "leader_holders"},
                     {"waiter", "locks", "leader_waiters"},
                     {"kept", "locks", "leader_kept"},
                     {"job", "locks", "leader_jobs"}}}},
    LabelledMetric{
        "muster_lock_table_changes_total",
        Type::Counter,
        "Holds that this host granted, restored after a failover, expired and revoked as the "
        "leader.",
        "change",
        {{{"granted", "locks", "leader_grants"},
          {"reclaimed", "locks", "leader_reclaims"},
          {"expired", "locks", "leader_expirations"},
          {"revoked", "locks", "leader_revocations"}}}},
};

}  // namespace

void add_lock_metrics(const MetricsInput& input, MetricsText& out) {
    if (!input.stats.sections.contains("locks"))
        return;
    add_table(lock_scalar_metrics, input, out);
    add_table(lock_labelled_metrics, input, out);
    if (const auto grace = api::stat_number(input.stats, "locks", "leader_grace_ms")) {
        out.family("muster_lock_grace_seconds", Type::Gauge,
                   "Time until this host, as a new leader, grants all locks again.");
        out.sample(static_cast<double>(*grace) / 1000);
    }
}

}  // namespace muster::http
