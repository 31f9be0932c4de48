#include "agent/features/services/connection_tests.h"

#include <algorithm>
#include <utility>

namespace muster::services {

namespace {

// Returns the pause before the next test, given how long the result has been the same. A server
// logs or counts each connection that it accepts, so a passing one is tested less often.
Duration pause_after(bool connected, Duration unchanged) {
    using namespace std::chrono_literals;
    if (!connected && unchanged > ConnectionTests::max_absence)
        return 1min;
    return std::clamp<Duration>(unchanged, 1s, connected ? 10s : 3s);
}

}  // namespace

void ConnectionTests::set_targets(const TestTargets& endpoints, TimePoint first_test) {
    const auto is_dropped = [&](const auto& each) { return !endpoints.contains(each.first); };
    std::erase_if(targets_, is_dropped);
    std::erase_if(results_, is_dropped);
    for (const auto& [endpoint, failed_member] : endpoints) {
        Target& target = targets_.try_emplace(endpoint, Target{first_test}).first->second;
        if (std::exchange(target.failed_member, failed_member) != failed_member &&
            target.due == never) {
            target.due = first_test;
        }
    }
}

std::vector<Endpoint> ConnectionTests::start_due(TimePoint now) {
    std::vector<std::pair<TimePoint, Endpoint>> due;
    for (const auto& [endpoint, target] : targets_)
        if (target.due <= now && !running_.contains(endpoint))
            due.emplace_back(target.due, endpoint);
    std::ranges::sort(due);
    due.resize(std::min(due.size(), max_running - running_.size()));
    std::vector<Endpoint> started;
    started.reserve(due.size());
    for (const auto& each : due) {
        targets_.at(each.second).awaits_result = true;
        started.push_back(*running_.insert(each.second).first);
    }
    return started;
}

bool ConnectionTests::finish(TimePoint now, const Endpoint& endpoint, TestResult outcome) {
    running_.erase(endpoint);
    const auto found = targets_.find(endpoint);
    if (found == targets_.end() || !std::exchange(found->second.awaits_result, false))
        return false;
    Target& target = found->second;
    const bool connected = outcome == TestResult::Connected;
    const auto [result, is_first] = results_.try_emplace(endpoint, outcome);
    if (is_first || connected != (result->second == TestResult::Connected))
        target.changed_at = now;
    const bool has_changed = is_first || std::exchange(result->second, outcome) != outcome;
    target.has_passed = target.has_passed || connected;
    const Duration unchanged = now - target.changed_at;
    const bool is_gone = !connected && unchanged > max_absence && !target.failed_member.empty();
    target.due = is_gone ? never : now + pause_after(connected, unchanged);
    return has_changed || is_gone;
}

TimePoint ConnectionTests::next_deadline() const {
    TimePoint next = never;
    if (running_.size() < max_running) {
        for (const auto& [endpoint, target] : targets_)
            if (target.due < next && !running_.contains(endpoint))
                next = target.due;
    }
    return next;
}

bool ConnectionTests::has_unreachable() const {
    return std::ranges::any_of(
        results_, [](const auto& each) { return each.second == TestResult::Unreachable; });
}

std::set<Bytes, std::less<>> ConnectionTests::members_in_use() const {
    std::set<Bytes, std::less<>> names;
    for (const auto& [endpoint, target] : targets_)
        if (target.has_passed && target.due != never && !target.failed_member.empty())
            names.insert(target.failed_member);
    return names;
}

bool ConnectionTests::has_found_instance() const {
    return results_.size() == targets_.size() &&
           std::ranges::any_of(
               results_, [](const auto& each) { return each.second == TestResult::Connected; });
}

}  // namespace muster::services
