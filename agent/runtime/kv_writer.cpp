#include "agent/runtime/kv_writer.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "agent/features/kv/driver/kv_driver.h"
#include "agent/features/kv/messages.h"
#include "agent/platform/os/random.h"
#include "agent/runtime/data_writer.h"
#include "agent/storage/store/marker.h"
#include "agent/storage/store/stored_files.h"

namespace muster {

namespace {

constexpr Duration kv_store_interval = std::chrono::seconds(1);
// Lets the readers of a received record go first, and writes in a row share a store.
constexpr Duration kv_store_delay = std::chrono::milliseconds(100);

store::DataFile::Kind settings_file() {
    const auto check = [](BytesView section) {
        return kv::decode_stored(section) ? "" : "is damaged";
    };
    return {store::files::settings,
            "muster-kv",
            store::settings_marker,
            2 * kv::max_encoded_size,
            check,
            "the shared settings are fetched again from the other members",
            /*may_be_log=*/true};
}

void merge_all(const std::vector<kv::Record>& records, kv::Map& map) {
    std::vector<Bytes> changed;
    for (const kv::Record& record : records)
        map.merge(record, changed);
}

}  // namespace

KvWriter::KvWriter(EventLoop& loop, NodeDriver& driver, const Bytes& label)
    : loop_(loop),
      driver_(driver),
      label_(label),
      file_(
          loop.poster(), [this](const Result<void>& result) { on_written(result); },
          settings_file()) {}

void KvWriter::open(const std::string& directory, NodeConfig& node) {
    node.kv = file_.open(directory);
    load_error_ = loss().empty() ? last_error() : loss();
    node.kv_was_lost = !load_error_.empty();
    // The cluster may have got its first settings after the backup.
    if (!directory.empty() && store::may_exist(directory + store::restored_marker))
        node.snapshot.awaited_settings = "restored";
    if (std::optional<kv::Stored> stored =
            node.kv.empty() ? std::nullopt : kv::decode_stored(node.kv)) {
        stored_ = std::move(stored->map);
        next_ = stored_;
        stored_label_ = stored->label;
        node.kv_has_other_label = stored->label != label_;
    }
}

void KvWriter::write(Edit edit) {
    if (file_.is_stalled())
        return edit.done(DataWriter::unchanged_error(DataWriter::stalled_text));
    if (queue_.size() >= DataWriter::max_pending)
        return edit.done(DataWriter::unchanged_error("too many writes are waiting for the disk"));
    queue_.push_back(std::move(edit));
    if (!active_)
        start(loop_.now());
}

void KvWriter::mark_dirty() {
    if (!std::exchange(is_dirty_, true))
        next_store_ = std::max(next_store_, loop_.now() + kv_store_delay);
}

// Only an edit with a value can fail, and it has one key.
Result<kv::Stamp> KvWriter::apply(const Edit& edit, Batch& batch) {
    const auto wall_ms = static_cast<std::uint64_t>(
        std::max<std::int64_t>(loop_.clock().wall(loop_.now()), 0) / 1'000'000);
    kv::Stamp stamp;
    std::vector<Bytes> changed;
    for (const Bytes& key : edit.keys) {
        Result<kv::Record> record =
            next_.prepare(key, edit.value, driver_.node().name(), {wall_ms, os::random_number()});
        if (!record)
            return record.error();
        record->index = driver_.node().index() + 1;
        if (!next_.merge(*record, changed))
            return Error{"the settings have reached 4 MiB: remove some first"};
        batch.records.push_back(*record);
        stamp = record->stamp;
    }
    return stamp;
}

void KvWriter::add_received(Batch& batch) {
    const kv::Map& map = driver_.node().feature<KvDriver>().map();
    if (next_.root() == map.root())
        return;
    batch.records = kv::records_since(next_, map);
    batch.received = batch.records.size();
    merge_all(batch.records, next_);
    // No record says that the node has dropped its map.
    batch.is_whole = next_.root() != map.root();
    if (batch.is_whole)
        next_ = map;
}

void KvWriter::start(TimePoint now) {
    Batch batch;
    add_received(batch);
    std::vector<std::pair<Edit, Result<kv::Stamp>>> ended;
    for (Edit& edit : std::exchange(queue_, {}))
        if (const Result<kv::Stamp> stamp = apply(edit, batch); stamp && !edit.keys.empty())
            batch.edits.emplace_back(std::move(edit), *stamp);
        else
            ended.emplace_back(std::move(edit), stamp);
    if (!batch.records.empty() || batch.is_whole || is_dirty_)
        store(now, std::move(batch));
    // This comes last, because a reply can lead to the client's next write.
    for (const auto& [edit, result] : ended)
        edit.done(result);
}

void KvWriter::store(TimePoint now, Batch batch) {
    is_dirty_ = false;
    next_store_ = now + kv_store_interval;
    const Bytes section = kv::encode_stored(label_, batch.records);
    batch.is_whole = batch.is_whole || !file_.can_append(section);
    if (batch.is_whole)
        replace_file(now);
    else
        file_.append(now, section);
    active_ = std::move(batch);
}

// A small file is cheap to replace, and format 1 allows a downgrade even after a crash.
void KvWriter::replace_file(TimePoint now) {
    constexpr std::size_t max_size_without_log = std::size_t{16} * 1024;
    const Bytes section = kv::encode_stored(label_, next_);
    if (section.size() <= max_size_without_log)
        file_.write(now, section);
    else
        file_.start_log(now, section);
}

void KvWriter::on_written(const Result<void>& result) {
    if (!active_)
        return;                                              // the write of finish()
    if (!result && !std::exchange(active_->is_whole, true))  // the file may have been removed
        return replace_file(loop_.now());
    Batch batch = *std::exchange(active_, std::nullopt);
    if (!result) {
        next_ = stored_;
    } else {
        stored_label_ = label_;
        if (batch.is_whole)
            stored_ = next_;
        else
            merge_all(batch.records, stored_);
        const std::vector written(std::from_range,
                                  batch.records | std::views::drop(batch.received));
        if (!written.empty())
            driver_.input(loop_.now(), &KvDriver::commit, written);
    }
    is_dirty_ = stored_.root() != driver_.node().feature<KvDriver>().map().root();
    for (const auto& [edit, stamp] : batch.edits)
        edit.done(result ? Result<kv::Stamp>(stamp) : result.error());
}

Bytes KvWriter::copy() const {
    return stored_.root() != 0 ? file_.encode(kv::encode_stored(label_, stored_)) : Bytes();
}

void KvWriter::finish() {
    if (!file_.flush() || !(is_dirty_ || active_ || file_.is_log()))
        return;
    // An unchanged file keeps its label, so that the next run still checks for a move.
    const Bytes& label = is_dirty_ || active_ ? label_ : stored_label_;
    if (Batch ignored; is_dirty_)
        add_received(ignored);
    file_.write(loop_.now(), kv::encode_stored(label, next_));
    (void)file_.flush();
}

void KvWriter::tick(TimePoint now) {
    if (!active_ && now >= next_deadline())
        start(now);
    if (!file_.check_stall(now))
        return;
    for (const auto& [edit, stamp] : std::exchange(active_->edits, {})) {
        edit.done(
            Error{std::string(DataWriter::stalled_text) + "; the change may still take effect"});
    }
    for (const Edit& edit : std::exchange(queue_, {}))
        edit.done(DataWriter::unchanged_error(DataWriter::stalled_text));
}

TimePoint KvWriter::next_deadline() const {
    if (active_)
        return file_.next_deadline();
    return !queue_.empty() ? TimePoint{} : is_dirty_ ? next_store_ : never;
}

}  // namespace muster
