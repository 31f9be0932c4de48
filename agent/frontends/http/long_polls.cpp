#include "agent/frontends/http/long_polls.h"

#include <event2/event.h>

#include <algorithm>
#include <chrono>

#include "agent/frontends/http/wakeup.h"

namespace muster::http {

namespace {

// The least time between two rounds of checks. It bounds the work for a burst of changes.
constexpr Duration round_gap = std::chrono::milliseconds(10);

}  // namespace

LongPolls::LongPolls(event_base* base, Routes& routes, std::shared_ptr<Wakeup> wakeup)
    : routes_(routes),
      wakeup_(std::move(wakeup)),
      announcement_(event_new(
          base, wakeup_->descriptor(), EV_READ,
          [](evutil_socket_t, std::int16_t, void* self) {
              static_cast<LongPolls*>(self)->schedule(TimePoint{});
          },
          this)),
      timer_(event_new(
          base, -1, 0,
          [](evutil_socket_t, std::int16_t, void* self) {
              static_cast<LongPolls*>(self)->run_round();
          },
          this)) {}

bool LongPolls::serve(const SharedExchange& exchange, QueryParams parameters) {
    const std::string& path = exchange->target().path;
    const Routes::Interval* const interval = routes_.followed(path);
    if (interval == nullptr)
        return false;
    const Result<WaitQuery> query = take_wait_query(parameters);
    if (!query) {
        exchange->respond(error_response(bad_request, query.error().text));
        return true;
    }
    if (!query->index)
        return routes_.handle(path, parameters, std::bind_front(&Exchange::respond, exchange));
    const bool is_local = exchange->is_local();
    if (waiting_[is_local] == max_waiting) {
        // A request that need not wait is still served, and so is one with a mistake.
        return routes_.handle(path, parameters, [exchange, query](const Response& response) {
            const std::string error = "too many requests are waiting for a change (the limit is " +
                                      std::to_string(max_waiting) + "): retry later";
            exchange->respond(response.index == query->index ? error_response(unavailable, error)
                                                             : response);
        });
    }
    if (topics_.empty())
        await_announcement();
    const auto topic = topics_.try_emplace({path, std::move(parameters)}, *interval).first;
    topic->second.polls[++last_poll_] = {exchange, *query->index, routes_.now() + query->wait,
                                         is_local};
    ++waiting_[is_local];
    exchange->on_client_gone([this, topic, number = last_poll_] {
        remove(topic->second, topic->second.polls.find(number));
        if (topic->second.polls.empty() && !topic->second.is_checking)
            topics_.erase(topic);
    });
    if (!topic->second.is_checking)
        check(topic);
    return true;
}

// May erase the topic.
void LongPolls::check(Topics::iterator topic) {
    auto& [request, state] = *topic;
    state.is_checking = true;
    state.checked_at = routes_.now();
    state.revision = revision_of(state);
    state.last_poll = last_poll_;
    const auto [path, parameters] = request;
    routes_.handle(path, parameters, std::bind_front(&LongPolls::on_checked, this, topic));
}

// A poll that arrived during the check gets the next one, because its client may already know a
// newer state. An error has no index, so it ends the polls.
void LongPolls::on_checked(Topics::iterator topic, const Response& response) {
    Topic& state = topic->second;
    std::vector<SharedExchange> ended;
    auto next = state.polls.begin();
    while (next != state.polls.end() && next->first <= state.last_poll) {
        const auto poll = next++;
        if (response.index != poll->second.index || poll->second.deadline <= state.checked_at)
            ended.push_back(remove(state, poll));
    }
    state.is_checking = false;
    if (state.polls.empty())
        topics_.erase(topic);
    else if (next != state.polls.end())
        check(topic);
    else
        schedule(next_check(state));
    for (const SharedExchange& exchange : ended)
        exchange->respond(response);
}

SharedExchange LongPolls::remove(Topic& topic, Polls::iterator poll) {
    --waiting_[poll->second.is_local];
    SharedExchange exchange = std::move(topic.polls.extract(poll).mapped().exchange);
    exchange->on_client_gone(nullptr);
    return exchange;
}

std::uint64_t LongPolls::revision_of(const Topic& topic) const {
    return topic.interval ? routes_.connections().revision() : wakeup_->changes();
}

TimePoint LongPolls::next_check(const Topic& topic) const {
    if (topic.revision != revision_of(topic))
        return {};
    TimePoint next = never;
    if (topic.interval) {
        // All topics of a route are due together, and after their cached reply has expired.
        const Duration period = *topic.interval + round_gap;
        next = topic.checked_at - topic.checked_at.time_since_epoch() % period + period;
    }
    for (const auto& [number, poll] : topic.polls)
        next = std::min(next, poll.deadline);
    return next;
}

void LongPolls::schedule(TimePoint time) {
    time = std::max(time, last_round_ + round_gap);
    if (time >= next_round_)
        return;
    next_round_ = time;
    const auto delay = std::chrono::ceil<std::chrono::microseconds>(
        std::max(Duration::zero(), time - routes_.now()));
    constexpr std::int64_t second = 1'000'000;
    const timeval timeout{delay.count() / second, delay.count() % second};
    event_add(timer_.get(), &timeout);
}

void LongPolls::run_round() {
    const TimePoint now = routes_.now();
    // libevent's clock is coarse, so its timer can be early.
    if (const TimePoint due = std::exchange(next_round_, never); now < due)
        return schedule(due);
    if (topics_.empty())
        return;
    last_round_ = now;
    await_announcement();
    for (auto next = topics_.begin(); next != topics_.end();) {
        const auto topic = next++;
        if (topic->second.is_checking)
            continue;
        const TimePoint due = next_check(topic->second);
        due <= now ? check(topic) : schedule(due);
    }
}

void LongPolls::await_announcement() {
    wakeup_->arm();
    event_add(announcement_.get(), nullptr);
}

}  // namespace muster::http
