#include "agent/runtime/host_names.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace muster {

HostNames::HostNames(asio::io_context& io, OnAnswer on_answer)
    : resolver_(io, {.prefer_ipv4 = true}, /*default_port=*/1), on_answer_(std::move(on_answer)) {}

void HostNames::set(TimePoint now, const std::set<Bytes>& hosts) {
    std::erase_if(hosts_, [&hosts](const auto& each) { return !hosts.contains(each.first); });
    for (const Bytes& host : hosts)
        hosts_.try_emplace(host, Schedule{now});
}

void HostNames::look_up(const Bytes& host, std::function<void(const net::Resolved&)> done) {
    running_.insert(host);
    // With a port, the name is never taken for that of an SRV record.
    resolver_.resolve({host + ":1"}, [this, host, proceed = std::move(done)](
                                         const std::vector<net::Resolved>& answers) {
        running_.erase(running_.find(host));
        on_answer_(host, answers.front());
        if (proceed)
            proceed(answers.front());
    });
}

void HostNames::tick(TimePoint now) {
    constexpr Duration max_interval = std::chrono::seconds(30);
    for (auto& [host, schedule] : hosts_) {
        if (now < schedule.due)
            continue;
        schedule = {now + schedule.interval, std::min(2 * schedule.interval, max_interval)};
        if (!running_.contains(host))
            look_up(host, nullptr);
    }
}

TimePoint HostNames::next_deadline() const {
    TimePoint next = never;
    for (const auto& [host, schedule] : hosts_)
        next = std::min(next, schedule.due);
    return next;
}

}  // namespace muster
