#include "agent/core/election/status_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace muster::election {

namespace {

using std::chrono::milliseconds;

std::vector<StrandedStandby> stranded_standbys(const StatusContext& context) {
    const HardState& state = context.ballot.state;
    if (context.lease)
        return context.standbys.reported(context.now, context.handover.held_names(context.now));
    std::vector<StrandedStandby> own;
    for (Bytes& name : context.standbys.stranded(context.now, state.term))
        own.push_back({std::move(name), context.config.name});
    return own;
}

// Returns the leader that other voters have recently seen, and long after this one did, or null.
const Bytes* unreachable_leader(const StatusContext& context) {
    const HardState& state = context.ballot.state;
    const Duration promise = milliseconds(state.record->requested_promise_ms());
    const KnownLeader* known = context.lookup.find_own(context.config, state);
    const bool exists = known != nullptr && known->term >= state.term &&
                        context.now < known->leader_seen_at + 4 * promise &&
                        known->leader_seen_at > context.lookup.observed().seen_at + promise;
    return exists ? &known->leader : nullptr;
}

// A rebuilt voter has a new id. The next voter may stop only once that replacement is complete.
bool is_being_replaced(const StatusContext& context, const Voter& voter) {
    const HardState& state = context.ballot.state;
    if (state.record->removed && state.record->removed->name == voter.name)
        return true;
    const MemberHint* member = context.hints.find(voter.name);
    return voter.id != state.id && member != nullptr && member->tag.id != voter.id &&
           member->tag.cluster == no_cluster;
}

void fill_voter_status(const StatusContext& context, LeaderStatus& status) {
    const HardState& state = context.ballot.state;
    const Record& record = *state.record;
    const ObservedLeader& observed = context.lookup.observed();
    status.cluster = record.cluster;
    status.version = record.key.index;
    status.target = record.target;
    status.needed = static_cast<std::uint8_t>(record.voters.size() / 2 + 1);
    // Use the last leader's list of responding voters until a successor could have been elected.
    const bool recent = observed.term != 0 && context.now - observed.seen_at <
                                                  3 * milliseconds(record.requested_promise_ms());
    const std::vector<VoterId> answering =
        context.lease ? context.lease->answering(record, state.id, context.now)
        : recent      ? observed.answering
                      : std::vector<VoterId>();
    bool some_may_lead = false;
    for (const Voter& voter : record.voters) {
        const bool reachable = voter.id == state.id ||
                               (!context.lease && context.campaign.reached(voter.id)) ||
                               std::ranges::contains(answering, voter.id);
        status.voters.push_back(
            {voter.name, reachable && !is_being_replaced(context, voter), voter.id});
        status.reachable = static_cast<std::uint8_t>(status.reachable + (reachable ? 1 : 0));
        some_may_lead = some_may_lead || (reachable && voter.priority > 0);
    }
    if (context.is_leader) {
        status.leader = context.config.name;
        status.self = true;
        status.term = context.lease->term();
        status.lease_ms =
            static_cast<std::uint32_t>(std::chrono::floor<milliseconds>(
                                           context.lease->lease_end(record, state.id) - context.now)
                                           .count());
    } else if (!context.lease && context.now < context.ballot.promise().until &&
               observed.term != 0 && observed.id != state.id &&
               observed.term == context.ballot.promise().term) {
        status.leader = observed.name;
        status.term = observed.term;
        status.age_ms = age_in_ms(context.now, observed.seen_at);
        status.lease_ms =
            std::min(context.ballot.promise_left_ms(context.now), record.counted_lease_ms());
    } else if (const Bytes* leader = unreachable_leader(context)) {
        status.reason =
            "this voter cannot reach the leader " + *leader + ", which other voters follow";
    } else if (status.reachable >= status.needed && context.awaits_annex) {
        status.reason =
            "this voter lacks the annex (if no voter has an intact copy, see `muster voters "
            "recover --help`)";
    } else if (status.reachable >= status.needed && some_may_lead) {
        status.reason = "an election is in progress";
    } else {
        status.reason =
            fmt::format("{} of {} voters reachable{}", status.reachable, record.voters.size(),
                        some_may_lead ? "" : ", and none of them can lead (priority 0)");
        // A node that is not voting sends no pre-votes, so it cannot tell who is missing.
        for (const LeaderStatus::VoterStatus& each : status.voters)
            if (!each.reachable && context.can_vote)
                status.missing.push_back(each.name);
    }
}

void add_awaited_voters(const StatusContext& context, LeaderStatus& status) {
    status.missing =
        context.bootstrap.awaited_voters(context.config, context.ballot.state, context.hints);
    if (!status.missing.empty()) {
        status.awaiting_earlier_set = true;
        status.reason =
            "not bootstrapped yet: " + context.bootstrap.absent_voters().describe(context.hints);
    }
}

}  // namespace

LeaderStatus leader_status(const StatusContext& context) {
    const HardState& state = context.ballot.state;
    LeaderStatus status;
    status.mode = context.mode;
    if (status.mode == Mode::View) {
        if (const MemberHint* winner = context.hints.bully_leader()) {
            status.leader = winner->name;
            status.self = winner->name == context.config.name;
        }
        return status;
    }
    if (status.mode == Mode::Off)
        return status;
    status.fenced = true;
    const ClusterId ours = state.record ? state.record->cluster : no_cluster;
    status.conflict = context.lookup.other_clusters(context.now, ours);
    if (context.is_voter) {
        fill_voter_status(context, status);
        if (status.leader)
            status.stranded = stranded_standbys(context);
    } else {
        context.lookup.fill_non_voter_status(context.now, context.config, state, context.hints,
                                             status);
        if (status.awaiting_bootstrap)
            add_awaited_voters(context, status);
        if (state.has_lost_id() && !status.leader) {
            status.reason =
                "this host has a new voter id, and waits for a leader or for all other voters to "
                "be restored (if some cannot be, see `muster voters recover --help`)";
        } else if (!status.leader && are_all_voters_wiped(state, context.hints)) {
            status.awaiting_earlier_set = true;
            status.reason =
                "this host is a spare of earlier voters that have all lost their data (restore "
                "them, or run `muster leader reset` here so that they can bootstrap again)";
        }
    }
    return status;
}

LeaderResponse leader_response(const StatusContext& context, VoterId to,
                               const LeaderRequest& request) {
    const HardState& state = context.ballot.state;
    const LeaderStatus status = leader_status(context);
    LeaderResponse response;
    response.seq = request.seq;
    if (status.leader && status.term) {
        response.leader = status.self ? state.id : context.lookup.observed().id;
        response.leader_term = *status.term;
        response.leader_name = *status.leader;
        response.self = status.self;
        response.age_ms = status.age_ms;
    }
    for (const LeaderStatus::VoterStatus& voter : status.voters) {
        response.voters.push_back(voter.name);
        if (voter.reachable)
            response.answering.push_back(voter.name);
    }
    // Nine long names do not fit twice, and the recipient would drop the message. It is better that
    // it learns the leader and takes a voter or two for unreachable.
    if (response.voters.size() >= max_voters) {
        const Header header{state.record->cluster, state.id, context.config.name, to, state.term};
        while (!response.answering.empty() &&
               encode(Message{header, response}).size() > max_message_size) {
            response.answering.pop_back();
        }
    }
    return response;
}

}  // namespace muster::election
