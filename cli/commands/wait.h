// The command `wait`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agent/frontends/api/protocol/leader.h"
#include "agent/frontends/api/protocol/services.h"
#include "cli/command.h"

namespace muster::cli {

void add_wait_command(CommandTable& table);

struct WaitConditions {
    std::optional<std::uint64_t> members = {};  // alive members, including suspected ones
    // Names and statuses. Here a suspected member is "suspect" and not "alive".
    std::vector<std::pair<std::string, std::string>> statuses = {};
    bool leader = false;
    // All voters must also be reachable. A host that restarted with an empty data directory is
    // unreachable until the other voters have added it again.
    std::optional<std::uint64_t> voters = {};

    // Describes the conditions that do not hold. Returns an empty string if all of them hold.
    std::string unmet(const api::MembersReply& list, const api::LeaderReply& election) const;
};

struct ServiceCondition {
    cluster::InstanceName name = {};  // without an ID, every instance of the service counts
    std::uint64_t count = 1;
    Bytes member = {};                      // if not empty, only this member's instances count
    std::vector<Bytes> instance_tags = {};  // only instances with all of these count

    // Describes what is missing. Returns an empty string if enough instances are healthy.
    std::string unmet(const api::ServicesReply& list) const;
};

// `missing` is empty if the wait succeeded.
std::string wait_text(Duration elapsed, const std::string& missing);
std::string wait_json(Duration elapsed, const std::string& missing);

}  // namespace muster::cli
