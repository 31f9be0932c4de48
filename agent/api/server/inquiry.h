// A question to all musterds: over as soon as all have answered, so that only the silence of one
// takes the query's whole time. All copies of a query may pass one over: who is silent is asked
// once more. Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>

#include "agent/api/backend/backend.h"

namespace muster::api {

struct ServerStats;

struct Inquiry {
    cluster::QueryRequest query = {};
    // Before each asking. May be empty.
    std::function<void()> begin = {};
    std::function<void(const cluster::QueryReply&)> take = {};
    // Who has not answered yet.
    std::function<const std::set<Bytes, std::less<>>&()> silent = {};
    // Once; during the call if nothing was asked: there is nobody, or for this error.
    std::function<void(std::string error)> done = {};
    // Whom the answer is for: with it gone, nobody is asked again.
    std::weak_ptr<const void> client = {};
    // Held until nobody can answer any more: what ServerStats counts them by.
    std::shared_ptr<const void> place = {};
};
void inquire(Backend& backend, Inquiry inquiry);

// Each takes one of the agent's queries until its time is up, whoever has gone meanwhile. Half of
// them are left to those who may change things.
inline constexpr int max_inquiries = 512;
inline constexpr Duration max_inquiry_timeout = std::chrono::minutes(1);
// Who may only read has fewer, which take some time each: queries without end would drown others'.
inline constexpr int max_readers_inquiries = 32;
inline constexpr Duration least_inquiry_timeout = std::chrono::milliseconds(200);
// Why none can be begun now with this timeout; empty: it can.
std::string inquiry_refusal(const ServerStats& stats, Duration timeout, bool may_change);

// The members whose answers are awaited: alive, and musterds. `others`: alive, and not.
struct Hearers {
    std::set<Bytes, std::less<>> musterds;
    std::set<Bytes, std::less<>> others;
};
Hearers hearers(const Backend& backend);

}  // namespace muster::api
