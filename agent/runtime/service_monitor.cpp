#include "agent/runtime/service_monitor.h"

#include <algorithm>
#include <utility>

#include "agent/services/announcer.h"
#include "swim/base/assert.h"

namespace muster {

using services::LocalInstances;

ServiceMonitor::ServiceMonitor(EventLoop& loop, NodeDriver& driver, LogFn log, std::uint64_t seed)
    : loop_(loop), driver_(driver), log_(std::move(log)), instances_(seed) {}

void ServiceMonitor::start(TimePoint now, const std::vector<services::Spec>& specs) {
    instances_.configure(now, specs);
}

Result<std::vector<std::string>> ServiceMonitor::configure(const std::vector<services::Spec>& specs,
                                                           const cluster::Tags& tags) {
    LocalInstances next = instances_;
    std::vector<std::string> changes = next.configure(loop_.now(), specs);
    if (std::optional<Error> error = driver_.node().check_configuration(tags, next.tags()))
        return *std::move(error);
    // Commit first. The node's effects can resume a client, whose next request may come here.
    instances_ = std::move(next);
    std::erase_if(on_revoked_, [this](const auto& each) {
        const bool is_revoked = !instances_.is_attached(each.first);
        if (is_revoked)
            loop_.post(each.second);
        return is_revoked;
    });
    const std::optional<Error> error = driver_.configure_tags(tags, instances_.tags());
    MUSTER_ASSERT(!error);
    return changes;
}

Result<std::function<void()>> ServiceMonitor::attach(const services::InstanceName& name,
                                                     std::uint16_t port,
                                                     std::optional<std::uint32_t> weight,
                                                     std::function<void()> on_revoked) {
    LocalInstances next = instances_;
    const Result<LocalInstances::Ticket> ticket = next.attach(loop_.now(), name, port, weight);
    if (!ticket)
        return ticket.error();
    if (const std::optional<Error> error = driver_.node().check_services(next.tags()))
        return Error{"cannot add service \"" + name.to_string() + "\": " + error->text};
    instances_ = std::move(next);
    on_revoked_.emplace(*ticket, std::move(on_revoked));
    publish();
    return std::function<void()>([weak = std::weak_ptr(self_), attachment = *ticket] {
        if (const auto alive = weak.lock()) {
            ServiceMonitor& self = **alive;
            self.on_revoked_.erase(attachment);
            self.instances_.detach(self.loop_.now(), attachment);
            self.publish_at_ = self.loop_.now();
            self.loop_.rearm();
        }
    });
}

std::optional<Error> ServiceMonitor::report(const services::InstanceName& name,
                                            services::CheckResult result) {
    if (std::optional<Error> error = instances_.report(loop_.now(), name, std::move(result)))
        return error;
    publish();
    loop_.rearm();
    return std::nullopt;
}

// Starts at most one check, so that gossip gets an iteration of the loop between any two.
void ServiceMonitor::tick(TimePoint now) {
    if (now < next_deadline())
        return;
    if (runner_)
        runner_->poll(now);  // a result that is waiting takes precedence over its timeout
    instances_.expire(now);
    if (runner_)
        runner_->tick(now);
    if (const std::optional<LocalInstances::Run> check = instances_.start_next(now))
        run(now, *check);
    publish();
}

TimePoint ServiceMonitor::next_deadline() const {
    return std::min(
        {publish_at_, instances_.next_deadline(), runner_ ? runner_->next_deadline() : never});
}

std::optional<Error> ServiceMonitor::open_runner() {
    auto runner = std::make_unique<services::CheckRunner>();
    if (std::optional<Error> error = runner->open())
        return error;
    runner_ = std::move(runner);
    for (const int descriptor : runner_->descriptors()) {
        loop_.watch(descriptor, [this] {
            runner_->poll(loop_.now());
            publish();
            loop_.rearm();
        });
    }
    return std::nullopt;
}

void ServiceMonitor::run(TimePoint now, const LocalInstances::Run& check) {
    ++counters_.runs;
    const auto done = [this, ticket = check.ticket](std::optional<services::CheckResult> result) {
        counters_.passes += result && result->passed ? 1U : 0U;
        instances_.finish(loop_.now(), ticket, std::move(result));
    };
    if (const std::optional<Error> error = runner_ ? std::nullopt : open_runner())
        return done(services::CheckResult{false, error->text});
    const Endpoint target = check.spec.tag(/*up=*/false).endpoint(driver_.node().advertise());
    runner_->start(now, check.spec, target, done);
}

void ServiceMonitor::publish() {
    publish_at_ = never;
    log_changes();
    std::vector<services::ServiceTag> tags = instances_.tags();
    if (tags != driver_.node().announcer().wanted())
        driver_.set_services(std::move(tags));
}

void ServiceMonitor::log_changes() {
    const auto label = [](const services::InstanceName& name) {
        return "service " + name.to_string();
    };
    std::erase_if(logged_, [&](const auto& each) {
        const bool is_gone = !instances_.all().contains(each.first);
        if (is_gone)
            log_(Notice::Level::Info, label(each.first) + " is no longer offered",
                 each.first.to_string());
        return is_gone;
    });
    for (const auto& [name, entry] : instances_.all()) {
        const services::Check& check = entry.check;
        if (!check.checked_at())
            continue;
        const auto [last, is_first] = logged_.emplace(name, check.passing());
        if (!is_first && std::exchange(last->second, check.passing()) == check.passing())
            continue;
        if (check.passing())
            log_(Notice::Level::Info, label(name) + " passes its check", name.to_string());
        else
            log_(Notice::Level::Warning,
                 label(name) + " fails its check" + (check.output().empty() ? "" : ": ") +
                     check.output(),
                 name.to_string());
    }
}

}  // namespace muster
