#include "agent/controllers/leader_hooks.h"

#include <algorithm>
#include <utility>

#include "swim/base/lookup.h"

namespace muster {

void LeaderHooks::tick(TimePoint now) {
    if (hooks_.hook_specs().empty() || !has_view(driver_.node().start_phase()))
        return leader_.clear();
    record_leader(now);
    if (now >= next_review_) {
        next_review_ = now + std::chrono::seconds(5);
        log_new_notes();
    }
}

void LeaderHooks::record_leader(TimePoint now) {
    const std::vector<hooks::Spec>& specs = hooks_.hook_specs();
    const auto is_asking = [](const hooks::Spec& spec) {
        return spec.on.contains(history::Kind::UnfencedLeader, {});
    };
    history::Change change;
    change.kind = history::Kind::UnfencedLeader;
    if (std::any_of(specs.begin(), specs.end(), is_asking)) {
        const election::LeaderStatus status = driver_.leader();
        change.subject = status.mode == election::Mode::View ? status.leader.value_or("") : "";
    }
    if (std::exchange(leader_, change.subject) != change.subject && !change.subject.empty()) {
        journal_.record(std::move(change));
        journal_.flush(now);
    }
}

void LeaderHooks::log_new_notes() {
    diagnostics::Report report;
    hooks_.add_findings(report);
    for (const std::string& note : report.notes)
        if (!is_in(note, logged_))
            log_.warn(note);
    logged_ = std::move(report.notes);
}

}  // namespace muster
