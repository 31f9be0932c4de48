#include "agent/features/events/log_lines.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/features/history/describe.h"
#include "swim/base/lists.h"

namespace muster::events {

namespace {

using swim::Cause;
using swim::CauseKind;

bool is_plain(char c) {
    return octet(c) > ' ' && c != '\'' && c != ',' && octet(c) != 0x7f;
}

std::string quote_names(const std::vector<Bytes>& names) {
    return join(names, ", ", quote_name);
}

std::string name_or_self(BytesView name, BytesView self) {
    return quote_name(name.empty() ? self : name);
}

// Returns a description of `cause`, or an empty string if it needs none.
std::string reason(const Cause& cause, BytesView self) {
    switch (cause.kind) {
        case CauseKind::ProbeFailed:
        case CauseKind::TimedOut: {
            std::string text = "no answer to probes from " + name_or_self(cause.by, self);
            if (!cause.others.empty())
                text += ", confirmed by " + quote_names(cause.others);
            return text;
        }
        case CauseKind::Accused:
            return cause.by.empty() ? "" : "reported by " + quote_name(cause.by);
        case CauseKind::DeclaredDead:
            return "reported by " + name_or_self(cause.by, self);
        case CauseKind::PushPull:
            return cause.by.empty() ? "learned by push/pull"
                                    : "learned by push/pull with " + quote_name(cause.by);
        case CauseKind::Refuted:
            return "it refuted the suspicion";
        case CauseKind::Relapsing:
            return "held out because it keeps refuting suspicions, which indicates packet loss";
        case CauseKind::CrashLoop:
            return "held out because it keeps restarting (crash loop)";
        case CauseKind::Left:
            return "it shut down before its leave intent arrived";
        case CauseKind::Alive:
        case CauseKind::Updated:
        case CauseKind::Reaped:
            break;
    }
    return {};
}

std::string update_phrase(const MemberEvent& event) {
    const std::string tags =
        history::describe_metadata_change(event.tags_before, event.tags, event.name);
    return tags.empty() ? "was updated (address " + event.endpoint.to_string() + ")" : tags;
}

std::string with_reason(const std::string& text, const std::string& why) {
    return why.empty() ? text : text + ": " + why;
}

}  // namespace

std::string quote_name(BytesView name) {
    if (!name.empty() && std::ranges::all_of(name, is_plain))
        return std::string(name);
    return "'" + std::string(name) + "'";
}

std::string describe(const MemberEvent& event, BytesView self) {
    std::string member = "member " + quote_name(event.name);
    const std::string why = reason(event.cause, self);
    const std::string incarnation = " (incarnation " + std::to_string(event.incarnation) + ")";
    switch (event.kind) {
        case MemberEvent::Kind::Join:
            if (event.from == cluster::Status::None)
                return member + " joined at " + event.endpoint.to_string();
            return fmt::format("{} rejoined at {} (previous status: {})", member,
                               event.endpoint.to_string(), cluster::to_string(event.from));
        case MemberEvent::Kind::Leave:
            if (event.from == cluster::Status::Failed)
                return member + " left (previous status: failed)";
            return member + " left";
        case MemberEvent::Kind::Failed:
            if (event.from == cluster::Status::Left)
                return member + " failed: it rejoined but is held out";
            return with_reason(member + " failed", why);
        case MemberEvent::Kind::Update:
            return member + " " + update_phrase(event);
        case MemberEvent::Kind::Reap:
            return fmt::format("{} was removed from the member list (previous status: {})", member,
                               cluster::to_string(event.from));
        case MemberEvent::Kind::Suspect:
            return with_reason(member + " is suspected", why);
        case MemberEvent::Kind::Cleared:
            return with_reason(member + " is no longer suspected", why) + incarnation;
    }
    return member;
}

std::string MemberLines::next(const MemberEvent& event, BytesView self) {
    using Kind = MemberEvent::Kind;
    if (event.kind == Kind::Failed)
        failed_.insert(event.name);
    const bool ends_failure =
        event.kind == Kind::Join || event.kind == Kind::Leave || event.kind == Kind::Reap;
    if (!ends_failure || failed_.erase(event.name) > 0 || event.from != cluster::Status::Failed)
        return describe(event, self);
    const std::string action = event.kind == Kind::Join ? "joined at " + event.endpoint.to_string()
                               : event.kind == Kind::Leave ? "left"
                                                           : "was removed from the member list";
    return fmt::format("member {} {} (known from this agent's previous run)",
                       quote_name(event.name), action);
}

std::string MemberLines::inferred_failure(const Bytes& name) {
    failed_.insert(name);
    return "member " + quote_name(name) + " failed: it has not answered since this agent started";
}

std::string describe(const NameConflict& conflict, BytesView self) {
    const std::string name = quote_name(conflict.name);
    if (conflict.name == self) {
        return fmt::format(
            "name conflict: the host at {} also uses this agent's name {}; this agent is at {} "
            "(rename one of them with --node or a new invitation, or wait if this host replaces "
            "that one)",
            conflict.other.to_string(), name, conflict.ours.to_string());
    }
    return fmt::format(
        "name conflict: {} and {} both use the name {}; ignoring the second (rename it with --node "
        "or a new invitation, or wait if it replaces the first)",
        conflict.ours.to_string(), conflict.other.to_string(), name);
}

LogFields log_fields_of(const history::Change& change) {
    LogFields fields;
    fields.event = history::to_string(change.kind);
    fields.member = change.subject;
    if (history::is_member_event(change.kind)) {
        fields.from = history::to_string(change.from);
        fields.to = history::to_string(change.to);
    } else if (history::is_leader_event(change.kind) && change.term() != 0) {
        fields.term = change.term();
    }
    return fields;
}

}  // namespace muster::events
