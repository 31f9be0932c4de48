#include "agent/features/hooks/event_set.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/features/history/member_rows.h"
#include "agent/platform/format/escape.h"
#include "agent/platform/format/input.h"
#include "agent/platform/format/suggest.h"

namespace muster::hooks {

namespace {

using history::Kind;
using history::KindInfo;

// Returns every filter that takes no name, wildcards first.
std::vector<std::string> known_filters() {
    std::vector<std::string> known{"*", "all"};
    for (const KindInfo& info : history::all_kinds())
        known.emplace_back(info.name);
    known.emplace_back("query");
    return known;
}

// Returns the filter that was probably meant, or an empty string. A long common prefix makes
// unrelated names look similar, such as `member-down` and `member-join`. Beyond a single typo, the
// names may therefore differ only in missing or extra letters.
std::string suggested_filter(const std::string& word, const std::vector<std::string>& known) {
    const std::string closest = format::closest_match(word, known);
    const std::size_t extra_letters =
        std::max(word.size(), closest.size()) - std::min(word.size(), closest.size());
    return format::edit_distance(word, closest) <= std::max<std::size_t>(extra_letters, 1) ? closest
                                                                                           : "";
}

Error unknown_event_error(std::string_view filter) {
    const std::vector<std::string> known = known_filters();
    std::string text = "unknown event '" + format::printable(filter) + "' (";
    if (const std::string suggestion = suggested_filter(format::keyword(filter), known);
        !suggestion.empty()) {
        text += "did you mean '" + suggestion + "'? ";
    }
    text += "valid events: ";
    for (const std::string& name : known)
        text += name + ", ";
    return Error{text + "user:NAME or query:NAME)"};
}

}  // namespace

void EventSet::Names::add(std::string_view name) {
    if (name.empty()) {
        all = true;
        listed.clear();
        return;
    }
    const auto position = std::ranges::lower_bound(listed, name);
    if (!all && (position == listed.end() || *position != name))
        listed.emplace(position, name);
}

bool EventSet::Names::contains(BytesView name) const {
    return all || std::ranges::binary_search(listed, name);
}

std::vector<std::string> EventSet::split(std::string_view text) {
    return format::split_list(text);
}

Result<EventSet> EventSet::parse(std::string_view text) {
    return parse(split(text));
}

Result<EventSet> EventSet::parse(const std::vector<std::string>& filters) {
    if (filters.empty()) {
        return Error{
            "no events given (list event names, or use '*' for Serf's events or 'all' for every "
            "event)"};
    }
    if (filters.size() > max_filters) {
        return Error{fmt::format("{} events given, but the limit is {} (use 'all' for every event)",
                                 filters.size(), max_filters)};
    }
    EventSet events;
    for (const std::string& filter : filters)
        if (!events.add(filter))
            return unknown_event_error(filter);
    return events;
}

bool EventSet::add(std::string_view filter) {
    const std::size_t colon = filter.find(':');
    const std::string type = format::keyword(filter.substr(0, colon));
    if (type == "user" || type == "query") {
        (type == "user" ? user_events_ : queries_)
            .add(colon == std::string_view::npos ? "" : filter.substr(colon + 1));
        return true;
    }
    if (colon != std::string_view::npos)
        return false;
    if (type == "*" || type == "all") {
        for (const KindInfo& info : history::all_kinds()) {
            const bool selected = type == "all" || info.streams == history::Streams::Serf;
            // Released hooks on "all" do not expect the later kinds.
            if (selected && info.kind != Kind::UserEvent && info.kind <= Kind::KvChanged)
                kinds_ |= history::bit_of(info.kind);
        }
        user_events_.add({});
        queries_.add({});
        return true;
    }
    history::KindBits selected = 0;
    for (const KindInfo& info : history::all_kinds()) {
        const std::string_view name = info.name;
        if (type.ends_with("-*") ? name.starts_with(type.substr(0, type.size() - 1)) : name == type)
            selected |= history::bit_of(info.kind);
    }
    kinds_ |= selected;
    return selected != 0;
}

bool EventSet::contains(history::Kind kind, BytesView subject) const {
    if (kind == Kind::UserEvent)
        return user_events_.contains(subject);
    return (kinds_ & history::bit_of(kind)) != 0;
}

bool EventSet::selects(history::Kind kind, BytesView subject, bool is_forgotten) const {
    return contains(kind, subject) &&
           (kind != Kind::MemberLeave || !is_forgotten || contains(Kind::MemberFailed, {}));
}

bool EventSet::selects(const history::Change& change) const {
    return selects(change.kind, change.subject, history::is_forgotten(change));
}

bool EventSet::awaits(const history::Change& change) const {
    const bool has_service_events =
        contains(Kind::ServiceUp, {}) || contains(Kind::ServiceDown, {});
    return contains(change.kind, change.subject) ||
           (has_service_events && history::is_member_event(change.kind));
}

bool EventSet::has_category(history::Category category) const {
    return std::ranges::any_of(history::all_kinds(), [&](const KindInfo& info) {
        return info.category == category && contains(info.kind, {});
    });
}

bool EventSet::follows_members() const {
    return has_category(history::Category::Member) || has_category(history::Category::Service);
}

bool EventSet::wants_resync() const {
    constexpr history::KindBits kinds =
        history::bit_of(Kind::MemberJoin) | history::bit_of(Kind::MemberUpdate) |
        history::bit_of(Kind::Ring) | history::bit_of(Kind::Start) | history::bit_of(Kind::Gap);
    return (kinds_ & kinds) != 0;
}

std::optional<Kind> EventSet::sample_kind() const {
    for (const KindInfo& info : history::all_kinds())
        if ((kinds_ & history::bit_of(info.kind)) != 0)
            return info.kind;
    return std::nullopt;
}

std::optional<Bytes> EventSet::Names::sample(BytesView fallback) const {
    if (all)
        return Bytes(fallback);
    return listed.empty() ? std::nullopt : std::optional(listed.front());
}

bool EventSet::contains_query(BytesView name) const {
    return queries_.contains(name);
}

bool EventSet::has_queries() const {
    return queries_.all || !queries_.listed.empty();
}

}  // namespace muster::hooks
