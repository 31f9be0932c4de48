// What the local API needs to read the history and to explain a member's state.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "agent/features/history/explain.h"
#include "agent/features/history/query.h"
#include "agent/features/hooks/event_set.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::api {

class HistoryBackend {
public:
    virtual ~HistoryBackend() = default;

    // Reads one page of changes from the journal.
    virtual void changes(const history::Query& query,
                         std::function<void(const Result<history::Page>&)> done) = 0;
    // Reconstructs the member list at a point in the past.
    virtual void members_at(const history::PointInTime& when,
                            std::function<void(const Result<history::PastSnapshot>&)> done) = 0;
    // Returns the agent's current knowledge of a member.
    virtual history::LiveStatus live(const Bytes& member) const = 0;
    // Returns the number of this run's `start` while watches on members must wait (see
    // Journal::lacks_member_news()). Sessions get on_written() when that ends.
    virtual std::optional<std::uint64_t> paused_at() const = 0;
    // Returns true if the journal cannot be written, and one of these events is waiting for that
    // (see Journal::holds_back()). Sessions get on_written() when the answer may have changed.
    virtual bool holds_back(const hooks::EventSet& events, std::uint64_t& examined) const = 0;
    // Makes the history record `unfenced-leader` from now on. Returns an event that names the
    // current leader, unless there is none or this call has recorded it.
    virtual std::optional<history::Change> request_unfenced_leader() = 0;
};

}  // namespace muster::api
