// TableTransfer carries a leader's last table to its successor (docs/internals/locks.md, rule 14).
//
// The successor is not always known, so the old leader sends its table to all voters, and each
// keeps the newest one. A new leader that lacks pages asks the voters for them during its first
// second. If that fails, it waits out its grace periods.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "agent/features/locks/messages.h"
#include "swim/base/time.h"

namespace muster::locks {

// What a leader had when it stopped serving. All times are relative to that moment.
struct FinalTable {
    GraceLeft grace;
    std::vector<TableEntry> entries;
    bool operator==(const FinalTable&) const = default;
};

class TableTransfer {
public:
    // Identifies a table.
    struct Source {
        election::ClusterId cluster = election::no_cluster;
        election::Term term = 0;
        bool operator==(const Source&) const = default;
    };

    // Keeps this node's final table and sends it to the other `voters`. Stops fetching.
    void offer(Source source, const FinalTable& table, const std::vector<Bytes>& voters,
               std::vector<Outgoing>& out);
    // Keeps a page, unless its table is older than the one that is kept.
    void on_page(TablePage page);
    void on_request(const Peer& from, const TableRequest& request,
                    std::vector<Outgoing>& out) const;

    // Begins to ask the other `voters` for the missing pages of a table.
    void fetch(TimePoint now, Source source, std::vector<Bytes> voters);
    void stop_fetching() { request_at_ = never; }
    // Removes and returns the table of `source` if it is complete, and then stops fetching.
    std::optional<FinalTable> take(Source source);

    void tick(TimePoint now, std::vector<Outgoing>& out);
    TimePoint next_deadline() const { return request_at_; }

private:
    void send_pages(const Peer& to, std::uint32_t first, std::size_t count,
                    std::vector<Outgoing>& out) const;

    Source kept_;
    std::map<std::uint32_t, TablePage> pages_;  // of kept_, by index
    Source wanted_;
    std::vector<Bytes> voters_;
    TimePoint request_at_ = never;
    unsigned requests_left_ = 0;
};

}  // namespace muster::locks
