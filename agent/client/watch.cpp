// Implements client::Watch with a WatchCursor and a Session.
#include <utility>

#include "agent/client/session.h"
#include "agent/frontends/api/client/watch_cursor.h"

namespace muster::client {

namespace {

using api::WatchCursor;

Change change_of(const history::ChangeRecord& read) {
    Change change;
    change.seq = read.seq;
    change.time = to_time_point(read.wall_ns);
    change.event = read.event;
    change.subject = read.subject;
    change.from = read.from;
    change.to = read.to;
    change.tags.insert_range(read.tags);
    change.cause = read.cause;
    change.by = read.by;
    change.number = read.number;
    change.payload = read.payload;
    return change;
}

}  // namespace

struct Watch::Parts {
    Parts(std::string events, WatchCursor begin, const Options& options)
        : on(std::move(events)), position(std::move(begin)), connection(options) {}

    // Advances the watch by one step and returns the change or gap received, if any. Sets `give_up`
    // if the deadline has passed or the watch was stopped.
    std::optional<News> step(api::Deadline deadline, bool& give_up);
    std::optional<News> begin(api::Client& agent, api::Deadline deadline, bool& give_up);
    void record_failure(const muster::Error& error);

    std::string on;
    WatchCursor position;
    Session connection;
    // The state of the current connection. A request may outlive the next() call that sent it.
    enum class State : std::uint8_t { Idle, Requested, Streaming } state = State::Idle;
    api::Deadline response_deadline;  // for the pending request
    bool ever_started = false;        // the agent has accepted this watch at least once
    std::optional<News> initial_gap;  // a gap found by the constructor, for the first next()
    std::string after;                // the cursor passed to the constructor
};

void Watch::Parts::record_failure(const muster::Error& error) {
    state = State::Idle;
    connection.record_failure(error);
}

std::optional<News> Watch::Parts::begin(api::Client& agent, api::Deadline deadline, bool& give_up) {
    if (state == State::Idle) {
        if (auto result =
                agent.start_watch({.from = position.next, .on = on, .limit = api::watch_page_size});
            !result) {
            record_failure(result.error());
            return std::nullopt;
        }
        state = State::Requested;
        response_deadline = connection.response_deadline();
    }
    if (!connection.wait(earlier(deadline, response_deadline))) {
        give_up =
            connection.stopped() || !response_deadline || api::Clock::now() < *response_deadline;
        if (!give_up)
            record_failure(timeout_error());
        return std::nullopt;
    }
    const Result<api::WatchReply> reply = agent.finish_watch();
    if (!reply) {
        const bool refused = agent.watch_rejected();
        record_failure(reply.error());
        if (refused && !ever_started)
            throw client::Error(reply.error().text);
        return std::nullopt;
    }
    ever_started = true;
    connection.record_success();
    const std::optional<std::uint64_t> gap = position.on_started(*reply);
    state = gap ? State::Idle : State::Streaming;
    if (!gap)
        return std::nullopt;
    connection.disconnect();  // this watch started at a sequence number from the old journal
    return Gap{*gap, std::nullopt};
}

std::optional<News> Watch::Parts::step(api::Deadline deadline, bool& give_up) {
    api::Client* const agent = connection.open(deadline);
    give_up = agent == nullptr;
    if (give_up)
        return std::nullopt;
    if (state != State::Streaming)
        return begin(*agent, deadline, give_up);
    give_up = !connection.wait(deadline);
    if (give_up)
        return std::nullopt;
    const auto record = agent->next_record(api::Clock::now() + api::partial_record_timeout);
    if (record && !*record)
        return std::nullopt;
    const Result<api::WatchRecord> read =
        record ? api::decode<api::WatchRecord>(**record, "watch record") : record.error();
    if (!read) {
        record_failure(read.error());
        return std::nullopt;
    }
    if (read->is_done())
        state = State::Idle;
    if (!position.on_record(*read))
        return std::nullopt;
    return read->gap ? News(Gap{read->gap->from, read->gap->to}) : change_of(*read->change);
}

Watch::Watch(std::string on, const std::string& after, const Options& options) {
    Result<WatchCursor> position = WatchCursor::after(after);
    if (!position)
        throw Error(position.error().text);
    parts_ = std::make_unique<Parts>(std::move(on), *std::move(position), options);
    parts_->after = after;
    // Start the watch here, so that "now" means the time of construction and a rejected request
    // throws from the constructor.
    const api::Deadline deadline = deadline_in(options.patience);
    while (parts_->state != Parts::State::Streaming && !parts_->initial_gap) {
        api::Client* const agent = parts_->connection.open(deadline);
        bool give_up = agent == nullptr;
        if (!give_up)
            parts_->initial_gap = parts_->begin(*agent, deadline, give_up);
        if (give_up)
            throw parts_->connection.error();
    }
}

Watch::Watch(Watch&&) noexcept = default;
Watch& Watch::operator=(Watch&&) noexcept = default;
Watch::~Watch() = default;

std::optional<News> Watch::next(Duration patience) {
    if (parts_->initial_gap)
        return std::exchange(parts_->initial_gap, std::nullopt);
    const api::Deadline deadline = deadline_in(patience);
    for (bool give_up = false; !give_up;)
        if (std::optional<News> news = parts_->step(deadline, give_up))
            return news;
    return std::nullopt;
}

std::string Watch::cursor() const {
    // Do not advance past a gap that next() has not returned yet.
    return parts_->initial_gap ? parts_->after : parts_->position.cursor();
}

void Watch::stop() noexcept {
    parts_->connection.stop();
}

std::string Watch::trouble() const {
    return parts_->connection.last_error();
}

}  // namespace muster::client
