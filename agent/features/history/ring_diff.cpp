#include "agent/features/history/ring_diff.h"

#include <string>

#include "agent/core/ring/member_set.h"
#include "swim/base/integers.h"

namespace muster::history {

namespace {

constexpr char removed_prefix = '-';
constexpr char added_prefix = '+';
constexpr char updated_prefix = '~';
constexpr char omitted_prefix = '#';

}  // namespace

RingDiff ring_diff_of(const ring::Change& change) {
    std::vector<BytesView> removed;
    std::vector<BytesView> added;
    std::vector<BytesView> updated;
    const std::vector<ring::Member>& before = change.before->members();
    auto old = before.begin();
    for (const ring::Member& member : change.after->members()) {
        for (; old != before.end() && old->name < member.name; ++old)
            removed.emplace_back(old->name);
        if (old == before.end() || old->name != member.name)
            added.emplace_back(member.name);
        else if (*old++ != member)
            updated.emplace_back(member.name);
    }
    for (; old != before.end(); ++old)
        removed.emplace_back(old->name);

    RingDiff diff;
    std::size_t room = max_ring_diff_names;
    const auto keep = [&](const std::vector<BytesView>& names, std::vector<Bytes>& kept) {
        for (; room > 0 && kept.size() < names.size(); --room)
            kept.emplace_back(names[kept.size()]);
        diff.omitted += names.size() - kept.size();
    };
    keep(removed, diff.removed);
    keep(added, diff.added);
    keep(updated, diff.updated);
    return diff;
}

std::vector<Bytes> encode_ring_diff(const RingDiff& diff) {
    std::vector<Bytes> entries;
    const auto append = [&entries](char prefix, const std::vector<Bytes>& names) {
        for (const Bytes& name : names)
            entries.push_back(prefix + name);
    };
    append(removed_prefix, diff.removed);
    append(added_prefix, diff.added);
    append(updated_prefix, diff.updated);
    if (diff.omitted > 0)
        entries.push_back(omitted_prefix + std::to_string(diff.omitted));
    return entries;
}

RingDiff decode_ring_diff(const std::vector<Bytes>& entries) {
    RingDiff diff;
    for (const Bytes& entry : entries)
        if (entry.starts_with(removed_prefix))
            diff.removed.push_back(entry.substr(1));
        else if (entry.starts_with(added_prefix))
            diff.added.push_back(entry.substr(1));
        else if (entry.starts_with(updated_prefix))
            diff.updated.push_back(entry.substr(1));
        else if (entry.starts_with(omitted_prefix))
            diff.omitted = leading_integer<std::uint64_t>(entry.substr(1)).value_or(diff.omitted);
    return diff;
}

}  // namespace muster::history
