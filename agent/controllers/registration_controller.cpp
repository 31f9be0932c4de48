#include "agent/controllers/registration_controller.h"

#include <fmt/format.h>

#include <functional>
#include <memory>
#include <utility>

#include "agent/features/services/host_address.h"
#include "agent/frontends/registry/mapping.h"
#include "agent/frontends/registry/object_reader.h"
#include "agent/platform/net/interfaces.h"
#include "swim/base/lists.h"

namespace muster {

namespace {

constexpr Duration registration_review_interval = std::chrono::seconds(5);
// After this time a registration proceeds without the address of its host name.
constexpr Duration host_lookup_wait = std::chrono::seconds(1);

}  // namespace

RegistrationController::RegistrationController(Dependencies dependencies,
                                               const registry::Config& config)
    : agent_(std::move(dependencies)),
      is_enabled_(config.enabled()),
      registry_(services::TargetLimit{config.check_networks}) {
    agent_.monitor.on_host_answer(std::bind_front(&RegistrationController::readdress, this));
}

std::vector<services::Spec> RegistrationController::restore(Snapshot& snapshot,
                                                            std::vector<services::Spec> declared) {
    std::vector<Bytes> stored =
        std::exchange(snapshot.registrations, std::nullopt).value_or(std::vector<Bytes>());
    if (stored.empty())
        return declared;
    if (!is_enabled_) {
        agent_.log(Notice::Level::Warning,
                   "ignoring " +
                       pluralize(stored.size(), "stored registration", "stored registrations") +
                       ", because registration is off (see consul_token)");
        return declared;
    }
    for (const Bytes& each : stored) {
        if (const auto result = registry_.restore(each); !result) {
            agent_.log(Notice::Level::Error,
                       "cannot restore a registered service: " + result.error().text);
        }
    }
    agent_.snapshotter.set_registrations(agent_.loop.now(), std::move(stored));
    review_at_ = agent_.loop.now();
    for (services::Spec& spec : registry_.specs())
        declared.push_back(std::move(spec));
    return declared;
}

Result<services::Spec> RegistrationController::admit(const api::Registration& registration) const {
    if (!is_enabled_)
        return Error{"registration is off on this agent (see consul_token)"};
    Result<services::Spec> spec = registry::to_spec(registration);
    if (!spec)
        return spec;
    for (const auto& [name, entry] : agent_.monitor.instances().all()) {
        const Bytes& id = registration.effective_id();
        if (!entry.spec.registered &&
            (name == spec->name || name.to_string() == id || entry.spec.description.id == id)) {
            return Error{"the service " + name.to_string() +
                         " is declared or attached on this agent: use another ID"};
        }
    }
    // Most targets are on loopback, and need no list of this host's addresses.
    if (registry_.check_targets(*spec, {}))
        return spec;
    if (const auto result = registry_.check_targets(*spec, net::own_addresses()); !result)
        return result.error();
    return spec;
}

void RegistrationController::add(const api::Registration& registration, Done done) {
    forget_displaced();
    if (const registry::Entry* const old = registry_.find(registration.effective_id());
        old != nullptr && old->registration == registry_.with_kept_checks(registration)) {
        return done(api::RegistrationReply{.found = true});
    }
    const Result<services::Spec> spec = admit(registration);
    if (!spec)
        return done(spec.error());
    const Bytes& host = spec->description.host;
    if (host.empty())
        return done(put(registration, {}));
    if (const registry::Entry* const other = registry_.find_by_host(host);
        other != nullptr && !other->is_address_guessed) {
        return done(put(registration, other->spec.address));
    }
    const auto proceed = [this, registration, pending = std::make_shared<Done>(std::move(done))](
                             const Endpoint& address) {
        if (const Done reply = std::exchange(*pending, nullptr))
            reply(put(registration, address));
    };
    agent_.monitor.host_names().look_up(host, [this, proceed](const net::Resolved& answer) {
        proceed(services::choose_address(answer.endpoints, services::unresolved_address(),
                                         agent_.driver.node().advertise()));
    });
    agent_.barrier.at(agent_.loop.now() + host_lookup_wait,
                      [proceed] { proceed(services::unresolved_address()); });
}

Result<api::RegistrationReply> RegistrationController::put(const api::Registration& registration,
                                                           const Endpoint& resolved) {
    registry::Registry next = registry_;
    if (const auto result = next.put(registry_.with_kept_checks(registration), resolved); !result)
        return result.error();
    return commit(std::move(next));
}

Result<api::RegistrationReply> RegistrationController::commit(registry::Registry next) {
    if (registry_.all().empty())
        review_at_ = agent_.loop.now() + registration_review_interval;
    // Swap first. The announcement can resume a client, whose next request may come here.
    std::swap(registry_, next);
    if (const auto result = agent_.monitor.set_registered(registry_.specs()); !result) {
        registry_ = std::move(next);
        return result.error();
    }
    agent_.snapshotter.set_registrations(agent_.loop.now(), registry_.save());
    return api::RegistrationReply{.found = true, .changed = true};
}

// A new configuration may have taken an instance's name or room. The monitor has logged that.
void RegistrationController::forget_displaced() {
    const auto& running = agent_.monitor.instances().all();
    std::vector<Bytes> displaced;
    for (const auto& [id, entry] : registry_.all()) {
        if (const auto found = running.find(entry->spec.name);
            found == running.end() || !found->second.spec.registered) {
            displaced.push_back(id);
        }
    }
    for (const Bytes& id : displaced)
        registry_.erase(id);
    if (!displaced.empty())
        agent_.snapshotter.set_registrations(agent_.loop.now(), registry_.save());
}

Result<api::RegistrationReply> RegistrationController::apply(
    const api::DeregisterRequest& request) {
    forget_displaced();
    if (registry_.find(request.id) == nullptr)
        return api::RegistrationReply();
    registry::Registry next = registry_;
    next.erase(request.id);
    return commit(std::move(next));
}

Result<api::RegistrationReply> RegistrationController::apply(
    const api::MaintenanceRequest& request) {
    forget_displaced();
    const registry::Entry* const entry = registry_.find(request.id);
    if (entry == nullptr)
        return api::RegistrationReply();
    const services::InstanceName name = entry->spec.name;
    const bool was_drained = agent_.monitor.instances().is_drained(name);
    if (const auto result = agent_.monitor.drain(name, request.enable); !result)
        return result.error();
    return api::RegistrationReply{.found = true, .changed = was_drained != request.enable};
}

Result<api::RegistrationReply> RegistrationController::apply(
    const api::CheckUpdateRequest& request) {
    forget_displaced();
    const registry::Entry* const entry = registry_.find_by_check(request.id);
    if (entry == nullptr)
        return api::RegistrationReply();
    const services::InstanceName name = entry->spec.name;
    bool was_passing = false;
    for (const services::Check& check : agent_.monitor.instances().all().at(name).checks) {
        if (check.spec().id != request.id)
            continue;
        if (check.spec().kind != services::CheckKind::Ttl) {
            return Error{"check " + registry::excerpt(request.id) +
                         " has no TTL, so it takes no reports"};
        }
        was_passing = check.passing();
    }
    if (const auto result = agent_.monitor.report(name, {request.up, request.note}, request.id);
        !result) {
        return result.error();
    }
    return api::RegistrationReply{.found = true, .changed = was_passing != request.up};
}

Result<api::RegistrationReply> RegistrationController::apply(
    const api::CheckRegisterRequest& request) {
    if (request.check.id.empty())
        return Error{"the check needs an ID"};
    forget_displaced();
    const registry::Entry* const entry = registry_.find(request.id);
    if (entry == nullptr)
        return api::RegistrationReply();
    api::Registration edited = entry->registration;
    edited.checks = {request.check};
    edited.keep_checks = true;
    if (registry_.with_kept_checks(edited) == entry->registration)
        return api::RegistrationReply{.found = true};
    const Result<services::Spec> spec = admit(edited);
    return spec ? put(edited, entry->spec.address) : spec.error();
}

Result<api::RegistrationReply> RegistrationController::apply(
    const api::CheckDeregisterRequest& request) {
    forget_displaced();
    const registry::Entry* const entry = registry_.find_by_check(request.id);
    if (entry == nullptr)
        return api::RegistrationReply();
    api::Registration edited = entry->registration;
    edited.checks = registry::identified_checks(edited);
    std::erase_if(edited.checks, [&request](const auto& check) { return check.id == request.id; });
    return put(edited, entry->spec.address);
}

void RegistrationController::sync(std::function<void()> done) {
    agent_.barrier.after_snapshot(
        [this, synced = std::move(done)] { agent_.instances.when_announced(synced); });
}

void RegistrationController::tick(TimePoint now) {
    if (now < next_deadline())
        return;
    review_at_ = now + registration_review_interval;
    forget_displaced();
    registry::Registry next = registry_;
    for (const Bytes& id : registry_.expired(now, agent_.monitor.instances())) {
        agent_.log(Notice::Level::Warning,
                   "deregistering " + registry::excerpt(id) +
                       ": its check has failed for its DeregisterCriticalServiceAfter",
                   id);
        next.erase(id);
    }
    if (next.all() != registry_.all())
        (void)commit(std::move(next));  // a removal always fits
}

void RegistrationController::readdress(const Bytes& host, const net::Resolved& answer) {
    forget_displaced();
    registry::Registry next = registry_;
    Result<void> result;
    for (const auto& [id, entry] : registry_.all()) {
        if (!result || entry->spec.description.host != host)
            continue;
        const Endpoint address = services::choose_address(
            answer.endpoints,
            entry->is_address_guessed ? services::unresolved_address() : entry->spec.address,
            agent_.driver.node().advertise());
        if (entry->is_address_guessed || address != entry->spec.address)
            result = next.put(entry->registration, address);
    }
    if (result && next.all() != registry_.all()) {
        if (const auto outcome = commit(std::move(next)); !outcome)
            result = outcome.error();
    }
    if (!result) {
        agent_.log(Notice::Level::Warning,
                   fmt::format("cannot apply the new address of {}: {}", host, result.error().text),
                   host);
    }
}

}  // namespace muster
