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

Error wrong_check_error(const Spec& spec, CheckKind needed) {
    return {label_of(spec.name) + " has check = \"" + to_string(spec.check) +
            "\", but this command needs check = \"" + to_string(needed) + "\""};
}

// Returns why a client cannot attach to an existing instance.
std::optional<Error> attach_error(const LocalInstances::Entry& entry, std::uint16_t port,
                                  std::optional<std::uint32_t> weight) {
    const Spec& spec = entry.check.spec();
    if (spec.check != CheckKind::Attached)
        return wrong_check_error(spec, CheckKind::Attached);
    if (entry.ticket != 0)
        return Error{"another process is attached to " + label_of(spec.name) +
                         " (for a second instance on this host, use NAME.ID)",
                     ErrorCode::AlreadyAttached};
    if (port != 0 && port != spec.port)
        return Error{label_of(spec.name) + " is declared with port " + std::to_string(spec.port) +
                     ", not " + std::to_string(port)};
    if (weight && *weight != spec.weight)
        return Error{label_of(spec.name) + " is declared with weight " +
                     std::to_string(spec.weight) + ", not " + std::to_string(*weight)};
    return std::nullopt;
}

}  // namespace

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
            entries_.emplace(spec.name, Entry{Check(spec, now, random_)});
            continue;
        }
        old.mapped().check.reconfigure(spec, now);
        old.mapped().declared = true;
        entries_.insert(std::move(old));
    }
    for (auto& [name, entry] : before) {
        if (entry.declared)
            changes.push_back(label_of(name) + " removed");
        else
            entries_.emplace(name, std::move(entry));
    }
    return changes;
}

Result<LocalInstances::Ticket> LocalInstances::attach(TimePoint now, const InstanceName& name,
                                                      std::uint16_t port,
                                                      std::optional<std::uint32_t> weight) {
    auto found = entries_.find(name);
    if (found != entries_.end()) {
        if (std::optional<Error> error = attach_error(found->second, port, weight))
            return *std::move(error);
    } else if (port == 0) {
        return Error{label_of(name) +
                     " is not declared on this agent: give its port, or add a [[provide]] table"};
    } else {
        const Spec spec{
            .name = name, .port = port, .weight = weight.value_or(1), .check = CheckKind::Attached};
        found = entries_.emplace(name, Entry{Check(spec, now, random_), /*declared=*/false}).first;
    }
    found->second.check.report(now, {true, "a process is attached"});
    found->second.ticket = ++last_ticket_;
    return last_ticket_;
}

void LocalInstances::detach(TimePoint now, Ticket ticket) {
    const auto found = std::find_if(entries_.begin(), entries_.end(), [ticket](const auto& each) {
        return each.second.ticket == ticket;
    });
    if (found == entries_.end())
        return;
    found->second.ticket = 0;
    found->second.check.report(now, {false, "the process has detached"});
    if (!found->second.declared)
        entries_.erase(found);
}

bool LocalInstances::is_attached(Ticket ticket) const {
    return std::any_of(entries_.begin(), entries_.end(),
                       [ticket](const auto& each) { return each.second.ticket == ticket; });
}

std::optional<Error> LocalInstances::report(TimePoint now, const InstanceName& name,
                                            CheckResult result) {
    const auto found = entries_.find(name);
    if (found == entries_.end())
        return Error{label_of(name) +
                     " is not declared on this agent (see `muster services --local`)"};
    Check& check = found->second.check;
    if (check.spec().check != CheckKind::Ttl)
        return wrong_check_error(check.spec(), CheckKind::Ttl);
    check.report(now, std::move(result));
    return std::nullopt;
}

std::optional<LocalInstances::Run> LocalInstances::start_next(TimePoint now) {
    for (auto& [name, entry] : entries_) {
        if (entry.check.start_if_due(now)) {
            entry.ticket = ++last_ticket_;
            return Run{entry.ticket, entry.check.spec()};
        }
    }
    return std::nullopt;
}

void LocalInstances::finish(TimePoint now, Ticket ticket, std::optional<CheckResult> result) {
    for (auto& [name, entry] : entries_) {
        if (entry.ticket == ticket)
            return entry.check.finish(now, std::move(result));
    }
}

void LocalInstances::expire(TimePoint now) {
    for (auto& [name, entry] : entries_)
        entry.check.expire(now);
}

TimePoint LocalInstances::next_deadline() const {
    TimePoint next = never;
    for (const auto& [name, entry] : entries_)
        next = std::min(next, entry.check.next_deadline());
    return next;
}

std::vector<ServiceTag> LocalInstances::tags() const {
    std::vector<ServiceTag> found;
    found.reserve(entries_.size());
    for (const auto& [name, entry] : entries_)
        found.push_back(entry.check.spec().tag(entry.check.passing()));
    return found;
}

}  // namespace muster::services
