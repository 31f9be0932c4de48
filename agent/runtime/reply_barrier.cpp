#include "agent/runtime/reply_barrier.h"

namespace muster {

void ReplyBarrier::after_snapshot(Reply reply) {
    if (has_overdue_write())
        return reply();
    snapshotter_.when_stored(loop_.now(), await_write(std::move(reply)));
}

void ReplyBarrier::after_journal(Reply reply) {
    if (has_overdue_write() || journal_.path().empty())
        return reply();
    journal_.when_written(await_write(std::move(reply)));
}

void ReplyBarrier::at(TimePoint when, Reply reply) {
    replies_.emplace(Key{when, ++arrivals_}, std::move(reply));
}

void ReplyBarrier::tick(TimePoint now) {
    while (now >= next_deadline())
        release(replies_.begin()->first);
}

TimePoint ReplyBarrier::next_deadline() const {
    return replies_.empty() ? never : replies_.begin()->first.first;
}

std::function<void(const Result<void>&)> ReplyBarrier::await_write(Reply reply) {
    const Key key{loop_.now() + max_wait, ++arrivals_};
    replies_.emplace(key, std::move(reply));
    writes_.insert(key);
    return [this, key](const Result<void>&) {
        writes_.erase(key);
        release(key);
    };
}

bool ReplyBarrier::has_overdue_write() const {
    return !writes_.empty() && loop_.now() >= writes_.begin()->first;
}

void ReplyBarrier::release(Key key) {
    if (const auto entry = replies_.extract(key))
        entry.mapped()();
}

}  // namespace muster
