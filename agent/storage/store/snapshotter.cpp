#include "agent/storage/store/snapshotter.h"

#include <fmt/format.h>

#include <cstdlib>
#include <iterator>

#include "agent/core/node/node.h"
#include "agent/storage/store/store.h"

namespace muster::store {

namespace {

constexpr std::uint64_t copy_ticket = 0;  // the tickets of writes start at 1

// Keeps a stalled disk from blocking shutdown.
constexpr Duration snapshot_flush_timeout = std::chrono::seconds(1);
constexpr std::int64_t max_clock_drift_ns = 1'000'000'000;

}  // namespace

Snapshotter::Snapshotter(os::Clock& clock, Post post, LogFn log,
                         UnwrittenLtimeFn earliest_unwritten)
    : clock_(clock),
      post_(std::move(post)),
      log_(std::move(log)),
      earliest_unwritten_(std::move(earliest_unwritten)) {}

Snapshotter::~Snapshotter() = default;

// Returns the current offset in ns that converts a TimePoint to wall time.
std::int64_t Snapshotter::wall_offset() {
    const TimePoint now = clock_.now();
    return clock_.wall(now) - now.time_since_epoch().count();
}

Result<Snapshot> Snapshotter::open(const std::string& directory) {
    if (directory.empty())
        return Snapshot{};
    written_offset_ = wall_offset();
    Result<Store::Opened> opened =
        Store::open(directory, written_offset_,
                    [this](std::uint64_t ticket, const Result<void>& result, bool is_loss) {
                        if (ticket == copy_ticket) {
                            post_([this, result] { std::exchange(on_copied_, nullptr)(result); });
                            return;
                        }
                        worker_result_ = result;
                        post_([this, ticket, result, is_loss] {
                            if (!result && is_loss)
                                lost_(result.error().text);
                            on_done(ticket, result);
                        });
                    });
    if (!opened)
        return opened.error();
    directory_ = directory;
    store_ = std::move(opened->store);
    for (const std::string& warning : opened->warnings) {
        log_(Notice::Level::Error, warning);
        lost_(warning);
    }
    if (opened->failure) {
        last_error_ = opened->failure->text;
        throttle_.on_failure(clock_.now());
        log_(Notice::Level::Error, last_error_ +
                                       "; membership is unaffected, and the write will be retried "
                                       "(check for a full disk)");
    }
    return std::move(opened->snapshot);
}

void Snapshotter::mark_dirty(TimePoint now) {
    if (store_)
        throttle_.mark_dirty(now);
}

void Snapshotter::defer(TimePoint now) {
    if (store_)
        throttle_.defer(now);
}

void Snapshotter::expedite(TimePoint now) {
    if (store_ && last_error_.empty())
        throttle_.expedite(now);
    else
        mark_dirty(now);
}

void Snapshotter::set_registrations(TimePoint now, std::vector<Bytes> registrations) {
    registrations_ = std::move(registrations);
    registrations_changed_ = true;
    mark_dirty(now);
}

void Snapshotter::when_stored(TimePoint now, std::function<void(const Result<void>&)> callback) {
    if (!store_)
        return callback({});
    throttle_.expedite(now);
    if (is_stalled())
        return callback(Error{last_error_});
    next_callbacks_.push_back(std::move(callback));
}

void Snapshotter::copy(std::function<void(Result<Bytes>)> callback) {
    if (is_stalled())
        return callback(Error{last_error_});
    const auto image = std::make_shared<Bytes>();
    on_copied_ = [image, done = std::move(callback)](const Result<void>& result) {
        done(result ? Result<Bytes>(std::move(*image)) : result.error());
    };
    if (!store_->copy(copy_ticket, image))
        std::exchange(on_copied_, nullptr)(Error{"too many writes are waiting for the disk"});
}

void Snapshotter::tick(TimePoint now, Node& node) {
    if (store_ && now >= throttle_.due())
        write(now, node);
    if (now >= write_deadline_)
        on_write_timeout();
}

void Snapshotter::on_write_timeout() {
    write_deadline_ = never;
    last_error_ = fmt::format("a write to {} has been stalled for {} s (check the disk)",
                              directory_, write_timeout / std::chrono::seconds(1));
    log_(Notice::Level::Error, last_error_ + "; membership is unaffected");
    for (Callbacks* all : {&current_callbacks_, &next_callbacks_})
        for (const auto& callback : std::exchange(*all, {}))
            callback(Error{last_error_});
}

void Snapshotter::write(TimePoint now, Node& node) {
    // If the wall clock was stepped, the stored timestamps are wrong and must all be rewritten.
    const std::int64_t offset = wall_offset();
    const bool stepped = std::abs(offset - written_offset_) > max_clock_drift_ns;
    const bool full = throttle_.needs_full_write() || stepped;
    written_offset_ = offset;
    throttle_.on_start(now);
    write_deadline_ = now + write_timeout;
    current_callbacks_.insert(current_callbacks_.end(),
                              std::make_move_iterator(next_callbacks_.begin()),
                              std::make_move_iterator(next_callbacks_.end()));
    next_callbacks_.clear();
    SnapshotDelta delta = node.take_snapshot(now, full);
    for (const auto& complete : completions_)
        complete(delta.state);
    if (std::exchange(registrations_changed_, false) || full)
        delta.state.registrations = registrations_;
    delta.wall_offset = offset;
    cluster::LamportTime& event_clock = delta.state.clocks.event;
    if (const auto journaled = cluster::before(earliest_unwritten_()); journaled < event_clock) {
        event_clock = journaled;
        throttle_.defer(now);  // save the rest once the journal has it
    }
    if (!store_->save(++last_ticket_, std::move(delta), /*sync=*/!current_callbacks_.empty()))
        on_done(last_ticket_, Error{"cannot write " + directory_ + ": earlier writes are stalled"});
}

void Snapshotter::on_done(std::uint64_t /*ticket*/, const Result<void>& result) {
    write_deadline_ = never;
    const TimePoint now = clock_.now();
    if (!result) {
        ++failures_;
        throttle_.on_failure(now);
        if (last_error_ != result.error().text) {
            last_error_ = result.error().text;
            log_(Notice::Level::Error,
                 last_error_ + "; membership is unaffected, and the write will be retried");
        }
    } else {
        ++writes_;
        throttle_.on_success(now);
        if (!last_error_.empty()) {
            last_error_.clear();
            log_(Notice::Level::Info, directory_ + " is writable again");
        }
    }
    for (const auto& callback : std::exchange(current_callbacks_, {}))
        callback(result);
}

void Snapshotter::finish(Node& node) {
    if (!store_)
        return;
    // Let the current write finish, then write everything that has changed since.
    store_->flush(snapshot_flush_timeout);
    registrations_changed_ = true;  // that write may have failed
    write(clock_.now(), node);
    // The event loop has stopped running posted completions, so check the result here.
    if (!store_->flush(snapshot_flush_timeout)) {
        log_(Notice::Level::Error, "the final snapshot was not written to " + directory_ +
                                       ": the disk is not responding");
    } else if (!worker_result_) {
        log_(Notice::Level::Error,
             "the final snapshot was not saved, so the next start uses the previous one: " +
                 worker_result_.error().text);
    }
    store_.reset();
}

}  // namespace muster::store
