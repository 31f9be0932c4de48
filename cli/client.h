// An agent, as a command asks it: the blocking client of agent/api/, by the names that are used in
// this folder.
#pragma once

#include "agent/api/client/client.h"

namespace muster::cli {

using api::Client;
using api::Clock;
using api::Connection;
using api::Deadline;
using api::Target;

}  // namespace muster::cli
