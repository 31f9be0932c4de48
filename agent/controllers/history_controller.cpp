#include "agent/controllers/history_controller.h"

#include <utility>

#include "agent/core/cluster/coordinates/coordinate.h"
#include "agent/features/hosts/driver/host_driver.h"
#include "agent/features/services/driver/service_directory.h"
#include "agent/features/services/marks.h"
#include "agent/features/services/published.h"
#include "agent/frontends/api/protocol/old_voters.h"

namespace muster {

void HistoryController::changes(const history::Query& query,
                                std::function<void(const Result<history::Page>&)> done) {
    journal_.read(query, std::move(done));
}

void HistoryController::members_at(const history::PointInTime& when,
                                   std::function<void(const Result<history::PastSnapshot>&)> done) {
    journal_.read(when, std::move(done));
}

std::optional<history::Change> HistoryController::request_unfenced_leader() {
    history::LeaderTracker& tracker = recorder_.leader_tracker();
    const Bytes leader = tracker.recorded();
    tracker.request();
    recorder_.record_leader();
    const TimePoint now = clock_.now();
    journal_.flush(now);
    if (leader.empty() || leader != tracker.recorded())
        return std::nullopt;
    history::Change change;
    change.kind = history::Kind::UnfencedLeader;
    change.subject = leader;
    change.clock_ns = now.time_since_epoch().count();
    change.wall_ns = clock_.wall(now);
    return change;
}

history::LiveStatus HistoryController::live(const Bytes& member) const {
    const Node& node = driver_.node();
    history::LiveStatus facts;
    facts.health = node.health();
    facts.forget_after = forget_after_;
    const auto& hosts = node.feature<HostDriver>();
    facts.is_invited = hosts.list() && hosts.list()->contents.is_listed(member);
    facts.is_evicted = hosts.excludes(member);
    facts.is_enrolled = hosts.has_identity();
    const std::optional<MemberView> view = node.member(member);
    const election::LeaderStatus leadership = driver_.leader();
    const cluster::Tags member_tags = view ? cluster::decode_tags(view->tags) : cluster::Tags();
    facts.may_be_old_voter =
        api::may_be_old_voter(member, view ? &member_tags : nullptr, leadership.voters);
    if (!view)
        return facts;
    const auto wall = [this](std::optional<TimePoint> at) {
        return at ? std::optional(clock_.wall(*at)) : std::nullopt;
    };
    facts.state = history::member_state_of(view->status, view->suspect);
    facts.leaving = view->status == cluster::Status::Leaving;
    facts.self = view->self;
    facts.since_ns = clock_.stable_wall(driver_.reported_since(*view));
    facts.incarnation = view->incarnation;
    facts.endpoint = view->endpoint;
    if (const auto& holder = node.name_holder(); holder && !holder->released_at && view->self)
        facts.name_holder = holder->address;
    for (const NameConflict& claim : health_.name_conflicts())
        facts.has_name_conflict = facts.has_name_conflict || claim.name == member;
    if (view->held_until)
        facts.held_until_ns = *view->held_until == never ? 0 : clock_.wall(*view->held_until);
    const services::Host host = host_of(*view);
    services::SplitTags tags = services::split_tags(host);
    for (services::ServiceTag& extra : host.published != nullptr
                                           ? host.published->extras()
                                           : std::vector<services::ServiceTag>()) {
        tags.services.push_back(std::move(extra));
    }
    // The announced state counts, because the health of a drained host's instances hides it.
    for (const services::ServiceTag& tag : tags.services) {
        if (!tag.up && view->status == cluster::Status::Alive) {
            const bool is_drained =
                services::has_mark(tags.counter, services::Mark::Drained, tag.name);
            (is_drained ? facts.drained : facts.failing).push_back(tag.name.to_string());
        }
    }
    for (const auto& voter : leadership.voters)
        facts.is_voter = facts.is_voter || voter.name == member;
    facts.crash_loop = view->hold_reason == cluster::HoldReason::CrashLoop;
    if (const std::optional<swim::LastHeard> contact = node.last_heard(member)) {
        facts.direct_ns = wall(contact->direct());
        facts.relayed_ns = wall(contact->relayed());
        facts.streamed_ns = wall(contact->streamed());
        facts.probe_time = contact->round_trip();
    }
    const auto ours = node.coordinate(node.name());
    const auto theirs = node.coordinate(member);
    if (ours && theirs && !view->self)
        facts.distance = cluster::distance(*ours, *theirs);
    for (const diagnostics::DecryptFailures::Sender& sender : decrypt_failures_.senders()) {
        if (sender.from.plain() == view->endpoint.plain() &&
            clock_.now() - sender.last <= diagnostics::decrypt_failure_ttl) {
            facts.decrypt_failures += sender.packets;
        }
    }
    return facts;
}

}  // namespace muster
