// KvWriter stores the shared settings. The node gets a local write only once it is stored, and the
// writes that arrive during one store share the next. Received records are stored once a second,
// or when a client waits for them. A store appends only the new records to a large file.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "agent/features/kv/map.h"
#include "agent/runtime/node_driver.h"
#include "agent/storage/store/data_file.h"

namespace muster {

class KvWriter {
public:
    struct Edit {
        std::vector<Bytes> keys;
        std::optional<Bytes> value;                          // nullopt deletes the keys
        std::function<void(const Result<kv::Stamp>&)> done;  // gets the stamp of the last key
    };

    KvWriter(EventLoop& loop, NodeDriver& driver, const Bytes& label);

    // Loads the stored settings into `node`. See store::DataFile.
    void open(const std::string& directory, NodeConfig& node);
    const std::string& loss() const { return file_.loss(); }
    // Returns why the stored settings were not loaded: a loss, or a file that cannot be read.
    const std::string& load_error() const { return load_error_; }
    // Returns why the map cannot be stored, or an empty string.
    const std::string& last_error() const { return file_.last_error(); }
    // Returns the map as it is on the disk.
    const kv::Map& stored() const { return stored_; }
    // Returns what the file should contain, or nothing if there are no settings.
    Bytes copy() const;

    // `edit.done` may run during this call.
    void write(Edit edit);
    // The node has received records.
    void mark_dirty();
    // Stores the received records without the usual delay.
    void hurry() { next_store_ = {}; }
    // The node has dropped its former cluster's settings.
    void set_aside() { file_.keep_copy_at_next_write(); }

    // Stores the received records at shutdown, and leaves the file in format 1.
    void finish();

    void tick(TimePoint now);
    TimePoint next_deadline() const;

private:
    struct Batch {
        std::vector<kv::Record> records = {};  // take `stored_` to `next_`, unless `is_whole`
        std::size_t received = 0;              // the first of them; the rest are local writes
        bool is_whole = false;                 // the file is replaced
        std::vector<std::pair<Edit, kv::Stamp>> edits = {};
    };

    Result<kv::Stamp> apply(const Edit& edit, Batch& batch);
    void add_received(Batch& batch);
    void start(TimePoint now);
    void store(TimePoint now, Batch batch);
    void replace_file(TimePoint now);
    void on_written(const Result<void>& result);

    EventLoop& loop_;
    NodeDriver& driver_;
    const Bytes label_;
    std::vector<Edit> queue_;
    std::optional<Batch> active_;
    kv::Map stored_;
    kv::Map next_;  // what will be stored after the active batch
    Bytes stored_label_;
    std::string load_error_;
    bool is_dirty_ = false;
    TimePoint next_store_{};  // for received records
    store::DataFile file_;
};

}  // namespace muster
