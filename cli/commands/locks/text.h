// The text that the lock commands print. Pure.
#pragma once

#include <string>

#include "agent/frontends/api/protocol/locks.h"

namespace muster::cli {

// Returns the table of `muster locks`, with one row for each holder and waiter.
std::string locks_table(const api::LocksReply& reply);

// Returns the table of `muster jobs`.
std::string jobs_table(const api::JobsReply& reply);

// Returns the start of a period, such as "2026-01-02T03:00:00Z".
std::string period_text(std::int64_t start_ns);

// Returns why the waiter at `place` cannot have the lock, such as "held by n1, n2; 1 waiter ahead".
// The names are not escaped.
std::string contention_text(const api::LockInfo& lock, locks::Place place);

}  // namespace muster::cli
