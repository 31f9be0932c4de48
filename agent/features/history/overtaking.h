// Decides whether a dead letter is out of date, and what must follow its replay. Pure.
//
// In both functions, `later` has changes in ascending order. Unrelated and older ones are ignored.
#pragma once

#include <cstdint>
#include <vector>

#include "agent/features/history/change.h"
#include "agent/features/history/outbox.h"

namespace muster::history {

// The changes that can bear on a letter.
struct Related {
    KindBits kinds = 0;
    bool has_same_subject = true;
};
Related related_to(Kind letter);

// Returns the latest change that replaces what `letter` says, or null. The hook need not select it:
// a join overtakes the page for a failure.
const Change* overtaker_of(const Change& letter, const std::vector<Change>& later);

// Returns the changes to deliver again after `letter`, so that the hook ends as if it had run in
// time. User events are never repeated, because each is a job of its own.
std::vector<std::uint64_t> repeats_after(const Change& letter, const std::vector<Change>& later,
                                         const HookRoute& hook);

}  // namespace muster::history
