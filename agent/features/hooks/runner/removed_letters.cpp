#include "agent/features/hooks/runner/removed_letters.h"

#include "agent/features/hooks/failure_advice.h"

namespace muster::hooks {

namespace {

// The journal deletes expired letters when it writes.
constexpr Duration expiry_interval = std::chrono::hours(1);

}  // namespace

std::map<std::string, std::size_t> RemovedLetters::counts(const std::vector<Spec>& specs) const {
    std::map<std::string, std::size_t> removed = expected_;
    removed.insert_range(journal_.dead_letters());
    for (const Spec& spec : specs)
        removed.erase(spec.name);
    return removed;
}

void RemovedLetters::expect(const std::string& hook, std::size_t letters) {
    expected_[hook] = letters;
    journal_.when_written([this, hook](const Result<void>&) { expected_.erase(hook); });
}

void RemovedLetters::on_written(TimePoint now, const std::vector<Spec>& specs) {
    std::map<std::string, std::size_t> removed = counts(specs);
    for (const auto& [hook, count] : removed)
        if (!logged_.contains(hook))
            log_(Notice::Level::Warning, describe_removed_hook(hook, count), hook + ":removed");
    logged_ = std::move(removed);
    next_write_ = logged_.empty() ? never : now + expiry_interval;
}

void RemovedLetters::tick(TimePoint now) {
    if (now < next_write_)
        return;
    next_write_ = now + expiry_interval;
    journal_.when_written([](const Result<void>&) {});
}

}  // namespace muster::hooks
