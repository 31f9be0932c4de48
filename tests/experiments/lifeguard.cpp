#include "tests/experiments/lifeguard.h"

#include <algorithm>
#include <set>

#include "tests/experiments/cluster.h"
#include "tests/experiments/variants.h"

namespace muster::experiments {

namespace {

using namespace std::chrono_literals;
using sim::HostId;
using sim::Hosts;

constexpr std::size_t members = 128;
constexpr std::size_t concurrent[] = {1, 4, 8, 12, 16, 20, 24, 28, 32};                   // C
constexpr Duration durations[] = {128ms, 512ms, 2048ms, 8192ms, 16384ms, 32768ms};        // D
constexpr Duration intervals[] = {1ms, 4ms, 16ms, 64ms, 256ms, 1024ms, 4096ms, 16384ms};  // I
constexpr Duration quiet = 15s;
constexpr Duration longest = 120s;

// An idle cluster in which several members suffer an anomaly at the same time.
class Cluster {
public:
    Cluster(const NodeConfig& config, std::uint64_t seed, std::size_t struck)
        : world_(options_of(config, seed)), sick_(members, false) {
        assemble(world_, members, quiet);
        struck_ = draw(world_, struck, seed);
        for (const HostId host : struck_)
            sick_[host] = true;
        for (HostId host = 0; host < members; ++host)
            ids_.emplace(world_.name(host), host);
        failed_.resize(members);
        begin_ = world_.now();
        before_ = world_.total_traffic();
        world_.watch([this](HostId observer, const Effects& effects) { see(observer, effects); });
    }

    sim::World& world() { return world_; }
    Duration elapsed() const { return world_.now() - begin_; }

    void strike() {
        for (const HostId host : struck_)
            world_.clog(host);
    }
    void release() {
        for (const HostId host : struck_)
            world_.unclog(host);
    }

    Measures measures() const {
        Measures all;
        const std::size_t healthy = members - struck_.size();
        for (const HostId host : struck_) {
            const std::map<HostId, Duration>& reports = failed_[host];
            if (reports.empty())
                continue;
            const auto later = [](const auto& a, const auto& b) { return a.second < b.second; };
            all["first"].push_back(seconds(std::ranges::min_element(reports, later)->second));
            if (reports.size() == healthy)
                all["full"].push_back(seconds(std::ranges::max_element(reports, later)->second));
        }
        const sim::TrafficCounters now = world_.total_traffic();
        all["fp"].push_back(static_cast<double>(false_));
        all["fp-"].push_back(static_cast<double>(false_at_healthy_));
        all["believed"].push_back(static_cast<double>(believed_));
        all["messages"].push_back(static_cast<double>(now.datagrams_sent - before_.datagrams_sent));
        all["bytes"].push_back(static_cast<double>(now.bytes_sent - before_.bytes_sent +
                                                   now.stream_bytes_sent -
                                                   before_.stream_bytes_sent));
        all["seconds"].push_back(seconds(elapsed()));
        return all;
    }

private:
    // A false positive is an agent's own verdict on a healthy member. A failure learned through
    // gossip does not count as one.
    void see(HostId observer, const Effects& effects) {
        for (const MemberEvent& event : effects.events) {
            if (event.kind != MemberEvent::Kind::Failed)
                continue;
            const HostId subject = ids_.find(event.name)->second;
            if (!sick_[subject]) {
                const bool own = event.cause.kind == swim::CauseKind::TimedOut;
                false_ += own ? 1U : 0U;
                false_at_healthy_ += own && !sick_[observer] ? 1U : 0U;
                believed_ += own ? 0U : 1U;
            } else if (!sick_[observer]) {
                failed_[subject].emplace(observer, elapsed());
            }
        }
    }

    sim::World world_;
    Hosts struck_;
    std::vector<bool> sick_;
    std::map<Bytes, HostId, std::less<>> ids_;
    TimePoint begin_;
    sim::TrafficCounters before_;
    std::vector<std::map<HostId, Duration>> failed_;  // first report, by member and observer
    std::uint64_t false_ = 0, false_at_healthy_ = 0, believed_ = 0;
};

Measures threshold(const NodeConfig& config, std::uint64_t seed, std::size_t struck,
                   Duration duration) {
    Cluster cluster(config, seed, struck);
    cluster.strike();
    cluster.world().run_for(duration);
    cluster.release();
    cluster.world().run_until([&] { return cluster.world().converged(); },
                              longest - cluster.elapsed());
    return cluster.measures();
}

Measures interval(const NodeConfig& config, std::uint64_t seed, std::size_t struck,
                  Duration duration, Duration interval) {
    Cluster cluster(config, seed, struck);
    while (cluster.elapsed() < longest) {
        cluster.strike();
        cluster.world().run_for(duration);
        cluster.release();
        if (cluster.elapsed() < longest)
            cluster.world().run_for(interval);
    }
    return cluster.measures();
}

std::string text(Duration duration) {
    return std::to_string(duration / 1ms) + " ms";
}

// A cell of the C by D grid. There is one for each repetition.
struct Cell {
    std::size_t struck = 0;
    Duration duration{};
    std::uint64_t seed = 0;
};

std::vector<Cell> cells(const Extent& extent, std::span<const Duration> lengths) {
    std::vector<Cell> cells;
    std::uint64_t seed = extent.first_seed;
    for (std::uint64_t repeat = 0; repeat < extent.repeats; ++repeat) {
        for (const std::size_t struck : concurrent) {
            for (const Duration duration : lengths) {
                cells.push_back({struck, duration, seed});
                seed += std::size(intervals);
            }
        }
    }
    return cells;
}

// Calls `add` for each selected row. All rows use the same seeds.
template <class Add>
void each_row(const Extent& extent, Add add) {
    for (const Variant& variant : variants())
        if (extent.wants(variant.name))
            add(std::string(variant.name), variant.config);
}

}  // namespace

std::vector<Run> threshold_runs(const Extent& extent) {
    // Skip anomalies shorter than the suspicion timeout, because they cause no failure to measure.
    const std::vector<Cell> all = cells(extent, std::span(durations).last(2));
    std::vector<Run> runs;
    each_row(extent, [&](const std::string& row, auto config) {
        for (std::size_t i = 0; i < all.size(); i += extent.every) {
            const Cell cell = all[i];
            runs.push_back(
                {row, cell.seed,
                 std::to_string(cell.struck) + " members clogged for " + text(cell.duration),
                 [=] { return threshold(config(), cell.seed, cell.struck, cell.duration); }});
        }
    });
    return runs;
}

std::vector<Run> interval_runs(const Extent& extent) {
    const std::vector<Cell> all = cells(extent, durations);
    std::vector<Run> runs;
    each_row(extent, [&](const std::string& row, auto config) {
        for (std::size_t i = 0; i < all.size() * std::size(intervals); i += extent.every) {
            const Cell cell = all[i / std::size(intervals)];
            const std::size_t number = i % std::size(intervals);
            const Duration free = intervals[number];
            runs.push_back({row, cell.seed + number,
                            std::to_string(cell.struck) + " members clogged for " +
                                text(cell.duration) + ", free for " + text(free) +
                                ", for two minutes",
                            [=] {
                                return interval(config(), cell.seed + number, cell.struck,
                                                cell.duration, free);
                            }});
        }
    });
    return runs;
}

}  // namespace muster::experiments
