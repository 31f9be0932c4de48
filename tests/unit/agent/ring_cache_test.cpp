// Tests when ring jobs run, and on which thread.
#include "agent/controllers/ring_cache.h"

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <atomic>
#include <catch2/catch.hpp>
#include <future>
#include <thread>

using namespace muster;
using namespace std::chrono_literals;

namespace {

ring::SharedMembers set_of(std::size_t count, ring::Placement function = {}) {
    std::vector<ring::Member> members(count);
    for (std::size_t i = 0; i < count; ++i)
        members[i].name = "n" + std::to_string(i);
    return std::make_shared<const ring::MemberSet>(function, std::move(members));
}

struct World {
    api::RingJob job(ring::SharedMembers set, const std::string& word) {
        api::RingJob job;
        job.ring = "default";
        job.sets = {std::move(set)};
        job.work = [this, word](const std::vector<ring::SharedRing>& built) {
            worked_on = std::this_thread::get_id();
            last = built.front();
        };
        job.done = [this, word](const Result<void>& outcome) {
            completed.push_back(word + (outcome ? "" : ": " + outcome.error().text));
        };
        return job;
    }
    // Runs the loop until this many jobs have completed.
    void run_until(std::size_t jobs) {
        while (completed.size() < jobs)
            loop.run_one();
    }

    asio::io_context loop;
    asio::executor_work_guard<asio::io_context::executor_type> open{loop.get_executor()};
    std::vector<std::string> completed;
    std::thread::id worked_on;
    ring::SharedRing last;
    RingCache cache{[this](std::function<void()> call) { asio::post(loop, std::move(call)); }};
    TimePoint now{1h};
};

}  // namespace

TEST_CASE("RingCache: builds on another thread, and runs quick jobs on a cached ring inline") {
    World world;
    const ring::SharedMembers set = set_of(20);
    api::RingJob first = world.job(set, "first");
    first.is_quick = true;
    world.cache.submit(std::move(first), world.now);
    CHECK(world.completed.empty());
    CHECK(world.cache.memory() == 0);
    world.run_until(1);
    CHECK(world.worked_on != std::this_thread::get_id());
    CHECK(world.cache.memory() > 20 * 448 * 8);
    const ring::SharedRing built = world.last;
    api::RingJob quick = world.job(set, "quick");
    quick.is_quick = true;
    world.cache.submit(std::move(quick), world.now);
    CHECK(world.completed == std::vector<std::string>{"first", "quick"});
    CHECK(world.worked_on == std::this_thread::get_id());
    CHECK(world.last == built);
    // A long job runs on another thread even if its ring is cached.
    world.cache.submit(world.job(set, "long"), world.now);
    CHECK(world.completed.size() == 2);
    world.run_until(3);
    CHECK(world.last == built);
}

TEST_CASE("RingCache: runs jobs in order, each with its own ring") {
    World world;
    for (std::size_t count = 1; count <= 5; ++count)
        world.cache.submit(world.job(set_of(count), std::to_string(count)), world.now);
    world.run_until(5);
    CHECK(world.completed == std::vector<std::string>{"1", "2", "3", "4", "5"});
    CHECK(world.last->set().members().size() == 5);
}

TEST_CASE("RingCache: discards the queued job of a disconnected client") {
    World world;
    const auto client = std::make_shared<int>();
    auto gone = std::make_shared<int>();
    const auto ask = [&world](const std::string& word, const std::shared_ptr<int>& asker) {
        api::RingJob job = world.job(set_of(2), word);
        job.client = asker;
        world.cache.submit(std::move(job), world.now);
    };
    ask("first", client);
    ask("never", gone);
    ask("last", client);
    gone.reset();
    world.run_until(2);
    CHECK(world.completed == std::vector<std::string>{"first", "last"});
}

TEST_CASE("RingCache: a job with two sets gets both rings, and the selected one is cached") {
    World world;
    const ring::SharedMembers before = set_of(3);
    const ring::SharedMembers after = set_of(4);
    api::RingJob job = world.job(before, "both");
    job.sets = {before, after};
    job.cached_index = 1;
    std::vector<ring::SharedRing> both;
    job.work = [&both](const std::vector<ring::SharedRing>& built) { both = built; };
    world.cache.submit(std::move(job), world.now);
    world.run_until(1);
    REQUIRE(both.size() == 2);
    CHECK(both[0]->shared_set() == before);
    CHECK(both[1]->shared_set() == after);
    api::RingJob quick = world.job(after, "quick");
    quick.is_quick = true;
    world.cache.submit(std::move(quick), world.now);
    CHECK(world.completed.back() == "quick");
}

TEST_CASE("RingCache: a failed build returns an error, and the next job runs") {
    World world;
    world.cache.submit(world.job(set_of(600, {ring::Algorithm::Vnodes, ring::max_vnodes}), "large"),
                       world.now);
    world.cache.submit(world.job(set_of(2), "small"), world.now);
    world.run_until(2);
    CHECK_THAT(world.completed[0], Catch::Matchers::StartsWith("large: the ring would have"));
    CHECK(world.completed[1] == "small");
}

TEST_CASE("RingCache: frees an idle ring at its next change") {
    World world;
    world.cache.submit(world.job(set_of(20), "first"), world.now);
    world.run_until(1);
    world.cache.on_ring_changed("default", world.now + RingCache::idle_timeout);
    CHECK(world.cache.memory() > 0);
    world.cache.on_ring_changed("other", world.now + 1h);
    CHECK(world.cache.memory() > 0);
    world.cache.on_ring_changed("default", world.now + RingCache::idle_timeout + 1ns);
    CHECK(world.cache.memory() == 0);
}

TEST_CASE("RingCache: the destructor waits for the running job and skips its callback") {
    std::vector<std::string> completed;
    std::atomic<bool> ended{false};
    std::promise<void> begun;
    std::promise<void> go_on;
    asio::io_context loop;
    {
        RingCache cache([&loop](std::function<void()> call) { asio::post(loop, std::move(call)); });
        api::RingJob job;
        job.ring = "default";
        job.sets = {set_of(2)};
        job.work = [&](const std::vector<ring::SharedRing>&) {
            begun.set_value();
            go_on.get_future().wait();
            ended = true;
        };
        job.done = [&completed](const Result<void>&) { completed.emplace_back("done"); };
        cache.submit(std::move(job), TimePoint(1h));
        begun.get_future().wait();
        go_on.set_value();
    }
    CHECK(ended);
    loop.run();
    CHECK(completed.empty());
}
