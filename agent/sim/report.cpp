#include "agent/sim/report.h"

#include <fmt/format.h>

#include "swim/base/lists.h"

namespace muster::sim {

namespace {

double to_seconds(Duration duration) {
    return std::chrono::duration<double>(duration).count();
}

std::string line(const char* label, const std::string& text) {
    return fmt::format("  {:18}{}\n", label, text);
}

std::string format_value(const Distribution& spread) {
    if (spread.count == 0)
        return "none";
    return fmt::format("first {:.2f} s, median {:.2f} s, p99 {:.2f} s, last {:.2f} s",
                       to_seconds(spread.first), to_seconds(spread.median), to_seconds(spread.p99),
                       to_seconds(spread.last));
}

std::string format_value(const Rate& rate, const char* unit) {
    return fmt::format("{:.1f} {}/s per member, {:.1f} at the busiest", rate.mean, unit, rate.max);
}

std::string format_value(const LeaderTimes& leader) {
    return fmt::format("{} voters, {}; no leader for {:.2f} s in total, longest gap {:.2f} s",
                       leader.voters, pluralize(leader.changes, "change", "changes"),
                       to_seconds(leader.total), to_seconds(leader.longest));
}

}  // namespace

std::string to_text(const Report& r) {
    std::string text = fmt::format("{}: {} members, seed {}\n", r.scenario, r.nodes, r.seed);
    for (const std::string& fault : r.faults)
        text += line("fault", fault);
    text += line("cluster formed",
                 std::string(r.joined ? "by joining, " : "from a full member list, ") +
                     (r.agreed ? "converged" : "NOT converged") +
                     fmt::format(" after {:.1f} s", to_seconds(r.assembled)));
    text += line("detection",
                 format_value(r.detection) + fmt::format(" ({} reports)", r.detection.count));
    text += line("  first report", format_value(r.first_detection));
    text += line("  not reported", std::to_string(r.unreported));
    text += line("false positives",
                 fmt::format("{} of healthy members, {} of impaired members, {} late",
                             r.false_positives, r.impaired_reports, r.late));
    text += line("convergence",
                 r.converged
                     ? fmt::format("{:.1f} s after the faults (bound {:.0f} s)",
                                   to_seconds(r.convergence), to_seconds(r.bound))
                     : fmt::format("NOT within {:.0f} s: ", to_seconds(r.bound)) + r.divergence);
    if (r.leader.voters > 0)
        text += line("leader", format_value(r.leader));
    text += line("packets", format_value(r.traffic.packets, "packets"));
    text += line("packet bytes", format_value(r.traffic.bytes, "bytes"));
    text += line("stream bytes", format_value(r.traffic.stream_bytes, "bytes"));
    text +=
        line("simulated",
             fmt::format("{:.0f} s ({:.0f} s measured); {} events; transcript {:016x}",
                         to_seconds(r.simulated), to_seconds(r.measured), r.events, r.transcript));
    for (const std::string& broken : r.broken)
        text += line("BROKEN", broken);
    return text;
}

}  // namespace muster::sim
