#include "agent/features/hooks/invocation.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "agent/core/ring/member_set.h"
#include "agent/features/history/change_record.h"
#include "agent/features/hooks/leader/observation.h"
#include "agent/platform/format/encoder.h"
#include "agent/platform/format/escape.h"
#include "agent/platform/format/timestamp.h"
#include "swim/base/ascii.h"
#include "swim/base/assert.h"
#include "swim/base/hex.h"
#include "swim/base/lists.h"

namespace muster::hooks {

namespace {

using history::Change;
using history::Kind;
using history::MemberState;

// Builds "NAME=VALUE" entries. Callers must not set a name twice, as shells differ on which wins.
class Environment {
public:
    void set(std::string_view name, BytesView value) {
        std::string& entry = entries_.emplace_back(name);
        entry += '=';
        for (const char c : value)
            if (c == '\0')
                entry += "\\x00";
            else
                entry += c;
    }
    void set(std::string_view name, std::uint64_t value) { set(name, std::to_string(value)); }

    std::vector<std::string> take() { return std::move(entries_); }

private:
    std::vector<std::string> entries_;
};

// Returns the variable name for a tag, as Serf does: upper case, with one underscore for each
// character that is not allowed.
std::string tag_variable(BytesView key) {
    std::string name = "SERF_TAG_";
    for (std::size_t at = 0; at < key.size();) {
        name += ascii::is_alphanumeric(key[at]) ? ascii::to_upper(key[at]) : '_';
        at += std::max<std::size_t>(format::utf8_length(key, at), 1);
    }
    return name;
}

// Sets the variables that every call has.
void set_common(Environment& environment, std::string_view event, const Spec& spec,
                const Caller& caller) {
    environment.set("SERF_EVENT", event);
    environment.set("SERF_SELF_NAME", caller.name);
    environment.set("SERF_SELF_ROLE", cluster::tag_value(caller.tags, "role"));
    std::map<std::string, BytesView> tags;  // if two tags map to one name, the later wins
    for (const auto& [key, value] : caller.tags)
        tags[tag_variable(key)] = value;
    for (const auto& [name, value] : tags)
        environment.set(name, value);
    environment.set("MUSTER_EVENT", event);
    environment.set("MUSTER_HOOK", spec.name);
    environment.set("MUSTER_SELF", caller.name);
    environment.set("MUSTER_API", caller.api);
}

void set_leadership(Environment& environment, const Caller& caller) {
    environment.set("MUSTER_QUORUM", !caller.quorum ? "none" : *caller.quorum ? "yes" : "no");
    environment.set("MUSTER_LEADER", caller.leader);
    if (caller.term)
        environment.set("MUSTER_TERM", *caller.term);
}

// Replaces what the agent knows now with what a leader or quorum event says itself.
Caller as_of_event(Caller caller, const Change& change) {
    const bool is_regained = change.kind == Kind::QuorumRegained;
    if (is_regained || change.kind == Kind::QuorumLost)
        caller.quorum = is_regained;
    // A voter regains the quorum before it learns of the leader, so that event names none.
    if (is_regained && !caller.leader.empty() && caller.term >= change.term())
        return caller;
    // The term is a fencing token. The hook must not use that of a leader that was elected since.
    caller.leader = change.subject;
    caller.term = change.term();
    return caller;
}

void set_configured(Environment& environment, const Spec& spec) {
    for (const auto& [name, value] : spec.environment) {
        // Configuration validation already rejects reserved names with an error.
        if (!is_reserved(name))
            environment.set(name, value);
    }
}

std::string field_text(history::Field::Source source, const Change& change) {
    using Source = history::Field::Source;
    switch (source) {
        case Source::Subject:
        case Source::SubjectIfAny:
            return change.subject;
        case Source::Number:
            return std::to_string(change.number);
        case Source::NumberBefore:
            return std::to_string(change.number_before);
        case Source::Fingerprint:
            return ring::fingerprint_text(change.fingerprint());
        case Source::FingerprintBefore:
            return ring::fingerprint_text(change.fingerprint_before());
        case Source::Address:
            return change.endpoint.to_string();
        case Source::CauseIfAny:
            return change.cause;
        case Source::ServiceName:
            return Bytes(history::service_name_in(change.payload));
        case Source::InstanceId:
            return Bytes(history::instance_id_in(change.payload));
        case Source::Others:
            return join(change.others, "\n");
        case Source::Drained:
            return history::was_drained(change.number, change.cause) ? "yes" : "no";
        case Source::Payload:
        case Source::PayloadText:
            break;
    }
    return change.payload;
}

// Sets the variables that describe a single change.
void set_change(Environment& environment, const Change& change) {
    if (history::is_member_event(change.kind)) {
        environment.set("MUSTER_MEMBER", change.subject);
        environment.set("MUSTER_ADDR", change.endpoint.to_string());
        environment.set("MUSTER_FROM", history::to_string(change.from));
        environment.set("MUSTER_TO", history::to_string(change.to));
        environment.set("MUSTER_INCARNATION", change.incarnation);
        environment.set("MUSTER_CAUSE", change.cause);
        environment.set("MUSTER_CAUSE_BY", change.by);
    }
    for (const history::Field& field : history::info_of(change.kind).fields)
        if (field.variable != nullptr)
            environment.set(field.variable, field_text(field.source, change));
}

// Escapes tabs and newlines so that `text` stays in one column. This is Serf's `eventClean`.
void append_escaped(BytesView text, Bytes& out) {
    for (const char c : text)
        if (c == '\t')
            out += "\\t";
        else if (c == '\n')
            out += "\\n";
        else
            out += c;
}

void append_member(BytesView name, const Endpoint& endpoint, BytesView encoded, Bytes& out) {
    const cluster::Tags tags = encoded.empty() ? cluster::Tags() : cluster::decode_tags(encoded);
    append_escaped(name, out);
    out += '\t';
    out += endpoint.ip_text();
    out += '\t';
    append_escaped(cluster::tag_value(tags, "role"), out);
    out += '\t';
    bool is_first = true;
    for (const auto& [key, value] : tags) {
        if (!std::exchange(is_first, false))
            out += ',';
        append_escaped(key, out);
        out += '=';
        append_escaped(value, out);
    }
    out += '\n';
}

void append_payload(BytesView payload, Bytes& out) {
    out += payload;
    if (!payload.empty() && payload.back() != '\n')
        out += '\n';
}

Bytes serf_lines(const Call& call) {
    Bytes out;
    for (const Change& change : call.changes) {
        if (history::is_member_event(change.kind) || history::is_service_event(change.kind) ||
            change.kind == Kind::Conflict) {
            append_member(change.subject, change.endpoint, change.tags, out);
        } else if (change.kind == Kind::UserEvent) {
            append_payload(change.payload, out);
        }
    }
    if (call.members) {
        for (const auto& [name, entry] : *call.members)
            if (entry.state == MemberState::Alive || entry.state == MemberState::Suspect)
                append_member(name, entry.endpoint, entry.tags, out);
    }
    return out;
}

Bytes json_lines(const Call& call) {
    Bytes out;
    for (const Change& change : call.changes)
        out += change_json(change) + '\n';
    if (call.members)
        for (const auto& [name, entry] : *call.members)
            out += member_json(name, entry) + '\n';
    return out;
}

}  // namespace

bool is_reserved(std::string_view variable) {
    return variable.starts_with("SERF_") || variable.starts_with("MUSTER_");
}

std::string idempotency_key(const Call& call, const std::string& hook) {
    MUSTER_ASSERT(!call.changes.empty());
    return call.journal_id + ":" + hook + ":" + std::to_string(call.changes.back().seq);
}

Invocation make_invocation(const Call& call, const Spec& spec, const Caller& caller) {
    MUSTER_ASSERT(!call.changes.empty());
    const Change& last = call.changes.back();
    const bool is_resync = last.kind == Kind::Gap && call.members;
    Environment environment;
    set_common(environment, is_resync ? "resync" : history::to_string(last.kind), spec, caller);
    if (last.kind == Kind::UserEvent) {
        environment.set("SERF_USER_EVENT", last.subject);
        environment.set("SERF_USER_LTIME", last.ltime());
        if (has_standbys(spec) && call.changes.size() == 1)
            environment.set("MUSTER_EVENT_ID", hex16(user_event_id(last)));
    }
    environment.set("MUSTER_SEQ", last.seq);
    environment.set("MUSTER_TIME", format::to_rfc3339(last.wall_ns));
    environment.set("MUSTER_KEY", idempotency_key(call, spec.name));
    environment.set("MUSTER_ATTEMPT", call.attempt);
    environment.set("MUSTER_COUNT", call.changes.size());
    set_leadership(environment,
                   history::is_leader_event(last.kind) ? as_of_event(caller, last) : caller);
    if (call.changes.size() == 1)
        set_change(environment, last);
    set_configured(environment, spec);

    Invocation invocation{.environment = environment.take(), .input = {}, .fd3_input = {}};
    invocation.input = spec.json == Json::Stdin ? json_lines(call) : serf_lines(call);
    if (spec.json == Json::Fd3)
        invocation.fd3_input = json_lines(call);
    return invocation;
}

Invocation make_invocation(const QueryCall& call, const Spec& spec, const Caller& caller) {
    const auto left_ms = std::chrono::floor<std::chrono::milliseconds>(call.time_left).count();
    Environment environment;
    set_common(environment, "query", spec, caller);
    environment.set("SERF_QUERY_NAME", call.name);
    environment.set("SERF_QUERY_LTIME", call.ltime);
    environment.set("MUSTER_QUERY_NAME", call.name);
    environment.set("MUSTER_QUERY_LTIME", call.ltime);
    environment.set("MUSTER_QUERY_FROM", call.source);
    environment.set("MUSTER_QUERY_LEFT_MS",
                    static_cast<std::uint64_t>(std::max<std::int64_t>(left_ms, 0)));
    set_leadership(environment, caller);
    set_configured(environment, spec);

    Invocation invocation{.environment = environment.take(), .input = {}, .fd3_input = {}};
    append_payload(call.payload, invocation.input);
    return invocation;
}

// ---- JSON lines ----

std::string change_json(const history::Change& change) {
    return history::to_json(history::record_of(change));
}

std::string member_json(BytesView name, const history::MemberEntry& entry) {
    std::string text;
    format::JsonEncoder json(text, "_base64");
    json.begin_map(0);
    json.text_field("name", name);
    json.text_field("addr", entry.endpoint.plain().ip_text());
    json.uint_field("port", entry.endpoint.port());
    json.text_field("status", history::to_string(entry.state));
    const cluster::Tags tags =
        entry.tags.empty() ? cluster::Tags() : cluster::decode_tags(entry.tags);
    const std::vector<format::TextPair> pairs(tags.begin(), tags.end());
    json.key("tags");
    json.text_map(pairs);
    json.uint_field("incarnation", entry.incarnation);
    json.text_field("since", format::to_rfc3339(entry.since_ns));
    json.end_map();
    return text;
}

}  // namespace muster::hooks
