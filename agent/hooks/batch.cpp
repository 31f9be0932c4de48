#include "agent/hooks/batch.h"

#include <algorithm>

namespace muster::hooks {

namespace {

BatchedCall& append(std::vector<BatchedCall>& calls, const BatchItem& item, std::size_t from,
                    std::size_t max_items) {
    const auto found =
        std::find_if(calls.begin() + static_cast<std::ptrdiff_t>(from), calls.end(),
                     [&](const BatchedCall& call) {
                         return call.kind == item.kind && call.items.size() < max_items;
                     });
    BatchedCall& call =
        found != calls.end() ? *found : calls.emplace_back(BatchedCall{item.kind, {}});
    call.items.push_back(item);
    return call;
}

}  // namespace

std::vector<BatchedCall> batch_in_order(const std::vector<BatchItem>& items) {
    std::vector<BatchedCall> calls;
    std::map<Bytes, std::size_t> next;  // per name: the first call that may take its next change
    for (const BatchItem& item : items) {
        const BatchedCall& call = append(calls, item, next[item.name], max_batch_size);
        next[item.name] = static_cast<std::size_t>(&call - calls.data());
    }
    return calls;
}

std::vector<BatchedCall> coalesce_like_serf(const std::vector<BatchItem>& items,
                                            std::map<Bytes, history::Kind>& last_delivered,
                                            std::vector<std::uint64_t>& skipped) {
    struct MemberSummary {
        std::uint64_t last = 0;
        history::Kind first{};
        bool kind_changed = false;  // the member has events of several kinds
    };
    std::map<Bytes, MemberSummary> summaries;
    for (const BatchItem& item : items) {
        MemberSummary& summary =
            summaries.try_emplace(item.name, MemberSummary{0, item.kind}).first->second;
        summary.last = item.seq;
        summary.kind_changed = summary.kind_changed || item.kind != summary.first;
    }
    std::vector<BatchedCall> calls;
    for (const BatchItem& item : items) {
        const MemberSummary& summary = summaries[item.name];
        const auto previous = last_delivered.find(item.name);
        const bool reverted = summary.kind_changed && previous != last_delivered.end() &&
                              previous->second == item.kind &&
                              item.kind != history::Kind::MemberUpdate;
        if (summary.last != item.seq || reverted) {
            skipped.push_back(item.seq);
            continue;
        }
        append(calls, item, 0, items.size());
        if (item.kind == history::Kind::MemberReap)
            last_delivered.erase(item.name);
        else
            last_delivered[item.name] = item.kind;
    }
    return calls;
}

}  // namespace muster::hooks
