// TableSnapshot is a table in pages, on its way from the leader to a voter or from a voter to the
// next leader. Pages are sent in windows, so that they do not overflow the recipient's socket
// buffer.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "agent/features/locks/messages.h"
#include "agent/features/locks/table_transfer.h"

namespace muster::locks {

// Unacknowledged pages and changes are sent again at this interval.
inline constexpr Duration mirror_retry_interval = std::chrono::milliseconds(50);

// Returns true if a page shows a later table than this one, or belongs to another cluster.
bool is_after(const MirrorPage& page, const Epoch& epoch, ChangeNumber number);

class TableSnapshot {
public:
    TableSnapshot() = default;
    TableSnapshot(Epoch epoch, ChangeNumber number, std::uint64_t nonce, const FinalTable& table);

    const Epoch& epoch() const { return epoch_; }
    // Returns 0 if there are no pages.
    ChangeNumber number() const { return number_; }
    // Returns the pages from `first` to the end of its window.
    std::vector<MirrorPage> window(std::uint32_t first) const;

    // Adds a page. One of a later table replaces all others, and one of an earlier table is
    // ignored. Returns true if the page completes a window or the snapshot.
    bool add(MirrorPage page);
    std::uint32_t first_missing() const { return first_missing_; }
    bool complete() const { return total_ != 0 && first_missing_ == total_; }
    // REQUIRES: complete()
    FinalTable table() const;

private:
    Epoch epoch_;
    ChangeNumber number_ = 0;
    std::uint32_t total_ = 0;
    std::uint32_t first_missing_ = 0;
    std::map<std::uint32_t, MirrorPage> pages_;  // by index
};

}  // namespace muster::locks
