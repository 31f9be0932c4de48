#include "swim/push_pull_scheduler.h"

#include <algorithm>
#include <utility>

#include "swim/formulas.h"

namespace muster::swim {

namespace {

constexpr std::uint32_t phase_steps = 1U << 12U;
constexpr Duration min_spacing = std::chrono::milliseconds(200);
constexpr Duration spacing_per_member = std::chrono::milliseconds(2);
constexpr unsigned max_early_doublings = 10;
constexpr int spacings_between_repairs = 25;
constexpr std::size_t max_waiting_tasks = 64;

// Gossip misses only one member in several thousand per update, so a few need no push/pull.
constexpr std::size_t many_changes = 10;
constexpr Duration max_arrival_gap = std::chrono::seconds(1);

}  // namespace

void PushPullScheduler::start(TimePoint now) {
    if (!is_enabled())
        return;
    period_start_ = now;
    period_ = config_.push_pull_interval;
    phase_ = static_cast<std::uint32_t>(random_.below(std::uint64_t{phase_steps}));
}

// The unit of all waits. It keeps the traffic of push/pulls about the same in clusters of any size.
Duration PushPullScheduler::spacing() const {
    const Duration least = std::min(min_spacing, config_.interval() / 5);
    return slowdown_.scale(
        std::max(least, spacing_per_member * static_cast<Duration::rep>(table_.size())));
}

// The phase is a fraction of the period, so that members which start together stay evenly spread
// when the period grows with the cluster.
TimePoint PushPullScheduler::periodic_due() const {
    return period_start_ == never ? never : period_start_ + period_ / phase_steps * phase_;
}

void PushPullScheduler::request_early(TimePoint now) {
    if (now - std::exchange(last_request_, now) > config_.push_pull_interval)
        doublings_ = 0;
    if (!is_enabled() || early_due_ != never)
        return;
    const Duration gap = std::min(spacing() * (1U << doublings_), period_);
    early_due_ = std::max(now + slowdown_.scale(config_.gossip_interval), last_early_ + gap) +
                 random_.below(spacing());
}

void PushPullScheduler::request_retry(TimePoint now) {
    if (is_enabled())
        early_due_ = std::min(early_due_, now + config_.push_pull_interval / 10);
}

void PushPullScheduler::request_direct(TimePoint now, Task task) {
    const auto is_same = [&](const Task& other) {
        return other.peer == task.peer && other.join == task.join;
    };
    if (direct_.size() == max_waiting_tasks || std::ranges::any_of(direct_, is_same))
        return;
    busy_until_ = std::max(busy_until_, now);
    direct_.insert(task.is_repeat ? direct_.begin() : direct_.end(), std::move(task));
}

bool PushPullScheduler::begin_repair(TimePoint now) {
    if (!is_enabled() || now < std::max(next_repair_, busy_until_))
        return false;
    next_repair_ = now + spacings_between_repairs * spacing();
    begin(now);
    return true;
}

void PushPullScheduler::observe_table(TimePoint now) {
    if (std::exchange(table_size_, table_.size()) != table_.size() && is_enabled())
        period_ = push_pull_scale(config_.push_pull_interval, table_size_);
    const std::size_t before = std::exchange(live_, table_.live());
    if (live_ <= before || !config_.exchange_floods)
        return;
    if (now - last_arrival_ > max_arrival_gap)
        arrivals_ = 0;
    arrivals_ += live_ - before;
    last_arrival_ = now;
    if (arrivals_ >= many_changes)
        request_early(now);
}

void PushPullScheduler::begin(TimePoint now) {
    busy_until_ = now + std::max(spacing(), slowdown_.scale(config_.probe_timeout));
}

std::optional<PushPullScheduler::Task> PushPullScheduler::next(TimePoint now) {
    if (now < next_deadline())
        return std::nullopt;
    begin(now);
    if (!direct_.empty()) {
        Task task = std::move(direct_.front());
        direct_.pop_front();
        return task;
    }
    if (const TimePoint due = periodic_due(); now >= due)
        period_start_ += period_ * (1 + (now - due) / period_);
    // A periodic push/pull also serves as the early one that is waiting.
    if (std::exchange(early_due_, never) == never)
        return Task{Kind::Periodic};
    last_early_ = now;
    doublings_ = std::min(doublings_ + 1, max_early_doublings);
    return Task{Kind::Early};
}

TimePoint PushPullScheduler::next_deadline() const {
    return direct_.empty() ? std::max(busy_until_, std::min(periodic_due(), early_due_))
                           : busy_until_;
}

void PushPullScheduler::finished(TimePoint now, Kind kind, Changes changes) {
    busy_until_ = std::min(busy_until_, now);
    if (kind != Kind::Early || changes.arrivals + changes.updates == 0)
        return;
    doublings_ -= std::min(doublings_, 2U);
    // The peer may have missed some of the same updates.
    if (changes.arrivals > 0 || changes.updates >= many_changes)
        request_early(now);
}

void PushPullScheduler::drop_satisfied(bool was_join) {
    std::erase_if(direct_, [&](const Task& task) {
        const Member* member = table_.find(task.name);
        return member != nullptr && member->is_live() && (was_join || !task.join);
    });
}

}  // namespace muster::swim
