#include "agent/features/services/runner/check_runner.h"

#include <algorithm>
#include <utility>

#include "agent/features/services/http_redirect.h"
#include "agent/platform/net/host_port.h"
#include "agent/platform/net/interfaces.h"
#include "agent/platform/os/descriptor_limit.h"

namespace muster::services {

CheckRunner::CheckRunner(asio::io_context& io, net::NameService names)
    : sockets_(io), hosts_(io, std::move(names)) {}

Result<void> CheckRunner::open() {
    // Checks that hang must not take the descriptors of gossip. A process needs two.
    const std::size_t current = os::raise_descriptor_limit(0);
    os::raise_descriptor_limit(current + 2 * max_instances * max_checks);
    return processes_.open();
}

void CheckRunner::start(TimePoint now, const InstanceName& name, const Endpoint& instance,
                        const CheckSpec& spec, const CheckDone& done) {
    const std::uint16_t port = spec.port != 0 ? spec.port : instance.port();
    if (const Result<Endpoint> ip = spec.host.empty() ? instance : Endpoint::parse(spec.host, 0))
        return start_at(now, name, {ip->plain().with_port(port)}, spec, done);
    if (!net::is_host_name(spec.host))
        return done(CheckResult{false, "the check's address is not an IP address or a host name"});
    hosts_.resolve(spec.host, now + spec.timeout / 4,
                   [this, now, name, port, spec, done](Result<std::vector<Endpoint>> found) {
                       if (!found)
                           return done(CheckResult{false, found.error().text});
                       for (Endpoint& address : *found)
                           address = address.with_port(port);
                       start_at(now, name, *std::move(found), spec, done);
                   });
}

void CheckRunner::start_at(TimePoint began, const InstanceName& name, std::vector<Endpoint> targets,
                           const CheckSpec& spec, const CheckDone& done) {
    const Endpoint first = targets.front();
    std::erase_if(targets, [&](const Endpoint& each) {
        return spec.limit && !permits(began, *spec.limit, each);
    });
    if (targets.empty()) {
        return done(CheckResult{false, first.ip_text() +
                                           " is neither on this host nor in a network that "
                                           "registered checks may connect to"});
    }
    request(began, name, targets, spec, /*redirects=*/0, done);
}

// All requests of a run go to the same targets, and share its timeout.
void CheckRunner::request(TimePoint began, const InstanceName& name,
                          const std::vector<Endpoint>& targets, const CheckSpec& spec,
                          unsigned redirects, const CheckDone& done) {
    CheckDone on_result = done;
    if (spec.follows_redirects) {
        on_result = [=, this](std::optional<CheckResult> result) {
            if (!result || result->location.empty())
                return done(std::move(result));
            const Result<CheckSpec> next =
                redirects < max_redirects
                    ? follow_redirect(spec, targets.front(), *result)
                    : Error{"more than " + std::to_string(max_redirects) + " redirects"};
            if (!next)
                return done(CheckResult{false, result->output + " (" + next.error().text + ")"});
            request(began, name, targets, *next, redirects + 1, done);
        };
    }
    if (spec.needs_process())
        processes_.start(began, name, spec, targets, on_result);
    else
        sockets_.start(spec, targets, began + spec.timeout, std::move(on_result));
}

bool CheckRunner::permits(TimePoint now, const TargetLimit& limit, const Endpoint& target) {
    if (limit.permits(target, {}))
        return true;
    // Listing the interfaces is slow on a host with many containers.
    if (now >= own_addresses_expire_) {
        own_addresses_ = net::own_addresses();
        own_addresses_expire_ = now + std::chrono::seconds(2);
    }
    return limit.permits(target, own_addresses_);
}

void CheckRunner::poll(TimePoint now) {
    sockets_.poll(now);
    processes_.poll(now);
}

void CheckRunner::tick(TimePoint now) {
    hosts_.tick(now);
    sockets_.tick(now);
    processes_.tick(now);
}

TimePoint CheckRunner::next_deadline() const {
    return std::min({hosts_.next_deadline(), sockets_.next_deadline(), processes_.next_deadline()});
}

}  // namespace muster::services
