#include "agent/core/node/churn_counters.h"

#include <chrono>
#include <cstddef>

namespace muster {

namespace {

constexpr Duration flapping_window = std::chrono::minutes(15);

}  // namespace

void ChurnCounters::count(TimePoint now, const MemberEvent& event) {
    ++changes_[static_cast<std::size_t>(event.kind)];
    if (event.kind == MemberEvent::Kind::Failed) {
        failed_.insert(event.name);
    } else if (event.kind == MemberEvent::Kind::Join) {
        if (failed_.erase(event.name) > 0) {
            ++returned_;
            const auto [last, is_first] = last_return_.emplace(event.name, now);
            flapped_ += !is_first && now - last->second <= flapping_window ? 1U : 0U;
            last->second = now;
        }
    } else if (event.kind == MemberEvent::Kind::Leave || event.kind == MemberEvent::Kind::Reap) {
        failed_.erase(event.name);
        last_return_.erase(event.name);
    }
}

}  // namespace muster
