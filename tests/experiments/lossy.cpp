#include "tests/experiments/lossy.h"

#include "tests/experiments/cluster.h"
#include "tests/experiments/variants.h"

namespace muster::experiments {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t usual_members = 5;
constexpr Duration length = 10min;
constexpr unsigned losses[] = {10, 30, 50};  // percent of all datagrams

Measures lossy(const NodeConfig& config, std::uint64_t seed, std::size_t members, double loss) {
    sim::World world(options_of(config, seed));
    assemble(world, members, 15s);
    double failed = 0;
    double concluded = 0;
    double suspected = 0;
    world.watch([&](sim::HostId, const Effects& effects) {
        for (const MemberEvent& event : effects.events) {
            if (event.kind == MemberEvent::Kind::Failed) {
                ++failed;
                concluded += event.cause.kind == swim::CauseKind::TimedOut ? 1 : 0;
            } else if (event.kind == MemberEvent::Kind::Suspect) {
                ++suspected;
            }
        }
    });
    const double before = static_cast<double>(world.total_traffic().datagrams_sent);
    world.network().link().loss = loss;
    world.run_for(length);
    return {{"failed", {concluded}},
            {"believed", {failed - concluded}},
            {"suspected", {suspected}},
            {"packets", {static_cast<double>(world.total_traffic().datagrams_sent) - before}}};
}

}  // namespace

std::vector<Run> lossy_runs(const Extent& extent) {
    const std::size_t members = extent.members.value_or(usual_members);
    std::vector<Run> runs;
    for (const unsigned loss : losses) {
        add_serf_and_muster(extent, std::to_string(loss) + " % lost", runs,
                            [=](const NodeConfig& config, std::uint64_t seed) {
                                return lossy(config, seed, members, loss / 100.0);
                            });
    }
    return runs;
}

}  // namespace muster::experiments
