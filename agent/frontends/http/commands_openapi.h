// Generates the OpenAPI description of `POST /v1/commands/NAME` from the command table.
#pragma once

#include <string>

#include "agent/frontends/http/commands.h"

namespace muster::http {

// Returns an OpenAPI 3.0 document in JSON.
std::string commands_openapi(const CommandSpecs& specs);

}  // namespace muster::http
