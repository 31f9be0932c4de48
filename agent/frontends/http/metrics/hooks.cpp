// The metrics of hooks.
#include "agent/frontends/http/metrics.h"

namespace muster::http {

void add_hook_metrics(const MetricsInput& input, MetricsText& out) {
    if (input.hooks.empty())
        return;
    out.family("muster_hook_runs_total", Type::Counter, "Hook runs, by outcome.");
    for (const api::HookInfo& hook : input.hooks) {
        out.sample(static_cast<double>(hook.done), {{"hook", hook.name}, {"outcome", "done"}});
        out.sample(static_cast<double>(hook.failed), {{"hook", hook.name}, {"outcome", "failed"}});
    }
    out.family("muster_hook_events_total", Type::Counter,
               "Events that a hook did not process: dead (moved to the dead letters), lost (its "
               "queue was full) or skipped.");
    for (const api::HookInfo& hook : input.hooks) {
        out.sample(static_cast<double>(hook.given_up), {{"hook", hook.name}, {"fate", "dead"}});
        out.sample(static_cast<double>(hook.lost), {{"hook", hook.name}, {"fate", "lost"}});
        out.sample(static_cast<double>(hook.skipped), {{"hook", hook.name}, {"fate", "skipped"}});
    }
    out.family("muster_hook_dead_letters", Type::Gauge,
               "Dead letters that have not been replayed or removed.");
    for (const api::HookInfo& hook : input.hooks)
        out.sample(static_cast<double>(hook.dead), {{"hook", hook.name}});
    out.family("muster_hook_waiting", Type::Gauge,
               "Events that are queued or running for the hook.");
    for (const api::HookInfo& hook : input.hooks)
        out.sample(static_cast<double>(hook.waiting), {{"hook", hook.name}});
    out.family("muster_hook_oldest_seconds", Type::Gauge,
               "Age of the hook's oldest pending event.");
    for (const api::HookInfo& hook : input.hooks)
        out.sample(static_cast<double>(hook.oldest_ms) / 1000, {{"hook", hook.name}});
    out.family("muster_hook_stopped", Type::Gauge,
               "1 if the hook's circuit breaker has tripped after repeated failures, otherwise 0.");
    for (const api::HookInfo& hook : input.hooks)
        out.sample(hook.breaker == "closed" ? 0 : 1, {{"hook", hook.name}});
}

}  // namespace muster::http
