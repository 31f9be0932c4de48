#include "agent/platform/os/worker_thread.h"

#include <catch2/catch.hpp>
#include <condition_variable>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace muster::os {
namespace {

using namespace std::chrono_literals;
using Ended = std::vector<std::pair<std::uint64_t, std::string>>;

// Blocks callers of pass() until open() is called.
class Gate {
public:
    void pass() {
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [this] { return open_; });
    }
    void open() {
        const std::lock_guard lock(mutex_);
        open_ = true;
        changed_.notify_all();
    }

private:
    std::mutex mutex_;
    std::condition_variable changed_;
    bool open_ = false;
};

TEST_CASE("WorkerThread: each job completes once and in order, with its result") {
    Ended ended;
    WorkerThread worker(8, [&](std::uint64_t ticket, const Result<void>& result) {
        ended.emplace_back(ticket, result ? "" : result.error().text);
    });
    REQUIRE(worker.submit(7, [] { return Result<void>(); }));
    REQUIRE(worker.submit(8, [] { return Error{"the disk is full"}; }));
    REQUIRE(worker.submit(9, [] { return Result<void>(); }));
    REQUIRE(worker.flush(10s));
    CHECK(ended == Ended{{7, ""}, {8, "the disk is full"}, {9, ""}});
}

TEST_CASE("WorkerThread: while a job hangs, the queue is bounded and flush times out") {
    Gate gate;
    std::size_t ended = 0;
    WorkerThread worker(2, [&](std::uint64_t, const Result<void>&) { ++ended; });
    const auto hang = [&gate]() -> Result<void> {
        gate.pass();
        return {};
    };
    REQUIRE(worker.submit(1, hang));
    REQUIRE(worker.submit(2, hang));
    CHECK_FALSE(worker.submit(3, hang));
    CHECK_FALSE(worker.flush(1ms));
    gate.open();
    REQUIRE(worker.flush(10s));
    CHECK(ended == 2);
    CHECK(worker.submit(4, hang));
    REQUIRE(worker.flush(10s));
}

TEST_CASE("WorkerThread: calls no callback after it is destroyed") {
    const auto gate = std::make_shared<Gate>();
    const auto told = std::make_shared<std::size_t>(0);
    {
        WorkerThread worker(4, [told](std::uint64_t, const Result<void>&) { ++*told; });
        REQUIRE(worker.submit(1, [gate]() -> Result<void> {
            gate->pass();
            return {};
        }));
        REQUIRE(worker.submit(2, [] { return Result<void>(); }));
    }
    CHECK(*told == 0);
    gate->open();
}

TEST_CASE("WorkerThread: the destructor releases the callback's captures") {
    for (int i = 0; i < 200; ++i) {
        const auto held = std::make_shared<int>();
        {
            const WorkerThread worker(1, [held](std::uint64_t, const Result<void>&) {});
        }
        REQUIRE(held.use_count() == 1);
    }
}

}  // namespace
}  // namespace muster::os
