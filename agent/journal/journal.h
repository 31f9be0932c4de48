// Journal records changes in journal.db. A worker thread writes them in batches and serves reads
// between batches.
//
// Each change is written together with a delivery for every matching hook. Outcomes of earlier
// deliveries go into the next batch (agent/history/outbox.h). Hooks run only for written changes.
//
// The event loop never waits for a write. If writes fail or stall, last_error() reports it and
// changes collect in a bounded queue. Changes that do not fit are replaced by a `gap` with their
// count, followed by the differences between the journal's member list and the current one.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "agent/history/change.h"
#include "agent/history/member_snapshot.h"
#include "agent/history/outbox.h"
#include "agent/history/query.h"
#include "agent/history/retention.h"
#include "agent/os/clock.h"
#include "swim/base/notice.h"
#include "swim/base/result.h"
#include "agent/os/worker_thread.h"

namespace muster::journal {
class JournalDb;
}

namespace muster {

class Journaling {
public:
    // Schedules a function on the event loop. Must be callable from any thread while the Journal
    // exists.
    using Post = std::function<void(std::function<void()>)>;
    using Say = std::function<void(Notice::Level level, const std::string& text)>;
    // Returns the members as this agent currently reports them.
    using Look = std::function<history::View()>;
    // Receives the result of a read.
    template <class Answer>
    using Answered = std::function<void(const Result<Answer>&)>;

    // `on_done` is called on the event loop after each write, since next_deadline() may have
    // changed.
    Journaling(net::Clock& clock, Post post, Say say, Look look, std::function<void()> ended);
    ~Journaling();

    // Opens the journal in `directory`, which the caller has locked. If `directory` is empty, the
    // journal is in memory and limited to 1 MiB. An error is fatal to startup. Call once.
    std::optional<Error> open(const std::string& directory,
                              const history::Retention& configured = {});

    // Gives the journal a new id, so that its idempotency keys differ from the original's. Use it
    // when the agent was renamed or its directory is a copy of another agent's. Blocks on the disk,
    // so call it only at startup, before the hooks are configured.
    void part_from_another();

    // Returns the user events among the latest changes. Blocks on the disk, so call it only at
    // startup.
    std::vector<cluster::HeardEvent> newest_events() const;
    // Returns the earliest Lamport time of any unwritten user event, or lamport_end if there is
    // none.
    cluster::LamportTime unwritten_event() const;

    // Timestamps `change` and queues it. Does not block.
    void record(history::Change change);
    // Starts writing the queued work unless a write is in progress. The first write after a quiet
    // period starts at once. During a burst, writes start at most once per `batch_interval`.
    void flush(TimePoint now);
    // Schedules a comparison of the journal's member list with the current one. After a restart,
    // this records the members that have not returned by `when` as gone.
    void look_again_at(TimePoint moment) { look_at_ = moment; }
    TimePoint next_deadline() const;
    void turn(TimePoint now);
    // Returns true if everything recorded is written, or is waiting for a retry.
    bool is_idle() const { return !writing_ && (!has_work() || retry_at_ != never); }
    // Writes the remaining work at shutdown, and waits for it with a timeout.
    void finish();

    // Reads history on the worker thread. `done` is called at once with an error if too many reads
    // are pending, a write has stalled or the journal is closed.
    void ask(const journal::Question& question, Answered<journal::Page> done);
    void ask(const journal::Moment& moment, Answered<journal::PastView> done);

    // ---- the outbox ----

    // Replaces the set of hooks, starting with the next batch. That batch also deletes the outbox
    // rows of all other hooks, and is written even if it has no changes.
    void set_routes(std::shared_ptr<const journal::Routes> routes);
    // Sets the callback that receives what each successful write added to the outbox. It runs on
    // the event loop. If journal_id() has changed, the old journal was damaged and its deliveries
    // are lost.
    void on_put(std::function<void(const journal::Put&)> put) { put_ = std::move(put); }
    // These queue work for the next batch; see flush(). The queues need no limit: no new deliveries
    // arrive while writes fail, and a hook gets at most one resync per batch. Outcomes requested by
    // the operator have no such bound, so the caller must reject them while last_error() is set.
    void conclude(journal::Outcome outcome);
    void resync(const std::string& hook);

    // These read on the worker thread, like read(). Hooks and watches each have their own limit on
    // pending reads, so history requests cannot starve them. The result of waiting() may include
    // deliveries already passed to on_put(). Deduplicate them by hook and sequence number.
    void waiting(Answered<std::vector<journal::Delivery>> done);
    void overflows(Answered<std::vector<journal::Overflow>> done);
    void changes(std::vector<std::uint64_t> seqs, Answered<std::vector<history::Change>> done);
    void dead(const std::string& hook, Answered<std::vector<journal::DeadLetter>> done);
    // Returns the hook's number of dead letters as of the last write.
    std::size_t dead_letters(const std::string& hook) const;
    // Returns the id used in idempotency keys, or an empty string if the journal is not open.
    const std::string& journal_id() const { return id_; }
    // Returns the latest written sequence number, or 0 before the first write since open().
    std::uint64_t newest() const { return newest_; }

    const std::string& path() const { return path_; }  // empty if in memory
    // Returns why writes are failing, or an empty string if they succeed.
    const std::string& trouble() const { return trouble_; }
    std::uint64_t recorded() const { return recorded_; }
    std::uint64_t lost() const { return lost_in_all_; }
    std::uint64_t failures() const { return failures_; }
    // Returns the file's size as of the last write.
    std::uint64_t bytes() const { return bytes_; }

    static constexpr std::size_t most_waiting = 16384;
    // A write that takes longer than this is reported as stalled.
    static constexpr Duration write_patience = std::chrono::seconds(10);
    static constexpr Duration gathering = std::chrono::milliseconds(50);

private:
    struct Write;
    enum class Asker : std::uint8_t { Anybody, Watches, Hooks };
    struct Asking {
        Asker asker = Asker::Anybody;
        std::function<void()> done;
        std::function<void(const Error&)> refuse;
    };

    void ended(std::uint64_t ticket);
    void written();
    void notice_hang();
    bool has_work() const;
    std::shared_ptr<Write> next_write(TimePoint now);
    [[nodiscard]] bool submit(std::uint64_t ticket, const std::shared_ptr<Write>& write);
    template <class Answer>
    void answer(Asker asker, Answered<Answer> done,
                std::function<Result<Answer>(journal::JournalDb&)> look_up);

    net::Clock& clock_;
    const Post post_;
    const Say say_;
    const Look look_;
    const std::function<void()> ended_;
    std::string path_;
    std::string trouble_;
    std::string id_;
    std::uint64_t newest_ = 0;
    std::uint64_t bytes_ = 0;
    std::map<std::string, std::size_t> dead_letters_;  // by hook
    std::function<void(const journal::Put&)> put_;
    std::shared_ptr<const journal::Routes> routes_;
    // For hooks added by a reload: when each was added, on the node's clock.
    std::map<std::string, std::int64_t> since_;
    bool has_new_routes_ = false;
    std::set<std::string> gone_;  // since the last batch
    std::vector<journal::Outcome> outcomes_;
    std::vector<std::string> resync_;
    std::vector<history::Change> waiting_;
    std::shared_ptr<Write> write_;  // in progress, or waiting for a retry
    bool writing_ = false;
    struct Compare {
        std::string_view cause;  // cause to record for the differences
        bool is_for_hooks = true;
    };
    std::optional<Compare> compare_;  // set if the next batch compares the member lists
    TimePoint look_at_ = never;
    TimePoint retry_at_ = never;
    TimePoint next_write_{};        // earliest start of the next batch
    TimePoint overdue_at_ = never;  // when the current write counts as stalled
    bool hangs_ = false;
    Duration backoff_{};
    std::uint64_t lost_ = 0;  // since the last gap was recorded
    std::uint64_t lost_in_all_ = 0;
    std::uint64_t recorded_ = 0;
    std::uint64_t failures_ = 0;
    std::uint64_t last_ticket_ = 0;
    std::uint64_t write_ticket_ = 0;
    std::map<std::uint64_t, Asking> asking_;  // by ticket
    std::shared_ptr<journal::JournalDb> db_;  // shared, so a stalled job keeps it alive
    // Declared last so that it is destroyed first. Its thread calls into this object.
    std::unique_ptr<store::Worker> worker_;
};

}  // namespace muster
