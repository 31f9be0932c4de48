#include "tests/sim/availability/routing_checker.h"

#include <algorithm>

#include "agent/features/services/announcer.h"
#include "agent/features/services/driver/publication.h"
#include "agent/features/services/driver/service_directory.h"
#include "agent/features/services/picker.h"
#include "tests/sim/availability/checker.h"

namespace muster::sim {

using namespace std::chrono_literals;

RoutingChecker::RoutingChecker(World& world) : world_(world) {
    poll();
}

void RoutingChecker::poll() {
    std::erase_if(observers_, [this](const auto& each) {
        return !world_.running(each.first) || world_.run_id(each.first) != each.second.run;
    });
    for (HostId host = 0; host < world_.size(); ++host) {
        if (!world_.running(host))
            continue;
        if (!observers_.contains(host)) {
            const auto list_hosts = [this, host] { return hosts_of(world_.node(host)); };
            observers_.emplace(
                host, Observer{world_.run_id(host), {{}, list_hosts, world_.local_time(host)}});
        }
        Observer& observer = observers_.at(host);
        run_tests(host, observer);
        for (const char* tag : {"", "primary"})
            check_lookup(host, observer, tag);
    }
    world_.after(500ms, [this] { poll(); });
}

void RoutingChecker::run_tests(HostId host, Observer& observer) {
    const TimePoint now = world_.local_time(host);
    std::erase_if(observer.timeouts, [&](const auto& each) {
        if (now >= each.second)
            observer.view.on_test(now, each.first, services::TestResult::Unreachable);
        return now >= each.second;
    });
    for (const Endpoint& target :
         observer.view.tick(now, membership_state(world_.node(host))).tests) {
        bool connects = false;
        for (HostId subject = 0; subject < world_.size(); ++subject) {
            connects =
                connects || (world_.endpoint(subject).same_host(target) && works(host, subject));
        }
        if (connects)
            observer.view.on_test(now, target, services::TestResult::Connected);
        else
            observer.timeouts[target] = now + services::ConnectionTests::timeout;
    }
}

void RoutingChecker::check_lookup(HostId host, Observer& observer, const Bytes& tag) {
    const TimePoint now = world_.local_time(host);
    const auto table = observer.view.table(now, membership_state(world_.node(host)));
    services::Filter filter;
    if (!tag.empty())
        filter.instance_tags = {tag};
    services::Picker picker(world_.name(host), {}, 1);
    picker.set_catalog(table->catalog);
    std::set<Bytes> picked;
    if (table->has_joined) {
        for (const auto ref :
             picker.pick({.service = "web", .count = 99, .filter = filter}).instances) {
            picked.insert(table->catalog->member(ref));
        }
    }

    bool can_be_served = false;
    for (HostId subject = 0; subject < world_.size(); ++subject) {
        can_be_served = can_be_served || (works(host, subject) && offers(subject, tag));
        if (works(host, subject) || !picked.contains(world_.name(subject))) {
            observer.dead_since.erase({tag, subject});
        } else if (now - observer.dead_since.try_emplace({tag, subject}, now).first->second >
                   max_dead_offer) {
            report(host, tag, "still offers the unreachable member " + world_.name(subject));
        }
    }
    // A client keeps its last list while a starting agent returns errors.
    if (!can_be_served || !picked.empty() || !table->has_joined)
        observer.empty_since.erase(tag);
    else if (now - observer.empty_since.try_emplace(tag, now).first->second > max_exclusion)
        report(host, tag, "is empty, although a reachable instance matches");
}

bool RoutingChecker::works(HostId observer, HostId subject) const {
    const Network& network = world_.network();
    return world_.running(subject) &&
           (is_only_gossip_blocked_ || observer == subject ||
            (network.stream_open(observer, subject) && network.stream_open(subject, observer)));
}

bool RoutingChecker::offers(HostId subject, const Bytes& tag) const {
    const Node& node = world_.node(subject);
    const std::vector<services::Offer>& all =
        node.feature<Publication>().announcer().wanted().offers();
    return !node.leaving() && std::ranges::any_of(all, [&](const services::Offer& each) {
        return each.tag.up &&
               (tag.empty() || services::has_instance_tags(each.description.tags, {&tag, 1}));
    });
}

void RoutingChecker::report(HostId observer, const Bytes& tag, const std::string& problem) {
    if (violation_.empty()) {
        violation_ = std::to_string(world_.elapsed() / 1ms) + " ms, at " + world_.name(observer) +
                     ": the lookup of web" + (tag.empty() ? "" : " by tag") + " " + problem;
    }
}

}  // namespace muster::sim
