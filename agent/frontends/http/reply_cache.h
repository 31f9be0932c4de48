// ReplyCache briefly caches one reply from the agent and coalesces concurrent fetches. The load on
// the agent therefore does not grow with the number of clients. Errors are not cached. Performs no
// I/O except through the Fetch function.
#pragma once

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

    void get(TimePoint now, Callback callback) {
        if (value_ && now - fetched_at_ <= ttl_)
            return callback(value_);
        waiting_.push_back(std::move(callback));
        if (std::exchange(fetching_, true))
            return;
        value_ = nullptr;
        fetched_at_ = now;
        fetch_([this](Result<T> reply) {
            fetching_ = false;
            Result<Shared> result = Error{};
            if (reply)
                result = std::make_shared<const T>(*std::move(reply));
            else
                result = reply.error();
            value_ = result ? *result : nullptr;
            for (const Callback& each : std::exchange(waiting_, {}))
                each(result);
        });
    }
    // Stores a value that was obtained without a fetch.
    void put(TimePoint now, Shared value) {
        value_ = std::move(value);
        fetched_at_ = now;
    }
    // Makes the next get() fetch the value again.
    void expire() { value_ = nullptr; }
    std::size_t waiting() const { return waiting_.size(); }

private:
    Fetch fetch_;
    Duration ttl_;
    Shared value_;  // null unless the last fetch has succeeded
    TimePoint fetched_at_{};
    bool fetching_ = false;
    std::vector<Callback> waiting_;
};

}  // namespace muster::http
