// Replies and records about who leads (docs/election.md, "The API").
#include "agent/api/server/replies.h"
#include "agent/election/leader_status.h"

namespace muster::api {

namespace {

// 16 hex digits, or nothing.
template <class Id>
void id_field(format::Encoder& encoder, std::string_view name, Id id) {
    const auto number = static_cast<std::uint64_t>(id);
    encoder.key(name);
    number == 0 ? encoder.nil() : encoder.text(hex16(number));
}

const char* to_string(election::Mode mode) {
    switch (mode) {
        case election::Mode::View:
            return "view";
        case election::Mode::Off:
            return "off";
        default:
            return "quorum";
    }
}

const char* to_string(election::TokenVerdict verdict) {
    switch (verdict) {
        case election::TokenVerdict::Newest:
            return "newest";
        case election::TokenVerdict::Old:
            return "old";
        case election::TokenVerdict::Unknown:
            break;
    }
    return "unknown";
}

void write_conflict(format::Encoder& encoder, const std::vector<election::KnownLeader>& conflict) {
    encoder.key("Conflict");
    encoder.begin_list(conflict.size());
    for (const election::KnownLeader& other : conflict) {
        encoder.begin_map(3);
        id_field(encoder, "ClusterID", other.cluster);
        encoder.text_field("Leader", other.leader);
        encoder.uint_field("Term", other.term);
        encoder.end_map();
    }
    encoder.end_list();
}

void write_voters(format::Encoder& encoder,
                  const std::vector<election::LeaderStatus::VoterStatus>& voters) {
    encoder.key("Voters");
    encoder.begin_list(voters.size());
    for (const election::LeaderStatus::VoterStatus& voter : voters) {
        encoder.begin_map(3);
        id_field(encoder, "ID", voter.id);
        encoder.text_field("Name", voter.name);
        encoder.boolean_field("Reachable", voter.reachable);
        encoder.end_map();
    }
    encoder.end_list();
}

}  // namespace

void write_leader(format::Encoder& encoder, const election::LeaderStatus& view) {
    encoder.begin_body(16);
    encoder.text_field("Addr", view.address ? view.address->plain().to_string() : "");
    encoder.uint_field("AgeMs", view.age_ms);
    id_field(encoder, "ClusterID", view.cluster);
    write_conflict(encoder, view.conflict);
    encoder.boolean_field("Fenced", view.fenced);
    encoder.key("Leader");
    view.leader ? encoder.text(*view.leader) : encoder.nil();
    encoder.uint_field("LeaseMs", view.lease_ms);
    encoder.text_field("Mode", to_string(view.mode));
    encoder.uint_field("Needed", view.needed);
    encoder.uint_field("Reachable", view.reachable);
    encoder.text_field("Reason", view.reason);
    encoder.boolean_field("Self", view.self);
    encoder.uint_field("Target", view.target);
    encoder.key("Term");
    view.term ? encoder.uint(*view.term) : encoder.nil();
    encoder.uint_field("Version", view.version);
    write_voters(encoder, view.voters);
    encoder.end_body();
}

void write_leader_answer(format::Encoder& encoder, const election::Reply& answer) {
    encoder.begin_body(10);
    id_field(encoder, "ClusterID", answer.cluster);
    encoder.uint_field("FullMs", answer.full_ms);
    encoder.boolean_field("GivesUp", answer.gives_up);
    encoder.boolean_field("Held", answer.held);
    id_field(encoder, "ID", answer.id);
    encoder.uint_field("LeaseMs", answer.lease_ms);
    encoder.boolean_field("NotLeader", answer.not_leader);
    encoder.uint_field("Term", answer.term);
    encoder.text_field("Verdict", to_string(answer.verdict));
    encoder.uint_field("WaitsMs", answer.waits_ms);
    encoder.end_body();
}

void write_leadership(format::Encoder& encoder, const election::Event& event,
                      std::int64_t wall_ns) {
    encoder.begin_body(5);
    id_field(encoder, "ClusterID", event.cluster);
    encoder.text_field("Event", election::to_string(event.kind));
    encoder.text_field("Leader", event.leader);
    encoder.uint_field("Term", event.term);
    encoder.integer_field("Time", wall_ns);
    encoder.end_body();
}

}  // namespace muster::api
