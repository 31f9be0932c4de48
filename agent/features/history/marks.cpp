#include "agent/features/history/marks.h"

#include <algorithm>

#include "agent/features/history/member_snapshot.h"

namespace muster::history {

namespace {

// These numbers are stored on disk.
constexpr std::uint64_t boot_mark = 1;
constexpr std::uint64_t majority_lost_mark = 1;
constexpr std::uint64_t majority_back_mark = 2;

}  // namespace

void mark_boot(Change& start) {
    start.number = boot_mark;
}

bool follows_boot(const Change& change) {
    return change.kind == Kind::Start && change.number == boot_mark;
}

// Undoes the changes one by one, beginning with the last.
void mark_voter_majority(const std::vector<Bytes>& voters, std::size_t live,
                         std::span<Change> changes) {
    const std::size_t majority = voters.size() / 2 + 1;
    for (std::size_t i = changes.size(); i > 0; --i) {
        Change& change = changes[i - 1];
        if (is_live(change.from) == is_live(change.to) ||
            !std::ranges::contains(voters, change.subject)) {
            continue;
        }
        if (is_live(change.from)) {
            if (++live == majority)
                change.number = majority_lost_mark;
        } else if (live > 0 && live-- == majority) {
            change.number = majority_back_mark;
        }
    }
}

std::optional<bool> voter_majority_in(std::uint64_t number) {
    if (number != majority_lost_mark && number != majority_back_mark)
        return std::nullopt;
    return number == majority_back_mark;
}

}  // namespace muster::history
