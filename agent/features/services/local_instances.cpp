#include "agent/features/services/local_instances.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "agent/features/services/host_address.h"
#include "swim/base/lists.h"

namespace muster::services {
namespace {

std::string label_of(const InstanceName& name) {
    return "service \"" + name.to_string() + "\"";
}

Error unknown_instance_error(const InstanceName& name) {
    return {label_of(name) + " is not declared on this agent (see `muster services --local`)"};
}

// Returns the name of `wanted` if the instance has such a check, or else that of its first kind.
const char* closest_kind(const Spec& spec, CheckKind wanted) {
    for (const CheckSpec& check : spec.checks)
        if (check.kind == wanted)
            return check.kind_name();
    return spec.checks.empty() ? to_string(CheckKind::None) : spec.checks.front().kind_name();
}

Error wrong_check_error(const InstanceName& name, const std::string& check, CheckKind needed) {
    return {fmt::format(R"({} has check = "{}", but this command needs check = "{}")",
                        label_of(name), check, to_string(needed))};
}

Result<Check*> find_ttl_check(LocalInstance& instance, std::string_view id) {
    std::vector<Check*> matches;
    std::string ids;
    for (Check& check : instance.checks) {
        if (check.spec().kind != CheckKind::Ttl)
            continue;
        append_item(ids, "'" + check.spec().id + "'");
        if (id.empty() || check.spec().id == id)
            matches.push_back(&check);
    }
    if (matches.size() == 1)
        return matches.front();
    const Spec& spec = instance.spec;
    if (ids.empty())
        return wrong_check_error(spec.name, closest_kind(spec, CheckKind::Ttl), CheckKind::Ttl);
    return Error{
        fmt::format("name one of the TTL checks of {} with --check: {}", label_of(spec.name), ids)};
}

// Returns true if a client has given its instance a TTL check that starts as failing. That is a
// report, as from a sealed Vault, so the old announcement must not outlast it.
bool is_reported_down(const LocalInstance& before, const LocalInstance& after) {
    return after.spec.registered && before.spec.tag(true) == after.spec.tag(true) &&
           std::ranges::any_of(after.checks, [](const Check& each) {
               return each.spec().kind == CheckKind::Ttl && !each.passing();
           });
}

}  // namespace

Result<void> check_attachment(const InstanceName& name, const std::optional<Declaration>& declared,
                              const AttachTerms& terms) {
    if (!declared && terms.port == 0) {
        return Error{label_of(name) +
                     " is not declared on this agent: give its port, or add a [[provide]] table"};
    }
    if (!declared)
        return {};
    const auto differs = [&](const std::string& key, std::uint64_t is, std::uint64_t given) {
        return Error{fmt::format("{} is declared with {} {}, not {}: omit it, or use another ID",
                                 label_of(name), key, is, given)};
    };
    if (declared->check != to_string(CheckKind::Attached))
        return wrong_check_error(name, declared->check, CheckKind::Attached);
    if (terms.port != 0 && terms.port != declared->port)
        return differs("port", declared->port, terms.port);
    if (terms.weight && *terms.weight != declared->weight)
        return differs("weight", declared->weight, *terms.weight);
    if (!has_instance_tags(declared->description.tags, terms.description.tags) ||
        !has_tags(declared->description.meta, terms.description.meta)) {
        return Error{label_of(name) +
                     " is declared with other tags or meta: omit them, or add them to its "
                     "[[provide]] table"};
    }
    return {};
}

std::vector<std::string> LocalInstances::configure(TimePoint now, const std::vector<Spec>& specs) {
    std::vector<Spec> resolved = specs;
    for (Spec& spec : resolved)
        if (!spec.description.host.empty())
            spec.address = address_of(spec.description.host);
    return replace(now, resolved, /*registered=*/false);
}

Result<void> LocalInstances::set_registered(TimePoint now, const std::vector<Spec>& specs) {
    for (const Spec& spec : specs) {
        const auto found = entries_.find(spec.name);
        if (found != entries_.end() && !found->second.spec.registered) {
            return Error{fmt::format("{} is already {} on this agent: use another ID",
                                     label_of(spec.name),
                                     found->second.declared ? "declared" : "attached")};
        }
    }
    replace(now, specs, /*registered=*/true);
    return {};
}

void LocalInstances::readdress(BytesView host, const Endpoint& address) {
    for (auto& [name, entry] : entries_) {
        Spec& spec = entry.spec;
        if (!spec.registered && spec.description.host == host && spec.address != address) {
            spec.address = address;
            ++revision_;
        }
    }
}

Endpoint LocalInstances::address_of(BytesView host) const {
    for (const auto& [name, entry] : entries_)
        if (entry.spec.description.host == host && !is_unresolved(entry.spec.address))
            return entry.spec.address;
    return unresolved_address();
}

std::vector<std::string> LocalInstances::replace(TimePoint now, const std::vector<Spec>& specs,
                                                 bool registered) {
    ++revision_;
    std::vector<std::string> changes;
    std::map<InstanceName, Entry> before = std::exchange(entries_, {});
    for (const Spec& spec : specs) {
        Entry entry(spec, now, random_);
        entry.spec.registered = registered;
        const auto old = before.extract(spec.name);
        if (!old || !old.mapped().declared)
            changes.push_back(label_of(spec.name) + " added");
        else if (old.mapped().spec != entry.spec)
            changes.push_back(label_of(spec.name) + " changed");
        const bool was_up = old && is_up(old.mapped());
        if (!old || !entry.inherit(now, old.mapped()))
            damper_.forget(spec.name);
        if (old && entry.awaits_result() && !is_reported_down(old.mapped(), entry)) {
            const Duration limit = entry.attachment() != nullptr && !entry.attachment()->passing()
                                       ? reattach_grace
                                       : max_change_time;
            entry.changing_until = was_up ? now + limit : old.mapped().changing_until;
        }
        entries_.emplace(spec.name, std::move(entry));
    }
    for (auto& [name, entry] : before) {
        if (entry.declared && entry.spec.registered == registered) {
            changes.push_back(label_of(name) + " removed");
            drained_.erase(name);
            tag_edits_.erase(name);
        } else {
            entries_.emplace(name, std::move(entry));
        }
    }
    return changes;
}

LocalInstances::Entry& LocalInstances::add_undeclared(TimePoint now, const InstanceName& name,
                                                      const AttachTerms& terms) {
    const Spec spec{
        .name = name,
        .port = terms.port,
        .weight = terms.weight.value_or(1),
        .description = terms.description,
        .checks = {{.id = to_string(CheckKind::Attached), .kind = CheckKind::Attached}}};
    Entry& entry = entries_.insert_or_assign(name, Entry(spec, now, random_)).first->second;
    entry.declared = false;
    return entry;
}

void LocalInstances::restore(TimePoint now, const SavedState& saved, bool has_left) {
    ++revision_;
    const bool is_restart = !has_left && saved.stopped_at.value_or(now) >= now - max_restart_time;
    drained_.insert_range(saved.drained);
    tag_edits_ = saved.tag_edits;
    // No check is new, even if a reboot has discarded its state, so none starts as passing.
    for (auto& [name, entry] : entries_)
        for (Check& check : entry.checks)
            check.restore(now, {}, /*is_restart=*/false);
    std::map<InstanceName, std::vector<SavedInstance>> by_name;
    for (const SavedInstance& record : saved.instances)
        by_name[record.tag.name].push_back(record);
    for (const auto& [name, records] : by_name) {
        const SavedInstance& first = records.front();
        if (!first.declared && first.tag.address.is_unspecified() && !entries_.contains(name))
            add_undeclared(now, name, {first.tag.port, first.tag.weight, first.description});
        const auto found = entries_.find(name);
        if (found == entries_.end()) {
            drained_.erase(name);
            tag_edits_.erase(name);
        } else if (found->second.restore(now, records, is_restart) &&
                   first.series.failed_at <= now) {
            damper_.restore(name, first.series);
        }
    }
    erase_detached();
}

std::vector<SavedInstance> LocalInstances::save() const {
    std::vector<SavedInstance> saved;
    saved.reserve(entries_.size());
    for (const auto& [name, entry] : entries_)
        for (SavedInstance& record : entry.save(damper_.series(name)))
            saved.push_back(std::move(record));
    return saved;
}

std::optional<InstanceName> LocalInstances::evict() {
    for (const bool registered : {false, true}) {
        const auto found = std::ranges::find_if(entries_, [&](const auto& each) {
            return registered ? each.second.spec.registered : !each.second.declared;
        });
        if (found != entries_.end()) {
            ++revision_;
            return entries_.extract(found).key();
        }
    }
    return std::nullopt;
}

Result<LocalInstances::Ticket> LocalInstances::attach(TimePoint now, const InstanceName& name,
                                                      const AttachTerms& terms) {
    const auto found = entries_.find(name);
    const Check* const current = found != entries_.end() ? found->second.attachment() : nullptr;
    if (current != nullptr && current->ticket() != 0) {
        return Error{"another process is attached to " + label_of(name) +
                         " (for a second instance on this host, use NAME.ID)",
                     ErrorCode::AlreadyAttached};
    }
    // An undeclared instance without a process was restored, and its terms may change.
    std::optional<Declaration> declared;
    if (found != entries_.end() && found->second.declared) {
        const Spec& spec = found->second.spec;
        declared = {closest_kind(spec, CheckKind::Attached), spec.port, spec.weight,
                    spec.description};
    }
    if (auto result = check_attachment(name, declared, terms); !result)
        return result.error();
    Entry& entry = declared ? found->second : add_undeclared(now, name, terms);
    Check& check = *entry.attachment();
    // The results for the previous process do not show that this one is ready.
    for (Check& other : entry.checks)
        if (!check.passing() && is_polled(other.spec().kind))
            other = Check(other.spec(), now, random_);
    observe(now, entry, check, [&] { check.report(now, {true, "a process is attached"}); });
    check.set_ticket(++last_ticket_);
    entry.pid = terms.pid;
    return last_ticket_;
}

std::pair<LocalInstances::Entry*, Check*> LocalInstances::find(Ticket ticket) {
    for (auto& [name, entry] : entries_) {
        for (Check& check : entry.checks)
            if (check.ticket() == ticket)
                return {&entry, &check};
    }
    return {};
}

void LocalInstances::detach(TimePoint now, Ticket ticket, bool planned) {
    const auto [entry, found] = find(ticket);
    if (entry == nullptr)
        return;
    Check& check = *found;
    check.set_ticket(0);
    observe(now, *entry, check, [&] { check.report(now, {false, "the process has detached"}); });
    if (planned)
        damper_.forget(entry->spec.name);
    erase_detached();
}

void LocalInstances::erase_detached() {
    std::erase_if(entries_,
                  [](const auto& each) { return !each.second.declared && !each.second.passing(); });
}

void LocalInstances::observe(TimePoint now, Entry& entry, const Check& check,
                             const std::function<void()>& input) {
    const auto state = [&check] { return std::pair(check.passing(), !check.checked_at()); };
    const auto before = state();
    const bool was_passing = entry.passing();
    input();
    if (state() != before)
        ++revision_;
    if (!entry.awaits_result())
        entry.changing_until = never;
    if (entry.passing() != was_passing && !is_drained(entry.spec.name))
        damper_.on_change(now, entry.spec.name, entry.passing());
}

bool LocalInstances::is_attached(Ticket ticket) const {
    for (const auto& [name, entry] : entries_) {
        for (const Check& check : entry.checks)
            if (check.ticket() == ticket)
                return true;
    }
    return false;
}

Result<void> LocalInstances::report(TimePoint now, const InstanceName& name, CheckResult result,
                                    std::string_view check_id) {
    const auto found = entries_.find(name);
    if (found == entries_.end())
        return unknown_instance_error(name);
    const Result<Check*> match = find_ttl_check(found->second, check_id);
    if (!match)
        return match.error();
    Check& check = **match;
    observe(now, found->second, check, [&] { check.report(now, std::move(result)); });
    return {};
}

Result<void> LocalInstances::drain(const InstanceName& name, bool is_on) {
    if (!entries_.contains(name) && !is_drained(name))
        return unknown_instance_error(name);
    ++revision_;
    if (!is_on) {
        drained_.erase(name);
        return {};
    }
    if (drained_.size() >= max_drains) {
        std::erase_if(drained_,
                      [this](const InstanceName& each) { return !entries_.contains(each); });
    }
    drained_.insert(name);
    damper_.forget(name);
    return {};
}

Result<void> LocalInstances::edit_tags(const InstanceName& name, std::span<const Bytes> add,
                                       std::span<const Bytes> remove, bool reset) {
    const auto found = entries_.find(name);
    if (found == entries_.end())
        return unknown_instance_error(name);
    Description description = found->second.spec.description;
    TagEdits edits = reset || !tag_edits_.contains(name) ? TagEdits() : tag_edits_.at(name);
    edits.edit(description.tags, add, remove);
    description.tags = edits.applied_to(description.tags);
    if (auto result = validate(description); !result)
        return result;
    if (tag_edits_.size() >= max_drains) {
        std::erase_if(tag_edits_,
                      [this](const auto& each) { return !entries_.contains(each.first); });
    }
    tag_edits_.erase(name);
    if (!edits.empty())
        tag_edits_.emplace(name, std::move(edits));
    ++revision_;
    return {};
}

// A new declaration may have so many tags that the added ones no longer fit.
Description LocalInstances::description_of(const Entry& entry) const {
    Description description = entry.spec.offer(is_up(entry)).description;
    if (const auto edits = tag_edits_.find(entry.spec.name); edits != tag_edits_.end()) {
        description.tags = edits->second.applied_to(std::move(description.tags));
        description.tags.resize(std::min(description.tags.size(), max_instance_tags));
    }
    return description;
}

std::optional<LocalInstances::Run> LocalInstances::start_next(TimePoint now,
                                                              TimePoint processes_from) {
    Entry* owner = nullptr;
    Check* oldest = nullptr;
    for (auto& [name, entry] : entries_) {
        for (Check& check : entry.checks) {
            if (check.next_run(processes_from) <= now &&
                (oldest == nullptr || check.next_run() < oldest->next_run())) {
                owner = &entry;
                oldest = &check;
            }
        }
    }
    if (oldest == nullptr)
        return std::nullopt;
    bool has_started = false;
    observe(now, *owner, *oldest, [&] { has_started = oldest->start_if_due(now); });
    if (!has_started)
        return std::nullopt;
    oldest->set_ticket(++last_ticket_);
    Run run{last_ticket_, owner->spec.tag(/*up=*/false), oldest->spec()};
    if (run.spec.host.empty())
        run.spec.host = owner->spec.description.host;
    return run;
}

void LocalInstances::finish(TimePoint now, Ticket ticket, std::optional<CheckResult> result) {
    const auto [entry, found] = find(ticket);
    if (Check* const check = found)
        observe(now, *entry, *check, [&] { check->finish(now, std::move(result)); });
}

void LocalInstances::expire(TimePoint now) {
    for (auto& [name, entry] : entries_) {
        for (Check& check : entry.checks)
            if (check.has_expired(now))
                observe(now, entry, check, [&] { check.expire(now); });
        if (now >= entry.changing_until) {
            entry.changing_until = never;
            ++revision_;
        }
    }
    erase_detached();
    if (now >= damper_.next_deadline()) {
        damper_.expire(now);
        ++revision_;
    }
}

TimePoint LocalInstances::next_deadline(TimePoint processes_from) const {
    TimePoint next = damper_.next_deadline();
    for (const auto& [name, entry] : entries_) {
        next = std::min(next, entry.changing_until);
        for (const Check& check : entry.checks)
            next = std::min(next, check.next_deadline(processes_from));
    }
    return next;
}

void LocalInstances::forgive() {
    if (withholds_any())
        ++revision_;
    damper_ = {};
}

bool LocalInstances::is_withheld(const Entry& entry) const {
    return entry.passing() && damper_.series(entry.spec.name).damped;
}

bool LocalInstances::is_up(const Entry& entry) const {
    return entry.passing() && !is_withheld(entry) && !is_drained(entry.spec.name);
}

bool LocalInstances::withholds_any() const {
    return damper_.next_deadline() != never &&
           std::ranges::any_of(entries_,
                               [this](const auto& each) { return is_withheld(each.second); });
}

void LocalInstances::release_last(TimePoint now,
                                  const std::function<bool(BytesView)>& is_offered_elsewhere) {
    const std::vector<ServiceTag> own = tags();
    const auto is_offered_here = [&own](BytesView service) {
        return std::ranges::any_of(own, [service](const ServiceTag& each) {
            return each.name.service == service && each.up && each.weight > 0;
        });
    };
    for (const auto& [name, entry] : entries_) {
        if (is_withheld(entry) && !is_offered_here(name.service) &&
            !is_offered_elsewhere(name.service)) {
            damper_.release(now, name);
            ++revision_;
        }
    }
}

std::vector<ServiceTag> LocalInstances::tags() const {
    std::vector<ServiceTag> found;
    found.reserve(entries_.size());
    for (const auto& [name, entry] : entries_)
        found.push_back(entry.spec.tag(is_up(entry)));
    return found;
}

std::vector<Offer> LocalInstances::offers() const {
    std::vector<Offer> found;
    found.reserve(entries_.size());
    for (const auto& [name, entry] : entries_) {
        Offer& offer = found.emplace_back(entry.spec.offer(is_up(entry)));
        if (tag_edits_.contains(name))
            offer.description = description_of(entry);
        offer.drained = is_drained(name);
        // Other lookups rely on release_last(), which spares them an announcement for each flap.
        offer.damped = is_withheld(entry) && !offer.description.tags.empty();
        offer.is_changing = entry.changing_until != never && !offer.drained;
    }
    return found;
}

}  // namespace muster::services
