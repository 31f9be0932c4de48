#include "agent/runtime/file_worker.h"

#include <algorithm>
#include <cstdint>
#include <new>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "agent/platform/format/duration.h"
#include "swim/base/assert.h"

namespace muster {

void FileWorker::request(const Task& task, Done done) {
    if (is_stopped_)
        return;
    // A run that has begun may have read the files before the change that the request is about.
    auto run = std::find_if(runs_.begin() + (found_ ? 1 : 0), runs_.end(),
                            [&](const Run& each) { return each.task == &task; });
    if (run == runs_.end())
        run = runs_.insert(run, Run{&task});
    if (done)
        run->requests.push_back({loop_.now() + task.timeout, std::move(done)});
    begin_run();
}

void FileWorker::begin_run() {
    if (found_ || runs_.empty())
        return;
    found_ = std::make_shared<Apply>();
    const auto post_result = [this](std::uint64_t, const Result<void>& result) {
        loop_.post([this, result] { end_run(result); });
    };
    try {
        if (!thread_)
            thread_ = std::make_unique<os::WorkerThread>(1, post_result);
    } catch (const std::system_error& error) {
        return post_result(0, Error{std::string("cannot start a thread: ") + error.what()});
    }
    const bool submitted = thread_->submit(
        0, [job = runs_.front().task->make_job(), found = found_]() -> Result<void> {
            try {
                *found = job();
            } catch (const std::bad_alloc&) {
                return Error{"out of memory"};
            }
            return {};
        });
    MUSTER_ASSERT(submitted);
}

void FileWorker::end_run(const Result<void>& result) {
    if (is_stopped_)
        return;
    const Run run = std::move(runs_.front());
    runs_.pop_front();
    if (const std::shared_ptr<Apply> apply = std::exchange(found_, nullptr); result)
        (*apply)();
    begin_run();
    for (const Request& each : run.requests)
        each.done(result);
}

void FileWorker::stop() {
    is_stopped_ = true;
    runs_.clear();
    thread_.reset();
}

void FileWorker::tick(TimePoint now) {
    // An answer can make its client send another request, so the answers come last.
    std::vector<std::pair<Done, Duration>> expired;
    for (Run& run : runs_) {
        for (; !run.requests.empty() && run.requests.front().deadline <= now;
             run.requests.pop_front()) {
            expired.emplace_back(std::move(run.requests.front().done), run.task->timeout);
        }
    }
    for (const auto& [done, timeout] : expired) {
        done(Error{"a disk or a lookup of a user has not responded within " +
                   format::duration_to_string(timeout)});
    }
}

TimePoint FileWorker::next_deadline() const {
    TimePoint earliest = never;
    for (const Run& run : runs_)
        if (!run.requests.empty())
            earliest = std::min(earliest, run.requests.front().deadline);
    return earliest;
}

}  // namespace muster
