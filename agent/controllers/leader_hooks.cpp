#include "agent/controllers/leader_hooks.h"

#include <algorithm>
#include <utility>

namespace muster {

void LeaderHooks::tick(TimePoint now) {
    note_hooks();
    recorder_.record_leader();
    if (hooks_.hook_specs().empty() || !has_view(driver_.node().start_phase()))
        return;
    if (now >= next_review_) {
        next_review_ = now + std::chrono::seconds(5);
        log_new_notes();
    }
}

void LeaderHooks::note_hooks() {
    const std::vector<hooks::Spec>& specs = hooks_.hook_specs();
    const auto is_asking = [](const hooks::Spec& spec) {
        return spec.on.contains(history::Kind::UnfencedLeader, {});
    };
    const auto asking = static_cast<std::size_t>(std::ranges::count_if(specs, is_asking));
    if (std::exchange(asking_, asking) < asking)  // a new hook needs the current leader
        recorder_.leader_tracker().request_again();
}

void LeaderHooks::log_new_notes() {
    diagnostics::Report report;
    diagnose_configuration(hooks_.facts(), report);  // the scheduler logs failed runs
    for (const std::string& note : report.notes)
        if (!std::ranges::contains(logged_, note))
            log_.warn(note);
    logged_ = std::move(report.notes);
}

}  // namespace muster
