#include "tests/experiments/outages.h"

#include <cstdio>
#include <unordered_map>

#include "tests/experiments/cluster.h"
#include "tests/experiments/views.h"

namespace muster::experiments {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t default_members = 1000;
constexpr std::size_t batches = 50;  // in which the members start and restart
constexpr std::size_t services = 20;
constexpr Duration max_phase = 20min;
constexpr Duration settle_time = 1min;  // after each phase; its traffic and failures count too

// TrafficMeter measures the bytes that each agent sends in datagrams and streams.
class TrafficMeter {
public:
    static constexpr Duration window = 5s;

    // All values are in KiB per second and agent.
    struct Rates {
        double peak = 0;       // of the busiest agent in its busiest window
        double mean_peak = 0;  // of the mean agent in the cluster's busiest window
    };

    explicit TrafficMeter(sim::World& world) : world_(world) { sample(); }
    // Returns the rates since the last call.
    Rates take() { return std::exchange(rates_, {}); }

private:
    void sample() {
        sent_.resize(world_.size());
        double sum = 0;
        double running = 0;
        for (sim::HostId host = 0; host < world_.size(); ++host) {
            const sim::TrafficCounters& traffic = world_.traffic(host);
            const std::uint64_t sent = traffic.bytes_sent + traffic.stream_bytes_sent;
            const double rate = static_cast<double>(sent - sent_[host]) / 1024 / seconds(window);
            sent_[host] = sent;
            rates_.peak = std::max(rates_.peak, rate);
            sum += rate;
            running += world_.running(host) ? 1 : 0;
        }
        rates_.mean_peak = std::max(rates_.mean_peak, sum / std::max(running, 1.0));
        world_.after(window, [this] { sample(); });
    }

    sim::World& world_;
    std::vector<std::uint64_t> sent_;
    Rates rates_;
};

class Outages {
public:
    Outages(std::uint64_t seed, std::size_t members)
        : world_(options(seed)), views_(members), meter_(world_), hosts_(members) {
        world_.watch([this](sim::HostId host, const Effects& effects) { observe(host, effects); });
        for (sim::HostId& host : hosts_) {
            host = world_.add();
            ids_.emplace(world_.name(host), host);
        }
        for (const sim::HostId host : hosts_) {
            world_.set_seeds(host, {0, 1, 2});
            world_.config(host).services = {{cluster::ServiceTag{
                .name = {"app" + std::to_string(host % services)}, .port = 8080, .up = true}}};
        }
    }

    // `extent.rows` selects the events.
    Measures run(const Extent& extent) && {
        for (const sim::HostId host : hosts_) {
            boot(host);
            world_.run_for(Duration(1s) * batches / hosts_.size());
        }
        finish("start");
        finish("idle");
        if (extent.wants("restart"))
            restart_in_batches();
        if (extent.wants("partition"))
            split_and_heal();
        if (extent.wants("loss"))
            lose_a_third();

        return std::move(measures_);
    }

private:
    static sim::Options options(std::uint64_t seed) {
        sim::Options options = options_of({}, seed);
        // An empty ring saves the simulator memory. Rings send nothing.
        options.node.rings.assign(1, {});
        options.node.rings.front().filter = {{"ring", "none"}};
        return options;
    }

    void boot(sim::HostId host) {
        views_.set_runs(host, /*runs=*/true);
        world_.boot(host);
    }

    // A batch restarts every two seconds, and its agents are down for half a second.
    void restart_in_batches() {
        const std::size_t size = (hosts_.size() + batches - 1) / batches;
        for (std::size_t first = 0; first < hosts_.size(); first += size) {
            const auto batch =
                std::span(hosts_).subspan(first, std::min(size, hosts_.size() - first));
            world_.run_for(1500ms);
            for (const sim::HostId host : batch)
                world_.stop_for_restart(host);
            world_.run_for(500ms);
            for (const sim::HostId host : batch)
                boot(host);
        }
        finish("restart");
    }

    void split_and_heal() {
        Random(world_.seed()).shuffle(hosts_);
        const auto boundary = hosts_.begin() + std::ssize(hosts_) / 3;
        const sim::Hosts third(hosts_.begin(), boundary);
        world_.network().partition({third, {boundary, hosts_.end()}});
        for (const sim::HostId host : third)
            views_.set_cut_off(host, /*cut_off=*/true);
        finish("split");
        world_.network().heal();
        for (const sim::HostId host : third)
            views_.set_cut_off(host, /*cut_off=*/false);
        finish("heal");
    }

    void lose_a_third() {
        for (const sim::HostId host : draw(world_, hosts_.size() / 3, world_.seed())) {
            world_.kill(host);
            views_.set_runs(host, /*runs=*/false);
        }
        finish("loss");
    }

    // Waits until each agent lists exactly the members that it can reach, and records the phase.
    void finish(const std::string& phase) {
        const TimePoint begin = world_.now();
        world_.run_until([this] { return views_.agree(); }, max_phase);
        const double time = seconds(world_.now() - begin);
        world_.run_for(settle_time);
        const TrafficMeter::Rates rates = meter_.take();
        measures_[phase].push_back(time);
        measures_[phase + " peak"].push_back(rates.peak);
        measures_[phase + " mean peak"].push_back(rates.mean_peak);
        measures_["wrong"].push_back(false_failures_);
        std::fprintf(stderr,
                     "%s: all agree after %.3g s, %.0f false failures, peak %.4g KiB/s (mean agent "
                     "%.3g)\n",
                     phase.c_str(), time, false_failures_, rates.peak, rates.mean_peak);
        false_failures_ = 0;
    }

    void observe(sim::HostId host, const Effects& effects) {
        for (const MemberEvent& event : effects.events) {
            const sim::HostId subject = ids_.at(event.name);
            views_.report(host, subject, event.to == cluster::Status::Alive);
            if (event.kind == MemberEvent::Kind::Failed && views_.reaches(host, subject))
                ++false_failures_;
        }
    }

    sim::World world_;
    Views views_;
    TrafficMeter meter_;
    sim::Hosts hosts_;
    std::unordered_map<Bytes, sim::HostId> ids_;
    double false_failures_ = 0;  // in this phase, counted at every observer
    Measures measures_;
};

}  // namespace

std::vector<Run> outage_runs(const Extent& extent) {
    const std::size_t members = std::max(extent.members.value_or(default_members), sim::min_nodes);
    const std::string row = std::to_string(members) + " members";
    std::vector<Run> runs;
    for (std::uint64_t i = 0; i < extent.repeats; ++i) {
        const std::uint64_t seed = extent.first_seed + i;
        runs.push_back({row, seed, row, [=] { return Outages(seed, members).run(extent); }});
    }
    return runs;
}

}  // namespace muster::experiments
