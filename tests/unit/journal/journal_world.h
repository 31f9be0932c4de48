// A Journal fixture with a fake clock. The test's thread acts as the event loop.
#pragma once

#include <catch2/catch.hpp>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "agent/storage/journal/journal.h"

namespace muster::test {

using namespace std::chrono_literals;
using history::Change;

inline constexpr Duration since_1970 = 1'700'000'000s;  // wall time at monotonic time 0
inline constexpr auto wait_timeout = 60s;               // for waiting on another thread

class SettableClock final : public os::ClockSource {
public:
    Duration read(clockid_t clock) override {
        return clock == CLOCK_REALTIME ? since_1970 + now + wall_error : now;
    }
    Duration now = 100s;
    Duration wall_error{};
};

// A queue of callbacks to run on the test's thread.
class CallbackQueue {
public:
    void post(std::function<void()> what) {
        const std::lock_guard lock(mutex_);
        queue_.push_back(std::move(what));
        any_.notify_one();
    }
    void run_one() {
        std::unique_lock lock(mutex_);
        REQUIRE(any_.wait_for(lock, wait_timeout, [this] { return !queue_.empty(); }));
        const std::function<void()> what = std::move(queue_.front());
        queue_.pop_front();
        lock.unlock();
        what();
    }
    // Runs all queued callbacks.
    void run_all() {
        for (;;) {
            std::unique_lock lock(mutex_);
            if (queue_.empty())
                return;
            const std::function<void()> what = std::move(queue_.front());
            queue_.pop_front();
            lock.unlock();
            what();
        }
    }
    // Waits until a callback is queued, without running it.
    void await_one() {
        std::unique_lock lock(mutex_);
        REQUIRE(any_.wait_for(lock, wait_timeout, [this] { return !queue_.empty(); }));
    }

private:
    std::mutex mutex_;
    std::condition_variable any_;
    std::deque<std::function<void()>> queue_;
};

struct World {
    explicit World(const std::string& its_directory) : directory(its_directory) {
        journaling.emplace(
            clock, [this](std::function<void()> what) { posts.post(std::move(what)); },
            [this](const Notice& notice) {
                (notice.level == Notice::Level::Error ? errors : said).push_back(notice.text);
            },
            [this] {
                ++view_reads;
                return view;
            },
            [this] { ++writes; });
    }
    void open() { REQUIRE(journaling->open(directory)); }
    void record(Change change) { journaling->record(std::move(change)); }
    // Flushes the recorded changes and waits for the write to complete.
    void write() {
        journaling->flush(clock.now());
        await_write();
    }
    void await_write() {
        if (journaling->next_deadline() <= clock.now() + journal::Journal::batch_interval)
            pass(journal::Journal::batch_interval);
        for (const int before = writes; writes == before;)
            posts.run_one();
    }
    void pass(Duration time) {
        source.now += time;
        journaling->tick(clock.now());
    }
    Result<history::Page> ask(const history::Query& question = {}) {
        std::optional<Result<history::Page>> answer;
        journaling->read(question,
                         [&](const Result<history::Page>& page) { answer.emplace(page); });
        while (!answer)
            posts.run_one();
        return *answer;
    }
    std::vector<Change> all() {
        std::vector<Change> changes;
        history::Query question;
        while (true) {
            const Result<history::Page> page = ask(question);
            REQUIRE(page);
            changes.append_range(page->changes);
            if (!page->more)
                return changes;
            question.from = page->next;
        }
    }

    std::string directory;
    SettableClock source;
    os::Clock clock{source};
    CallbackQueue posts;
    std::vector<std::string> errors;
    std::vector<std::string> said;
    history::MemberSnapshot view;
    int view_reads = 0;
    int writes = 0;
    std::optional<journal::Journal> journaling;  // destroyed first
};

}  // namespace muster::test
