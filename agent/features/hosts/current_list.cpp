#include "agent/features/hosts/current_list.h"

#include <algorithm>
#include <utility>

namespace muster::hosts {

bool CurrentList::adopt(List next) {
    const Contents& contents = next.contents;
    const bool has_new_key = !list_ || list_->contents.key != contents.key;
    if (has_new_key) {
        const auto was_evicted = [&](const Bytes& name) {
            return list_ && list_->contents.evictions(name) == contents.evictions(name);
        };
        distrusts_previous_ = std::ranges::any_of(contents.just_evicted, was_evicted);
        ends_ = TimePoint::min();
    }
    list_ = std::move(next);
    return has_new_key;
}

void CurrentList::follow(TimePoint time, Duration remaining) {
    if (remaining > Duration::zero())
        ends_ = std::max(ends_, time + std::min(remaining, countdown_length));
}

bool CurrentList::accepts_previous(TimePoint now) const {
    return now < ends_ && list_->contents.previous_key && !distrusts_previous_;
}

swim::Keyring CurrentList::keys(TimePoint now) const {
    const Contents& contents = list_->contents;
    swim::Keyring ring;
    (void)ring.install(contents.key);
    if (accepts_previous(now)) {
        (void)ring.install(*contents.previous_key);
        if (remaining(now) > countdown_last_phase)
            (void)ring.use(*contents.previous_key);
    }
    return ring;
}

TimePoint CurrentList::next_change(TimePoint now) const {
    if (now >= ends_)
        return never;
    return remaining(now) > countdown_last_phase ? ends_ - countdown_last_phase : ends_;
}

bool CurrentList::excludes(TimePoint now, BytesView name) const {
    return list_ && list_->contents.is_evicted(name) &&
           !(accepts_previous(now) && list_->contents.just_evicted.contains(name));
}

}  // namespace muster::hosts
