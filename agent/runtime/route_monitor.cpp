#include "agent/runtime/route_monitor.h"

#include <algorithm>

#include "agent/features/services/driver/service_directory.h"

namespace muster {

namespace {

services::TestResult test_result_of(const std::optional<services::CheckResult>& result) {
    using enum services::TestResult;
    if (!result || result->has_no_route)
        return Unreachable;
    return result->passed ? Connected : Refused;
}

}  // namespace

void RouteMonitor::start(const services::RoutingConfig& config) {
    view_.emplace(config, [this] { return hosts_of(driver_.node()); }, loop_.now());
}

std::shared_ptr<const services::RoutingTable> RouteMonitor::table() {
    return view_->table(loop_.now(), membership_state(driver_.node()));
}

bool RouteMonitor::is_ready() {
    return view_->is_ready(loop_.now(), membership_state(driver_.node()));
}

void RouteMonitor::tick(TimePoint now) {
    if (now < next_deadline())
        return;
    connections_.poll(now);  // a result that is waiting takes precedence over its timeout
    connections_.tick(now);
    const services::RoutingView::Output out = view_->tick(now, membership_state(driver_.node()));
    for (const Endpoint& endpoint : out.tests) {
        connections_.start({.kind = services::CheckKind::Tcp}, {endpoint},
                           now + services::ConnectionTests::timeout,
                           [this, endpoint](const std::optional<services::CheckResult>& result) {
                               view_->on_test(loop_.now(), endpoint, test_result_of(result));
                           });
    }
    if (out.has_changed)
        driver_.input(now, &Node::raise_index);
    if (auto names = view_->members_in_use(); names != members_in_use_) {
        members_in_use_ = std::move(names);
        driver_.input(now, &Node::keep_members, members_in_use_);
    }
}

TimePoint RouteMonitor::next_deadline() const {
    return std::min(view_->next_deadline(membership_state(driver_.node())),
                    connections_.next_deadline());
}

}  // namespace muster
