#include "agent/features/hooks/filter.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "agent/core/cluster/tags/tags.h"
#include "agent/features/history/member_rows.h"
#include "agent/features/history/settings_update.h"
#include "agent/features/hooks/start_joins.h"
#include "agent/platform/format/escape.h"
#include "agent/platform/format/utf8_regex.h"
#include "swim/base/lists.h"

namespace muster::hooks {

namespace {

using format::Utf8Regex;
using history::Change;
using history::Kind;

// Starts the names of the user events that agents send to each other.
constexpr std::string_view internal_event_prefix = "muster:";

}  // namespace

struct Filter::Expressions {
    std::string hook;
    EventSet on;
    // For a Serf event handler, its filters as written. It gets only internal events named there.
    std::optional<std::vector<std::string>> serf_filters;
    Spec::Whose whose = Spec::Whose::Anybody;
    Bytes self;
    bool acts_for_cluster = false;
    bool needs_start = false;         // although `on` lacks it
    std::optional<Utf8Regex> member;  // nullopt matches any name
    std::vector<std::pair<Bytes, Utf8Regex>> tags;

    bool matches_user_event(BytesView name) const {
        return !serf_filters || !name.starts_with(internal_event_prefix) ||
               std::ranges::count(*serf_filters, "user:" + Bytes(name)) > 0;
    }

    bool matches_name(BytesView name) const {
        if (whose != Spec::Whose::Anybody && (name == self) != (whose == Spec::Whose::Self))
            return false;
        return !member || member->matches(name);
    }

    bool matches_tags(BytesView encoded) const {
        if (tags.empty())
            return true;
        const cluster::Tags member_tags =
            encoded.empty() ? cluster::Tags() : cluster::decode_tags(encoded);
        return std::ranges::all_of(tags, [&](const auto& rule) {
            return rule.second.matches(cluster::tag_value(member_tags, rule.first));
        });
    }
};

Filter::Filter(std::shared_ptr<const Expressions> expressions)
    : expressions_(std::move(expressions)) {}

Result<Filter> Filter::compile(const Spec& spec, Bytes self) {
    constexpr auto full_match = Utf8Regex::Matching::FullMatch;
    if (spec.tags.size() > format::max_tag_regexes) {
        return Error{fmt::format("tags: {} regexes given, but the limit is {}", spec.tags.size(),
                                 format::max_tag_regexes)};
    }
    auto expressions = std::make_shared<Expressions>();
    expressions->hook = spec.name;
    expressions->on = spec.on;
    if (spec.serf)
        expressions->serf_filters = EventSet::split(spec.on_text);
    expressions->whose = spec.whose;
    expressions->acts_for_cluster = has_standbys(spec);
    expressions->needs_start = gets_start_as_joins(spec);
    expressions->self = std::move(self);
    if (!spec.member.empty()) {
        Result<Utf8Regex> compiled = Utf8Regex::compile("the name", spec.member, full_match);
        if (!compiled)
            return Error{"member: " + compiled.error().text};
        expressions->member = *std::move(compiled);
    }
    for (const auto& [tag, text] : spec.tags) {
        Result<Utf8Regex> compiled =
            Utf8Regex::compile("tag '" + format::printable(tag) + "'", text, full_match);
        if (!compiled)
            return Error{"tags: " + compiled.error().text};
        expressions->tags.emplace_back(tag, *std::move(compiled));
    }
    return Filter(std::move(expressions));
}

bool Filter::matches(const Change& change) const {
    const Expressions& rules = *expressions_;
    if (change.kind == Kind::Start && rules.needs_start)
        return true;
    // What this host has forgotten must not be removed from what its former cluster shares.
    if (!rules.on.selects(change) || (rules.acts_for_cluster && history::is_forgotten(change)))
        return false;
    if (change.kind == Kind::UserEvent)
        return rules.matches_user_event(change.subject);
    if (change.kind == Kind::Gap)
        return change.subject.empty() || change.subject == rules.hook;
    if (change.kind == Kind::Conflict || change.kind == Kind::ServiceTags)
        return rules.matches_name(change.subject);
    if (!history::is_member_event(change.kind) && !history::is_service_event(change.kind))
        return true;
    if (!rules.matches_name(change.subject) || history::only_announces_settings(change))
        return false;
    return rules.matches_tags(change.tags) ||
           (change.tags_before && history::is_live(change.from) &&
            rules.matches_tags(*change.tags_before));
}

bool Filter::may_match(const Change& change) const {
    return expressions_->on.awaits(change);
}

bool Filter::matches_query(BytesView name) const {
    return expressions_->on.contains_query(name);
}

const EventSet& Filter::on() const {
    return expressions_->on;
}

bool Filter::matches_name(BytesView member) const {
    return expressions_->matches_name(member);
}

bool Filter::is_selective() const {
    return expressions_->member || !expressions_->tags.empty();
}

bool Filter::matches_tags(BytesView encoded) const {
    return expressions_->matches_tags(encoded);
}

std::string unmatched_filter_warning(const Spec& spec, const Filter& filter,
                                     const history::MemberSnapshot& members) {
    std::vector<std::string> keys;
    if (!spec.member.empty())
        keys.emplace_back("`member`");
    if (!spec.tags.empty())
        keys.emplace_back("`tags`");
    if (spec.whose != Spec::Whose::Anybody)
        keys.emplace_back("`whose`");
    const auto is_selected = [&](const auto& member) {
        return filter.matches_name(member.first) && filter.matches_tags(member.second.tags);
    };
    if (keys.empty() || std::ranges::any_of(members, is_selected))
        return {};
    return "no member that this agent lists matches the hook's " + join(keys, " and ") +
           ", so real events about these members do not run it (a test ignores the filters; "
           "compare them with `muster members`)";
}

bool names_query(const Spec& spec, BytesView name) {
    const auto names_it = [name](const EventSet& on) {
        return !on.has_all_queries() && on.contains_query(name);
    };
    // A set that has all queries has forgotten the names beside them.
    const std::vector<std::string> filters = EventSet::split(spec.on_text);
    return names_it(spec.on) || std::ranges::any_of(filters, [&](const std::string& filter) {
               const Result<EventSet> on = EventSet::parse(filter);
               return on && names_it(*on);
           });
}

history::HookRoute route_of(const Spec& spec, const Filter& filter) {
    return {spec.name, spec.queue,
            [filter](const Change& change) { return filter.matches(change); }, has_standbys(spec),
            needs_large_side(spec.only)};
}

}  // namespace muster::hooks
