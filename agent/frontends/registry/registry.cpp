#include "agent/frontends/registry/registry.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "agent/frontends/registry/mapping.h"
#include "agent/frontends/registry/object_reader.h"
#include "swim/base/lists.h"

namespace muster::registry {
namespace {

// Later versions must read this JSON, so keys may only be added.
struct StoredEntry {
    api::Registration registration = {};
    // The address of its host name, so that a restart does not depend on DNS. It is an IP address,
    // "member" or "unresolved". Older versions wrote an empty text for the last two.
    Bytes resolved = {};

    api::Fields fields() { return {{"Registration", registration}, {"Resolved", resolved}}; }
};

Bytes stored_json(const StoredEntry& entry) {
    Bytes json;
    format::JsonEncoder encoder(json, api::base64_suffix);
    api::write_value({.encoder = encoder}, entry);
    return json;
}

bool has_expired(TimePoint now, const api::RegisteredCheck& definition,
                 const services::Check& check) {
    const std::optional<TimePoint> since = check.failing_since();
    return definition.deregister_after > Duration::zero() && since &&
           now - *since >= std::max(definition.deregister_after, min_deregister_after);
}

}  // namespace

Result<void> Registry::put(const api::Registration& registration, const Endpoint& resolved) {
    if (services::is_unresolved(resolved))
        return put_stored(registration, "unresolved");
    return put_stored(registration, resolved.is_unspecified() ? "member" : resolved.ip_text());
}

Result<void> Registry::put_stored(const api::Registration& registration, BytesView resolved) {
    Result<services::Spec> spec = to_spec(registration);
    if (!spec)
        return spec.error();
    if (!spec->description.host.empty() && resolved != "unresolved")
        spec->address = cluster::parse_service_address(resolved).value_or(Endpoint());
    for (services::CheckSpec& check : spec->checks)
        check.limit = limit_;
    Entry entry{registration, *std::move(spec), stored_json({registration, Bytes(resolved)}),
                resolved.empty()};
    if (auto result = check_fits(entry); !result)
        return result;
    entries_[registration.effective_id()] = std::make_shared<const Entry>(std::move(entry));
    return {};
}

Result<void> Registry::check_fits(const Entry& entry) const {
    const Entry* const replaced = find(entry.registration.effective_id());
    std::size_t size = entry.stored.size();
    for (const auto& [id, other] : entries_) {
        if (other.get() == replaced)
            continue;
        size += other->stored.size();
        if (other->spec.name == entry.spec.name) {
            return Error{fmt::format("the service {} is already registered as {}: use another ID",
                                     excerpt(id), entry.spec.name.to_string())};
        }
    }
    if (size > max_stored_size) {
        return Error{"this agent's registrations would exceed the limit of 1 MiB by " +
                     pluralize(size - max_stored_size, "byte", "bytes")};
    }
    for (const services::CheckSpec& check : entry.spec.checks) {
        if (const Entry* const owner = find_by_check(check.id);
            owner != nullptr && owner != replaced) {
            return Error{fmt::format("the CheckID {} belongs to the service {}: use another one",
                                     excerpt(check.id),
                                     excerpt(owner->registration.effective_id()))};
        }
    }
    return {};
}

Result<void> Registry::restore(BytesView stored) {
    const Result<api::Value> value = api::parse_json(stored, {});
    if (!value)
        return value.error();
    const Result<StoredEntry> entry = api::decode<StoredEntry>(*value, "registration");
    if (!entry)
        return entry.error();
    return put_stored(entry->registration, entry->resolved);
}

api::Registration Registry::with_kept_checks(api::Registration registration) const {
    const Entry* const old = find(registration.effective_id());
    registration.checks = identified_checks(registration);
    if (std::exchange(registration.keep_checks, false) && old != nullptr) {
        registration.checks =
            merge_checks(identified_checks(old->registration), registration.checks);
    }
    return registration;
}

Result<void> Registry::check_targets(const services::Spec& spec,
                                     const std::vector<Endpoint>& own) const {
    for (const services::CheckSpec& check : spec.checks) {
        if (const Result<Endpoint> ip = Endpoint::parse(check.host, 0);
            ip && !limit_.permits(*ip, own)) {
            return Error{
                fmt::format("check {}: {} is not an address of this host: add its network to "
                            "consul_check_networks",
                            excerpt(check.id), check.host)};
        }
    }
    return {};
}

std::vector<Bytes> Registry::expired(TimePoint now,
                                     const services::LocalInstances& instances) const {
    std::vector<Bytes> ids;
    for (const auto& [id, entry] : entries_) {
        const auto found = instances.all().find(entry->spec.name);
        if (found == instances.all().end() || found->second.spec != entry->spec)
            continue;
        const std::vector<services::Check>& checks = found->second.checks;
        bool is_over = false;
        for (std::size_t i = 0; i < checks.size() && !is_over; ++i)
            is_over = has_expired(now, entry->registration.checks[i], checks[i]);
        if (is_over)
            ids.push_back(id);
    }
    return ids;
}

const Entry* Registry::find(const Bytes& id) const {
    const auto found = entries_.find(id);
    return found != entries_.end() ? found->second.get() : nullptr;
}

const Entry* Registry::find_by_check(BytesView check_id) const {
    for (const auto& [id, entry] : entries_) {
        for (const services::CheckSpec& check : entry->spec.checks)
            if (check.id == check_id)
                return entry.get();
    }
    return nullptr;
}

const Entry* Registry::find_by_host(BytesView host) const {
    for (const auto& [id, entry] : entries_)
        if (entry->spec.description.host == host)
            return entry.get();
    return nullptr;
}

std::vector<services::Spec> Registry::specs() const {
    std::vector<services::Spec> out;
    out.reserve(entries_.size());
    for (const auto& [id, entry] : entries_)
        out.push_back(entry->spec);
    return out;
}

std::vector<Bytes> Registry::save() const {
    std::vector<Bytes> out;
    out.reserve(entries_.size());
    for (const auto& [id, entry] : entries_)
        out.push_back(entry->stored);
    return out;
}

}  // namespace muster::registry
