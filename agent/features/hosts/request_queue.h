// RequestQueue limits the requests for host lists to one a second for each address, after a burst
// of five. A request that comes too soon waits, and takes the place of any other for its address.
// Pure.
#pragma once

#include <map>
#include <optional>

#include "swim/base/endpoint.h"
#include "swim/base/token_bucket.h"

namespace muster::hosts {

class RequestQueue {
public:
    struct Item {
        Endpoint to;
        bool is_ask_back = false;  // the peer must not ask back in turn
    };

    // Does nothing if too many addresses are waiting.
    void add(const Item& item);
    // Lets every address be asked at once.
    void reset_limits();
    // Returns a request that is due.
    std::optional<Item> next(TimePoint now);
    // Returns when the next one is due, or `never` if none is waiting.
    TimePoint next_deadline() const;

private:
    struct Entry {
        TokenBucket limit{std::chrono::seconds(1), 5};
        std::optional<Item> waiting;
    };
    std::map<Endpoint, Entry> entries_;
};

}  // namespace muster::hosts
