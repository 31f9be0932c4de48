#include "agent/runtime/hook_context.h"

#include <algorithm>
#include <filesystem>

#include "agent/core/cluster/tags/muster_tag.h"

namespace muster {

namespace {

bool has_quorum(const election::LeaderStatus& status) {
    return status.needed > 0 && status.reachable >= status.needed;
}

// Returns the voters or, without any, the live members that run musterd.
std::vector<Bytes> standbys(const NodeDriver& driver, const election::LeaderStatus& status) {
    std::vector<Bytes> names;
    for (const election::LeaderStatus::VoterStatus& voter : status.voters)
        names.emplace_back(voter.name);
    if (status.mode == election::Mode::View) {
        for (const MemberView& member : driver.members()) {
            if (member.status == cluster::Status::Alive &&
                cluster::decode_tags(member.tags).contains(cluster::muster_tag_name)) {
                names.emplace_back(member.name);
            }
        }
    }
    return names;
}

}  // namespace

hooks::Caller hook_caller(const NodeDriver& driver, const Bytes& name,
                          const std::string& api_path) {
    hooks::Caller caller;
    caller.name = name;
    // A hook runs in its own working directory, so it needs an absolute path.
    std::error_code error;
    const std::filesystem::path absolute = std::filesystem::absolute(api_path, error);
    caller.api = error || api_path.empty() ? api_path : absolute.string();
    if (!driver.has_node())
        return caller;
    caller.tags = driver.node().tags();
    const election::LeaderStatus status = driver.leader();
    if (const auto presumed = status.presumed()) {
        caller.leader = presumed->name;
        caller.term = presumed->term;
    }
    if (status.mode == election::Mode::Quorum)
        caller.quorum = has_quorum(status);
    return caller;
}

hooks::Conditions hook_conditions(const NodeDriver& driver, bool is_candidate,
                                  const std::vector<hooks::Spec>& specs) {
    const bool has_leader_hook =
        std::any_of(specs.begin(), specs.end(),
                    [](const hooks::Spec& spec) { return spec.only == hooks::Spec::Only::Leader; });
    const election::LeaderStatus status = driver.leader();
    const bool by_quorum = status.mode == election::Mode::Quorum;
    hooks::Conditions conditions;
    conditions.is_leader = status.self;
    // An agent that cannot become leader need not wait to learn who is. A member of the voter set
    // can, even if it is no longer configured to vote.
    const bool is_voter = std::any_of(status.voters.begin(), status.voters.end(),
                                      [&](const election::LeaderStatus::VoterStatus& voter) {
                                          return voter.name == driver.node().name();
                                      });
    conditions.leader_known =
        status.leader.has_value() || (by_quorum && !is_candidate && !is_voter);
    if (status.mode != election::Mode::Off && (!by_quorum || is_voter) && has_leader_hook) {
        constexpr std::size_t max_standbys = 16;  // each asks the leader about every event
        if (const auto leader = status.leader) {
            conditions.ahead =
                hooks::members_ahead(driver.node().name(), *leader, standbys(driver, status));
        }
        conditions.is_standby = conditions.ahead.size() <= max_standbys;
    }
    conditions.quorum = by_quorum && has_quorum(status);
    // Suspects count as unreachable, because after a partition members fail only one by one.
    const NodeStats stats = driver.node().stats();
    events::Reachability reachability = driver.reachability();
    reachability.alive -= std::min(reachability.alive, stats.suspect);
    conditions.isolated = stats.connectivity == swim::Connectivity::Checking;
    conditions.majority = !reachability.fewer_than_half();
    return conditions;
}

}  // namespace muster
