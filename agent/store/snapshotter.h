// Keeps what the node wants remembered: the agent's hand in agent/store/. It asks the node when the
// pace says so, gives the store what it answers, and takes note of how that ended.
//
// A store that cannot write, or whose disk does not answer, is a state to be reported, never a
// reason to stop: membership goes on without. Lives on the agent's thread; only the store's answers
// come from another.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/node/snapshot.h"
#include "agent/os/clock.h"
#include "agent/store/write_throttle.h"
#include "swim/base/notice.h"
#include "swim/base/result.h"

namespace muster {

class Node;
namespace store {
class Store;
}

class Keeping {
public:
    // Runs a function on the agent's thread, soon; callable from any thread, for as long as this
    // lives.
    using Post = std::function<void(std::function<void()>)>;
    // Says something to a person.
    using Say = std::function<void(Notice::Level level, const std::string& text)>;

    // User events of that time and later might be lost with this process: nobody was told yet.
    using Untold = std::function<cluster::LamportTime()>;

    // `ended` is called on the agent's thread after each write: next_deadline() may have changed.
    Keeping(net::Clock& clock, Post post, Say say, Untold untold, std::function<void()> ended);
    ~Keeping();

    // Takes the directory, and answers what is remembered; with an empty one nothing is kept. The
    // error is for a person: the agent cannot start. Once.
    Result<Memory> open(const std::string& directory);

    // The node has something to keep.
    void wanted(TimePoint now);
    // A write is already planned, or is to follow the one under way.
    bool has_plan() const { return pace_.due() != never; }
    TimePoint next_deadline() const { return std::min(pace_.due(), overdue_at_); }
    // Writes what is due.
    void turn(TimePoint now, Node& node);
    // `told` is called when all that the node wants kept by now is; with an error if that failed.
    // At once if nothing is kept at all, or if the disk does not answer.
    void when_stored(TimePoint now, std::function<void(const std::string& error)> told);
    // At the end: writes what is not written yet, and waits for it a bounded time.
    void finish(Node& node);

    const std::string& directory() const { return directory_; }  // empty: nothing is kept
    const std::string& trouble() const { return trouble_; }      // empty: it can be written
    std::uint64_t writes() const { return writes_; }
    std::uint64_t failures() const { return failures_; }

    // A write that takes longer is trouble.
    static constexpr Duration write_patience = std::chrono::seconds(10);

private:
    void write(TimePoint now, Node& node);
    void ended(std::uint64_t ticket, const std::optional<Error>& error);
    void notice_hang();
    // The write under way has taken too long, and that was noticed.
    bool hangs() const { return pace_.under_way() && overdue_at_ == never; }
    std::int64_t wall_offset();

    net::Clock& clock_;
    const Post post_;
    const Say say_;
    const Untold untold_;
    const std::function<void()> ended_;
    std::string directory_;
    WritePace pace_;
    TimePoint overdue_at_ = never;     // when the write under way has taken too long
    std::int64_t written_offset_ = 0;  // of the wall clock, as of the last write
    std::uint64_t last_ticket_ = 0;
    std::uint64_t writes_ = 0;
    std::uint64_t failures_ = 0;
    std::string trouble_;
    using Told = std::vector<std::function<void(const std::string& error)>>;
    Told waiting_;     // for the next write
    Told being_told_;  // by the one under way
    // Of the write that ended last: the store's thread's, or whoever's who has waited for it to
    // rest.
    std::optional<Error> last_error_;
    std::unique_ptr<store::Store> store_;  // the first to go: its thread calls in here
};

}  // namespace muster
