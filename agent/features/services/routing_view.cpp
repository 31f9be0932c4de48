#include "agent/features/services/routing_view.h"

#include <algorithm>
#include <utility>

namespace muster::services {

namespace {

using cluster::Status;

// Changes within this time reach the clients together.
constexpr Duration review_gap = std::chrono::milliseconds(100);
// A starting agent lists its saved members as failed, but normally reaches them within this time.
constexpr Duration rejoin_time = std::chrono::seconds(1);
// The longest wait for the first tests after a start. A working instance accepts within this time.
constexpr Duration first_test_time = std::chrono::milliseconds(500);

// Returns when a member was last present at each gossip address, or `never` if one is there now.
std::map<Endpoint, TimePoint> last_use_of_addresses(const std::vector<Host>& hosts) {
    std::map<Endpoint, TimePoint> times;
    for (const Host& host : hosts) {
        if (host.status == Status::Left && host.gone_at == never)
            continue;  // it was forced to leave
        TimePoint& last = times.try_emplace(host.endpoint.plain(), host.gone_at).first->second;
        last = std::max(last, host.gone_at);
    }
    return times;
}

bool is_in_doubt(const MembershipState& state) {
    return state.connectivity == swim::Connectivity::Checking ||
           swim::is_cut_off(state.connectivity);
}

}  // namespace

RoutingView::RoutingView(RoutingConfig config, ListHosts list_hosts, TimePoint started_at)
    : config_(std::move(config)),
      list_hosts_(std::move(list_hosts)),
      started_at_(started_at),
      tests_begin_(started_at + rejoin_time),
      next_review_(started_at) {}

void RoutingView::invalidate() {
    table_expires_ = TimePoint::min();
    needs_review_ = needs_review_ || doubt_.has_value() || !state_.unconfirmed.empty();
}

void RoutingView::update(TimePoint now, const MembershipState& state) {
    if (state.has_joined)
        tests_begin_ = std::min(tests_begin_, now);
    if (is_in_doubt(state)) {
        if (!doubt_)
            doubt_ = Doubt{state.settled_before};
        doubt_->is_cut_off = doubt_->is_cut_off || swim::is_cut_off(state.connectivity);
        doubt_->ends = never;
    } else if (doubt_ && doubt_->ends == never) {
        doubt_->ends = now + return_time;
    } else if (doubt_ && now >= doubt_->ends) {
        invalidate();
        doubt_.reset();
    }
    if (state_ != state) {
        needs_review_ = needs_review_ || state_.unconfirmed != state.unconfirmed;
        // The end of a doubt restores instances without any change of the member list.
        has_changed_ =
            has_changed_ || (state_.unconfirmed != state.unconfirmed && tests_.has_unreachable());
        state_ = state;
        invalidate();
    }
    if (now >= departure_ends_) {
        departure_ends_ = never;
        needs_review_ = has_changed_ = true;
        invalidate();
    }
}

// A member whose failure a majority has confirmed stays out. It may be a former primary.
bool RoutingView::is_doubted(const Host& host) const {
    if (!doubt_ || host.self || host.held_out || host.is_shut_out)
        return false;
    if (host.status == Status::Alive)
        return host.suspect && doubt_->is_cut_off;
    return host.status == Status::Failed &&
           host.gone_at >= doubt_->settled_before.value_or(TimePoint::min());
}

const std::shared_ptr<const RoutingTable>& RoutingView::table(TimePoint now,
                                                              const MembershipState& state) {
    update(now, state);
    if (now >= table_expires_)
        rebuild(now);
    return table_;
}

bool RoutingView::is_ready(TimePoint now, const MembershipState& state) {
    if (!is_ready_)
        table(now, state);
    return is_ready_;
}

void RoutingView::rebuild(TimePoint now) {
    RoutingTable next{.index = state_.index};
    std::vector<Host> hosts = list_hosts_();
    bool has_peer = false;
    const auto last_use = doubt_ ? last_use_of_addresses(hosts) : std::map<Endpoint, TimePoint>();
    departure_ends_ = never;
    for (Host& host : hosts) {
        const bool has_just_left =
            host.status == Status::Left && host.gone_at != never && now < host.gone_at + leave_time;
        host.departing = has_just_left || host.status == Status::Leaving;
        if (has_just_left && may_have_instances(host))
            departure_ends_ = std::min(departure_ends_, host.gone_at + leave_time);
        host.doubted = is_doubted(host) && last_use.at(host.endpoint.plain()) == host.gone_at;
        host.unconfirmed =
            host.status == Status::Alive && std::ranges::contains(state_.unconfirmed, host.name);
        if (host.doubted)
            next.doubted.emplace_back(host.name);
        has_peer = has_peer || (!host.self && host.status == Status::Alive);
        if (config_.lists_members) {
            next.members.push_back({Bytes(host.name), host.endpoint, Bytes(host.tags), host.status,
                                    host.held_out, host.self});
        }
    }
    std::ranges::sort(next.doubted);
    next.catalog = std::make_shared<const Catalog>(
        hosts, table_->catalog.get(), TierInputs{tests_.results(), preferred_tags(hosts)});
    const bool awaits_tests = !is_ready_ && awaits_first_tests(now, *next.catalog);
    is_ready_ = state_.has_joined && !awaits_tests;
    next.has_joined = is_ready_ || tests_.has_found_instance();
    // An agent that has restarted while it is cut off cannot fetch any section.
    next.is_loading = next.catalog->lacks_sections() && (state_.is_loading || doubt_);
    next.wait_reason = wait_reason(now, next, has_peer);
    table_ = std::make_shared<const RoutingTable>(std::move(next));

    table_expires_ = never;
    for (const Duration uptime : {peer_time, settle_time})
        if (now < started_at_ + uptime)
            table_expires_ = started_at_ + uptime;
    if (awaits_tests)
        table_expires_ = tests_begin_ + first_test_time;
}

// An answer before these tests would lack the instances of all members that the agent cannot reach.
bool RoutingView::awaits_first_tests(TimePoint now, const Catalog& catalog) const {
    if (now >= tests_begin_ + first_test_time)
        return false;
    const TestTargets targets = choose_targets(catalog);
    return std::ranges::any_of(
        targets, [this](const auto& each) { return !tests_.results().contains(each.first); });
}

cluster::Tags RoutingView::preferred_tags(const std::vector<Host>& hosts) const {
    const auto self = std::ranges::find_if(hosts, &Host::self);
    if (config_.prefer_tag.empty() || self == hosts.end())
        return {};
    cluster::Tags own = cluster::decode_tags(self->tags);
    std::erase_if(own, [this](const auto& tag) { return tag.first != config_.prefer_tag; });
    return own;
}

std::string RoutingView::wait_reason(TimePoint now, const RoutingTable& table,
                                     bool has_peer) const {
    if (!table.has_joined)
        return "not joined yet: this agent does not know the cluster's services";
    if (now < started_at_ + settle_time)
        return "the agent has just started";
    if (has_peer || now >= started_at_ + peer_time)
        return {};
    // An agent without seeds counts as joined before any member has reached it.
    const std::vector<Catalog::Ref> all = table.catalog->candidates({});
    if (std::ranges::none_of(all, [](Catalog::Ref ref) { return ref.healthy(); }))
        return "the agent has reached no other member since its start";
    return {};
}

// A service is tested either completely or not at all. Otherwise its few tested instances would get
// all of its traffic.
TestTargets RoutingView::choose_targets(const Catalog& catalog) const {
    TestTargets targets;
    if (!config_.connection_tests)
        return targets;
    const std::vector<std::uint16_t>& untested = config_.untested_ports;
    for (auto& [service, endpoints] : catalog.test_targets()) {
        std::erase_if(endpoints, [&](const auto& each) {
            return std::ranges::contains(untested, each.first.port());
        });
        if (targets.size() + endpoints.size() <= max_tested)
            targets.merge(endpoints);
    }
    return targets;
}

RoutingView::Output RoutingView::tick(TimePoint now, const MembershipState& state) {
    update(now, state);
    Output out;
    if (needs_review_ && now >= next_review_) {
        const std::vector<Bytes> doubted = table(now, state)->doubted;
        if (now >= tests_begin_)
            tests_.set_targets(choose_targets(*table_->catalog), now);
        out.has_changed = std::exchange(has_changed_, false) || doubted != reviewed_doubted_;
        reviewed_doubted_ = doubted;
        needs_review_ = now < tests_begin_;
        next_review_ = now + review_gap;
    }
    out.tests = tests_.start_due(now);
    return out;
}

void RoutingView::on_test(TimePoint now, const Endpoint& endpoint, TestResult result) {
    // An instance on a live member is in use before its first test, so a pass changes nothing.
    const bool may_matter = doubt_ || result == TestResult::Unreachable || tests_.has_unreachable();
    if (tests_.finish(now, endpoint, result)) {
        has_changed_ = has_changed_ || may_matter;
        invalidate();
    }
}

// Outside a doubt, a change of the members needs no tick.
TimePoint RoutingView::next_deadline(const MembershipState& state) const {
    const bool has_unconfirmed = !state.unconfirmed.empty() || !state_.unconfirmed.empty();
    const bool has_news = (doubt_ || is_in_doubt(state) || has_unconfirmed) && state != state_;
    return std::min({needs_review_ || has_news ? next_review_ : never, tests_.next_deadline(),
                     departure_ends_, doubt_ ? doubt_->ends : never});
}

}  // namespace muster::services
