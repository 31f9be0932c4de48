#include "daemon/rehearse.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <ctime>

#include "agent/platform/format/encoder.h"
#include "agent/sim/scenarios.h"
#include "daemon/resident_memory.h"
#include "swim/base/hex.h"

namespace muster {

namespace {

// Rounds to three decimal places, to keep the output short.
double thousandths(double value) {
    return std::round(value * 1000) / 1000;
}

double milliseconds(Duration duration) {
    return thousandths(std::chrono::duration<double, std::milli>(duration).count());
}

double seconds(Duration duration) {
    return thousandths(std::chrono::duration<double>(duration).count());
}

class ReportWriter {
public:
    explicit ReportWriter(std::string& out) : json_(out) {}

    void write(const sim::Report& r, double events_per_second) {
        json_.begin_map(0);
        json_.text_field("scenario", r.scenario);
        json_.uint_field("nodes", r.nodes);
        json_.uint_field("seed", r.seed);
        string_list("faults", r.faults);
        float64("assembled_s", seconds(r.assembled));
        json_.boolean_field("agreed_before", r.agreed);
        detection(r);
        json_.uint_field("unreported", r.unreported);
        json_.key("false_positives");
        json_.begin_map(0);
        json_.uint_field("healthy", r.false_positives);
        json_.uint_field("impaired", r.impaired_reports);
        json_.uint_field("late", r.late);
        json_.end_map();
        convergence(r);
        leader(r.leader);
        traffic(r.traffic);
        simulation(r, events_per_second);
        string_list("broken", r.broken);
        json_.end_map();
    }

private:
    void float64(std::string_view key, double value) {
        json_.key(key);
        json_.float64(value);
    }

    void string_list(std::string_view key, const std::vector<std::string>& all) {
        json_.key(key);
        json_.begin_list(all.size());
        for (const std::string& one : all)
            json_.text(one);
        json_.end_list();
    }

    // Writes null unless `known`.
    void duration(std::string_view key, bool known, double value) {
        json_.key(key);
        known ? json_.float64(value) : json_.nil();
    }

    void spread(std::string_view key, const sim::Distribution& s) {
        json_.key(key);
        json_.begin_map(0);
        json_.uint_field("count", s.count);
        duration("first_ms", s.count > 0, milliseconds(s.first));
        duration("median_ms", s.count > 0, milliseconds(s.median));
        duration("p99_ms", s.count > 0, milliseconds(s.p99));
        duration("last_ms", s.count > 0, milliseconds(s.last));
        json_.end_map();
    }

    void detection(const sim::Report& r) {
        spread("detection", r.detection);
        spread("first_detection", r.first_detection);
    }

    void convergence(const sim::Report& r) {
        json_.key("convergence");
        json_.begin_map(0);
        json_.boolean_field("reached", r.converged);
        duration("time_s", r.converged, seconds(r.convergence));
        float64("bound_s", seconds(r.bound));
        json_.text_field("divergence", r.divergence);
        json_.end_map();
    }

    void leader(const sim::LeaderTimes& times) {
        json_.key("leader");
        if (times.voters == 0) {
            json_.nil();
            return;
        }
        json_.begin_map(0);
        json_.uint_field("voters", times.voters);
        json_.uint_field("changes", times.changes);
        float64("without_s", seconds(times.total));
        float64("without_longest_s", seconds(times.longest));
        json_.end_map();
    }

    void rate(std::string_view key, const sim::Rate& rate) {
        json_.key(key);
        json_.begin_map(0);
        float64("mean", thousandths(rate.mean));
        float64("max", thousandths(rate.max));
        json_.end_map();
    }

    void traffic(const sim::TrafficRates& rates) {
        json_.key("traffic");
        json_.begin_map(0);
        rate("packets_per_s", rates.packets);
        rate("bytes_per_s", rates.bytes);
        rate("stream_bytes_per_s", rates.stream_bytes);
        json_.end_map();
    }

    void simulation(const sim::Report& r, double events_per_second) {
        json_.key("simulation");
        json_.begin_map(0);
        float64("time_s", seconds(r.simulated));
        float64("measured_s", seconds(r.measured));
        json_.uint_field("events", r.events);
        json_.uint_field("events_per_second",
                         static_cast<std::uint64_t>(std::max(0.0, events_per_second)));
        json_.text_field("transcript", hex16(r.transcript));
        json_.end_map();
    }

    format::JsonEncoder json_;
};

std::string known_scenarios() {
    std::string all;
    for (const sim::Scenario& scenario : sim::scenarios())
        all += "\n  " + std::string(scenario.name) + ": " + std::string(scenario.summary);
    return all;
}

}  // namespace

std::string to_json(const sim::Report& report, double events_per_second) {
    std::string out;
    ReportWriter(out).write(report, events_per_second);
    return out + "\n";
}

Result<void> validate_rehearsal(const RehearseFlags& flags, std::size_t voters) {
    if (sim::find_scenario(flags.scenario) == nullptr) {
        return Error{(flags.scenario.empty() ? "--scenario is required"
                                             : "unknown scenario '" + flags.scenario + "'") +
                     std::string("; choose one of:") + known_scenarios()};
    }
    if (flags.nodes < sim::min_nodes || flags.nodes > sim::max_nodes) {
        return Error{fmt::format("--nodes: must be from {} to {}, got {}", sim::min_nodes,
                                 sim::max_nodes, flags.nodes)};
    }
    if (voters > flags.nodes) {
        return Error{fmt::format("--nodes: must be at least the number of voters ({}), got {}",
                                 voters, flags.nodes)};
    }
    return {};
}

int rehearse(const DaemonConfig& config, const RehearseFlags& flags) {
    const std::size_t voters = config.election().bootstrap_size();
    if (auto result = validate_rehearsal(flags, voters); !result) {
        std::fprintf(stderr, "musterd: %s\n", result.error().text.c_str());
        return 2;
    }
    sim::Rehearsal rehearsal;
    rehearsal.node = config.agent.node;
    rehearsal.voters = voters;
    rehearsal.label = config.agent.label;
    rehearsal.keyring = config.agent.keyring;
    rehearsal.verify = config.agent.verify;
    rehearsal.nodes = flags.nodes;
    rehearsal.seed = flags.seed;
    constexpr std::size_t pair_bytes = 2048;  // approximate state per pair of members
    use_huge_pages(pair_bytes * flags.nodes * flags.nodes);
    const std::clock_t start = std::clock();
    const sim::Report report = sim::rehearse(
        *sim::find_scenario(flags.scenario), rehearsal, [](Duration at, const std::string& what) {
            std::fprintf(stderr, "%8.1f s  %s\n", std::chrono::duration<double>(at).count(),
                         what.c_str());
        });
    const double cpu_seconds = static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
    const double rate = cpu_seconds > 0 ? static_cast<double>(report.events) / cpu_seconds : 0;
    const std::string text = flags.json ? to_json(report, rate) : sim::to_text(report);
    std::fputs(text.c_str(), stdout);
    return report.converged && report.broken.empty() ? 0 : 1;
}

}  // namespace muster
