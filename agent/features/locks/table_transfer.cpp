#include "agent/features/locks/table_transfer.h"

#include <utility>

namespace muster::locks {

namespace {

// A longer burst could overflow a voter's socket buffer while it takes part in the election.
constexpr std::size_t pages_per_offer = 128;
constexpr std::size_t pages_per_request = 32;
constexpr Duration request_interval = std::chrono::milliseconds(100);
constexpr unsigned max_requests = 10;

}  // namespace

void TableTransfer::offer(Source source, const FinalTable& table, const std::vector<Bytes>& voters,
                          std::vector<Outgoing>& out) {
    stop_fetching();
    std::vector<std::vector<TableEntry>> parts = split_into_pages(table.entries);
    kept_ = source;
    pages_.clear();
    if (parts.size() > max_table_pages)
        return;
    const auto total = static_cast<std::uint32_t>(parts.size());
    for (std::uint32_t i = 0; i < total; ++i)
        pages_[i] = {source.cluster, source.term, i, total, table.grace, std::move(parts[i])};
    for (const Bytes& voter : voters)
        send_pages({voter}, 0, pages_per_offer, out);
}

void TableTransfer::on_page(TablePage page) {
    if (page.cluster != kept_.cluster || page.term > kept_.term) {
        kept_ = {page.cluster, page.term};
        pages_.clear();
    }
    if (page.term == kept_.term && (pages_.empty() || pages_.begin()->second.total == page.total)) {
        const std::uint32_t index = page.index;
        pages_.emplace(index, std::move(page));
    }
}

void TableTransfer::on_request(const Peer& from, const TableRequest& request,
                               std::vector<Outgoing>& out) const {
    if (kept_ == Source{request.cluster, request.term})
        send_pages(from, request.index, pages_per_request, out);
}

void TableTransfer::send_pages(const Peer& to, std::uint32_t first, std::size_t count,
                               std::vector<Outgoing>& out) const {
    for (auto page = pages_.lower_bound(first); page != pages_.end() && count > 0; ++page, --count)
        out.push_back({to, 0, page->second});
}

void TableTransfer::fetch(TimePoint now, Source source, std::vector<Bytes> voters) {
    wanted_ = source;
    voters_ = std::move(voters);
    request_at_ = now;
    requests_left_ = max_requests;
}

std::optional<FinalTable> TableTransfer::take(Source source) {
    if (kept_ != source || pages_.empty() || pages_.size() != pages_.begin()->second.total)
        return std::nullopt;
    FinalTable table;
    table.grace = pages_.begin()->second.grace;
    for (const auto& [index, page] : pages_)
        table.entries.append_range(page.entries);
    pages_.clear();
    stop_fetching();
    return table;
}

void TableTransfer::tick(TimePoint now, std::vector<Outgoing>& out) {
    if (now < request_at_)
        return;
    request_at_ = --requests_left_ > 0 ? now + request_interval : never;
    std::uint32_t missing = 0;
    while (kept_ == wanted_ && pages_.contains(missing))
        ++missing;
    for (const Bytes& voter : voters_)
        out.push_back({{voter}, 0, TableRequest{wanted_.cluster, wanted_.term, missing}});
}

}  // namespace muster::locks
