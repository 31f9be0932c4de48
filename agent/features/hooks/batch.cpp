#include "agent/features/hooks/batch.h"

#include <algorithm>
#include <utility>

#include "agent/features/hooks/net_change.h"

namespace muster::hooks {

namespace {

// Returns the first call from index `from` on that has room for such an event, or a new call.
BatchedCall& call_for(std::vector<BatchedCall>& calls, history::Kind kind, unsigned attempts,
                      std::size_t from, std::size_t max_items) {
    const auto found = std::find_if(calls.begin() + static_cast<std::ptrdiff_t>(from), calls.end(),
                                    [&](const BatchedCall& call) {
                                        return call.kind == kind && call.attempts == attempts &&
                                               call.items.size() < max_items;
                                    });
    return found != calls.end() ? *found : calls.emplace_back(BatchedCall{kind, attempts, {}});
}

}  // namespace

std::vector<BatchedCall> batch_in_order(const std::vector<BatchItem>& items) {
    std::vector<BatchedCall> calls;
    // The first call that may take the next change with this name, or at this address.
    std::map<Bytes, std::size_t> by_name;
    std::map<Bytes, std::size_t> by_address;
    for (const BatchItem& item : items) {
        const Bytes address = item.details.substr(0, item.details.find(' '));
        const std::size_t first = std::max(by_name[item.name], by_address[address]);
        BatchedCall& call = call_for(calls, item.kind, item.attempts, first, max_batch_size);
        call.items.push_back(item);
        by_name[item.name] = static_cast<std::size_t>(&call - calls.data());
        if (!address.empty())
            by_address[address] = by_name[item.name];
    }
    return calls;
}

history::Kind keep_net_change(std::vector<BatchItem>& items, std::vector<std::uint64_t>& skipped) {
    std::vector<history::Kind> kinds;
    kinds.reserve(items.size());
    for (const BatchItem& item : items)
        kinds.push_back(item.kind);
    const std::size_t deciding = deciding_event(kinds);
    std::vector<BatchItem> kept;
    for (std::size_t i = 0; i < items.size(); ++i)
        if (i == 0 || i == deciding || i + 1 == items.size())
            kept.push_back(std::move(items[i]));
        else
            skipped.push_back(items[i].seq);
    items = std::move(kept);
    return kinds[deciding];
}

std::vector<BatchedCall> coalesce_like_serf(const std::vector<BatchItem>& items,
                                            LastDeliveredMap& last_delivered,
                                            std::vector<std::uint64_t>& skipped) {
    std::map<Bytes, std::vector<BatchItem>> by_member;
    for (const BatchItem& item : items)
        by_member[item.name].push_back(item);
    std::vector<BatchedCall> calls;
    for (auto& [name, own] : by_member) {
        const history::Kind first_kind = own.front().kind;
        const bool kind_changed = std::ranges::any_of(
            own, [&](const BatchItem& item) { return item.kind != first_kind; });
        const history::Kind kind = keep_net_change(own, skipped);
        const BatchItem& last = own.back();
        const auto previous = last_delivered.find(name);
        if (kind_changed && kind != history::Kind::MemberUpdate && !last.details.empty() &&
            previous != last_delivered.end() && previous->second.kind == kind &&
            previous->second.details == last.details) {
            for (const BatchItem& item : own)
                skipped.push_back(item.seq);
            continue;
        }
        if (kind == history::Kind::MemberReap)
            last_delivered.erase(name);
        else
            last_delivered[name] = {kind, last.details};
        BatchedCall& call = call_for(calls, kind, last.attempts, 0, items.size());
        call.items.append_range(own);
    }
    for (BatchedCall& call : calls)
        std::ranges::sort(call.items, {}, &BatchItem::seq);
    return calls;
}

}  // namespace muster::hooks
