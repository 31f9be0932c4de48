#include "agent/services/local_instances.h"

#include <algorithm>
#include <utility>

namespace muster::services {
namespace {

std::string label_of(const InstanceName& name) {
    return "service \"" + name.to_string() + "\"";
}

// Returns true if the results for `before` also hold for `after`. An attachment does not outlast
// the `user` that may have authorized it.
bool keeps_state(const Spec& before, const Spec& after) {
    if (before.check == CheckKind::Attached && before.uid && before.uid != after.uid)
        return false;
    return before.check == after.check && before.port == after.port &&
           before.address == after.address;
}

Error wrong_check_error(const InstanceName& name, const std::string& check, CheckKind needed) {
    return {label_of(name) + " has check = \"" + check + "\", but this command needs check = \"" +
            to_string(needed) + "\""};
}

}  // namespace

Result<void> check_attachment(const InstanceName& name, const std::optional<Declaration>& declared,
                              std::uint64_t port, std::optional<std::uint64_t> weight) {
    if (!declared && port == 0) {
        return Error{label_of(name) +
                     " is not declared on this agent: give its port, or add a [[provide]] table"};
    }
    if (!declared)
        return {};
    const auto differs = [&](const std::string& key, std::uint64_t is, std::uint64_t given) {
        return Error{label_of(name) + " is declared with " + key + " " + std::to_string(is) +
                     ", not " + std::to_string(given) + ": omit it, or use another ID"};
    };
    if (declared->check != to_string(CheckKind::Attached))
        return wrong_check_error(name, declared->check, CheckKind::Attached);
    if (port != 0 && port != declared->port)
        return differs("port", declared->port, port);
    if (weight && *weight != declared->weight)
        return differs("weight", declared->weight, *weight);
    return {};
}

std::vector<std::string> LocalInstances::configure(TimePoint now, const std::vector<Spec>& specs) {
    std::vector<std::string> changes;
    std::map<InstanceName, Entry> before = std::exchange(entries_, {});
    for (const Spec& spec : specs) {
        auto old = before.extract(spec.name);
        if (!old || !old.mapped().declared)
            changes.push_back(label_of(spec.name) + " added");
        else if (old.mapped().check.spec() != spec)
            changes.push_back(label_of(spec.name) + " changed");
        if (!old || !keeps_state(old.mapped().check.spec(), spec)) {
            damper_.forget(spec.name);
            entries_.emplace(spec.name, Entry{Check(spec, now, random_)});
            continue;
        }
        old.mapped().check.reconfigure(spec, now);
        old.mapped().declared = true;
        entries_.insert(std::move(old));
    }
    for (auto& [name, entry] : before)
        if (entry.declared)
            changes.push_back(label_of(name) + " removed");
        else
            entries_.emplace(name, std::move(entry));
    return changes;
}

void LocalInstances::restore(TimePoint now, const SavedState& saved, bool has_left) {
    const bool is_restart = !has_left && saved.stopped_at.value_or(now) >= now - max_restart_time;
    for (const SavedInstance& instance : saved.instances) {
        const ServiceTag& tag = instance.tag;
        Spec before{.name = tag.name,
                    .port = tag.port,
                    .address = tag.address,
                    .weight = tag.weight,
                    .check = CheckKind::Attached,
                    .uid = instance.uid};
        if (!instance.declared && tag.address.is_unspecified())
            entries_.emplace(tag.name, Entry{Check(before, now, random_), /*declared=*/false});
        const auto found = entries_.find(tag.name);
        if (found == entries_.end())
            continue;
        Check& check = found->second.check;
        before.check = instance.check.value_or(check.spec().check);
        if (!keeps_state(before, check.spec()))
            continue;
        check.restore(now, instance, is_restart);
        if (instance.series.failed_at <= now)
            damper_.restore(tag.name, instance.series);
    }
    erase_detached();
}

std::vector<SavedInstance> LocalInstances::save() const {
    std::vector<SavedInstance> saved;
    saved.reserve(entries_.size());
    for (const auto& [name, entry] : entries_) {
        const Check& check = entry.check;
        saved.push_back({check.spec().tag(check.passing()), check.spec().check, check.spec().uid,
                         entry.declared, check.checked_at(), check.output(), damper_.series(name)});
    }
    return saved;
}

Result<LocalInstances::Ticket> LocalInstances::attach(TimePoint now, const InstanceName& name,
                                                      std::uint16_t port,
                                                      std::optional<std::uint32_t> weight) {
    auto found = entries_.find(name);
    if (found != entries_.end() && found->second.ticket != 0) {
        return Error{"another process is attached to " + label_of(name) +
                         " (for a second instance on this host, use NAME.ID)",
                     ErrorCode::AlreadyAttached};
    }
    // An undeclared instance without a process was restored, and its port and weight may change.
    std::optional<Declaration> declared;
    if (found != entries_.end() && found->second.declared) {
        const Spec& spec = found->second.check.spec();
        declared = {to_string(spec.check), spec.port, spec.weight};
    }
    if (auto result = check_attachment(name, declared, port, weight); !result)
        return result.error();
    if (!declared) {
        const Spec spec{
            .name = name, .port = port, .weight = weight.value_or(1), .check = CheckKind::Attached};
        found =
            entries_.insert_or_assign(name, Entry{Check(spec, now, random_), /*declared=*/false})
                .first;
    }
    Check& check = found->second.check;
    observe(now, check, [&] { check.report(now, {true, "a process is attached"}); });
    found->second.ticket = ++last_ticket_;
    return last_ticket_;
}

void LocalInstances::detach(TimePoint now, Ticket ticket, bool planned) {
    const auto found = std::find_if(entries_.begin(), entries_.end(), [ticket](const auto& each) {
        return each.second.ticket == ticket;
    });
    if (found == entries_.end())
        return;
    found->second.ticket = 0;
    Check& check = found->second.check;
    observe(now, check, [&] { check.report(now, {false, "the process has detached"}); });
    if (planned)
        damper_.forget(found->first);
    erase_detached();
}

void LocalInstances::erase_undeclared() {
    std::erase_if(entries_, [](const auto& each) { return !each.second.declared; });
}

void LocalInstances::erase_detached() {
    std::erase_if(entries_, [](const auto& each) {
        return !each.second.declared && !each.second.check.passing();
    });
}

void LocalInstances::observe(TimePoint now, const Check& check,
                             const std::function<void()>& input) {
    const bool was_passing = check.passing();
    input();
    if (check.passing() != was_passing)
        damper_.on_change(now, check.spec().name, check.passing());
}

bool LocalInstances::is_attached(Ticket ticket) const {
    return std::any_of(entries_.begin(), entries_.end(),
                       [ticket](const auto& each) { return each.second.ticket == ticket; });
}

Result<void> LocalInstances::report(TimePoint now, const InstanceName& name, CheckResult result) {
    const auto found = entries_.find(name);
    if (found == entries_.end()) {
        return Error{label_of(name) +
                     " is not declared on this agent (see `muster services --local`)"};
    }
    Check& check = found->second.check;
    if (check.spec().check != CheckKind::Ttl)
        return wrong_check_error(name, to_string(check.spec().check), CheckKind::Ttl);
    observe(now, check, [&] { check.report(now, std::move(result)); });
    return {};
}

std::optional<LocalInstances::Run> LocalInstances::start_next(TimePoint now) {
    for (auto& [name, entry] : entries_) {
        Check& check = entry.check;
        bool is_due = false;
        observe(now, check, [&] { is_due = check.start_if_due(now); });
        if (is_due) {
            entry.ticket = ++last_ticket_;
            return Run{entry.ticket, entry.check.spec()};
        }
    }
    return std::nullopt;
}

void LocalInstances::finish(TimePoint now, Ticket ticket, std::optional<CheckResult> result) {
    for (auto& [name, entry] : entries_) {
        Check& check = entry.check;
        if (entry.ticket == ticket)
            return observe(now, check, [&] { check.finish(now, std::move(result)); });
    }
}

void LocalInstances::expire(TimePoint now) {
    for (auto& [name, entry] : entries_) {
        Check& check = entry.check;
        observe(now, check, [&] { check.expire(now); });
    }
    erase_detached();
    damper_.expire(now);
}

TimePoint LocalInstances::next_deadline() const {
    TimePoint next = damper_.next_deadline();
    for (const auto& [name, entry] : entries_)
        next = std::min(next, entry.check.next_deadline());
    return next;
}

bool LocalInstances::is_withheld(const Check& check) const {
    return check.passing() && damper_.series(check.spec().name).damped;
}

bool LocalInstances::withholds_any() const {
    return std::any_of(entries_.begin(), entries_.end(),
                       [this](const auto& each) { return is_withheld(each.second.check); });
}

void LocalInstances::release_last(TimePoint now,
                                  const std::function<bool(BytesView)>& is_offered_elsewhere) {
    const std::vector<ServiceTag> own = tags();
    const auto is_offered_here = [&own](BytesView service) {
        return std::any_of(own.begin(), own.end(), [service](const ServiceTag& each) {
            return each.name.service == service && each.up && each.weight > 0;
        });
    };
    for (const auto& [name, entry] : entries_) {
        if (is_withheld(entry.check) && !is_offered_here(name.service) &&
            !is_offered_elsewhere(name.service)) {
            damper_.release(now, name);
        }
    }
}

std::vector<ServiceTag> LocalInstances::tags() const {
    std::vector<ServiceTag> found;
    found.reserve(entries_.size());
    for (const auto& [name, entry] : entries_)
        found.push_back(entry.check.spec().tag(entry.check.passing() && !is_withheld(entry.check)));
    return found;
}

}  // namespace muster::services
