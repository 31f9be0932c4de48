#include "agent/sim/report.h"

#include <cstdio>

namespace muster::sim {

namespace {

template <class... Values>
std::string print(const char* format, Values... values) {
    char text[160];
    const int size = std::snprintf(text, sizeof text, format, values...);
    return {text, static_cast<std::size_t>(size)};
}

double to_seconds(Duration duration) {
    return std::chrono::duration<double>(duration).count();
}

// Converts to the type that printf's %llu expects.
unsigned long long number(std::uint64_t value) {  // NOLINT(google-runtime-int)
    return value;
}

std::string line(const char* label, const std::string& text) {
    return print("  %-18s", label) + text + "\n";
}

std::string format_value(const Distribution& spread) {
    if (spread.count == 0)
        return "none";
    return print("first %.2f s, median %.2f s, p99 %.2f s, last %.2f s", to_seconds(spread.first),
                 to_seconds(spread.median), to_seconds(spread.p99), to_seconds(spread.last));
}

std::string format_value(const Rate& rate, const char* unit) {
    return print("%.1f %s/s per member, %.1f at the busiest", rate.mean, unit, rate.max);
}

std::string format_value(const LeaderTimes& leader) {
    return print("%zu voters, %zu %s; no leader for %.2f s in total, longest gap %.2f s",
                 leader.voters, leader.changes, leader.changes == 1 ? "change" : "changes",
                 to_seconds(leader.total), to_seconds(leader.longest));
}

}  // namespace

std::string to_text(const Report& r) {
    std::string text =
        print("%s: %zu members, seed %llu\n", r.scenario.c_str(), r.nodes, number(r.seed));
    for (const std::string& fault : r.faults)
        text += line("fault", fault);
    text += line("cluster formed",
                 std::string(r.joined ? "by joining, " : "from a full member list, ") +
                     (r.agreed ? "converged" : "NOT converged") +
                     print(" after %.1f s", to_seconds(r.assembled)));
    text +=
        line("detection", format_value(r.detection) + print(" (%zu reports)", r.detection.count));
    text += line("  first report", format_value(r.first_detection));
    text += line("  not reported", print("%llu", number(r.unreported)));
    text += line("false positives",
                 print("%llu of healthy members, %llu of impaired members, "
                       "%llu late",
                       number(r.false_positives), number(r.impaired_reports), number(r.late)));
    text += line("convergence",
                 r.converged ? print("%.1f s after the faults (bound %.0f s)",
                                     to_seconds(r.convergence), to_seconds(r.bound))
                             : print("NOT within %.0f s: ", to_seconds(r.bound)) + r.divergence);
    if (r.leader.voters > 0)
        text += line("leader", format_value(r.leader));
    text += line("packets", format_value(r.traffic.packets, "packets"));
    text += line("packet bytes", format_value(r.traffic.bytes, "bytes"));
    text += line("stream bytes", format_value(r.traffic.stream_bytes, "bytes"));
    text += line("simulated", print("%.0f s (%.0f s measured); %llu events; transcript "
                                    "%016llx",
                                    to_seconds(r.simulated), to_seconds(r.measured),
                                    number(r.events), number(r.transcript)));
    for (const std::string& broken : r.broken)
        text += line("BROKEN", broken);
    return text;
}

}  // namespace muster::sim
