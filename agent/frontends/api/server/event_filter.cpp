#include "agent/frontends/api/server/event_filter.h"

#include <algorithm>
#include <utility>

namespace muster::api {

std::optional<EventFilter> EventFilter::parse(std::string_view type, bool extended) {
    EventFilter filter;
    if (type.size() > max_size)
        return std::nullopt;
    if (type.empty())
        type = "*";
    for (;;) {
        const std::size_t comma = type.find(',');
        if (!filter.add(type.substr(0, comma), extended))
            return std::nullopt;
        if (comma == std::string_view::npos)
            return filter;
        type.remove_prefix(comma + 1);
    }
}

void EventFilter::Names::add(std::string_view name) {
    if (name.empty())
        all = true;
    else
        listed.emplace_back(name);
}

bool EventFilter::Names::contains(BytesView name) const {
    return all || std::ranges::contains(listed, name);
}

bool EventFilter::add(std::string_view filter, bool extended) {
    const bool everything = filter == "*";
    bool known = everything;
    for (auto& [prefix, names] : {std::pair(std::string_view("user"), &user_events_),
                                  std::pair(std::string_view("query"), &queries_)}) {
        if (everything || filter == prefix) {
            names->add({});
            known = true;
        } else if (filter.starts_with(prefix) && filter.substr(prefix.size()).starts_with(':')) {
            names->add(filter.substr(prefix.size() + 1));
            known = true;
        }
    }
    for (const history::KindInfo& info : history::all_kinds()) {
        using history::Streams;
        if (info.streams == Streams::None || (info.streams != Streams::Serf && !extended))
            continue;
        if (filter == info.name || (everything && info.streams != Streams::ByName)) {
            kinds_ |= history::bit_of(info.kind);
            known = true;
        }
    }
    return known;
}

bool EventFilter::matches(const events::Event& event) const {
    if (const auto* query = std::get_if<cluster::IncomingQuery>(&event))
        return queries_.contains(query->name);
    if (const auto* user_event = std::get_if<cluster::IncomingEvent>(&event))
        return user_events_.contains(user_event->name);
    const std::optional<history::Kind> kind = events::kind_of(event);
    return kind && contains(*kind);
}

}  // namespace muster::api
