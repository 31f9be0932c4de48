// CallLog holds, for each subject of one hook, the last value that any host has reported. Of two
// entries, the one with the later stamp wins. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "agent/features/history/outbox.h"

namespace muster::hooks {

class CallLog {
public:
    using Entry = history::CallEntry;
    using Writes = std::map<std::uint64_t, std::optional<Entry>>;  // nullopt deletes the subject

    // The log keeps at least this many of the newest user events, and as many other subjects.
    static constexpr std::size_t min_retained = 16384;

    std::optional<Entry> find(std::uint64_t subject) const;
    const std::map<std::uint64_t, Entry>& entries() const { return entries_; }
    // Takes an entry if it is newer than the log's. Returns whether it did.
    bool merge(std::uint64_t subject, const Entry& entry, bool wins_tie = false);
    // Like merge(), for an entry that is already stored.
    void restore(std::uint64_t subject, const Entry& entry);
    // Logs a call. Its stamp is raised above the previous one, so a slow clock cannot lose it.
    void append(std::uint64_t subject, Entry entry);
    // Replaces the entry with a value that no host has reported. Any call wins over it.
    void assume(std::uint64_t subject, std::uint64_t value) { overwrite(subject, {value}); }
    // Sets an entry whatever its stamp.
    void overwrite(std::uint64_t subject, const Entry& entry);

    // Stores the value as unknown, but only on disk. That is the truth if the agent exits before it
    // calls append() or cancel_call().
    void begin_call(std::uint64_t subject, std::int64_t wall_ns);
    void cancel_call(std::uint64_t subject) { writes_[subject] = find(subject); }

    // Returns what the caller must store.
    Writes take_writes() { return std::exchange(writes_, {}); }

private:
    std::int64_t next_stamp(std::uint64_t subject, std::int64_t wall_ns) const;
    void evict_oldest(bool user_events);

    std::map<std::uint64_t, Entry> entries_;
    Writes writes_;
    std::size_t evict_at_ = min_retained;  // the size at which old entries are next looked for
};

// Returns the Entry::host for a call that ended as a dead letter. See dead_letter_note.
Bytes with_dead_letter_note(BytesView host);
// Returns the host that made the call. Compare this with a name, because Entry::host may have a
// note.
BytesView caller_of(const CallLog::Entry& entry);
// Returns the end of a sentence for the operator, such as "was handled by n1".
std::string outcome_text(const CallLog::Entry& entry);

// Returns true if no host has reported the entry's value (assumptions.h).
bool is_assumed(const CallLog::Entry& entry);

}  // namespace muster::hooks
