// What `muster config` shows: the value of every option that is in effect, and where it came from.
// Made here, in the daemon, so that no secret goes further. Pure.
#pragma once

#include <string>
#include <vector>

#include "agent/api/server/config_entry.h"
#include "daemon/config/origin.h"
#include "daemon/config/settings.h"

namespace muster {

// Instead of a value that nobody is to see.
inline constexpr char secret_text[] = "(secret)";

// Every option in the order of all_options(), a tag each ("tag.role"), then the rings ("ring.NAME")
// and the hooks ("hook.NAME") of tables, whose keys are in the value as they were written.
// REQUIRES: the settings are those that the tables and places belong to, and without an error.
std::vector<api::ConfigEntry> shown(const Settings& settings, const Places& places,
                                    const std::vector<ListedTable>& rings,
                                    const std::vector<ListedTable>& hooks);

// The value of an option as text, for a person; "" if it has none. A secret is hidden.
std::string value_text(const Option& option, const Settings& settings);

}  // namespace muster
