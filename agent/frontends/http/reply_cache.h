// ReplyCache briefly caches one reply from the agent and coalesces concurrent fetches. The load on
// the agent therefore does not grow with the number of clients. Errors are not cached. Performs no
// I/O except through the Fetch function.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::http {

template <class T>
class ReplyCache {
public:
    using Shared = std::shared_ptr<const T>;
    using Callback = std::function<void(const Result<Shared>&)>;
    // Fetches the value. Must call `done` once, either during the call or later.
    using Fetch = std::function<void(std::function<void(Result<T>)> done)>;

    static constexpr Duration default_ttl = std::chrono::milliseconds(100);

    // A reply stays fresh for `ttl` after its fetch began. REQUIRES: this object outlives the
    // callbacks that it passes to `fetch`.
    explicit ReplyCache(Fetch fetch, Duration ttl = default_ttl)
        : fetch_(std::move(fetch)), ttl_(ttl) {}

    // Passes `callback` a reply whose fetch began at `revision` of the agent's state, or later.
    void get(TimePoint now, Callback callback, std::uint64_t revision = 0) {
        const bool is_current = revision == fetched_.revision;
        if (value_ && is_current && now - fetched_.time <= ttl_)
            return callback(value_);
        requested_ = {now, revision};
        const bool is_fetching = !waiting_.empty();
        (is_fetching && !is_current ? queued_ : waiting_).push_back(std::move(callback));
        if (!is_fetching)
            start_fetch();
    }
    std::size_t waiting() const { return waiting_.size() + queued_.size(); }

private:
    struct Stamp {
        TimePoint time{};
        std::uint64_t revision = 0;
    };

    void start_fetch() {
        value_ = nullptr;
        fetched_ = requested_;
        fetch_([this](Result<T> reply) {
            Result<Shared> result = Error{};
            if (reply)
                result = std::make_shared<const T>(*std::move(reply));
            else
                result = reply.error();
            value_ = result ? *result : nullptr;
            const std::vector<Callback> served =
                std::exchange(waiting_, std::exchange(queued_, {}));
            if (!waiting_.empty())  // first, because a callback may destroy this object
                start_fetch();
            for (const Callback& each : served)
                each(result);
        });
    }

    Fetch fetch_;
    Duration ttl_;
    Shared value_;                   // null unless the last fetch has succeeded
    Stamp requested_;                // of the latest request that had to wait
    Stamp fetched_;                  // the last fetch began no earlier than this
    std::vector<Callback> waiting_;  // for the fetch in flight
    std::vector<Callback> queued_;   // for the next fetch, because the agent has changed since
};

}  // namespace muster::http
