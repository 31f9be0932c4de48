// The agent, as the HTTP side asks it: a client of the local API that never waits. It has a pair of
// sockets within the process instead of a connection to the socket's file, and may only read.
//
// Requests are answered in their order; one that is not answered within its patience is answered
// with an error, and what comes for it later is dropped. Lives on the HTTP side's thread.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "agent/api/messages/messages.h"
#include "agent/api/messages/splitter.h"
#include "agent/api/messages/watch_messages.h"
#include "agent/os/clock.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

struct bufferevent;
struct event;
struct event_base;

namespace muster::http {

class Upstream {
public:
    // The body of a reply. The error is the agent's own, or that it does not answer.
    using Answered = std::function<void(const Result<api::Value>&)>;

    // `descriptor` is not blocking, and closed with this. REQUIRES: base and clock outlive this.
    Upstream(event_base* base, net::Clock& clock, int descriptor);
    ~Upstream();
    Upstream(const Upstream&) = delete;
    Upstream& operator=(const Upstream&) = delete;

    // `done` is called once, not during the call; not at all once this is gone.
    void ask(api::Command command, const std::string& body, Answered done);
    // The same of the view once it has this index; an error if that takes `max_wait` or longer.
    void ask_at(api::Command command, std::uint64_t min_index, Duration max_wait, Answered done);
    // The reply goes to `begun`; its records go to `record`, until one of them is an error. One at
    // a time.
    void watch(const api::WatchRequest& request, Answered begun, Answered record);

    // Asked from within an Answered that was given an error: whether the agent itself refused, and
    // is not merely silent.
    bool has_refused() const { return refused_; }

    // The agent is gone: nothing will be answered any more.
    bool is_closed() const { return closed_; }

    static constexpr Duration patience = std::chrono::seconds(5);

private:
    struct Pending {
        std::uint64_t seq = 0;
        api::Command command{};
        TimePoint deadline{};
        Answered done;  // null: it was answered with an error
    };

    void send(api::Command command, const std::string& body, std::uint64_t min_index,
              Duration max_wait, Answered done);
    void read();
    void take(const api::Value& value);
    void answer(const Bytes& error, const api::Value& body);
    void stop(std::uint64_t seq);
    void close(const std::string& why);
    void expire();
    void arm();

    net::Clock& clock_;
    bufferevent* socket_;
    event* timer_;
    api::Splitter splitter_;
    std::deque<Pending> pending_;  // by seq; replies come in this order
    std::uint64_t last_seq_ = 0;
    std::uint64_t watch_seq_ = 0;  // 0: none
    Answered record_;
    // The header that has come, whose body has not.
    bool has_header_ = false;
    std::uint64_t header_seq_ = 0;
    Bytes header_error_;
    bool refused_ = false;
    bool closed_ = false;
};

}  // namespace muster::http
