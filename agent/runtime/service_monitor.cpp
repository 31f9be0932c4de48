#include "agent/runtime/service_monitor.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "agent/core/ring/rings.h"
#include "agent/features/services/announcer.h"
#include "agent/features/services/driver/publication.h"
#include "agent/features/services/driver/service_directory.h"
#include "agent/features/services/driver/start_roster.h"
#include "agent/features/services/host_address.h"
#include "swim/base/assert.h"

namespace muster {

using services::LocalInstances;

ServiceMonitor::ServiceMonitor(EventLoop& loop, NodeDriver& driver, store::Snapshotter& snapshotter,
                               LogFn log, std::uint64_t seed)
    : loop_(loop),
      driver_(driver),
      snapshotter_(snapshotter),
      log_(std::move(log)),
      instances_(seed),
      host_names_(loop.io(), std::bind_front(&ServiceMonitor::readdress, this)) {}

void ServiceMonitor::add_declared(TimePoint now, const std::vector<services::Spec>& specs) {
    std::vector<services::Spec> configured;
    std::vector<services::Spec> registered;
    for (const services::Spec& spec : specs)
        (spec.registered ? registered : configured).push_back(spec);
    (void)instances_.set_registered(now, registered);  // no name is in use yet
    instances_.configure(now, configured);
    for (const services::Spec& spec : registered) {
        if (!instances_.all().at(spec.name).spec.registered) {
            const std::string name = spec.name.to_string();
            log_(Notice::Level::Warning,
                 "a [[provide]] table replaces the registered service " + name, name);
        }
    }
}

std::vector<services::Offer> ServiceMonitor::start(const std::vector<services::Spec>& specs,
                                                   const NodeConfig& node) {
    MUSTER_ASSERT(node.snapshot.checks.has_value());
    const services::SavedState& saved = *node.snapshot.checks;
    const TimePoint now = loop_.now();
    add_declared(now, specs);
    instances_.restore(now, saved, node.snapshot.left);
    const std::int64_t wall = loop_.clock().wall(now);
    for (const auto& [name, end] : saved.drain_ends) {
        const Duration left(std::max(end, wall) - wall);
        drain_ends_[name] = now + std::min<Duration>(left, std::chrono::years(1));
    }
    // A new configuration may have taken their room or their names.
    while (!check_offers_at_start(node, instances_.offers())) {
        const std::optional<services::InstanceName> name = instances_.evict();
        if (!name) {
            // The configuration was checked without the saved addresses of its host names.
            for (const services::Spec& spec : specs)
                if (!spec.description.host.empty())
                    instances_.readdress(spec.description.host, spec.address);
            break;
        }
        log_(Notice::Level::Warning,
             "service " + name->to_string() +
                 " is not restored: the configuration leaves no room for it",
             name->to_string());
    }
    publish_at_ = now;
    watch_host_names();
    snapshotter_.on_write([this, boot_id = saved.boot_id](Snapshot& snapshot) {
        snapshot.checks =
            services::SavedState{boot_id, stopped_at_, instances_.save(), instances_.drained()};
        for (const auto& [name, end] : drain_ends_)
            snapshot.checks->drain_ends[name] = loop_.clock().stable_wall(end);
        snapshot.checks->tag_edits = instances_.tag_edits();
    });
    return instances_.offers();
}

Result<std::vector<std::string>> ServiceMonitor::configure(const std::vector<services::Spec>& specs,
                                                           const cluster::Tags& tags) {
    LocalInstances next = instances_;
    std::vector<std::string> changes = next.configure(loop_.now(), specs);
    if (auto result =
            driver_.node().feature<Publication>().check_configuration(tags, next.offers());
        !result) {
        return result.error();
    }
    // Commit first. The node's effects can resume a client, whose next request may come here.
    instances_ = std::move(next);
    watch_host_names();
    std::erase_if(on_revoked_, [this](const auto& each) {
        const bool is_revoked = !instances_.is_attached(each.first);
        if (is_revoked)
            loop_.post(each.second);
        return is_revoked;
    });
    publish_at_ = loop_.now();  // a damped instance may have become the last one
    driver_.submit(nullptr, &Publication::configure, tags, instances_.offers());
    return changes;
}

Result<void> ServiceMonitor::check_restart_as_voter(const std::vector<services::Spec>& specs,
                                                    const cluster::Tags& tags,
                                                    bool extra_instances) const {
    LocalInstances next = instances_;
    next.configure(loop_.now(), specs);
    return driver_.node().feature<Publication>().check_restart_as_voter(tags, next.offers(),
                                                                        extra_instances);
}

Result<void> ServiceMonitor::set_registered(const std::vector<services::Spec>& specs) {
    LocalInstances next = instances_;
    if (auto result = next.set_registered(loop_.now(), specs); !result)
        return result;
    if (auto result = driver_.node().feature<Publication>().check_services(next.offers()); !result)
        return result;
    instances_ = std::move(next);
    watch_host_names();
    publish();
    return {};
}

void ServiceMonitor::watch_host_names() {
    std::set<Bytes> hosts;
    for (const auto& [name, entry] : instances_.all())
        if (!entry.spec.description.host.empty())
            hosts.insert(entry.spec.description.host);
    std::erase_if(unresolved_, [&hosts](const Bytes& host) { return !hosts.contains(host); });
    host_names_.set(loop_.now(), hosts);
}

void ServiceMonitor::readdress(const Bytes& host, const net::Resolved& answer) {
    if (on_host_answer_)
        on_host_answer_(host, answer);
    const Endpoint address = services::choose_address(answer.endpoints, instances_.address_of(host),
                                                      driver_.node().advertise());
    if (services::is_unresolved(address) && unresolved_.insert(host).second) {
        log_(Notice::Level::Warning,
             fmt::format("cannot resolve the address {}: {}; until it resolves, only Consul's "
                         "clients use its instances",
                         host, answer.error),
             host);
    }
    const auto is_outdated = [&](const auto& each) {
        const services::Spec& spec = each.second.spec;
        return !spec.registered && spec.description.host == host && spec.address != address;
    };
    if (std::ranges::none_of(instances_.all(), is_outdated))
        return;
    LocalInstances next = instances_;
    next.readdress(host, address);
    if (auto result = driver_.node().feature<Publication>().check_services(next.offers());
        !result) {
        return log_(
            Notice::Level::Warning,
            fmt::format("cannot apply the new address of {}: {}", host, result.error().text), host);
    }
    instances_ = std::move(next);
    publish();
}

Result<std::function<void(bool)>> ServiceMonitor::attach(const services::InstanceName& name,
                                                         const services::AttachTerms& terms,
                                                         std::function<void()> on_revoked) {
    LocalInstances next = instances_;
    const Result<LocalInstances::Ticket> ticket = next.attach(loop_.now(), name, terms);
    if (!ticket)
        return ticket.error();
    if (auto result = driver_.node().feature<Publication>().check_services(next.offers());
        !result) {
        return Error{
            fmt::format("cannot add service \"{}\": {}", name.to_string(), result.error().text)};
    }
    instances_ = std::move(next);
    on_revoked_.emplace(*ticket, std::move(on_revoked));
    snapshotter_.mark_dirty(loop_.now());  // the process may be new although the health is not
    publish();
    return std::function<void(bool)>(
        [weak = std::weak_ptr(self_), attachment = *ticket](bool planned) {
            if (const auto alive = weak.lock()) {
                ServiceMonitor& self = **alive;
                self.on_revoked_.erase(attachment);
                self.instances_.detach(self.loop_.now(), attachment, planned);
                self.publish_at_ = self.loop_.now();
            }
        });
}

Result<void> ServiceMonitor::report(const services::InstanceName& name,
                                    services::CheckResult result, std::string_view check_id) {
    if (auto outcome = instances_.report(loop_.now(), name, std::move(result), check_id); !outcome)
        return outcome;
    // publish() saves a change of the health, and a planned stop saves everything. A heartbeat is
    // saved rarely, to spare the disk.
    save_at_ = std::min(save_at_, loop_.now() + std::chrono::minutes(10));
    publish();
    return {};
}

Result<void> ServiceMonitor::drain(const services::InstanceName& name, bool is_on, Duration time) {
    const bool was_on = instances_.is_drained(name);
    if (auto result = instances_.drain(name, is_on); !result)
        return result;
    const bool had_end = drain_ends_.erase(name) > 0;
    if (is_on && time > Duration::zero())
        drain_ends_[name] = loop_.now() + time;
    else if (was_on == is_on && !had_end)
        return {};
    log_(Notice::Level::Info,
         "service " + name.to_string() + (is_on ? " is drained" : " is no longer drained"),
         name.to_string());
    snapshotter_.expedite(loop_.now());
    publish();
    return {};
}

void ServiceMonitor::end_due_drains(TimePoint now) {
    for (const auto& [name, end] : std::map(drain_ends_)) {
        if (now >= end) {
            drain_ends_.erase(name);
            (void)drain(name, /*is_on=*/false);  // the instance may be gone
        }
    }
}

Result<void> ServiceMonitor::edit_tags(const services::InstanceName& name,
                                       std::span<const Bytes> add, std::span<const Bytes> remove,
                                       bool reset) {
    LocalInstances next = instances_;
    if (auto result = next.edit_tags(name, add, remove, reset); !result)
        return result;
    if (auto result = driver_.node().feature<Publication>().check_services(next.offers()); !result)
        return result;
    instances_ = std::move(next);
    snapshotter_.expedite(loop_.now());
    publish();
    return {};
}

TimePoint ServiceMonitor::processes_from() const {
    return runner_ ? runner_->processes_from() : TimePoint::min();
}

// Starts at most one check, so that gossip gets an iteration of the loop between any two.
void ServiceMonitor::tick(TimePoint now) {
    if (now < next_deadline())
        return;
    if (now >= save_at_) {
        save_at_ = never;
        snapshotter_.mark_dirty(now);
    }
    host_names_.tick(now);
    if (runner_)
        runner_->poll(now);  // a result that is waiting takes precedence over its timeout
    instances_.expire(now);
    end_due_drains(now);
    if (runner_)
        runner_->tick(now);
    if (const std::optional<LocalInstances::Run> check =
            instances_.start_next(now, processes_from())) {
        run(now, *check);
    }
    publish();
}

TimePoint ServiceMonitor::next_deadline() const {
    const bool needs_review = reviewed_index_ && *reviewed_index_ != driver_.node().index();
    TimePoint next = std::min(publish_at_, save_at_);
    for (const auto& [name, end] : drain_ends_)
        next = std::min(next, end);
    return std::min({next, needs_review ? reviewed_at_ + services::announcement_gap : never,
                     instances_.next_deadline(processes_from()), host_names_.next_deadline(),
                     runner_ ? runner_->next_deadline() : never});
}

Result<void> ServiceMonitor::open_runner() {
    auto runner = std::make_unique<services::CheckRunner>(loop_.io());
    if (auto result = runner->open(); !result)
        return result;
    runner_ = std::move(runner);
    loop_.watch(runner_->descriptor(), [this] {
        runner_->poll(loop_.now());
        publish();
    });
    return {};
}

void ServiceMonitor::run(TimePoint now, const LocalInstances::Run& check) {
    ++counters_.runs;
    const auto done = [this, ticket = check.ticket](std::optional<services::CheckResult> result) {
        counters_.passes += result && result->passed ? 1U : 0U;
        publish_at_ = loop_.now();
        instances_.finish(publish_at_, ticket, std::move(result));
    };
    if (auto outcome = runner_ ? Result<void>() : open_runner(); !outcome)
        return done(services::CheckResult{false, outcome.error().text});
    const Endpoint target = check.instance.endpoint(driver_.node().advertise());
    runner_->start(now, check.instance.name, target, check.spec, done);
}

bool ServiceMonitor::is_offered_elsewhere(BytesView service, const cluster::Tags& required) const {
    std::vector<MemberView> members;
    driver_.node().members(members);
    // An extra instance cannot stand in for one with a tag, which rings and picks by key need.
    const std::vector<services::ServiceTag> tagged =
        driver_.node().feature<Publication>().announcer().wanted().tagged();
    const bool has_tag = std::ranges::any_of(
        tagged, [service](const auto& tag) { return tag.name.service == service; });
    return std::ranges::any_of(members, [&](const MemberView& each) {
        services::Host host = host_of(each);
        if (has_tag)
            host.published = nullptr;
        return !each.self && !each.suspect && services::serves(host, service, required);
    });
}

// Returns true if neither `service` nor a ring that requires it depends on this member.
bool ServiceMonitor::can_spare(BytesView service) const {
    const Node& node = driver_.node();
    const auto needs_this_member = [&](const ring::Tracker& tracker) {
        const ring::RingConfig& ring_config = tracker.config();
        return ring_config.service == service &&
               services::has_tags(node.tags(), ring_config.filter) &&
               !is_offered_elsewhere(service, ring_config.filter);
    };
    const std::vector<ring::Tracker>& rings = node.rings().all();
    return is_offered_elsewhere(service) && std::ranges::none_of(rings, needs_this_member);
}

void ServiceMonitor::review_damping() {
    const Node& node = driver_.node();
    if (node.draining())
        instances_.forgive();  // whatever stops on a drained host was planned
    reviewed_index_.reset();
    if (!instances_.withholds_any())
        return;
    reviewed_index_ = node.index();
    reviewed_at_ = loop_.now();
    // Before the join, every service seems to have no other instance.
    if (node.serves_view()) {
        instances_.release_last(reviewed_at_,
                                [this](BytesView service) { return can_spare(service); });
    }
}

void ServiceMonitor::publish() {
    publish_at_ = never;
    review_damping();
    // Most results change nothing, and a host may have hundreds each second.
    if (std::exchange(published_revision_, instances_.revision()) == instances_.revision())
        return;
    if (!instances_.all().empty())
        snapshotter_.mark_dirty(loop_.now());  // a check may change without its instance
    log_changes();
    std::vector<services::Offer> offers = instances_.offers();
    if (offers == driver_.node().feature<Publication>().announcer().wanted().offers())
        return;
    snapshotter_.expedite(loop_.now());  // a crash must not bring back an instance that failed
    driver_.input(loop_.now(), &Publication::set_services, std::move(offers));
}

void ServiceMonitor::log_changes() {
    const auto label = [](const services::InstanceName& name) {
        return "service " + name.to_string();
    };
    std::erase_if(logged_, [&](const auto& each) {
        const bool is_gone = !instances_.all().contains(each.first);
        if (is_gone) {
            log_(Notice::Level::Info, label(each.first) + " is no longer offered",
                 each.first.to_string());
        }
        return is_gone;
    });
    for (const auto& [name, entry] : instances_.all()) {
        const services::Check* const deciding = entry.deciding_check();
        if (deciding == nullptr || !deciding->checked_at())
            continue;
        const services::Check& check = *deciding;
        const auto [last, is_first] = logged_.emplace(name, check.passing());
        if (!is_first && std::exchange(last->second, check.passing()) == check.passing())
            continue;
        if (check.passing()) {
            log_(Notice::Level::Info, label(name) + " passes its check", name.to_string());
        } else {
            log_(Notice::Level::Warning,
                 label(name) + " fails its check" +
                     (entry.checks.size() > 1 ? " " + check.spec().id : "") +
                     (check.output().empty() ? "" : ": ") + check.output(),
                 name.to_string());
        }
    }
}

}  // namespace muster
