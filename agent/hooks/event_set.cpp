#include "agent/hooks/event_set.h"

#include <algorithm>
#include <string>

#include "agent/format/escape.h"
#include "agent/format/suggest.h"

namespace muster::hooks {

namespace {

using history::Kind;
using history::KindInfo;

std::string_view trimmed(std::string_view text) {
    const std::size_t begin = text.find_first_not_of(" \t");
    if (begin == std::string_view::npos)
        return {};
    return text.substr(begin, text.find_last_not_of(" \t") - begin + 1);
}

// Returns every filter that takes no name, wildcards first.
std::vector<std::string> known_filters() {
    std::vector<std::string> known{"*", "all"};
    for (const KindInfo& info : history::all_kinds())
        known.emplace_back(info.name);
    known.emplace_back("query");
    return known;
}

Error unknown_event_error(std::string_view filter) {
    const std::vector<std::string> known = known_filters();
    std::string text = "unknown event '" + format::printable(filter) + "' (";
    if (const std::string suggestion = format::closest_match(filter, known); !suggestion.empty())
        text += "did you mean '" + suggestion + "'? ";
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
    const auto position = std::lower_bound(listed.begin(), listed.end(), name);
    if (!all && (position == listed.end() || *position != name))
        listed.emplace(position, name);
}

bool EventSet::Names::contains(BytesView name) const {
    return all || std::binary_search(listed.begin(), listed.end(), name);
}

std::vector<std::string> EventSet::split(std::string_view text) {
    std::vector<std::string> filters;
    for (;;) {
        const std::size_t comma = text.find(',');
        filters.emplace_back(trimmed(text.substr(0, comma)));
        if (comma == std::string_view::npos)
            return filters;
        text.remove_prefix(comma + 1);
    }
}

Result<EventSet> EventSet::parse(std::string_view text) {
    return parse(split(text));
}

Result<EventSet> EventSet::parse(const std::vector<std::string>& filters) {
    if (filters.empty())
        return Error{
            "no events given (list event names, or use '*' for Serf's events or 'all' for every "
            "event)"};
    if (filters.size() > max_filters)
        return Error{std::to_string(filters.size()) + " events given, but the limit is " +
                     std::to_string(max_filters) + " (use 'all' for every event)"};
    EventSet events;
    for (const std::string& filter : filters) {
        if (!events.add(filter))
            return unknown_event_error(filter);
    }
    return events;
}

bool EventSet::add(std::string_view filter) {
    if (filter == "*" || filter == "all") {
        for (const KindInfo& info : history::all_kinds()) {
            const bool selected = filter == "all" || info.streams == history::Streams::Serf;
            if (selected && info.kind != Kind::UserEvent)
                kinds_ |= history::bit_of(info.kind);
        }
        user_events_.add({});
        queries_.add({});
        return true;
    }
    for (auto& [prefix, names] : {std::pair(std::string_view("user"), &user_events_),
                                  std::pair(std::string_view("query"), &queries_)}) {
        if (filter == prefix || (filter.starts_with(prefix) && filter[prefix.size()] == ':')) {
            names->add(filter.substr(std::min(prefix.size() + 1, filter.size())));
            return true;
        }
    }
    const KindInfo* info = history::find_kind(filter);
    if (info != nullptr)
        kinds_ |= history::bit_of(info->kind);
    return info != nullptr;
}

bool EventSet::contains(history::Kind kind, BytesView subject) const {
    if (kind == Kind::UserEvent)
        return user_events_.contains(subject);
    return (kinds_ & history::bit_of(kind)) != 0;
}

std::optional<Kind> EventSet::sample_kind() const {
    for (const KindInfo& info : history::all_kinds()) {
        if ((kinds_ & history::bit_of(info.kind)) != 0)
            return info.kind;
    }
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
