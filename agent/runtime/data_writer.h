// DataWriter changes this member's keys, one at a time. The node gets a change only once it is
// stored, so no peer sees a value that a crash could undo.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>

#include "agent/runtime/node_driver.h"
#include "agent/storage/store/data_file.h"

namespace muster {

class DataWriter {
public:
    // Receives true if the data has changed.
    using Done = std::function<void(const Result<bool>&)>;

    static constexpr std::size_t max_keys = 1024;
    static constexpr std::size_t max_pending = 256;
    // Shorter than the clients' default timeout, so that they receive the reason.
    static constexpr Duration timeout = std::chrono::seconds(8);

    static constexpr char stalled_text[] = "a write to the data directory has stalled";
    static Error unchanged_error(const std::string& cause) {
        return {cause + "; nothing was changed"};
    }

    DataWriter(EventLoop& loop, NodeDriver& driver);

    // See store::DataFile.
    Bytes open(const std::string& directory) { return file_.open(directory); }
    const std::string& loss() const { return file_.loss(); }
    // Returns why writes are failing or stalled, or an empty string if they succeed.
    std::string last_error() const;

    // Sets the key, or deletes it if `value` is nullopt. `done` may run during this call.
    void write(Bytes key, std::optional<Bytes> value, Done done);

    void tick(TimePoint now);
    TimePoint next_deadline() const;

private:
    struct Edit {
        Bytes key;
        std::optional<Bytes> value;
        Done done;
    };
    struct Active {
        Bytes section;
        TimePoint deadline;
        Done done;  // null once it has timed out
    };

    bool is_stalled() const { return active_ && !active_->done; }
    Result<Bytes> section_after(const Edit& edit) const;
    void start_next();
    void on_written(const Result<void>& result);

    EventLoop& loop_;
    NodeDriver& driver_;
    std::deque<Edit> queue_;
    std::optional<Active> active_;
    store::DataFile file_;
};

}  // namespace muster
