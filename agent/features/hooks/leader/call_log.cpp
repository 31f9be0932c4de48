#include "agent/features/hooks/leader/call_log.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <vector>

#include "agent/features/hooks/leader/messages.h"
#include "agent/features/hooks/leader/observation.h"

namespace muster::hooks {

namespace {

// Follows the name in Entry::host if the call ended as a dead letter. An entry has no field for
// that, and the note is stored and sent with the name, so it must never change.
constexpr BytesView dead_letter_note = " (as a dead letter)";

}  // namespace

std::optional<CallLog::Entry> CallLog::find(std::uint64_t subject) const {
    const auto found = entries_.find(subject);
    return found == entries_.end() ? std::nullopt : std::optional(found->second);
}

bool CallLog::merge(std::uint64_t subject, const Entry& entry, bool wins_tie) {
    const std::optional<Entry> known = find(subject);
    if (known && (wins_tie ? known->stamp > entry.stamp : known->stamp >= entry.stamp))
        return false;
    overwrite(subject, entry);
    return true;
}

void CallLog::restore(std::uint64_t subject, const Entry& entry) {
    if (merge(subject, entry) && entries_.contains(subject))
        writes_.erase(subject);
}

void CallLog::append(std::uint64_t subject, Entry entry) {
    entry.stamp = next_stamp(subject, entry.stamp);
    overwrite(subject, entry);
}

void CallLog::overwrite(std::uint64_t subject, const Entry& entry) {
    if (entries_.size() >= evict_at_) {
        evict_oldest(/*user_events=*/true);
        evict_oldest(/*user_events=*/false);
        evict_at_ = entries_.size() + min_retained / 8;
    }
    writes_[subject] = entries_[subject] = entry;
}

void CallLog::begin_call(std::uint64_t subject, std::int64_t wall_ns) {
    writes_[subject] = Entry{value::unknown, next_stamp(subject, wall_ns)};
}

std::int64_t CallLog::next_stamp(std::uint64_t subject, std::int64_t wall_ns) const {
    constexpr std::int64_t last = std::numeric_limits<std::int64_t>::max();
    return std::max(wall_ns, std::min(find(subject).value_or(Entry()).stamp, last - 1) + 1);
}

void CallLog::evict_oldest(bool user_events) {
    std::vector<std::pair<std::int64_t, std::uint64_t>> by_age;
    for (const auto& [subject, entry] : entries_)
        if ((entry.value == value::done) == user_events)
            by_age.emplace_back(entry.stamp, subject);
    std::ranges::sort(by_age, std::greater<>());
    for (std::size_t i = min_retained; i < by_age.size(); ++i) {
        entries_.erase(by_age[i].second);
        writes_[by_age[i].second].reset();
    }
}

Bytes with_dead_letter_note(BytesView host) {
    return Bytes(host.substr(0, max_logged_name - dead_letter_note.size()))
        .append(dead_letter_note);
}

BytesView caller_of(const CallLog::Entry& entry) {
    BytesView host = entry.host;
    if (host.ends_with(dead_letter_note))
        host.remove_suffix(dead_letter_note.size());
    return host;
}

std::string outcome_text(const CallLog::Entry& entry) {
    if (entry.host.empty())
        return "was already known when the hook was loaded";
    const Bytes caller(caller_of(entry));
    return (caller == entry.host ? "was handled by " : "became a dead letter on ") + caller;
}

bool is_assumed(const CallLog::Entry& entry) {
    return entry.host.empty() && entry.value != value::unknown;
}

}  // namespace muster::hooks
