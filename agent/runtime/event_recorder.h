// EventRecorder reports each event in a fixed order: to the log, then to the journal, then to the
// subscribers.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/features/events/event_bus.h"
#include "agent/features/events/log_lines.h"
#include "agent/features/history/change.h"
#include "agent/features/history/instance_tags.h"
#include "agent/features/history/job_event_limiter.h"
#include "agent/features/history/leader_tracker.h"
#include "agent/features/history/lock_event_limiter.h"
#include "agent/features/history/note.h"
#include "agent/platform/log/log.h"
#include "agent/runtime/node_driver.h"
#include "agent/runtime/notice_log.h"
#include "agent/storage/journal/journal.h"

namespace muster {

class EventRecorder {
public:
    EventRecorder(const NodeDriver& driver, Log& log, NoticeLog& notices, journal::Journal& journal,
                  events::EventBus& bus)
        : driver_(driver), log_(log), notices_(notices), journal_(journal), bus_(bus) {}

    // Takes the history's members from before this start. Call it before record_start().
    void restore(const history::MemberSnapshot& recorded, bool has_rebooted);
    void record_start(const std::string& version);
    // Notes that the agent is exiting, unless it has not started.
    void record_stop();
    // Notes a stall if the tick that is about to begin is very late.
    void record_lag(Duration lag);
    // Takes the member events of one input of the node.
    void record(const std::vector<MemberEvent>& member_events);
    // Only logs, because the journal records this failure itself.
    void log_inferred_failure(const history::Change& failure);
    // Records `unfenced-leader` if it is due. Call in each tick, and after a request.
    void record_leader();
    // Notes the leader that a lookup has just found, or that it has found none.
    void record_lookup() { note_leader(driver_.leader(), /*is_current=*/true); }
    history::LeaderTracker& leader_tracker() { return leader_tracker_; }
    // Records the service events of the member's extra instances.
    void record(const data::Change& change);
    void record(const NameConflict& conflict);
    void record(const cluster::IncomingEvent& event);
    // Records a gap for user events that will never be delivered. Streams do not carry gaps.
    void record_missed_events(std::uint64_t count);
    void record_readmission(const Bytes& host);
    // Queries are not journaled.
    void record(const cluster::IncomingQuery& query);
    void record(const election::Event& event);
    // Does not publish the change. RingController does, once it knows how many keys moved.
    void record(const ring::Change& change);
    void record(const events::Reachability& reachability);
    // Streams get every lock event. Returns false if the rate limit kept it out of the history.
    bool record(TimePoint now, const history::LockEvent& event);
    // The same for a job event, which streams do not carry. Ignores a repeated request.
    bool record(TimePoint now, history::Kind kind, const locks::ClaimJob& claim);

private:
    history::LeaderTracker::View leader_view(const election::LeaderStatus& status) const;
    void note_end_of_looking();
    void note_leader(const election::LeaderStatus& status, bool is_current);
    bool shows_leader_is_gone(const election::LeaderStatus& status,
                              const std::vector<MemberEvent>& member_events) const;
    void annotate_own_join(const election::LeaderStatus& status, history::Change& join);
    void append_leader_event(history::Change change);
    void record(const MemberEvent& event, history::Change change);
    std::optional<Bytes> extras_of(BytesView member) const;
    void record_instance_tags(const Bytes& member);
    void publish_own_move(const MemberEvent& event);
    void append(history::Change change);

    const NodeDriver& driver_;
    Log& log_;
    NoticeLog& notices_;
    journal::Journal& journal_;
    events::EventBus& bus_;
    events::MemberLines member_lines_;
    Endpoint own_address_;  // in the last event about this agent
    history::LeaderTracker leader_tracker_;
    std::optional<history::Note> note_;  // of the start or the leader; nullopt outside the run
    std::string noted_in_;               // the journal's ID; if that changes, the note is lost
    // This agent's state in the history before its join, if other members were alive then.
    history::MemberState state_before_join_ = history::MemberState::None;
    bool has_rebooted_ = false;
    bool is_looking_ = false;        // according to the notes
    bool has_named_leader_ = false;  // an event of this run has named a leader
    // Only a new incarnation can be a refutation, so the count is read again only then.
    std::uint32_t incarnation_ = 0;
    std::uint64_t refutations_ = 0;
    history::InstanceTagTracker instance_tags_;
    history::LockEventLimiter lock_limiter_;
    history::JobEventLimiter job_limiter_;
};

}  // namespace muster
