// The advice that `muster doctor` and `muster explain` give for a name conflict.
#pragma once

namespace muster::history {

// A rebuilt host sees the record of the machine that it replaces as a conflict over its own name,
// so every agent gives both alternatives. An invited host takes its name from its identity, and
// refuses a different --node.
constexpr const char* name_conflict_advice(bool is_enrolled) {
    return is_enrolled
               ? "if two hosts use this name, disable one's agent, or give it a new name (muster "
                 "invite, then muster enrol --force). If the host moved or was replaced, wait: the "
                 "new address is accepted 30 s to two minutes after the old one fails"
               : "if two hosts use this name, rename one (musterd --node). If the host moved or "
                 "was replaced, wait: the new address is accepted about two minutes after the old "
                 "one fails";
}

}  // namespace muster::history
