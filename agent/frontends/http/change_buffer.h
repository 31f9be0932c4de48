// ChangeBuffer holds the most recent changes of the history for all server-sent event streams, so
// each change is stored once. A stream that falls further behind reads the journal. Performs no
// I/O.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "agent/features/history/change.h"
#include "agent/features/history/change_record.h"

namespace muster::http {

// A serialized change, with the fields that streams filter on.
struct BufferedChange {
    std::uint64_t seq = 0;
    std::optional<history::Kind> kind;  // nullopt if unknown to this version
    Bytes subject;
    std::string event;  // "member-failed"
    std::string json;   // no trailing newline
    bool is_forgotten = false;
};
BufferedChange to_buffered_change(const history::ChangeRecord& change);

class ChangeBuffer {
public:
    static constexpr std::size_t max_changes = 1024;
    static constexpr std::size_t max_bytes = std::size_t{1} << 20;

    // Appends a change and evicts the oldest ones beyond the limits. Clears the buffer first if the
    // change is not the next in sequence.
    void add(BufferedChange change);
    // Clears the buffer unless `seq` is the next sequence number. Streams then read the missing
    // changes from the journal.
    void resume_at(std::uint64_t seq);
    void clear();
    // Returns the sequence number of the next change, or nullopt if the buffer is empty.
    std::optional<std::uint64_t> next() const;
    // Returns the oldest buffered sequence number, or nullopt if the buffer is empty.
    std::optional<std::uint64_t> oldest() const;
    // Returns null if the change is not in the buffer.
    const BufferedChange* find(std::uint64_t seq) const;

private:
    std::deque<BufferedChange> changes_;
    std::size_t bytes_ = 0;
};

}  // namespace muster::http
