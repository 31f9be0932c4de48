#include "agent/api/handlers/read_limiter.h"

#include <utility>

namespace muster::api {

void ReadLimiter::ask(const history::Query& question, Done done) {
    waiting_.push_back({question, std::move(done)});
    serve();
}

void ReadLimiter::serve() {
    if (serving_)
        return;  // an answer within the call that asked for it: the loop below goes on
    serving_ = true;
    while (reading_ < at_once && !waiting_.empty()) {
        Wanted next = std::move(waiting_.front());
        waiting_.pop_front();
        ++reading_;
        backend_->history.changes(next.question, [alive = std::weak_ptr(self_),
                                                  done = std::move(next.done)](const auto& page) {
            const std::shared_ptr<ReadLimiter*> self = alive.lock();
            if (!self)
                return;
            --(*self)->reading_;
            done(page);
            (*self)->serve();
        });
    }
    serving_ = false;
}

}  // namespace muster::api
