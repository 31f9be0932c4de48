// ReplyCache briefly caches one reply from the agent and coalesces concurrent fetches. The load on
// the agent therefore does not grow with the number of clients. Errors are not cached. Performs no
// I/O except through the Fetch function.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::http {

template <class T>
class Cached {
public:
    using Shared = std::shared_ptr<const T>;
    using Told = std::function<void(const Result<Shared>&)>;
    // Fetches the value. Must call `done` once, either during the call or later.
    using Ask = std::function<void(std::function<void(Result<T>)> done)>;

    static constexpr Duration freshness = std::chrono::milliseconds(100);

    // A reply stays fresh for `ttl` after its fetch began. REQUIRES: this object outlives the
    // callbacks that it passes to `fetch`.
    explicit Cached(Ask ask, Duration fresh_for = freshness)
        : ask_(std::move(ask)), fresh_for_(fresh_for) {}

    void get(TimePoint now, Told told) {
        if (value_ && now - asked_at_ <= fresh_for_)
            return told(value_);
        waiting_.push_back(std::move(told));
        if (std::exchange(asking_, true))
            return;
        asked_at_ = now;
        ask_([this](Result<T> reply) {
            asking_ = false;
            Result<Shared> answer = Error{};
            if (reply)
                answer = std::make_shared<const T>(*std::move(reply));
            else
                answer = reply.error();
            value_ = answer ? *answer : nullptr;
            for (const Told& each : std::exchange(waiting_, {}))
                each(answer);
        });
    }
    // Stores a value that was obtained without a fetch.
    void put(TimePoint now, Shared value) {
        value_ = std::move(value);
        asked_at_ = now;
    }
    std::size_t waiting() const { return waiting_.size(); }

private:
    Ask ask_;
    Duration fresh_for_;
    Shared value_;  // null before the first reply and after an error
    TimePoint asked_at_{};
    bool asking_ = false;
    std::vector<Told> waiting_;
};

}  // namespace muster::http
