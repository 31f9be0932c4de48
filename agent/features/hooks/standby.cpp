#include "agent/features/hooks/standby.h"

#include <algorithm>
#include <utility>

#include "swim/base/lookup.h"

namespace muster::hooks {

std::vector<Bytes> members_ahead(const Bytes& self, const Bytes& leader,
                                 std::vector<Bytes> standbys) {
    std::erase_if(standbys, [&](const Bytes& name) { return name >= self || name == leader; });
    std::sort(standbys.begin(), standbys.end());
    standbys.insert(standbys.begin(), leader);
    return standbys;
}

Standby::Decision Standby::decide(TimePoint now, TimePoint added, const std::vector<Bytes>& ahead) {
    const TimePoint spread = added + spread_time;
    std::erase_if(reports_, [&](const auto& each) { return !is_in(each.first, ahead); });
    if (now < spread || ahead.empty())
        return {Verdict::Wait};
    for (const Bytes& member : ahead) {
        if (const auto found = reports_.find(member); found != reports_.end()) {
            const Report& report = found->second;
            if (report.asked_at >= spread && report.watching_since > added)
                continue;  // it cannot run the hook, or has never seen the event
            if (report.finished_before >= spread)
                return {Verdict::Skip};
            if (now < report.asked_at + ask_interval)
                return {Verdict::Wait};
        }
        if (asked_at_)
            return {Verdict::Wait};
        asked_at_ = now;
        return {Verdict::Wait, member};
    }
    return {Verdict::Run};
}

void Standby::on_report(TimePoint now, const Bytes& member, const Progress& progress) {
    if (const std::optional<TimePoint> asked = std::exchange(asked_at_, std::nullopt))
        reports_[member] = {*asked, now - progress.watching_for, *asked - progress.backlog};
}

}  // namespace muster::hooks
