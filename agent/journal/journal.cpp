#include "agent/journal/journal.h"

#include <algorithm>
#include <utility>

#include "agent/journal/journal_db.h"
#include "agent/os/worker_thread.h"

namespace muster {

namespace {

constexpr std::size_t most_questions = 32;  // per Reader
constexpr Duration write_patience_at_end = std::chrono::seconds(1);
constexpr Duration first_retry = std::chrono::seconds(1);
constexpr Duration last_retry = std::chrono::seconds(60);

Error too_many_questions() {
    return Error{"too many questions about the history are being answered: ask again in a moment"};
}

}  // namespace

// A batch and its result. The worker owns the result fields until it reports the ticket or is idle.
struct Journaling::Write {
    journal::Batch batch;
    std::optional<Result<journal::Put>> outcome;  // of the last attempt
    std::string id;                               // id of the journal written to
    std::uint64_t bytes = 0;                      // file size after the write
    std::map<std::string, std::size_t> dead_letters;
};

Journaling::Journaling(net::Clock& clock, Post post, Say say, Look look,
                       std::function<void()> ended)
    : clock_(clock),
      post_(std::move(post)),
      say_(std::move(say)),
      look_(std::move(look)),
      ended_(std::move(ended)) {}

Journaling::~Journaling() = default;

std::optional<Error> Journaling::open(const std::string& directory,
                                      const history::Retention& configured) {
    history::Retention retention = configured;
    if (directory.empty()) {
        constexpr std::uint64_t in_memory = 1ULL << 20U;
        retention.max_size = std::min(retention.max_size, in_memory);
    } else {
        path_ = directory + "/journal.db";
    }
    Result<journal::JournalDb::Opened> opened = journal::JournalDb::open(path_, retention);
    if (!opened)
        return opened.error();
    for (const std::string& note : opened->notes)
        say_(Notice::Level::Error, note);
    db_ = std::move(opened->db);
    id_ = db_->id();
    bytes_ = db_->bytes();
    dead_letters_ = db_->dead_letters();
    worker_ = std::make_unique<store::Worker>(
        3 * most_questions + 1, [this](std::uint64_t ticket, const std::optional<Error>&) {
            post_([this, ticket] { ended(ticket); });
        });
    if (opened->failure) {
        trouble_ = opened->failure->text;
        say_(Notice::Level::Error,
             trouble_ + "; membership goes on, and the history is written once that is possible");
    }
    return std::nullopt;
}

void Journaling::part_from_another() {
    if (const std::optional<Error> error = db_->rename())
        say_(Notice::Level::Error,
             "the journal keeps the id that it had under this agent's former name, so hooks of two "
             "hosts may be given one MUSTER_KEY: " +
                 error->text + " (delete " + path_ + " while musterd is stopped)");
    id_ = db_->id();
}

std::vector<cluster::HeardEvent> Journaling::newest_events() const {
    journal::Question last;
    last.newest = true;
    Result<journal::Page> page = db_->read(last);
    std::vector<cluster::HeardEvent> events;
    for (history::Change& change : page ? page->changes : std::vector<history::Change>()) {
        if (change.kind == history::Kind::UserEvent)
            events.push_back({change.number, std::move(change.subject), std::move(change.payload)});
    }
    return events;
}

cluster::LamportTime Journaling::unwritten_event() const {
    cluster::LamportTime earliest = cluster::lamport_end;
    const auto look = [&](const std::vector<history::Change>& changes) {
        for (const history::Change& change : changes) {
            if (change.kind == history::Kind::UserEvent)
                earliest = std::min(earliest, change.number);
        }
    };
    look(waiting_);
    if (write_)
        look(write_->batch.changes);
    return earliest;
}

void Journaling::record(history::Change change) {
    if (!worker_)
        return;
    // Once one change is lost, drop the rest too. The reconciliation after the gap covers them.
    if (lost_ > 0 || waiting_.size() >= most_waiting) {
        if (lost_++ == 0)
            say_(Notice::Level::Error,
                 "the history is written too slowly (is the disk slow, or full?): changes are left "
                 "out of it, and counted");
        ++lost_in_all_;
        return;
    }
    const TimePoint now = clock_.now();
    change.clock_ns = now.time_since_epoch().count();
    change.wall_ns = clock_.wall(now);
    waiting_.push_back(std::move(change));
    ++recorded_;
}

bool Journaling::has_work() const {
    return !waiting_.empty() || lost_ > 0 || compare_ || has_new_routes_ || !outcomes_.empty() ||
           !resync_.empty();
}

std::shared_ptr<Journaling::Write> Journaling::next_write(TimePoint now) {
    auto write = std::make_shared<Write>();
    journal::Batch& batch = write->batch;
    batch.wall_ns = clock_.wall(now);
    batch.clock_ns = now.time_since_epoch().count();
    batch.changes = std::exchange(waiting_, {});
    batch.routes = routes_;
    batch.forgets_others = std::exchange(has_new_routes_, false);
    batch.gone = std::exchange(gone_, {});
    batch.outcomes = std::exchange(outcomes_, {});
    batch.resync = std::exchange(resync_, {});
    if (lost_ > 0) {
        history::Change gap;
        gap.kind = history::Kind::Gap;
        gap.number = std::exchange(lost_, 0);
        gap.wall_ns = batch.wall_ns;
        gap.clock_ns = batch.clock_ns;
        batch.changes.push_back(std::move(gap));
        compare_ = {history::cause_resync};
    }
    if (const auto compare = std::exchange(compare_, std::nullopt)) {
        batch.whole = journal::Batch::Whole{look_(), Bytes(compare->cause), batch.wall_ns,
                                            batch.clock_ns, compare->is_for_hooks};
    }
    return write;
}

bool Journaling::submit(std::uint64_t ticket, const std::shared_ptr<Write>& write) {
    return worker_->submit(ticket, [db = db_, write]() -> std::optional<Error> {
        write->outcome.emplace(db->append(write->batch));
        write->id = db->id();
        write->bytes = db->bytes();
        write->dead_letters = db->dead_letters();
        return std::nullopt;  // any error is in write->outcome
    });
}

void Journaling::flush(TimePoint now) {
    if (!worker_ || writing_ || retry_at_ != never)
        return;
    if (!write_) {
        if (!has_work() || now < next_write_)
            return;
        write_ = next_write(now);
        next_write_ = now + gathering;
    }
    write_ticket_ = ++last_ticket_;
    // The worker's queue may still be full of reads that were cancelled during a stall.
    if (!submit(write_ticket_, write_)) {
        retry_at_ = now + first_retry;
        return;
    }
    writing_ = true;
    overdue_at_ = now + write_patience;
}

TimePoint Journaling::next_deadline() const {
    const bool gathers = worker_ && !writing_ && retry_at_ == never && !write_ && has_work();
    return std::min({look_at_, retry_at_, overdue_at_, gathers ? next_write_ : never});
}

void Journaling::turn(TimePoint now) {
    if (now >= look_at_) {
        look_at_ = never;
        compare_ = {history::cause_restart};
    }
    if (now >= retry_at_)
        retry_at_ = never;
    if (now >= overdue_at_)
        notice_hang();
    flush(now);
}

// Reports the stall and fails the pending reads, except those of hooks. The worker is blocked on
// the disk, so they would otherwise hang too.
void Journaling::notice_hang() {
    overdue_at_ = never;
    hangs_ = true;
    trouble_ = "a write to " + path_ + " has not ended for " +
               std::to_string(write_patience / std::chrono::seconds(1)) +
               " s (does the disk answer?)";
    say_(Notice::Level::Error, trouble_ + "; membership goes on, and the history waits in memory");
    std::vector<std::function<void(const Error&)>> refused;
    for (auto each = asking_.begin(); each != asking_.end();) {
        if (each->second.asker != Asker::Hooks) {
            refused.push_back(std::move(each->second.refuse));
            each = asking_.erase(each);
        } else {
            ++each;
        }
    }
    for (const auto& refuse : refused)
        refuse(Error{trouble_});
}

void Journaling::ended(std::uint64_t ticket) {
    if (ticket == write_ticket_)
        return written();
    const auto asked = asking_.find(ticket);
    if (asked == asking_.end())
        return;
    const std::function<void()> done = std::move(asked->second.done);
    asking_.erase(asked);
    done();
}

void Journaling::written() {
    writing_ = false;
    overdue_at_ = never;
    hangs_ = false;
    const TimePoint now = clock_.now();
    const Result<journal::Put>& outcome = *write_->outcome;
    if (!outcome) {
        ++failures_;
        backoff_ = std::clamp(2 * backoff_, first_retry, last_retry);
        retry_at_ = now + backoff_;
        if (trouble_ != outcome.error().text) {
            trouble_ = outcome.error().text;
            say_(Notice::Level::Error,
                 trouble_ + "; membership goes on, and the write is tried again");
        }
    } else {
        const std::shared_ptr<Write> write = std::exchange(write_, nullptr);
        // A replacement journal has no members yet. Record them, but do not notify hooks again.
        if (!id_.empty() && id_ != write->id)
            compare_ = {history::cause_resync, /*is_for_hooks=*/false};
        id_ = write->id;
        bytes_ = write->bytes;
        dead_letters_ = std::move(write->dead_letters);
        newest_ = (*write->outcome)->newest;
        backoff_ = {};
        if (!trouble_.empty()) {
            trouble_.clear();
            say_(Notice::Level::Info, path_ + " can be written again");
        }
        if (put_)
            put_(**write->outcome);
        flush(now);
    }
    ended_();
}

void Journaling::finish() {
    if (!worker_)
        return;
    bool done = worker_->flush(write_patience_at_end);
    // The event loop has stopped running posted completions, so check the results here.
    write_ticket_ = 0;
    const bool was_writing = std::exchange(writing_, false);
    std::vector<std::shared_ptr<Write>> rest;
    if (write_ && done && !(was_writing && *write_->outcome))
        rest.push_back(write_);
    compare_.reset();  // nothing would act on the differences
    if (has_work()) {
        rest.push_back(next_write(clock_.now()));
        rest.back()->batch.whole.reset();
    }
    std::optional<Error> failure;
    for (const std::shared_ptr<Write>& write : rest) {
        done = done && !failure && submit(++last_ticket_, write) &&
               worker_->flush(write_patience_at_end);
        if (done && !*write->outcome)
            failure = write->outcome->error();
    }
    if (failure)
        say_(Notice::Level::Error, "the last changes are lost: " + failure->text);
    else if (!done)
        say_(Notice::Level::Error,
             "the last changes were not written to " + path_ + ": the disk does not answer");
    worker_.reset();
}

// ---- the outbox ----

void Journaling::set_routes(std::shared_ptr<const journal::Routes> routes) {
    // A hook that is removed and added again before the next batch still loses its outbox rows.
    for (const journal::Route& before : routes_ ? *routes_ : journal::Routes()) {
        if (!routes || !journal::has(*routes, before.hook))
            gone_.insert(before.hook);
    }
    // Older changes may still be queued, for example on a full disk. A new hook must not get them.
    std::erase_if(since_,
                  [&](const auto& each) { return !routes || !journal::has(*routes, each.first); });
    if (routes_ && routes) {
        auto dated = std::make_shared<journal::Routes>(*routes);
        for (journal::Route& route : *dated) {
            if (!journal::has(*routes_, route.hook))
                since_[route.hook] = clock_.now().time_since_epoch().count();
            if (const auto since = since_.find(route.hook); since != since_.end())
                route.wants = [wants = std::move(route.wants),
                               from = since->second](const history::Change& change) {
                    return change.clock_ns >= from && wants(change);
                };
        }
        routes = std::move(dated);
    }
    routes_ = std::move(routes);
    has_new_routes_ = routes_ != nullptr;
}

void Journaling::conclude(journal::Outcome outcome) {
    if (worker_)
        outcomes_.push_back(std::move(outcome));
}

void Journaling::resync(const std::string& hook) {
    if (worker_ && std::find(resync_.begin(), resync_.end(), hook) == resync_.end())
        resync_.push_back(hook);
}

std::size_t Journaling::dead_letters(const std::string& hook) const {
    const auto found = dead_letters_.find(hook);
    return found == dead_letters_.end() ? 0 : found->second;
}

// ---- reads ----

template <class Answer>
void Journaling::answer(Asker asker, Answered<Answer> done,
                        std::function<Result<Answer>(journal::JournalDb&)> look_up) {
    const auto as_many = std::count_if(asking_.begin(), asking_.end(), [asker](const auto& each) {
        return each.second.asker == asker;
    });
    if (!worker_)
        return done(Error{"this agent ends: its history is closed"});
    if (static_cast<std::size_t>(as_many) >= most_questions)
        return done(too_many_questions());
    if (hangs_ && asker != Asker::Hooks)
        return done(Error{trouble_});
    if (asker == Asker::Anybody) {  // flush first, so the read sees all recorded changes
        next_write_ = {};
        flush(clock_.now());
    }
    const auto found = std::make_shared<std::optional<Result<Answer>>>();
    asking_.emplace(++last_ticket_, Asking{asker, [found, done] { done(**found); },
                                           [done](const Error& error) { done(error); }});
    const bool has_place =
        worker_->submit(last_ticket_, [db = db_, found, look_up = std::move(look_up)] {
            found->emplace(look_up(*db));
            return std::optional<Error>();
        });
    if (has_place)
        return;
    asking_.erase(last_ticket_);
    done(too_many_questions());
}

void Journaling::ask(const journal::Question& question, Answered<journal::Page> done) {
    answer<journal::Page>(question.follows ? Asker::Watches : Asker::Anybody, std::move(done),
                          [question](journal::JournalDb& db) { return db.read(question); });
}

void Journaling::ask(const journal::Moment& moment, Answered<journal::PastView> done) {
    answer<journal::PastView>(Asker::Anybody, std::move(done),
                              [moment](journal::JournalDb& db) { return db.view_at(moment); });
}

void Journaling::waiting(Answered<std::vector<journal::Delivery>> done) {
    answer<std::vector<journal::Delivery>>(Asker::Hooks, std::move(done),
                                           [](journal::JournalDb& db) { return db.waiting(); });
}

void Journaling::overflows(Answered<std::vector<journal::Overflow>> done) {
    answer<std::vector<journal::Overflow>>(Asker::Hooks, std::move(done),
                                           [](journal::JournalDb& db) { return db.overflows(); });
}

void Journaling::changes(std::vector<std::uint64_t> seqs,
                         Answered<std::vector<history::Change>> done) {
    answer<std::vector<history::Change>>(
        Asker::Hooks, std::move(done),
        [seqs = std::move(seqs)](journal::JournalDb& db) { return db.changes(seqs); });
}

void Journaling::dead(const std::string& hook, Answered<std::vector<journal::DeadLetter>> done) {
    answer<std::vector<journal::DeadLetter>>(
        Asker::Anybody, std::move(done), [hook](journal::JournalDb& db) { return db.dead(hook); });
}

}  // namespace muster
