#include "agent/features/hooks/runner/overtaken_letters.h"

#include <algorithm>

namespace muster::hooks {

void OvertakenLetters::tick(TimePoint now, const std::vector<Spec>& specs) {
    std::size_t total = 0;
    for (const Spec& spec : specs)
        total += journal_.dead_letters(spec.name);
    if (total == 0) {
        counts_.clear();
        counted_ = {};
        return;
    }
    const std::pair state(journal_.newest(), total);
    if (state == counted_ || now < next_count_)
        return;
    next_count_ = never;
    journal_.dead("", [this, now, state](const Result<std::vector<history::DeadLetter>>& letters) {
        next_count_ = now + std::chrono::seconds(2);
        if (!letters)
            return;
        counted_ = state;
        counts_.clear();
        for (const history::DeadLetter& letter : *letters)
            if (letter.overtaken_by)
                ++counts_[letter.delivery.hook];
    });
}

std::size_t OvertakenLetters::count(const std::string& hook) const {
    const auto found = counts_.find(hook);
    return found == counts_.end() ? 0 : std::min(found->second, journal_.dead_letters(hook));
}

}  // namespace muster::hooks
