#include "agent/features/services/local_instance.h"

#include <algorithm>
#include <utility>

#include "agent/features/services/host_address.h"

namespace muster::services {
namespace {

// Returns true if the state in `before` also holds for a check of `spec`. An attachment does not
// outlast the `user` that may have authorized it.
bool keeps_state(const SavedInstance& before, const Spec& spec, CheckKind kind) {
    if (kind == CheckKind::Attached && before.uid && before.uid != spec.uid)
        return false;
    // A host name stands for the same endpoint, whatever it resolves to.
    const Bytes& host = spec.description.host;
    const bool is_same_host =
        before.tag.address == spec.address || (!host.empty() && host == before.description.host);
    return before.check.value_or(kind) == kind && before.tag.port == spec.tag(/*up=*/true).port &&
           is_same_host;
}

// Calls `resume` for each check that continues a record in `before`, with the record's index.
// Equal IDs are matched first. Returns false if nothing matches.
bool match_checks(LocalInstance& instance, const std::vector<SavedInstance>& before,
                  const std::function<void(Check&, std::size_t)>& resume) {
    std::vector<Check*> added;
    added.reserve(instance.checks.size());
    for (Check& check : instance.checks)
        added.push_back(&check);
    std::vector<bool> is_taken(before.size());
    for (const bool needs_id : {true, false}) {
        for (std::size_t i = 0; i < before.size(); ++i) {
            const auto found = std::ranges::find_if(added, [&](const Check* each) {
                const CheckSpec& check = each->spec();
                // A client reports by ID, so a TTL check with another ID has had no report.
                const bool is_reported_by_id = instance.spec.registered &&
                                               check.kind == CheckKind::Ttl &&
                                               !before[i].check_id.empty();
                return (check.id == before[i].check_id || (!needs_id && !is_reported_by_id)) &&
                       keeps_state(before[i], instance.spec, check.kind);
            });
            if (is_taken[i] || found == added.end())
                continue;
            resume(**found, i);
            is_taken[i] = true;
            added.erase(found);
        }
    }
    if (added.size() == instance.checks.size())
        return false;
    const auto passed = [](const SavedInstance& each) { return each.tag.up; };
    for (Check* check : added)
        if (is_polled(check->spec().kind) && std::ranges::all_of(before, passed))
            check->presume_passing();
    return true;
}

}  // namespace

LocalInstance::LocalInstance(const Spec& declaration, TimePoint now, Random& random)
    : spec(declaration) {
    checks.reserve(spec.checks.size());
    for (const CheckSpec& check : spec.checks)
        checks.emplace_back(check, now, random);
}

bool LocalInstance::passing() const {
    return std::ranges::all_of(checks, [](const Check& each) { return each.passing(); });
}

const Check* LocalInstance::deciding_check() const {
    const auto found = std::ranges::min_element(checks, [](const Check& a, const Check& b) {
        return std::pair(a.passing(), !a.checked_at()) < std::pair(b.passing(), !b.checked_at());
    });
    return found != checks.end() ? &*found : nullptr;
}

bool LocalInstance::awaits_result() const {
    return !passing() && !deciding_check()->checked_at();
}

Check* LocalInstance::attachment() {
    for (Check& check : checks)
        if (check.spec().kind == CheckKind::Attached)
            return &check;
    return nullptr;
}

bool LocalInstance::inherit(TimePoint now, const LocalInstance& before) {
    pid = before.pid;
    return match_checks(*this, before.save({}), [&](Check& check, std::size_t index) {
        Check kept = before.checks[index];
        kept.reconfigure(check.spec(), now);
        check = std::move(kept);
    });
}

bool LocalInstance::restore(TimePoint now, const std::vector<SavedInstance>& saved,
                            bool is_restart) {
    const Bytes& host = spec.description.host;
    for (const SavedInstance& record : saved)
        if (!host.empty() && is_unresolved(spec.address) && record.description.host == host)
            spec.address = record.tag.address;
    return match_checks(*this, saved, [&](Check& check, std::size_t index) {
        check.restore(now, saved[index], is_restart);
        pid = saved[index].pid;
    });
}

std::vector<SavedInstance> LocalInstance::save(const Damper::Series& series) const {
    const SavedInstance common{
        .tag = spec.tag(/*up=*/true),
        .check = CheckKind::None,
        .uid = spec.uid,
        .declared = declared,
        .series = series,
        .pid = pid,
        .description = declared ? Description{.host = spec.description.host} : spec.description};
    std::vector<SavedInstance> saved(std::max<std::size_t>(checks.size(), 1), common);
    for (std::size_t i = 0; i < checks.size(); ++i) {
        saved[i].tag.up = checks[i].passing();
        saved[i].check = checks[i].spec().kind;
        saved[i].check_id = checks[i].spec().id;
        saved[i].checked_at = checks[i].checked_at();
        saved[i].output = checks[i].output();
    }
    return saved;
}

}  // namespace muster::services
