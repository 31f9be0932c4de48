// A watch sends each change once and in order. It queues nothing: it keeps only its position, and
// reads the next page of the journal when the client has room for it. If retention overtakes a slow
// client, the client is told which changes it missed.
//
// While the journal cannot be written, a watch that has sent all stored changes sends an empty gap
// when a change for it is held back. Its client then reads the current state, as after any gap. The
// position stays, so the changes themselves follow once they are stored.
//
// A new watch on `unfenced-leader` first gets the current leader. Recording that event again would
// run every other hook and watch, so it is only sent, with the number of the preceding change.
#include "agent/frontends/api/protocol/watch.h"

#include <algorithm>
#include <utility>

#include "agent/frontends/api/handlers/all.h"
#include "agent/frontends/api/handlers/read_limiter.h"
#include "agent/frontends/api/protocol/errors.h"

namespace muster::api {

namespace {

// Returns the number of this run's `start` if a watch of these events must wait.
std::optional<std::uint64_t> watch_paused_at(const HistoryBackend& backend,
                                             const hooks::EventSet& events) {
    return events.follows_members() ? backend.paused_at() : std::nullopt;
}

// The watches of one connection.
class Watches final : public SessionState, public std::enable_shared_from_this<Watches> {
public:
    struct Watch {
        std::uint64_t seq = 0;  // of its request and of its records
        hooks::EventSet events;
        std::string journal;          // the journal's id
        std::uint64_t next = 1;       // the next change to examine
        std::uint64_t remaining = 0;  // changes until it ends; 0 for no limit
        std::uint64_t reported = 1;   // the position that the client knows
        std::uint64_t examined = 0;   // for HistoryBackend::holds_back()
        bool reading = false;
        std::optional<history::Change> current_leader = {};  // until it has been sent
    };

    Watches(ReadLimiter& reader, Caller& caller) : reader_(&reader), caller_(&caller) {}

    // Returns why there can be no new watch with this Seq, if so.
    std::optional<std::string_view> check(std::uint64_t seq) const {
        if (watches_.size() >= 8)
            return "this connection has 8 watches, which is the limit: end one with `stop`";
        const auto has_seq = [seq](const auto& watch) { return watch->seq == seq; };
        if (std::ranges::any_of(watches_, has_seq))
            return errors::duplicate_stream;
        return std::nullopt;
    }
    // REQUIRES: check() has passed, and the request has been answered.
    void add(Watch watch, std::uint64_t newest) {
        newest_ = newest;
        watch.reported = watch.next;
        read_page(watches_.emplace_back(std::make_shared<Watch>(std::move(watch))));
    }

    bool is_active() const override { return !watches_.empty(); }
    void resume() override {
        const std::vector<std::shared_ptr<Watch>> watches = watches_;  // one may end meanwhile
        for (const std::shared_ptr<Watch>& watch : watches)
            read_page(watch);
    }
    bool awaits(const history::Change& change) const override {
        return std::ranges::any_of(watches_,
                                   [&](const auto& watch) { return watch->events.awaits(change); });
    }
    void on_written(std::uint64_t newest) override {
        if (newest != 0)  // otherwise no write of this run has succeeded
            newest_ = newest;
        resume();
    }
    void stop(std::uint64_t seq) override {
        std::erase_if(watches_, [seq](const auto& watch) { return watch->seq == seq; });
    }

private:
    static constexpr std::uint64_t page_size = 64;
    // The position is reported after this many filtered changes, so that a client that reconnects
    // later asks for a change that is still retained.
    static constexpr std::uint64_t report_interval = 256;

    void read_page(const std::shared_ptr<Watch>& watch);
    void send_page(const std::shared_ptr<Watch>& watch, const Result<history::Page>& page);
    // Returns false if the watch has reached its limit and ended.
    bool send_change(Watch& watch, const history::Change& change);
    // Sends a record, after which the client knows that the watch continues at `next`.
    void send(Watch& watch, const WatchRecord& record, std::uint64_t next) {
        caller_->send_record(watch.seq, encode(record, caller_->encoding()), {});
        watch.next = watch.reported = next;
    }
    void end(const Watch& watch, const Error& error) {
        caller_->send_record(watch.seq, encode(NoBody{}, caller_->encoding()), error);
        stop(watch.seq);
    }

    ReadLimiter* reader_;
    Caller* caller_;
    std::vector<std::shared_ptr<Watch>> watches_;
    std::uint64_t newest_ = 0;
};

bool Watches::send_change(Watch& watch, const history::Change& change) {
    send(watch, {.change = record_of(change)}, change.seq + 1);
    if (watch.remaining == 0 || --watch.remaining != 0)
        return true;
    send(watch, {.next = watch.next, .done = true}, watch.next);
    stop(watch.seq);
    return false;
}

void Watches::read_page(const std::shared_ptr<Watch>& watch) {
    if (watch->reading || caller_->sink().congested() ||
        watch_paused_at(reader_->backend(), watch->events)) {
        return;
    }
    if (auto leader = std::exchange(watch->current_leader, std::nullopt)) {
        leader->seq = watch->next - 1;
        if (!send_change(*watch, *leader))
            return;
    }
    if (watch->next > newest_) {
        if (reader_->backend().holds_back(watch->events, watch->examined))
            send(*watch, {.gap = WatchRecord::Gap{watch->next, watch->next - 1}}, watch->next);
        return;
    }
    watch->examined = 0;  // the page is older than any state that the client read after a gap
    watch->reading = true;
    history::Query query;
    query.from = watch->next;
    query.limit = page_size;
    query.is_watch = true;
    reader_->read(query,
                  [weak = weak_from_this(), weak_watch = std::weak_ptr(watch)](const auto& page) {
                      const std::shared_ptr<Watches> self = weak.lock();
                      const std::shared_ptr<Watch> still_running = weak_watch.lock();
                      if (self && still_running)
                          self->send_page(still_running, page);
                  });
}

void Watches::send_page(const std::shared_ptr<Watch>& watch, const Result<history::Page>& page) {
    watch->reading = false;
    if (!page)
        return end(*watch, page.error());
    if (page->journal != watch->journal)
        return end(*watch, {"the journal was replaced by a new one; start a new watch"});
    newest_ = page->newest;
    if (watch->next < page->oldest)
        send(*watch, {.gap = WatchRecord::Gap{watch->next, page->oldest - 1}}, page->oldest);
    for (const history::Change& change : page->changes)
        if (watch->events.selects(change) && !send_change(*watch, change))
            return;
    watch->next = std::max(watch->next, page->next);
    if (watch->next - watch->reported >= report_interval)
        send(*watch, {.next = watch->next, .done = false}, watch->next);
    read_page(watch);
}

// A client can be ahead of the journal if it received changes that the host then lost.
std::uint64_t first_change(const std::optional<std::uint64_t>& from, const history::Page& page) {
    if (!from)
        return page.newest + 1;
    return *from == 0 ? page.oldest : std::min(*from, page.newest + 1);
}

void start_watch(ReadLimiter& reader, const WatchRequest& request, const Call<WatchReply>& call) {
    const Result<hooks::EventSet> events = watched_events(request.on);
    if (!events)
        return call.fail("watch: field On: " + events.error().text);
    Watches& watches = *call.caller().state<Watches>(reader, call.caller());
    const std::uint64_t seq = call.header().seq;
    if (const auto error = watches.check(seq))
        return call.fail(*error);
    history::Query query;
    query.from = request.from.value_or(0);
    query.limit = 1;
    reader.read(query, call.then([&reader, &watches, call, seq, request,
                                  events](const Result<history::Page>& page) {
        if (!page)
            return call.fail(page.error());
        // What a client reads during the pause may change without an event. A new watch therefore
        // gets `start` after the pause, as a watch from before the restart does.
        const std::optional<std::uint64_t> paused_at = watch_paused_at(reader.backend(), *events);
        const std::optional<std::uint64_t> position = request.from ? request.from : paused_at;
        const std::uint64_t from = first_change(position, *page);
        call.reply(
            {page->journal, from, page->oldest_under_id, page->newest, paused_at.has_value()});
        Watches::Watch watch{seq, *events, page->journal, from, request.limit};
        if (events->contains(history::Kind::UnfencedLeader, {})) {
            std::optional<history::Change> leader = reader.backend().request_unfenced_leader();
            if (!position)
                watch.current_leader = std::move(leader);
        }
        watches.add(std::move(watch), page->newest);
    }));
}

}  // namespace

void add_watch_handler(Router& router, Backend& backend) {
    router.add(commands::watch, start_watch, router.make<ReadLimiter>(backend.history));
}

}  // namespace muster::api
