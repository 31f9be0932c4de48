// SWIM's precedence rule, which decides whether an update overrides a member's entry
// (docs/protocol/memberlist.md sections 7.2 to 7.6; SWIM 2002 section 4.2).
//
//     at equal incarnation   dead, left  >  suspect  >  alive;   otherwise the higher incarnation
//
// memberlist adds two exceptions. A dead or left entry accepts only an alive update with a higher
// incarnation. A suspect keeps the incarnation at which it was first suspected. muster adds a
// third: a suspect or dead update at the maximum incarnation is ignored unless the entry already
// has that incarnation. judge_leave() has muster's other exception.
//
// swim/membership.cpp checks addresses, versions and name reclaiming first.
#pragma once

#include <cstdint>

#include "swim/wire/message.h"

namespace muster::swim {

// Members count their incarnations from 1, so 0 stands for an incarnation that is not known. Every
// real incarnation is higher, which has two uses:
//
// - A new entry starts here, so that the first alive update about the member overrides it.
// - A relay that has no entry for a suspect confirms the suspicion at this incarnation. Serf
//   ignores that report as stale (docs/internals/detection.md, S27).
inline constexpr std::uint32_t unknown_incarnation = 0;

enum class UpdateKind : std::uint8_t { Alive, Suspect, Dead };  // Dead includes "left"

enum class Verdict : std::uint8_t {
    Ignore,   // stale or already known
    Apply,    // change the entry and rebroadcast the update
    Confirm,  // another report about a member that is already suspect
    Refute,   // wrong about this node: refute it with a higher incarnation
};

// A member's current entry in the table.
struct KnownState {
    State state = State::Dead;
    std::uint32_t incarnation = 0;
};

// Returns how to handle an update about another member.
Verdict judge(KnownState known, UpdateKind kind, std::uint32_t incarnation);

// Like judge() for a member's own dead message, but a higher incarnation also overrides a dead
// entry. It shows that the member has run since its failure.
Verdict judge_leave(KnownState known, std::uint32_t incarnation);

// Returns how to handle an update about this node. `same` means that an alive update matches our
// metadata and versions. `leaving` means that we have announced a leave, so a dead update is
// correct.
Verdict judge_about_self(KnownState known, UpdateKind kind, std::uint32_t incarnation, bool same,
                         bool leaving);

}  // namespace muster::swim
