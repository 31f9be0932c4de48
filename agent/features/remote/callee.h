// Callee answers other agents' calls, and starts each of them at most once. Pure.
//
// A caller first gets a ticket, and then repeats its request with that ticket until the result is
// there. A request without a current ticket is refused, so a recording cannot be replayed.
#pragma once

#include <map>
#include <vector>

#include "agent/features/remote/messages.h"
#include "swim/base/random.h"

namespace muster::remote {

inline constexpr std::size_t max_tickets = 128;
// A ticket and its result are kept this long after its last use.
inline constexpr Duration ticket_lifetime = std::chrono::seconds(10);

class Callee {
public:
    Callee(Bytes name, Random random) : name_(std::move(name)), random_(random) {}

    // Returns the response, which is valid until the next call. Adds a new call to `started`.
    Response receive(TimePoint now, const Request& request, std::vector<Incoming>& started);
    void finish(std::uint64_t ticket, Bytes result);

    void expire(TimePoint now);
    TimePoint next_deadline() const;

private:
    struct Entry {
        std::uint64_t id = 0;
        TimePoint expires;
        Response::State state = Response::State::Ticket;
        Bytes result = {};
    };

    bool make_room();

    Bytes name_;
    Random random_;
    std::map<std::uint64_t, Entry> entries_;  // by ticket
};

}  // namespace muster::remote
