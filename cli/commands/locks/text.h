// The text that the lock commands print. Pure.
#pragma once

#include <string>

#include "agent/api/protocol/locks.h"

namespace muster::cli {

// Returns the text to print for the error of a lock request.
std::string lock_error_text(const Error& error);

// Returns the table of `muster locks`, with one row for each holder and waiter.
std::string locks_table(const api::LocksReply& reply);

// Returns why the waiter at `place` cannot have the lock, such as "held by n1, n2; 1 waiter ahead".
// The names are not escaped.
std::string contention_text(const api::LockInfo& lock, locks::Place place);

}  // namespace muster::cli
