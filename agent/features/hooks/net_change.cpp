#include "agent/features/hooks/net_change.h"

#include <algorithm>
#include <map>
#include <utility>

#include "agent/features/history/member_snapshot.h"

namespace muster::hooks {

namespace {

bool is_departure(history::Kind kind) {
    return kind == history::Kind::MemberLeave || kind == history::Kind::MemberFailed ||
           kind == history::Kind::MemberReap;
}

int rank_of(history::Kind kind) {
    if (kind == history::Kind::MemberJoin)
        return 2;
    return kind == history::Kind::MemberUpdate ? 1 : 0;
}

history::Change merge(const std::vector<const history::Change*>& changes) {
    std::vector<history::Kind> kinds;
    kinds.reserve(changes.size());
    for (const history::Change* change : changes)
        kinds.push_back(change->kind);
    const history::Change& first = *changes.front();
    const history::Change& deciding = *changes[deciding_event(kinds)];
    history::Change net = *changes.back();
    net.kind = deciding.kind;
    net.cause = deciding.cause;
    net.by = deciding.by;
    net.others = deciding.others;
    // A member that failed and came back is reported as a join from failed, not from alive.
    const bool returned = first.from == net.to ||
                          (net.kind == history::Kind::MemberJoin && history::is_live(first.from));
    net.from = returned ? deciding.from : first.from;
    const Bytes tags_before = first.tags_before.value_or(first.tags);
    net.tags_before.reset();
    if (first.from != history::MemberState::None && tags_before != net.tags)
        net.tags_before = tags_before;
    return net;
}

}  // namespace

std::size_t deciding_event(std::span<const history::Kind> kinds) {
    std::size_t deciding = kinds.size() - 1;
    for (std::size_t i = kinds.size(); i > 0 && !is_departure(kinds[i - 1]); --i)
        if (rank_of(kinds[i - 1]) > rank_of(kinds[deciding]))
            deciding = i - 1;
    return deciding;
}

std::vector<history::Change> net_changes(const std::vector<history::Change>& changes,
                                         const Filter& filter) {
    std::map<BytesView, std::vector<const history::Change*>> by_member;
    for (const history::Change& change : changes)
        by_member[change.subject].push_back(&change);
    std::vector<history::Change> merged;
    for (const auto& [name, own] : by_member) {
        history::Change net = merge(own);
        if (!filter.matches(net))
            net = *own.back();
        merged.push_back(std::move(net));
    }
    std::ranges::sort(merged, {}, &history::Change::seq);
    return merged;
}

}  // namespace muster::hooks
