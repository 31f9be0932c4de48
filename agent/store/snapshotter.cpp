#include "agent/store/snapshotter.h"

#include <cstdlib>
#include <iterator>
#include <utility>

#include "agent/node/node.h"
#include "agent/store/store.h"

namespace muster {

namespace {

// Keeps a stalled disk from blocking shutdown.
constexpr Duration patience_at_end = std::chrono::seconds(1);
constexpr std::int64_t most_drift_ns = 1'000'000'000;

}  // namespace

Keeping::Keeping(net::Clock& clock, Post post, Say say, Untold untold, std::function<void()> ended)
    : clock_(clock),
      post_(std::move(post)),
      say_(std::move(say)),
      untold_(std::move(untold)),
      ended_(std::move(ended)) {}

Keeping::~Keeping() = default;

// Returns the current offset in ns that converts a TimePoint to wall time.
std::int64_t Keeping::wall_offset() {
    const TimePoint now = clock_.now();
    return clock_.wall(now) - now.time_since_epoch().count();
}

Result<Memory> Keeping::open(const std::string& directory) {
    if (directory.empty())
        return Memory{};
    written_offset_ = wall_offset();
    Result<store::Store::Opened> opened =
        store::Store::open(directory, written_offset_,
                           [this](std::uint64_t ticket, const std::optional<Error>& error) {
                               last_error_ = error;
                               post_([this, ticket, error] { ended(ticket, error); });
                           });
    if (!opened)
        return opened.error();
    directory_ = directory;
    store_ = std::move(opened->store);
    for (const std::string& note : opened->notes)
        say_(Notice::Level::Error, note);
    if (opened->failure) {
        trouble_ = opened->failure->text;
        pace_.failed(clock_.now());
        say_(Notice::Level::Error,
             trouble_ + "; the agent works without, and tries again (is the disk full?)");
    }
    return std::move(opened->memory);
}

void Keeping::wanted(TimePoint now) {
    if (store_)
        pace_.wanted(now);
}

void Keeping::when_stored(TimePoint now, std::function<void(const std::string& error)> told) {
    if (!store_)
        return told({});
    pace_.wanted(now);
    if (hangs())
        return told(trouble_);
    waiting_.push_back(std::move(told));
}

void Keeping::turn(TimePoint now, Node& node) {
    if (store_ && now >= pace_.due())
        write(now, node);
    if (now >= overdue_at_)
        notice_hang();
}

void Keeping::notice_hang() {
    overdue_at_ = never;
    trouble_ = "a write to " + directory_ + " has not ended for " +
               std::to_string(write_patience / std::chrono::seconds(1)) +
               " s (does the disk answer?)";
    say_(Notice::Level::Error, trouble_ + "; membership goes on");
    for (Told* all : {&being_told_, &waiting_})
        for (const auto& told : std::exchange(*all, {}))
            told(trouble_);
}

void Keeping::write(TimePoint now, Node& node) {
    // If the wall clock was stepped, the stored timestamps are wrong and must all be rewritten.
    const std::int64_t offset = wall_offset();
    const bool stepped = std::abs(offset - written_offset_) > most_drift_ns;
    const bool whole = pace_.whole() || stepped;
    written_offset_ = offset;
    pace_.began(now);
    overdue_at_ = now + write_patience;
    being_told_.insert(being_told_.end(), std::make_move_iterator(waiting_.begin()),
                       std::make_move_iterator(waiting_.end()));
    waiting_.clear();
    MemoryChange change = node.remember(now, whole);
    change.wall_offset = offset;
    cluster::LamportTime& told = change.now.clocks.event;
    told = std::min(told, cluster::before(untold_()));
    if (!store_->save(++last_ticket_, std::move(change)))
        ended(last_ticket_, Error{"cannot write " + directory_ + ": the writes before hang"});
}

void Keeping::ended(std::uint64_t /*ticket*/, const std::optional<Error>& error) {
    overdue_at_ = never;
    const TimePoint now = clock_.now();
    if (error) {
        ++failures_;
        pace_.failed(now);
        if (trouble_ != error->text) {
            trouble_ = error->text;
            say_(Notice::Level::Error,
                 trouble_ + "; membership goes on, and the write is tried again");
        }
    } else {
        ++writes_;
        pace_.stored(now);
        if (!trouble_.empty()) {
            trouble_.clear();
            say_(Notice::Level::Info, directory_ + " can be written again");
        }
    }
    for (const auto& told : std::exchange(being_told_, {}))
        told(error ? error->text : std::string());
    ended_();
}

void Keeping::finish(Node& node) {
    if (!store_)
        return;
    // Let the current write finish, then write everything that has changed since.
    store_->flush(patience_at_end);
    write(clock_.now(), node);
    // The event loop has stopped running posted completions, so check the result here.
    if (!store_->flush(patience_at_end))
        say_(Notice::Level::Error,
             "the last state was not written to " + directory_ + ": the disk does not answer");
    else if (last_error_)
        say_(Notice::Level::Error,
             "the last state is lost, and the next start begins with the one before: " +
                 last_error_->text);
    store_.reset();
}

}  // namespace muster
