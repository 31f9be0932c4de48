#include "agent/core/cluster/hold_out/hold_notifier.h"

#include <algorithm>
#include <set>
#include <utility>

#include "agent/core/cluster/hold_out/hold_notice.h"

namespace muster::cluster {
namespace {

// A restarted member is held for the moment until its join intent arrives. This delay skips that.
constexpr Duration first_notice_delay = std::chrono::milliseconds(500);
constexpr Duration notice_interval = std::chrono::seconds(2);
constexpr unsigned withdrawal_copies = 3;

}  // namespace

void HoldNotifier::set_held_count(TimePoint now, std::size_t held) {
    if (std::exchange(held_, held) != held)
        next_round_ = std::min(next_round_, now + first_notice_delay);
}

void HoldNotifier::tick(TimePoint now, BytesView self, const Members& members,
                        const FlapDamper& damper, Output& out) {
    if (now < next_round_)
        return;
    const Member* own = members.find(self);  // null once this agent has left and been reaped
    const auto send = [&](BytesView name, HoldReason reason, Duration remaining) {
        const Member* member = members.find(name);
        if (own == nullptr || member == nullptr || !is_live_musterd(*member))
            return false;
        out.directs.push_back(
            {member->endpoint, encode_hold_notice({self, name, reason, remaining}, own->endpoint)});
        return true;
    };
    std::set<BytesView> current;
    for (const FlapDamper::HoldOut& hold : damper.list(now)) {
        if (is_watcher(members, hold.name, self) &&
            send(hold.name, *damper.reason(hold.name), hold.remaining)) {
            current.insert(hold.name);
            notified_[Bytes(hold.name)] = withdrawal_copies;
        }
    }
    for (auto each = notified_.begin(); each != notified_.end();) {
        const bool done =
            !current.contains(each->first) &&
            (!send(each->first, HoldReason::Returned, Duration::zero()) || --each->second == 0);
        each = done ? notified_.erase(each) : std::next(each);
    }
    next_round_ = held_ > 0 || !notified_.empty() ? now + notice_interval : never;
}

}  // namespace muster::cluster
