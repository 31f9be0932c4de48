#include "tests/experiments/outages.h"

#include <cstdio>
#include <deque>
#include <functional>
#include <limits>
#include <set>
#include <unordered_map>

#include "tests/experiments/cluster.h"
#include "tests/experiments/views.h"

namespace muster::experiments {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t default_members = 1000;
constexpr std::size_t batches = 50;  // of a rolling restart
// A longer rolling restart at the same rate would take hours to simulate.
constexpr std::size_t max_restarts = 1000;
constexpr std::size_t racks = 50;
constexpr double max_logged_failures = 20;  // per phase
constexpr Duration partition_time = 1min;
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
            world_.config(host).services = {{cluster::ServiceTag{
                .name = {"app" + std::to_string(host % services)}, .port = 8080, .up = true}}};
        }
    }

    // `extent.rows` selects the events.
    Measures run(const Extent& extent) && {
        if (hosts_.size() >= default_members)
            report_progress();
        form();
        if (extent.wants("restart"))
            restart_in_batches();
        if (extent.wants("rack"))
            partition("rack", (hosts_.size() + racks - 1) / racks);
        if (extent.wants("zone"))
            partition("zone", hosts_.size() / 3);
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

    // Starts the agents alone, and gives each the whole member list in one push/pull. Real joins
    // would cost as much as an event, and their gossip would last into the first one.
    void form() {
        for (const sim::HostId host : hosts_) {
            world_.set_seeds(host, {host});
            boot(host);
            world_.run_for(Duration(1s) / hosts_.size());
        }
        world_.run_for(15s);
        std::deque<Bytes> bytes;
        const auto copy = [&](const auto& range) -> BytesView {
            return bytes.emplace_back(range.begin(), range.end());
        };
        swim::StreamMessage state = swim::PushPullMessage{};
        for (const sim::HostId host : hosts_) {
            const MemberView self = *world_.node(host).member(world_.name(host));
            std::get<swim::PushPullMessage>(state).nodes.push_back(
                {.name = copy(self.name),
                 .ip = copy(self.endpoint.ip()),
                 .port = self.endpoint.port(),
                 .meta = copy(self.tags),
                 .incarnation = self.incarnation,
                 .vsn = copy(self.versions.to_bytes())});
        }
        for (const sim::HostId host : hosts_) {
            world_.set_seeds(host, {0, 1, 2});
            world_.inject_stream(host, world_.endpoint(0), state);
            world_.run_for(0s);  // merges the remaining batches
        }
        finish("start");
    }

    // A batch restarts every two seconds, and its agents are down for half a second.
    void restart_in_batches() {
        const std::size_t count = std::min(hosts_.size(), max_restarts);
        const std::size_t batch_size = (count + batches - 1) / batches;
        for (std::size_t first = 0; first < count; first += batch_size) {
            const auto batch =
                std::span(hosts_).subspan(first, std::min(batch_size, count - first));
            world_.run_for(1500ms);
            for (const sim::HostId host : batch)
                world_.stop_for_restart(host);
            world_.run_for(500ms);
            for (const sim::HostId host : batch)
                boot(host);
        }
        // A restart changes no status, so wait until all agents know the new incarnations.
        finish("restart", [this, pair = std::size_t{0}]() mutable {
            const std::size_t size = hosts_.size();
            while (pair < size * size && is_current(hosts_[pair / size], hosts_[pair % size]))
                ++pair;
            return pair == size * size;
        });
    }

    bool is_current(sim::HostId observer, sim::HostId subject) const {
        return world_.sees(observer, subject).incarnation ==
               world_.sees(subject, subject).incarnation;
    }

    // Cuts off `count` hosts, which still reach each other, and measures from the repair.
    void partition(const std::string& phase, std::size_t count) {
        sim::Hosts rest = hosts_;
        Random(world_.seed()).shuffle(rest);
        const sim::Hosts side(rest.end() - static_cast<std::ptrdiff_t>(count), rest.end());
        rest.resize(rest.size() - count);
        cut_off_ = {side.begin(), side.end()};
        world_.network().partition({side, rest});
        world_.run_for(partition_time);
        world_.network().heal();
        verdicts_across_ = 0;
        finish(phase);
        cut_off_.clear();
    }

    void lose_a_third() {
        for (const sim::HostId host : draw(world_, hosts_.size() / 3, world_.seed())) {
            world_.restart(host);  // frees its tables; the new process sends nothing
            world_.kill(host);
            views_.set_runs(host, /*runs=*/false);
        }
        finish("loss");
    }

    // Waits until each agent lists exactly the running members, and until `done`. Then records the
    // phase. Its time is infinite if the agents do not agree within max_phase.
    void finish(const std::string& phase, const std::function<bool()>& done = {}) {
        const TimePoint begin = world_.now();
        const bool agreed =
            world_.run_until([&] { return views_.agree() && (!done || done()); }, max_phase);
        const double time =
            agreed ? seconds(world_.now() - begin) : std::numeric_limits<double>::infinity();
        world_.run_for(settle_time);
        const TrafficMeter::Rates rates = meter_.take();
        measures_[phase].push_back(time);
        measures_[phase + " peak"].push_back(rates.peak);
        measures_[phase + " mean peak"].push_back(rates.mean_peak);
        measures_["wrong"].push_back(false_failures_);
        measures_["late"].push_back(verdicts_across_);
        std::fprintf(stderr,
                     "%s: all agree after %.3g s, %.0f false failures, %.0f late verdicts, peak "
                     "%.4g KiB/s (mean agent %.3g)\n",
                     phase.c_str(), time, false_failures_, verdicts_across_, rates.peak,
                     rates.mean_peak);
        false_failures_ = verdicts_across_ = 0;
    }

    void report_progress() {
        std::fprintf(stderr, "%.0f s simulated\n", seconds(world_.elapsed()));
        world_.after(20s, [this] { report_progress(); });
    }

    void observe(sim::HostId host, const Effects& effects) {
        for (const MemberEvent& event : effects.events) {
            const sim::HostId subject = ids_.at(event.name);
            views_.report(host, subject, event.to == cluster::Status::Alive);
            if (event.kind != MemberEvent::Kind::Failed || !views_.runs(subject))
                continue;
            if (cut_off_.contains(host) != cut_off_.contains(subject)) {
                ++verdicts_across_;
            } else if (++false_failures_ <= max_logged_failures) {
                std::fprintf(
                    stderr, "%.3f s: %s%s reports %s as failed (%s by %s)\n",
                    seconds(world_.elapsed()), world_.name(host).c_str(),
                    cut_off_.contains(host) ? " (cut off)" : "", event.name.c_str(),
                    event.cause.kind == swim::CauseKind::TimedOut ? "suspected" : "declared",
                    event.cause.by.c_str());
            }
        }
    }

    sim::World world_;
    Views views_;
    TrafficMeter meter_;
    sim::Hosts hosts_;
    std::unordered_map<Bytes, sim::HostId> ids_;
    std::set<sim::HostId> cut_off_;  // the smaller side of this phase's partition
    // Failures of running members in this phase, counted at every observer.
    double false_failures_ = 0;   // the observer could reach the member all along
    double verdicts_across_ = 0;  // the member was on the other side; reset by the repair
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
