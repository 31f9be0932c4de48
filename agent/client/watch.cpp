// Implements client::Watch with a WatchCursor and a ReconnectingClient.
#include <utility>

#include "agent/client/reconnecting_client.h"
#include "agent/client/watch_cursor.h"

namespace muster::client {

namespace {

// A batch must fit in the socket buffer while the caller processes it, because the agent
// disconnects a client that leaves its output unread.
constexpr std::uint64_t records_at_once = 32;

}  // namespace

struct Watch::Parts {
    Parts(std::string events, Progress begin, const Options& options)
        : on(std::move(events)), progress(std::move(begin)), line(options) {}

    // Advances the watch by one step and returns the change or gap received, if any. Sets `give_up`
    // if the deadline has passed or the watch was stopped.
    std::optional<News> step(api::Deadline deadline, bool& over);
    std::optional<News> begin(api::Client& agent, api::Deadline deadline, bool& over);
    void broke(const muster::Error& error);

    std::string on;
    Progress progress;
    Line line;
    // The state of the current connection. A request may outlive the next() call that sent it.
    enum class State : std::uint8_t { Idle, Asked, Begun } state = State::Idle;
    api::Deadline answered_by;    // for the pending request
    bool was_begun = false;       // the agent has accepted this watch at least once
    std::optional<News> waiting;  // a gap found by the constructor, for the first next()
    std::string after;            // the cursor passed to the constructor
};

void Watch::Parts::broke(const muster::Error& error) {
    state = State::Idle;
    line.broke(error);
}

std::optional<News> Watch::Parts::begin(api::Client& agent, api::Deadline deadline, bool& over) {
    if (state == State::Idle) {
        if (const auto error =
                agent.ask_watch({.from = progress.from(), .on = on, .limit = records_at_once})) {
            broke(*error);
            return std::nullopt;
        }
        state = State::Asked;
        answered_by = line.answers_by();
    }
    if (!line.wait(earlier(deadline, answered_by))) {
        over = line.stopped() || !answered_by || api::Clock::now() < *answered_by;
        if (!over)
            broke(silence());
        return std::nullopt;
    }
    const Result<api::ReadWatch> reply = agent.watch_asked();
    if (!reply) {
        const bool refused = agent.refused_watch();
        broke(reply.error());
        if (refused && !was_begun)
            throw client::Error(reply.error().text);
        return std::nullopt;
    }
    was_begun = true;
    line.works();
    const std::optional<Gap> gap = progress.began(*reply);
    state = gap ? State::Idle : State::Begun;
    if (!gap)
        return std::nullopt;
    line.drop();  // this watch started at a sequence number from the old journal
    return News(*gap);
}

std::optional<News> Watch::Parts::step(api::Deadline deadline, bool& over) {
    api::Client* const agent = line.open(deadline);
    over = agent == nullptr;
    if (over)
        return std::nullopt;
    if (state != State::Begun)
        return begin(*agent, deadline, over);
    over = !line.wait(deadline);
    if (over)
        return std::nullopt;
    const auto record = agent->next_record(api::Clock::now() + rest_patience);
    if (record && !*record)
        return std::nullopt;
    const Result<api::ReadWatched> read =
        record ? api::read_watched(**record) : Result<api::ReadWatched>(record.error());
    if (!read) {
        broke(read.error());
        return std::nullopt;
    }
    if (read->done)
        state = State::Idle;
    return progress.take(*read);
}

Watch::Watch(std::string on, const std::string& after, const Options& options) {
    Result<Progress> progress = Progress::after(after);
    if (!progress)
        throw Error(progress.error().text);
    parts_ = std::make_unique<Parts>(std::move(on), *std::move(progress), options);
    parts_->after = after;
    // Start the watch here, so that "now" means the time of construction and a rejected request
    // throws from the constructor.
    const api::Deadline deadline = deadline_in(options.patience);
    while (parts_->state != Parts::State::Begun && !parts_->waiting) {
        api::Client* const agent = parts_->line.open(deadline);
        bool over = agent == nullptr;
        if (!over)
            parts_->waiting = parts_->begin(*agent, deadline, over);
        if (over)
            throw parts_->line.error();
    }
}

Watch::Watch(Watch&&) noexcept = default;
Watch& Watch::operator=(Watch&&) noexcept = default;
Watch::~Watch() = default;

std::optional<News> Watch::next(Duration patience) {
    if (parts_->waiting)
        return std::exchange(parts_->waiting, std::nullopt);
    const api::Deadline deadline = deadline_in(patience);
    for (bool over = false; !over;) {
        if (std::optional<News> news = parts_->step(deadline, over))
            return news;
    }
    return std::nullopt;
}

std::string Watch::cursor() const {
    // Do not advance past a gap that next() has not returned yet.
    return parts_->waiting ? parts_->after : parts_->progress.cursor();
}

void Watch::stop() noexcept {
    parts_->line.stop();
}

std::string Watch::trouble() const {
    return parts_->line.trouble();
}

}  // namespace muster::client
