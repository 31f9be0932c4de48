// What is said about the way of a message: as cli/render.h. Pure.
#pragma once

#include <string>

#include "agent/api/messages/traces.h"

namespace muster::cli {

// A tree, and how many had the message by when.
std::string trace_text(const api::TraceReply& trace);

}  // namespace muster::cli
