// A storm in which every host has a hook on `member-failed` with `only = "leader"`. Each failure
// must be reported at least once, whatever happens to the leader, and only once if nothing does.
#include "agent/features/hooks/scheduler.h"
#include "tests/sim/voters.h"

namespace muster::sim {
namespace {

// Runs the real Scheduler beside each node. Hooks take half a second, and questions 100 ms.
class PagedCluster {
public:
    PagedCluster(Sim& sim, const Hosts& voters) : sim_(sim), voters_(voters) {
        hooks::Spec spec;
        spec.name = "page";
        spec.only = hooks::Spec::Only::Leader;
        for (HostId host = 0; host < sim.size(); ++host)
            schedulers_.emplace_back(host).configure({spec});
        sim.watch([this](HostId host, const Effects& effects) {
            for (const MemberEvent& event : effects.events) {
                if (event.kind != MemberEvent::Kind::Failed)
                    continue;
                subjects_.push_back(event.name);
                hooks::Scheduler::Actions none;
                schedulers_[host].add(
                    {sim_.now()},
                    {"page", subjects_.size(), history::Kind::MemberFailed, event.name}, none);
            }
        });
    }

    void run_for(Duration time) {
        for (const TimePoint end = sim_.now() + time; sim_.now() < end; sim_.run_for(100ms)) {
            for (HostId host = 0; host < sim_.size(); ++host)
                if (works(host) && schedulers_[host].has_work())
                    tick(host);
        }
    }
    bool works(HostId host) const { return sim_.running(host) && host != full_disk; }

    std::optional<HostId> full_disk;
    std::map<Bytes, int> pages;

private:
    hooks::Conditions conditions(HostId host) const {
        const election::LeaderStatus status = sim_.leader(host);
        std::vector<Bytes> standbys;
        for (HostId other = 0; other < sim_.size(); ++other)
            if (voters_.empty() ? sim_.sees(host, other, Status::Alive) : other < voters_.size())
                standbys.push_back(sim_.name(other));
        return {.is_leader = status.self,
                .leader_known = status.leader.has_value(),
                .is_standby = voters_.empty() || host < voters_.size(),
                .ahead = status.leader
                             ? hooks::members_ahead(sim_.name(host), *status.leader, standbys)
                             : std::vector<Bytes>()};
    }

    void tick(HostId host) {
        const hooks::Scheduler::Actions actions =
            schedulers_[host].tick({sim_.now()}, conditions(host));
        for (const hooks::Scheduler::Start& start : actions.starts) {
            sim_.after(500ms, [this, host, start] {
                if (!sim_.running(host))
                    return;
                ++pages[subjects_[start.seqs.front() - 1]];
                (void)schedulers_[host].on_run_finished({sim_.now()}, start.run, {.ok = true});
            });
        }
        for (const auto& question : actions.questions) {
            sim_.after(100ms, [this, host, member = question.second] {
                const auto asked = static_cast<HostId>(std::stoul(member.substr(1)));
                schedulers_[host].on_progress(
                    sim_.now(), "page", member,
                    works(asked) ? schedulers_[asked].progress(sim_.now(), "page", sim_.elapsed())
                                 : hooks::Progress());
            });
        }
    }

    Sim& sim_;
    const Hosts voters_;
    std::deque<hooks::Scheduler> schedulers_;
    std::vector<Bytes> subjects_;  // by sequence number
};

TEST_CASE("Storm: a hook with only = leader reports every failure") {
    const std::uint64_t seed = GENERATE(from_range(seeds(12)));
    const std::size_t voters = GENERATE(0U, 3U);
    const std::string fault = GENERATE("none", "crash", "pause", "leave", "full disk");
    CAPTURE(voters, fault);
    Random random(seed);
    Sim sim{seed, musterds()};
    Election election(sim, (voters > 0 ? 4 : 3) + random.below(std::uint64_t{7}), voters);
    sim.settle(repair);
    const HostId leader = voters > 0 ? election.elect() : 0;
    const auto victim = static_cast<HostId>(sim.size() - 1);
    PagedCluster cluster(sim, election.voters());
    cluster.run_for(5s);
    sim.kill(victim);
    cluster.run_for(random.below(Duration(9s)));
    if (fault == "crash")
        sim.kill(leader);
    else if (fault == "pause")
        sim.pause(leader);
    else if (fault == "leave")
        sim.leave(leader);
    else if (fault == "full disk")
        cluster.full_disk = leader;
    cluster.run_for(45s);
    CHECK(cluster.pages[sim.name(victim)] >= 1);
    CHECK(cluster.pages[sim.name(victim)] <= (fault == "none" ? 1 : 2));
    CHECK(cluster.pages[sim.name(leader)] == (fault == "crash" || fault == "pause" ? 1 : 0));
}

}  // namespace
}  // namespace muster::sim
