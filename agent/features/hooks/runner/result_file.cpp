#include "agent/features/hooks/runner/result_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "agent/platform/os/read_file.h"
#include "swim/base/errno_text.h"

namespace muster::hooks {

namespace {

// An agent records each outcome before it starts another run, so it can have missed only as many
// results as it runs at once. Its successor may finish as many other runs before it asks for them.
constexpr std::size_t max_stored_results = 2 * std::size_t{max_concurrency};

}  // namespace

Result<std::optional<ResultFile>> ResultFile::lock(const std::string& path) {
    os::Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
    if (!file || ::flock(file.get(), LOCK_EX | LOCK_NB) != 0) {
        const int error = errno;
        if (error == EWOULDBLOCK)
            return std::optional<ResultFile>();
        return Error{fmt::format("cannot lock {}: {}", path, errno_text(error))};
    }
    const Result<Bytes> content = os::read_file(path, max_runner_message);
    if (!content)
        return content.error();
    return std::optional(ResultFile(path, std::move(file), decode_stored_results(*content)));
}

Result<std::optional<RunReport>> ResultFile::take(const std::string& key, unsigned attempt) {
    std::optional<RunReport> report;
    const auto found = std::ranges::find(results_, key, &StoredResult::key);
    if (found == results_.end())
        return report;
    if (found->attempt < attempt)
        report = found->report;
    if (!report || !report->is_success()) {
        results_.erase(found);
        if (const Result<void> saved = save(); !saved)
            return saved.error();
    }
    return report;
}

Result<void> ResultFile::add(StoredResult result) {
    if (results_.size() >= max_stored_results)
        results_.erase(results_.begin());
    results_.push_back(std::move(result));
    return save();
}

// The lock belongs to this file, so it is rewritten in place. If that is cut short, the missing
// results only cause repeats.
Result<void> ResultFile::save() const {
    if (::ftruncate(file_.get(), 0) == 0 && ::lseek(file_.get(), 0, SEEK_SET) == 0 &&
        os::write_all(file_.get(), encode(results_))) {
        return {};
    }
    const int error = errno;
    return Error{fmt::format("cannot write {}: {}", path_, errno_text(error))};
}

}  // namespace muster::hooks
