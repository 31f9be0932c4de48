#include "tests/sim/guarantees.h"

#include <algorithm>

#include "agent/sim/bounds.h"

namespace muster::sim {

namespace {

constexpr std::size_t max_guarantee_violations = 10;
constexpr Duration guarantee_check_interval = std::chrono::seconds(1);

bool has_exited(ProcessState process) {
    return process == ProcessState::Killed || process == ProcessState::Left;
}

std::string in_seconds(Duration duration) {
    return std::to_string(std::chrono::duration<double>(duration).count()) + " s";
}

}  // namespace

Guarantees::Guarantees(World& world, swim::Config config)
    : world_(world), config_(std::move(config)) {
    world_.watch([this](HostId host, const Effects& effects) { on_effects(host, effects); });
}

void Guarantees::expect_agreement(Duration bound) {
    agreement_from_ = world_.now();
    agreement_due_ = world_.now() + bound;
    agreed_after_.reset();
}

void Guarantees::on_effects(HostId host, const Effects& effects) {
    for (const MemberEvent& event : effects.events) {
        if (!accurate_ || event.kind != MemberEvent::Kind::Failed)
            continue;
        for (HostId subject = 0; subject < world_.size(); ++subject) {
            if (world_.name(subject) == event.name && world_.running(subject) &&
                !exempt_.contains(subject)) {
                add_violation(host, "reports " + event.name + " failed, which runs");
            }
        }
    }
    if (world_.now() >= next_check_) {
        next_check_ = world_.now() + guarantee_check_interval;
        check();
    }
}

void Guarantees::check() {
    for (HostId subject = 0; subject < world_.size(); ++subject) {
        if (!has_exited(world_.process(subject)))
            continue;  // entries from an earlier run are reset by their run ID
        for (HostId observer = 0; observer < world_.size(); ++observer)
            if (world_.running(observer))
                check_completeness(observer, subject);
            else
                stale_entries_.erase({observer, subject});
    }
    check_agreement();
}

void Guarantees::check_completeness(HostId observer, HostId subject) {
    const Seen seen = world_.sees(observer, subject);
    if (!is_present(seen.status)) {
        stale_entries_.erase({observer, subject});
        return;
    }
    StaleEntry& entry = stale_entries_[{observer, subject}];
    if (entry.observer != world_.run_id(observer) || entry.subject != world_.run_id(subject) ||
        entry.incarnation != seen.incarnation) {
        entry = {.observer = world_.run_id(observer),
                 .subject = world_.run_id(subject),
                 .incarnation = seen.incarnation,
                 .since = world_.now(),
                 .reported = false};
    }
    entry.slowdown = std::max(entry.slowdown, world_.node(observer).stats().slowdown);
    const Duration bound = completeness_bound(config_, world_.size(), entry.slowdown);
    if (world_.now() - entry.since > bound && !entry.reported) {
        entry.reported = true;
        add_violation(observer, "holds " + world_.name(subject) + " for " +
                                    cluster::to_string(seen.status) + " still, " +
                                    in_seconds(bound) + " after its end");
    }
}

void Guarantees::check_agreement() {
    if (!agreement_due_)
        return;
    if (world_.converged()) {
        agreed_after_ = world_.now() - agreement_from_;
        agreement_due_.reset();
    } else if (world_.now() > *agreement_due_) {
        agreement_due_.reset();
        add_violation(0, "and others do not agree after " +
                             in_seconds(world_.now() - agreement_from_) + ": " +
                             world_.divergence());
    }
}

void Guarantees::add_violation(HostId host, const std::string& message) {
    if (broken_.size() < max_guarantee_violations)
        broken_.push_back(in_seconds(world_.elapsed()) + ", " + world_.name(host) + " " + message);
}

}  // namespace muster::sim
