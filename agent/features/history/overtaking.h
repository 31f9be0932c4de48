// Decides whether a dead letter is out of date, and what must follow its replay. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "agent/features/history/change.h"
#include "agent/features/history/outbox.h"

namespace muster::history {

// Selects changes by their kind, and by whether they have a letter's subject.
struct Related {
    KindBits kinds = 0;
    bool has_same_subject = true;
};
// Returns the changes that can replace one of this kind. They include the kind itself, unless
// nothing can.
Related overtaking(Kind kind);
// Returns the changes that can bear on the replay of a letter.
Related related_to(Kind letter);

// Returns true if `later` replaces what `earlier` says. The hook need not select it: a join
// overtakes the page for a failure. REQUIRES: they are not user events, which can arrive out of
// order.
bool overtakes(const Change& later, const Change& earlier);

// Returns the changes to deliver again after `letter`, so that the hook ends as if it had run in
// time. User events are never repeated, because each is a job of its own. `later` has changes in
// ascending order. Unrelated and older ones are ignored.
std::vector<std::uint64_t> repeats_after(const Change& letter, const std::vector<Change>& later,
                                         const HookRoute& hook);

}  // namespace muster::history
