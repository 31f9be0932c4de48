// The latest changes of the history, for all who follow it by server-sent events: each is kept
// once, however many they are. Who is further behind than this reaches reads the journal. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "agent/history/change.h"
#include "agent/history/change_record.h"

namespace muster::http {

// A change as it is sent: what it is for, and its line.
struct FedChange {
    std::uint64_t seq = 0;
    std::optional<history::Kind> kind;  // none: this version does not know it
    Bytes subject;
    std::string event;  // "member-failed"
    std::string json;   // without an end of line
};
FedChange fed(const api::ReadChange& change);

class Feed {
public:
    static constexpr std::size_t most = 1024;
    static constexpr std::size_t most_bytes = std::size_t{1} << 20;

    // They come in their order; with another one than the next it begins anew.
    void add(FedChange change);
    // The next to come has this number: if some are missing before it, it begins anew, and whoever
    // follows reads them in the journal.
    void go_on_from(std::uint64_t seq);
    void clear();
    // The number that the next change will have; none: nothing was fed yet.
    std::optional<std::uint64_t> next() const;
    // The oldest that is kept.
    std::optional<std::uint64_t> oldest() const;
    // Null: it is not kept, or has not come.
    const FedChange* find(std::uint64_t seq) const;

private:
    std::deque<FedChange> changes_;
    std::size_t bytes_ = 0;
};

}  // namespace muster::http
