#include "agent/node/ring_updater.h"

#include <utility>

#include "agent/cluster/muster_tag.h"
#include "agent/cluster/tags.h"
#include "swim/base/assert.h"

namespace muster {

namespace {

ring::Standing eligibility_of(const cluster::Member* member) {
    if (member == nullptr) {
        return ring::Standing::Gone;
    }
    switch (cluster::reported(*member)) {
        case cluster::Status::Alive:
            return ring::Standing::Here;
        case cluster::Status::Leaving:
        case cluster::Status::Left:
            return ring::Standing::Left;
        case cluster::Status::Failed:
        case cluster::Status::None:
            break;
    }
    return ring::Standing::Gone;
}

}  // namespace

void RingUpdater::start(TimePoint now, const std::vector<ring::RingSettings>& settings,
                        bool wait_for_join) {
    rings_.emplace(settings, now);
    if (wait_for_join) {
        rings_->wait_for_join();
    }
}

void RingUpdater::configure(TimePoint now, std::vector<ring::RingSettings> settings) {
    rings_->configure(now, std::move(settings));
    for (const auto& [name, member] : members_.table()) {
        update_member(now, name);
    }
}

void RingUpdater::update_member(TimePoint now, BytesView name) {
    const cluster::Member* member = members_.find(name);
    const ring::Standing eligibility = eligibility_of(member);
    cluster::Tags tags;
    if (eligibility == ring::Standing::Here) {
        tags = cluster::decode_tags(member->meta);
    }
    rings_->put(now, name, eligibility, tags, cluster::is_drained(tags));
}

void RingUpdater::tick(TimePoint now, bool first_join_done, bool has_join_targets,
                       std::vector<ring::Adoption>& changes) {
    if (first_join_done && !first_join_reported_) {
        first_join_reported_ = true;
        rings_->joined();
    } else if (rings_->waits_for_join() && !has_join_targets) {
        rings_->joined();
    }
    rings_->tick(now, changes);
}

const ring::Rings& RingUpdater::rings() const {
    MUSTER_ASSERT(rings_.has_value());
    return *rings_;
}

void RingUpdater::check(TimePoint now) const {
    if (rings_) {
        rings_->check(now);
    }
}

}  // namespace muster
