#include "agent/controllers/config_file_checker.h"

#include <new>
#include <string>
#include <system_error>

#include "swim/base/assert.h"

namespace muster {

namespace {

// A request waits for at most two comparisons, which must fit in the timeout of `doctor --all`.
constexpr Duration file_comparison_timeout = std::chrono::seconds(1);
constexpr char slow_config_disk[] = "reading them takes too long (check their disk)";

ConfigFileNotes files_not_compared(const std::string& reason) {
    return {.unapplied = {"cannot tell whether the configuration files have changed: " + reason}};
}

}  // namespace

void ConfigFileChecker::check(Done done) {
    if (result_ && deadline_ == never)
        return done(files_not_compared(slow_config_disk));
    queued_.push_back(std::move(done));
    if (!result_)
        start();
}

void ConfigFileChecker::start() {
    waiting_ = std::exchange(queued_, {});
    if (!compare_)
        return answer({});
    try {
        if (!worker_) {
            worker_ =
                std::make_unique<os::WorkerThread>(1, [this](std::uint64_t, const Result<void>&) {
                    loop_.post([this] { on_compared(); });
                });
        }
    } catch (const std::system_error& error) {
        return answer(files_not_compared(std::string("cannot start a thread: ") + error.what()));
    }
    result_ = std::make_shared<ConfigFileNotes>();
    deadline_ = loop_.now() + file_comparison_timeout;
    const bool submitted = worker_->submit(0, [compare = compare_, result = result_] {
        try {
            *result = compare();
        } catch (const std::bad_alloc&) {
            *result = files_not_compared("out of memory");
        }
        return Result<void>();
    });
    MUSTER_ASSERT(submitted);
}

void ConfigFileChecker::on_compared() {
    answer(*result_);  // this can queue a client's next request
    result_.reset();
    deadline_ = never;
    if (!queued_.empty())
        start();
}

void ConfigFileChecker::tick(TimePoint now) {
    if (now < deadline_)
        return;
    deadline_ = never;
    waiting_.insert(waiting_.end(), queued_.begin(), queued_.end());
    queued_.clear();
    answer(files_not_compared(slow_config_disk));
}

void ConfigFileChecker::answer(const ConfigFileNotes& notes) {
    for (const Done& done : std::exchange(waiting_, {}))
        done(notes);
}

}  // namespace muster
