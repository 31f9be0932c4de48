#include "agent/frontends/api/handlers/read_limiter.h"

namespace muster::api {

void ReadLimiter::read(const history::Query& query, Done done) {
    waiting_.emplace_back(query, std::move(done));
    start_reads();
}

void ReadLimiter::start_reads() {
    if (std::exchange(starting_, true))
        return;  // a read completed within its call, and the loop below continues
    while (running_ < max_reads && !waiting_.empty()) {
        std::pair<history::Query, Done> next = std::move(waiting_.front());
        waiting_.pop_front();
        ++running_;
        backend_->changes(
            next.first, [weak = weak_from_this(), done = std::move(next.second)](const auto& page) {
                if (const std::shared_ptr<ReadLimiter> self = weak.lock()) {
                    --self->running_;
                    done(page);
                    self->start_reads();
                }
            });
    }
    starting_ = false;
}

}  // namespace muster::api
