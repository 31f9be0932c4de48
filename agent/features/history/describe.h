// Describes changes in words, so that the log, `muster history` and `muster explain` agree. All
// results are escaped for terminals. Pure.
#pragma once

#include <string>

#include "agent/features/history/change_record.h"
#include "agent/features/history/ring_diff.h"
#include "agent/platform/format/escape.h"
#include "swim/base/bytes.h"

namespace muster::history {

// Returns a phrase to follow the member's name, such as "was drained", "became a voter" or "changed
// tags: role=db (was web), zone removed". Several phrases are joined with "; ". The encoded
// `muster` tag is never shown. Returns an empty string if `before` equals `after`.
//
// "Voter" means that the member runs with --voter. The tag does not show whether it has a vote.
// The member's name is needed to recognise its data tag.
std::string describe_tag_change(format::TextMap before, format::TextMap after,
                                BytesView member = {});
// The same for encoded tags. Empty metadata counts as no tags.
std::string describe_metadata_change(BytesView before, BytesView after, BytesView member = {});

// Returns a line such as "ring default: web-5 removed; web-6, web-7 added". If the change names no
// members, as in journals of older versions, returns "ring default changed".
// REQUIRES: `change` is a "ring-changed" event.
std::string describe_ring_change(const ChangeRecord& change);
std::string describe_ring_change(BytesView ring, const RingDiff& diff);

// Returns a line about a lock event, such as "acquired lock backup (slot 0, token 4294967297)".
// `name` is the lock's name as it should appear.
std::string describe_lock_change(const Change& change, std::string_view name);

}  // namespace muster::history
