#include "agent/core/cluster/queries/query_tally.h"

#include <algorithm>

#include "agent/core/cluster/tags/tags.h"
#include "agent/core/cluster/wire/records.h"
#include "agent/platform/format/regex.h"
#include "swim/base/lookup.h"

namespace muster::cluster {
namespace {

struct OutcomeBody {
    std::uint8_t kind = 0;
    BytesView detail;
    bool is_final = false;
};
constexpr Field<OutcomeBody> outcome_fields[] = {
    field<&OutcomeBody::detail>("Detail"),
    field<&OutcomeBody::is_final>("Final"),
    field<&OutcomeBody::kind>("Kind"),
};

// A kind from a later version counts as a failure.
QueryOutcome decode_outcome(BytesView payload) {
    const auto body = decode_record<outcome_fields>("query outcome", payload);
    if (!body)
        return {QueryOutcome::Kind::Failed, body.error().text, /*is_final=*/false};
    const auto kind = static_cast<QueryOutcome::Kind>(body->kind);
    const bool is_running = kind == QueryOutcome::Kind::Timeout && !body->is_final;
    return {is_running ? kind : std::min(kind, QueryOutcome::Kind::Failed),
            Bytes(body->detail.substr(0, max_outcome_detail)), body->is_final, is_running};
}

// Returns the members that the filters select, or none if matching could delay a probe.
std::vector<Bytes> selected_members(const QueryRequest& spec, const Members& members) {
    constexpr std::uint64_t max_steps = 4'000'000;
    std::vector<std::pair<BytesView, format::Regex>> regexes;
    for (const auto& [tag, text] : spec.filter_tags) {
        Result<format::Regex> regex = format::Regex::compile(text);
        if (!regex)
            return {};
        regexes.emplace_back(tag, *std::move(regex));
    }
    const std::set<BytesView> named(spec.filter_nodes.begin(), spec.filter_nodes.end());
    std::vector<Bytes> selected;
    std::uint64_t steps = 0;
    for (const auto& [name, member] : members.table()) {
        if (!named.empty() && !named.contains(name))
            continue;
        Tags tags = regexes.empty() ? Tags() : decode_tags(member.meta);
        const auto matches = [&](const auto& filter) {
            const Bytes& value = tags[Bytes(filter.first)];
            steps += filter.second.cost(value.size());
            return steps <= max_steps && filter.second.matches(value);
        };
        if (std::ranges::all_of(regexes, matches))
            selected.push_back(name);
        if (steps > max_steps)
            return {};
    }
    return selected;
}

}  // namespace

const char* to_string(QueryOutcome::Kind kind) {
    return enum_name(kind,
                     {"no-hook", "skipped", "no-output", "too-large", "failed", "timeout", "down"});
}

Bytes encode_outcome(const QueryOutcome& outcome) {
    Bytes payload;
    AsRecord<outcome_fields>::write(
        {static_cast<std::uint8_t>(outcome.kind),
         BytesView(outcome.detail).substr(0, max_outcome_detail), outcome.is_final},
        payload);
    return payload;
}

QueryTally::QueryTally(const QueryRequest& spec, const Members& members) {
    for (const Bytes& name : selected_members(spec, members)) {
        const Status status = members.find(name)->status;
        if (is_present(status)) {
            waiting_.insert(name);
            unanswered_[name] = {QueryOutcome::Kind::Timeout, "nothing arrived before the timeout"};
        } else if (status == Status::Failed) {
            unanswered_[name] = {QueryOutcome::Kind::Down, "it is listed as failed"};
        }
    }
    for (const Bytes& name : spec.filter_nodes) {
        if (const Member* member = members.find(name);
            member == nullptr || member->status == Status::Left) {
            unanswered_[name] = {QueryOutcome::Kind::Down, "it is not a member"};
        }
    }
    can_complete_ = !waiting_.empty();
}

// The packets of one member can arrive in any order.
void QueryTally::add(const QueryResponse& response) {
    const Bytes name(response.from);
    bool is_final = true;
    if ((response.flags & (response_is_ack | response_is_outcome)) == 0) {
        unanswered_.erase(name);
    } else if (finished_.contains(name)) {
        return;
    } else if ((response.flags & response_is_ack) != 0) {
        is_final = false;
        const auto [known, is_new] = unanswered_.try_emplace(name);
        if (is_new ||
            (known->second.kind >= QueryOutcome::Kind::Timeout && !known->second.is_running)) {
            known->second = {QueryOutcome::Kind::Timeout,
                             "only its ack arrived before the timeout"};
        }
    } else {
        unanswered_[name] = decode_outcome(response.payload.value_or(BytesView()));
        is_final = unanswered_[name].is_final;
    }
    waiting_.erase(name);
    (is_final ? finished_ : waiting_).insert(name);
}

}  // namespace muster::cluster
