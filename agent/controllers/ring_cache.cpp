#include "agent/controllers/ring_cache.h"

#include <system_error>
#include <thread>
#include <utility>

namespace muster {

struct RingCache::RunningJob {
    api::RingJob job;
    ring::SharedRing base;                // the ring to build incrementally from; may be null
    std::vector<ring::SharedRing> built;  // one for each of job.sets
    Result<void> outcome;
    std::thread thread;

    // Runs on the job's thread.
    void run() {
        ring::SharedRing last = base;
        for (const ring::SharedMembers& set : job.sets) {
            if (!last || last->shared_set() != set) {
                Result<ring::SharedRing> result =
                    last ? ring::Ring::build(set, *last) : ring::Ring::build(set);
                if (!result) {
                    outcome = result.error();
                    return;
                }
                last = *std::move(result);
            }
            built.push_back(last);
        }
        job.work(built);
    }
};

RingCache::RingCache(Post post) : post_(std::move(post)) {}

RingCache::~RingCache() {
    *alive_ = false;
    if (running_ && running_->thread.joinable())
        running_->thread.join();
}

void RingCache::submit(api::RingJob job, TimePoint now) {
    Entry& entry = entries_[job.ring];
    entry.last_used = now;
    const bool is_cached =
        job.sets.size() == 1 && entry.ring && entry.ring->shared_set() == job.sets.front();
    if (job.is_quick && is_cached) {
        job.work({entry.ring});
        return job.done({});
    }
    queue_.push_back(std::move(job));
    start_next();
}

void RingCache::start_next() {
    std::erase_if(queue_,
                  [](const api::RingJob& each) { return each.client && each.client->expired(); });
    if (running_ || queue_.empty())
        return;
    running_ = std::make_unique<RunningJob>();
    running_->job = std::move(queue_.front());
    queue_.pop_front();
    running_->base = entries_[running_->job.ring].ring;
    const auto notify_finished = [this, alive = alive_] {
        post_([this, alive] {
            if (*alive)
                on_job_finished();
        });
    };
    try {
        running_->thread = std::thread([running = running_.get(), notify_finished] {
            running->run();
            notify_finished();
        });
    } catch (const std::system_error& failure) {
        running_->outcome = Error{std::string("cannot start a thread for ring computation: ") +
                                  failure.what() + " (check the thread limit)"};
        notify_finished();
    }
}

void RingCache::on_job_finished() {
    const std::unique_ptr<RunningJob> completed = std::move(running_);
    if (completed->thread.joinable())
        completed->thread.join();
    const api::RingJob& job = completed->job;
    if (completed->built.size() == job.sets.size()) {
        if (const auto entry = entries_.find(job.ring); entry != entries_.end())
            entry->second.ring = completed->built.at(job.cached_index);
    }
    start_next();
    job.done(completed->outcome);
}

void RingCache::on_ring_changed(const Bytes& ring, TimePoint now) {
    const auto entry = entries_.find(ring);
    if (entry != entries_.end() && now - entry->second.last_used > idle_timeout)
        entries_.erase(entry);
}

std::size_t RingCache::memory() const {
    std::size_t bytes = 0;
    for (const auto& [name, entry] : entries_)
        bytes += entry.ring ? entry.ring->memory() : 0;
    return bytes;
}

}  // namespace muster
