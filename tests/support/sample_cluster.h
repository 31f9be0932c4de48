// Members with instances, and a RoutingView that follows them, for the tests of its consumers.
#pragma once

#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "agent/features/services/announcer.h"
#include "agent/features/services/published.h"
#include "agent/features/services/roster.h"
#include "agent/features/services/routing_view.h"

namespace muster::services {

struct SampleMember {
    Bytes name;
    Endpoint endpoint;
    std::vector<Offer> offers = {};
    cluster::Tags tags = {};
    cluster::Status status = cluster::Status::Alive;
    bool suspect = false;
    bool held_out = false;
    TimePoint gone_at = never;
    bool lacks_section = false;  // its descriptions have not arrived
    bool hides_extras = false;   // the same, and it has extra instances
};

inline Offer sample_offer(const Bytes& service, std::uint16_t port = 80,
                          std::vector<Bytes> tags = {}) {
    return {{.name = {service}, .port = port, .up = true}, {std::move(tags)}};
}

// The first member is this agent. The view has been running for an hour, unless restart() is
// called.
class SampleCluster {
public:
    SampleCluster() = default;
    SampleCluster(const SampleCluster&) = delete;
    SampleCluster& operator=(const SampleCluster&) = delete;

    SampleMember& member(BytesView name) {
        return *std::ranges::find(members, name, &SampleMember::name);
    }
    void set_status(BytesView name, cluster::Status status) {
        SampleMember& changed = member(name);
        changed.status = status;
        changed.suspect = false;
        changed.gone_at = cluster::is_present(status) ? never : now;
    }
    void restart() { start(now); }

    RoutingView& view() {
        if (!view_)
            start(now - std::chrono::hours(1));
        return *view_;
    }
    // Returns the table for the members as they are now.
    std::shared_ptr<const RoutingTable> table() {
        ++state.index;
        return view().table(now, state);
    }

    std::vector<SampleMember> members;
    RoutingConfig config{.lists_members = true};
    MembershipState state;
    TimePoint now = TimePoint() + std::chrono::hours(2);

private:
    void start(TimePoint at) {
        view_.emplace(config, [this] { return hosts(); }, at);
    }

    static std::shared_ptr<const Published> published_by(const SampleMember& member,
                                                         const Roster& roster) {
        if (member.lacks_section || member.hides_extras) {
            return std::make_shared<const Published>(
                Published{.hides_extras = member.hides_extras});
        }
        if (roster.section().empty())
            return nullptr;
        const auto body = std::make_shared<const Bytes>(roster.section());
        return std::make_shared<const Published>(Published().updated(
            {.services = {data::State::Current, body}, .health = roster.health()}));
    }

    std::vector<Host> hosts() {
        encoded_.clear();
        std::vector<Host> all;
        for (const SampleMember& each : members) {
            const Roster roster = Roster().with(each.offers, {});
            cluster::Tags tags = each.tags;
            tags.merge(Announcer(roster, 0).tags(each.offers.size()));
            all.push_back({each.name, each.endpoint,
                           encoded_.emplace_back(*cluster::encode_tags(tags)), each.status,
                           each.suspect, each.held_out, published_by(each, roster), each.gone_at,
                           all.empty()});
        }
        return all;
    }

    std::optional<RoutingView> view_;
    std::deque<Bytes> encoded_;  // the hosts refer to these
};

}  // namespace muster::services
