#include "agent/features/services/runner/host_lookups.h"

#include <algorithm>
#include <utility>

#include "agent/features/services/spec.h"

namespace muster::services {

HostLookups::HostLookups(asio::io_context& io, net::NameService names)
    : resolver_(io, {}, /*default_port=*/1, std::move(names)) {}

void HostLookups::resolve(const std::string& name, TimePoint deadline, Done done) {
    Host& host = hosts_[name];
    host.used_at = deadline;
    waits_.emplace(host.addresses.empty() ? never : deadline, Wait{name, std::move(done)});
    if (std::exchange(host.is_resolving, true))
        return;
    // With a port, the name is never taken for that of an SRV record.
    resolver_.resolve({name + ":1"}, [this, name](const std::vector<net::Resolved>& all) {
        on_answer(name, all.front());
    });
}

void HostLookups::on_answer(const std::string& name, const net::Resolved& answer) {
    Host& host = hosts_.at(name);
    host.is_resolving = false;
    if (!answer.endpoints.empty())
        host.addresses = answer.endpoints;
    Result<std::vector<Endpoint>> result = host.addresses;
    if (host.addresses.empty())
        result = Error{name + ": " + answer.error};
    for (auto each = waits_.begin(); each != waits_.end();)
        if (const auto wait = each++; wait->second.name == name)
            waits_.extract(wait).mapped().done(result);
    if (hosts_.size() > max_instances * max_checks)
        forget_oldest();
}

// REQUIRES: some host is not resolving.
void HostLookups::forget_oldest() {
    hosts_.erase(std::ranges::min_element(hosts_, [](const auto& a, const auto& b) {
        return std::pair(a.second.is_resolving, a.second.used_at) <
               std::pair(b.second.is_resolving, b.second.used_at);
    }));
}

void HostLookups::tick(TimePoint now) {
    while (now >= next_deadline()) {
        const auto wait = waits_.extract(waits_.begin());
        wait.mapped().done(hosts_.at(wait.mapped().name).addresses);
    }
}

}  // namespace muster::services
