// The command `evict`, and `keys rotate` for an agent that has an identity. Both replace the gossip
// key through the host list.
#pragma once

#include <string>

#include "cli/commands/hosts/admin.h"

namespace muster::cli {

void add_evict_command(CommandTable& table);

struct KeyChange {
    Bytes evicted = {};  // empty for a rotation
    std::string admin_key = default_admin_key;
    bool yes = false;

    void declare(FlagSet& flags);
    ExitStatus run(const Context& context, Client& client) const;
};

}  // namespace muster::cli
