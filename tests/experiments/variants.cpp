#include "tests/experiments/variants.h"

#include <algorithm>

#include "swim/base/assert.h"

namespace muster::experiments {

namespace {

// The SWIM baseline of the Lifeguard paper (section V): a 1 s probe interval, a 500 ms timeout,
// alpha 5 and a fixed suspicion timeout. Lifeguard's and muster's extensions are off.
NodeConfig swim_alone() {
    NodeConfig node;
    node.cluster.hold_out = false;  // each failure counts, as in the paper
    swim::Config& config = node.swim;
    config.suspicion_mult = 5;
    config.suspicion_max_timeout_mult = 1;
    config.awareness_max = 1;
    config.buddy_system = false;
    config.confirm_suspicions = false;
    config.broadcast_at_once = false;
    config.exchange_floods = false;
    config.accuse_first = false;
    config.second_opinion = false;
    config.notice_own_stall = false;
    config.correct_stale = false;
    config.probe_slots = false;
    config.measured_timeout = false;
    config.repair = false;
    config.slow_down = false;
    config.sweep = false;
    return node;
}

NodeConfig lha_probe() {
    NodeConfig config = swim_alone();
    config.swim.awareness_max = 8;
    return config;
}

NodeConfig lha_suspicion() {
    NodeConfig config = swim_alone();
    config.swim.suspicion_max_timeout_mult = 6;
    config.swim.confirm_suspicions = true;
    return config;
}

NodeConfig buddy() {
    NodeConfig config = swim_alone();
    config.swim.buddy_system = true;
    return config;
}

NodeConfig lifeguard() {
    NodeConfig config = lha_suspicion();
    config.swim.awareness_max = 8;
    config.swim.buddy_system = true;
    return config;
}

// Enables all extensions in docs/internals/detection.md.
NodeConfig muster() {
    NodeConfig config;
    config.cluster.hold_out = false;
    config.swim.suspicion_mult = 5;
    return config;
}

NodeConfig slots_alone() {
    NodeConfig config = muster();
    config.swim.measured_timeout = false;
    return config;
}

NodeConfig no_slots() {
    NodeConfig config = slots_alone();
    config.swim.probe_slots = false;
    return config;
}

constexpr Variant all[] = {
    {"SWIM", "no part of Lifeguard", swim_alone},
    {"LHA-Probe", "only its local health, that makes probes patient", lha_probe},
    {"LHA-Suspicion", "only its suspicions, that last until others confirm", lha_suspicion},
    {"Buddy", "only its buddy system", buddy},
    {"Lifeguard", "all of its parts", lifeguard},
    {"muster, by chance", "muster without its slots of probes", no_slots},
    {"muster, whole timeout", "with slots, and every probe waits for all of its interval",
     slots_alone},
    {"muster", "all of its parts", muster},
};

}  // namespace

std::span<const Variant> variants() {
    return all;
}

const Variant& variant(std::string_view name) {
    const auto found = std::ranges::find(all, name, &Variant::name);
    MUSTER_ASSERT(found != std::end(all));
    return *found;
}

NodeConfig serf_alike() {
    NodeConfig config = lifeguard();
    config.swim.suspicion_mult = 4;
    return config;
}

void add_serf_and_muster(const Extent& extent, std::string_view name, std::vector<Run>& runs,
                         const Scenario& scenario) {
    for (const bool is_muster : {false, true}) {
        const std::string row = (is_muster ? "muster, " : "Serf, ") + std::string(name);
        for (std::uint64_t i = 0; extent.wants(row) && i < extent.repeats; ++i) {
            const std::uint64_t seed = extent.first_seed + i;
            runs.push_back({row, seed, std::string(name), [=] {
                                return scenario(is_muster ? NodeConfig{} : serf_alike(), seed);
                            }});
        }
    }
}

}  // namespace muster::experiments
