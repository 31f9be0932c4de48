// Coordinator decides which host makes each call of one hook with `only = "leader"`. The rules and
// their reasons are in docs/internals/hooks.md, "Hooks on the leader". It is part of the Scheduler.
// Pure.
//
// The leader and its standbys all queue an event. Before a host makes the call, it asks the others
// for their call logs and claims. It skips the event if the log has its value, and waits while
// another host's claim comes first.
//
// Call update() before each other input. A tick is review(), may_run() for each call that could
// start, and then ask(). After every input, perform take_output().
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/features/hooks/conditions.h"
#include "agent/features/hooks/leader/assumptions.h"
#include "agent/features/hooks/leader/backlog.h"
#include "agent/features/hooks/leader/call_log.h"
#include "agent/features/hooks/leader/claims.h"
#include "agent/features/hooks/leader/exchange.h"

namespace muster::hooks {

class Coordinator {
public:
    // The leader usually learns of an event at most this long after a standby.
    static constexpr Duration standby_delay = Assumptions::gossip_time;
    // Gossip gets this long to correct the view of an agent that was out of touch.
    static constexpr Duration settle_time = std::chrono::seconds(10);
    // A leader that stays in office for this long without answering has its TCP port blocked.
    static constexpr Duration max_leader_silence = std::chrono::seconds(30);
    // The pause after a failed call of a host that seems to be cut off.
    static constexpr Duration isolation_pause = std::chrono::seconds(30);
    // When a link returns, gossip may bring an event this long before its sender is listed again.
    static constexpr Duration rejoin_time = std::chrono::seconds(1);
    // Limits the work of one tick. Later topics wait for their turn.
    static constexpr std::size_t max_examined = 1024;

    // Whether the hook works on this host.
    enum class Health : std::uint8_t { Working, Failing, Stopped };

    struct Output {
        std::vector<std::uint64_t> skipped;  // deliveries that need no call here
        CallLog::Writes writes;
        std::vector<Question> questions;
    };

    Coordinator(const Spec& spec, const Filter& filter, const Bytes& self);
    void configure(const Spec& spec, const Filter& filter);

    void update(Timestamp now, const Conditions& conditions, Health health);
    Output take_output();

    // ---- events ----

    // Loads the stored log. `queued` has the changes that were waiting when the agent exited, and
    // `has_tried` is true if the hook has been started for any of them.
    void restore(const history::CallEntries& entries,
                 const std::vector<const history::Change*>& queued,
                 const std::vector<history::Change>& current, bool has_tried);
    // Takes the running and the latest calls of this hook under its former name. A host that had
    // the new name first may be about to ask for them.
    void inherit(const Coordinator& former);
    // Takes every change that the journal writes, in order.
    void add(const history::Change& change, bool has_delivery);
    // Takes the change of a replay, which runs on this host whatever the log says.
    void add_replay(const history::Change& change);
    // Notes that a delivery was dropped or merged away. No other host will make its call.
    void on_dropped(std::uint64_t seq);

    // ---- calls ----

    // Skips what needs no call.
    void review();
    // Returns false if none of the deliveries is shared with other hosts.
    bool handles(const std::vector<std::uint64_t>& seqs) const;
    bool may_run(const std::vector<std::uint64_t>& seqs);
    // Sends the question that review() and may_run() have waited for.
    void ask();
    void on_started(std::uint64_t run, const std::vector<std::uint64_t>& seqs);
    // `is_final` is true after a success and for a dead letter.
    void on_finished(std::uint64_t run, bool is_final);
    // Call before on_finished() or on_dropped().
    void on_dead_letters(const std::vector<std::uint64_t>& seqs);
    // Call after a success. Ignores the deliveries that are not replays.
    void on_replayed(const std::vector<std::uint64_t>& seqs);

    // ---- remote calls ----

    Bytes answer(const Bytes& from, const LogMessage& question);
    void on_reply(const Question& question, const std::optional<Bytes>& body);

    bool has_work() const { return !backlog_.items().empty(); }
    bool has_open_questions() const { return exchange_.has_open_questions(); }
    TimePoint next_deadline() const { return has_work() ? next_review_ : never; }
    // These are sentences for the operator, and may be empty.
    const std::string& waiting_reason() const { return waiting_reason_; }
    const std::string& last_skipped() const { return last_skipped_; }

private:
    using Item = Backlog::Item;
    struct Decision {
        enum Action : std::uint8_t {
            Run,
            Wait,
            AskLeader,
            AskLine,
            Skip,
            Supersede,      // skip it, because a later item replaces it
            LeaveToLine,    // skip it, because this agent is not a standby
            LeaveToLeader,  // skip it, because a leader without a call log has finished it
        };
        Action action;
        std::string why = {};
    };

    Decision decide(const Item& item) const;
    std::optional<Decision> defer_to_leader(const Item& item) const;
    bool is_due(const Item& item) const;
    bool is_old(const Item& item) const;
    bool is_own_move(const Item& item) const;
    bool may_precede_rejoin(const Item& item) const;
    bool is_held(const Item& item) const;
    bool is_polled(const Item& item) const;
    bool is_logged(const Item& item) const;
    std::optional<Claim> claim_on(std::uint64_t topic) const;
    Bytes rival_for(const Item& item) const;
    std::string logged_text(std::uint64_t subject) const;

    void enqueue(const history::Change& change, const Observation& seen, bool needs_call);
    void load(const history::Change& recorded);
    void regroup();
    void settle(const Item& item, const Decision& decision);
    void supersede(const Item& item);
    void skip(const Item& item, const std::string& why);
    void log_call(const Observation& seen, bool is_dead_letter);
    bool is_current(const Observation& seen) const;
    void receive(const Bytes& from, const LogMessage& message);
    bool take_entry(const Report& report);
    void on_new_entry(std::uint64_t subject, const CallLog::Entry& entry);
    Exchange::Describe describer() const;

    const Bytes self_;
    Filter filter_;
    bool batches_ = false;

    Timestamp now_;
    Conditions conditions_;
    Health health_ = Health::Stopped;

    CallLog log_;
    history::CallEntries inherited_;  // until the next update()
    Assumptions assumptions_{log_, self_};
    Backlog backlog_;
    ClaimTable claims_;
    Exchange exchange_;
    std::map<std::uint64_t, std::uint64_t> view_;      // this agent's latest value of each subject
    std::map<std::uint64_t, std::vector<Item>> runs_;  // the items of each running call
    std::map<std::uint64_t, Observation> replays_;     // by the numbers of their changes

    // The next four fields limit the trust in items that were queued while the agent was out of
    // touch. An old item is skipped once a later one supersedes it. A held item waits until
    // held_until_ if it is doubtful. There are three states:
    //
    // - Settled: held_until_ has passed, so held_through_ has no effect.
    // - Regrouping: regroup() has made all queued items both old and held, for settle_time. Later
    //   items are not held, unless they are inferred.
    // - Isolated: a call has failed without a majority, which sets seems_cut_off_. held_through_ is
    //   at its maximum, so future items are held too, for isolation_pause.
    //
    // seems_cut_off_ outlasts that pause. The return of the majority clears it, as does a final
    // outcome of a call, and both regroup. In every state, old_through_ also follows the end of the
    // backlog while this agent is not a leader with a majority.
    std::uint64_t old_through_ = 0;   // the last item from before this agent led undisturbed
    std::uint64_t held_through_ = 0;  // the last item from before it regrouped
    TimePoint held_until_ = TimePoint::min();
    bool seems_cut_off_ = false;

    TimePoint leader_heard_at_{};
    std::vector<Bytes> full_line_;  // the peers of the longest line, without those that have left

    // The next three fields last for one tick: review() resets them, review() and may_run() set
    // them, and ask() reads them. No poll starts unless one of the two flags is set. wants_line_
    // overrides wants_leader_, because only a poll of the whole line allows a call.
    //
    // has_progressed_ lasts until the next poll starts. It requests no poll, but lets a wanted one
    // replace a full poll that is still valid.
    std::vector<std::uint64_t> wanted_;  // the items that the next poll must include
    bool wants_leader_ = false;
    bool wants_line_ = false;
    bool has_progressed_ = false;  // an item has ended since the last poll began
    TimePoint next_review_ = never;

    std::vector<std::uint64_t> skipped_;
    std::string waiting_reason_;
    std::string last_skipped_;
};

}  // namespace muster::hooks
