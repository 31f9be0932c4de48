#include "agent/features/hooks/start_joins.h"

namespace muster::hooks {

std::vector<history::Change> start_joins(const history::Change& start,
                                         const history::MemberSnapshot& at_start,
                                         const history::MemberSnapshot& view) {
    std::vector<history::Change> joins;
    for (const auto& [name, entry] : view) {
        const auto before = at_start.find(name);
        if (!history::is_live(entry.state) || before == at_start.end() ||
            !history::is_live(before->second.state) ||
            before->second.endpoint.plain() != entry.endpoint.plain()) {
            continue;
        }
        history::Change& join = joins.emplace_back();
        join.seq = start.seq;
        join.wall_ns = start.wall_ns;
        join.clock_ns = start.clock_ns;
        join.kind = history::Kind::MemberJoin;
        join.subject = name;
        join.to = history::MemberState::Alive;
        join.incarnation = entry.incarnation;
        join.endpoint = entry.endpoint;
        join.tags = entry.tags;
        join.cause = history::cause_restart;
    }
    return joins;
}

}  // namespace muster::hooks
