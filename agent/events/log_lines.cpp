#include "agent/events/log_lines.h"

#include <algorithm>

namespace muster::events {

namespace {

using swim::Cause;
using swim::CauseKind;

bool is_plain(char c) {
    return octet(c) > ' ' && c != '\'' && c != ',' && octet(c) != 0x7f;
}

std::string quote_names(const std::vector<Bytes>& names) {
    std::string text;
    for (const Bytes& name : names)
        text += (text.empty() ? "" : ", ") + quote_name(name);
    return text;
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
            return "accused by " + name_or_self(cause.by, self);
        case CauseKind::DeclaredDead:
            return "declared dead by " + name_or_self(cause.by, self);
        case CauseKind::PushPull:
            return cause.by.empty() ? "learned in an exchange of everything known"
                                    : "learned from " + quote_name(cause.by);
        case CauseKind::Refuted:
            return "it says itself that it is alive";
        case CauseKind::Relapsing:
            return "it is accused again and again, and much of what it sends or is sent is lost";
        case CauseKind::Left:
            return "it went by itself, before its leave was heard";
        case CauseKind::Alive:
        case CauseKind::Updated:
        case CauseKind::Reaped:
            break;
    }
    return {};
}

std::string with_reason(const std::string& text, const std::string& why) {
    return why.empty() ? text : text + ": " + why;
}

}  // namespace

std::string quote_name(BytesView name) {
    if (!name.empty() && std::all_of(name.begin(), name.end(), is_plain))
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
            return member + " is back at " + event.endpoint.to_string() + ", it was " +
                   cluster::to_string(event.from);
        case MemberEvent::Kind::Leave:
            if (event.from == cluster::Status::Failed)
                return member + " left: it was failed, and a leave was heard for it";
            return member + " left";
        case MemberEvent::Kind::Failed:
            return with_reason(member + " failed", why);
        case MemberEvent::Kind::Update:
            return member + " changed its tags or its address";
        case MemberEvent::Kind::Reap:
            return member + " is forgotten, it was " + cluster::to_string(event.from);
        case MemberEvent::Kind::Suspect:
            return with_reason(member + " is suspected", why);
        case MemberEvent::Kind::Cleared:
            return with_reason(member + " is no longer suspected", why) + incarnation;
    }
    return member;
}

std::string describe(const NameConflict& conflict, BytesView self) {
    const std::string name = quote_name(conflict.name);
    if (conflict.name == self) {
        return "another host calls itself " + name + " too: it is at " +
               conflict.other.to_string() + ", we are at " + conflict.ours.to_string() +
               " (give one of the two another name, see --node)";
    }
    return "two hosts call themselves " + name + ": " + conflict.ours.to_string() + " and " +
           conflict.other.to_string() +
           "; the first is believed (rename the other, see --node, or " +
           "force-leave the first if it has moved)";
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
