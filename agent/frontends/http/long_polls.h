// LongPolls makes a request with `index` wait until its route's response has another index. It
// serves every route that is marked with Routes::follow().
//
// Requests that differ only in `index` and `wait` form a topic, and share each check. A topic is
// checked when the agent announces something, and at its route's interval. A poll ends with its
// client.
//
// Thread safety: call all methods on the HTTP thread, or before it starts.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "agent/frontends/http/exchange.h"
#include "agent/frontends/http/routes.h"

namespace muster::http {

class Wakeup;

class LongPolls {
public:
    // For TCP and for the Unix socket each. Both accept more connections than this, so that waiting
    // clients cannot lock out a health probe or a renewal.
    static constexpr std::size_t max_waiting = 1000;

    // REQUIRES: `base` and `routes` outlive this object.
    LongPolls(event_base* base, Routes& routes, std::shared_ptr<Wakeup> wakeup);
    LongPolls(const LongPolls&) = delete;
    LongPolls& operator=(const LongPolls&) = delete;

    // Responds at once or later. Returns false if the path is not for this class.
    bool serve(const SharedExchange& exchange, QueryParams parameters);

private:
    struct Poll {
        SharedExchange exchange;
        std::uint64_t index = 0;
        TimePoint deadline{};
        bool is_local = false;
    };
    using Polls = std::map<std::uint64_t, Poll>;  // by number, so in the order of arrival
    struct Topic {
        Routes::Interval interval;
        Polls polls = {};
        bool is_checking = false;
        // As of the start of the last check.
        TimePoint checked_at{};
        std::uint64_t revision = 0;
        std::uint64_t last_poll = 0;
    };
    using Topics = std::map<std::pair<std::string, QueryParams>, Topic>;

    void check(Topics::iterator topic);
    void on_checked(Topics::iterator topic, const Response& response);
    SharedExchange remove(Topic& topic, Polls::iterator poll);
    std::uint64_t revision_of(const Topic& topic) const;
    TimePoint next_check(const Topic& topic) const;
    void schedule(TimePoint time);
    void run_round();
    void await_announcement();

    Routes& routes_;
    const std::shared_ptr<Wakeup> wakeup_;
    const Owned<event> announcement_;
    const Owned<event> timer_;
    Topics topics_;
    std::array<std::size_t, 2> waiting_{};  // by Poll::is_local
    std::uint64_t last_poll_ = 0;
    TimePoint last_round_{};
    TimePoint next_round_ = never;
};

}  // namespace muster::http
