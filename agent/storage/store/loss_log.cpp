#include "agent/storage/store/loss_log.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <utility>

#include "agent/platform/os/descriptor.h"
#include "agent/storage/store/marker.h"
#include "agent/storage/store/stored_files.h"

namespace muster::store {

namespace {

constexpr Duration loss_flush_timeout = std::chrono::seconds(1);

// Returns true if the file exists afterwards. On a full disk it may be empty, which still records
// that something was lost.
bool append_loss(const std::string& path, const std::string& text) {
    const os::Descriptor file(
        ::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
    if (!file)
        return false;
    const bool has_room =
        ::lseek(file.get(), 0, SEEK_END) < static_cast<off_t>(LossLog::max_file_size);
    if (has_room && os::write_all(file.get(), text + "\n"))
        ::fsync(file.get());
    sync_parent(path);
    return true;
}

}  // namespace

LossLog::~LossLog() {
    flush();
}

void LossLog::open(const std::string& directory) {
    path_ = directory + "/" + files::losses;
    if (!may_exist(path_))
        return;
    // The last line may extend beyond max_file_size.
    std::string text(2 * max_file_size, '\0');
    std::ifstream file(path_);
    file.read(text.data(), static_cast<std::streamsize>(text.size()));
    text.resize(static_cast<std::size_t>(file.gcount()));
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);)
        if (!line.empty())
            add(line);
    if (entries_.empty())
        add("an earlier run lost data but could not save the details (see its log)");
    progress_->saved = last_;
}

void LossLog::add(std::string text) {
    if (entries_.size() == max_entries)
        entries_.erase(entries_.begin());
    entries_.push_back(std::move(text));
    ++last_;
}

void LossLog::record(const std::string& text) {
    add(text);
    if (!worker_) {
        worker_ = std::make_unique<os::WorkerThread>(max_entries,
                                                     [](std::uint64_t, const Result<void>&) {});
    }
    // If the queue is full, the loss stays unsaved.
    (void)worker_->submit(
        0, [path = path_, text, number = last_, progress = progress_, check = removal_check()] {
            check();  // the write would hide a removal
            if (append_loss(path, text))
                progress->saved = number;
            return Result<void>();
        });
}

void LossLog::flush() {
    if (worker_)
        (void)worker_->flush(loss_flush_timeout);
}

std::function<void()> LossLog::removal_check() const {
    return [path = path_, progress = progress_] {
        if (const std::size_t saved = progress->saved;
            saved > progress->acknowledged && !may_exist(path)) {
            progress->acknowledged = saved;
        }
    };
}

std::vector<std::string> LossLog::entries() const {
    const std::size_t count = std::min(entries_.size(), last_ - progress_->acknowledged);
    return {entries_.end() - static_cast<std::ptrdiff_t>(count), entries_.end()};
}

}  // namespace muster::store
