// The advice that `muster doctor` and `muster explain` give for a name conflict.
#pragma once

namespace muster::history {

// A rebuilt host sees the record of the machine that it replaces as a conflict over its own name,
// so every agent gives both alternatives.
inline constexpr char name_conflict_advice[] =
    "if two hosts use this name, rename one (musterd --node). If the host moved or was replaced, "
    "wait: the new address is accepted about two minutes after the old one fails";

}  // namespace muster::history
