// DataFile stores opaque sections in a file, such as `member-data` or `kv`. Format 1 has one line
// with the format and a checksum, and then one section. Format 2 is a log (section_log.h).
//
// Writes run on a thread that exists only after the first one.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "agent/platform/os/worker_thread.h"
#include "agent/storage/store/section_log.h"
#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster::store {

class DataFile {
public:
    // Schedules a function on the event loop. Must be callable from any thread.
    using Post = std::function<void(std::function<void()>)>;
    using DoneFn = std::function<void(const Result<void>&)>;

    struct Kind {
        const char* name;
        const char* magic;   // the start of the first line, before the format's number
        const char* marker;  // shows that the file should exist
        std::size_t max_size;
        // Returns why an intact section must be set aside, or an empty string.
        std::function<std::string(BytesView section)> check;
        const char* after_loss;  // completes loss()
        bool may_be_log = false;
    };
    static Kind member_data();

    // Shorter than the clients' default timeout, so that they receive the reason.
    static constexpr Duration timeout = std::chrono::seconds(8);
    static constexpr char stalled_text[] = "a write to the data directory has stalled";

    DataFile(Post post, DoneFn on_done, Kind kind = member_data())
        : post_(std::move(post)), on_done_(std::move(on_done)), kind_(std::move(kind)) {}

    // Returns the stored sections in one piece, which is empty if there are none. A damaged file is
    // set aside. One that cannot be read or has a newer format is left alone, and all writes fail.
    // With an empty `directory`, nothing is stored. Blocks on the disk. Call once, first.
    Bytes open(const std::string& directory);
    // Replaces the file. Calls `on_done` in a later iteration of the event loop.
    // REQUIRES: no write is in progress.
    void write(TimePoint now, const Bytes& section);
    // Like write(), but the file becomes a log. REQUIRES: its kind allows that.
    void start_log(TimePoint now, const Bytes& section);
    // Returns false if the file must be replaced instead: this run has not started the log, the
    // last write has failed, or the log is so long that most of it may be outdated.
    bool can_append(const Bytes& section) const;
    // Like write(), but adds the section to the log. REQUIRES: can_append(section).
    void append(TimePoint now, const Bytes& section);
    bool is_log() const { return is_log_; }
    // Makes the next write keep a copy of the file that it replaces.
    void keep_copy_at_next_write() { keeps_copy_ = true; }
    // Waits for the write in progress at shutdown. Returns false after a timeout.
    bool flush();

    // Returns the content of a file with this section.
    Bytes encode(const Bytes& section) const;

    // Returns true, once, when the write in progress has exceeded the timeout.
    bool check_stall(TimePoint now);
    TimePoint next_deadline() const { return stalls_at_; }
    bool is_stalled() const { return is_stalled_; }

    // Returns why writes are failing, or an empty string if they succeed.
    const std::string& last_error() const { return last_error_; }
    // Describes the data that open() found to be lost. Returns an empty string if none was.
    const std::string& loss() const { return loss_; }

private:
    Result<Bytes> load();
    void replace(TimePoint now, Bytes content);
    void submit(TimePoint now, os::WorkerThread::Job job);
    Result<void> start_worker();
    void post_result(const Result<void>& result);

    const Post post_;
    const DoneFn on_done_;
    const Kind kind_;
    std::string path_;
    std::string marker_;
    std::string last_error_;
    std::string loss_;
    std::optional<SectionLog> log_;  // as it is after the write in progress
    bool is_log_ = false;
    bool is_unusable_ = false;
    bool keeps_copy_ = false;
    bool copy_is_due_ = false;  // until a write with the copy has succeeded
    bool is_stalled_ = false;
    TimePoint stalls_at_ = never;
    // Declared last so that it is destroyed first. Its thread calls into this object.
    std::unique_ptr<os::WorkerThread> worker_;
};

}  // namespace muster::store
