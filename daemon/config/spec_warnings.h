// Warns about hooks and health checks that are valid but will probably not work. Pure: all reads go
// through Environment.
#pragma once

#include <string>
#include <vector>

#include "agent/features/hooks/spec.h"
#include "agent/features/services/spec.h"
#include "daemon/config/environment.h"

namespace muster {

// Adds a warning for a filter such as `user:deploy-*`, because names are compared literally.
void warn_about_event_names(const hooks::Spec& spec, std::vector<std::string>& warnings);

// Adds a warning for a filter such as `member = "web-*"`, which looks like a shell pattern.
void warn_about_regexes(const hooks::Spec& spec, std::vector<std::string>& warnings);

// Adds a warning if the hook's program is missing or not executable. A shell command is checked
// only if it starts with an absolute path, because any other word may belong to the shell.
void warn_about_program(const hooks::Spec& spec, const Environment& environment,
                        std::vector<std::string>& warnings);

// Adds a warning if a check's program is missing or not executable, or its CA file is missing.
void warn_about_program(const services::Spec& spec, const Environment& environment,
                        std::vector<std::string>& warnings);

// Warns if other hosts would be sent to a loopback address. `bind` is the agent's address.
void warn_about_address(const services::Spec& spec, const Endpoint& bind,
                        std::vector<std::string>& warnings);

}  // namespace muster
