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

    static constexpr const char* stalled_text = store::DataFile::stalled_text;
    static Error unchanged_error(const std::string& cause) {
        return {cause + "; nothing was changed"};
    }

    DataWriter(EventLoop& loop, NodeDriver& driver);

    // See store::DataFile.
    Bytes open(const std::string& directory) { return file_.open(directory); }
    const std::string& loss() const { return file_.loss(); }
    // Returns why writes are failing or stalled, or an empty string if they succeed.
    const std::string& last_error() const { return file_.last_error(); }

    // Returns what the file should contain, or nothing if no key was ever set.
    Bytes copy() const;

    // Sets the key, or deletes it if `value` is nullopt. `done` may run during this call.
    void write(Bytes key, std::optional<Bytes> value, Done done);

    void tick(TimePoint now);
    TimePoint next_deadline() const { return file_.next_deadline(); }

private:
    struct Edit {
        Bytes key;
        std::optional<Bytes> value;
        Done done;
    };
    struct Active {
        Bytes section;
        Done done;  // null once it has timed out
    };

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
