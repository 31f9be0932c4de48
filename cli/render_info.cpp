#include <string_view>
#include <vector>

#include "agent/api/messages/shapes.h"
#include "agent/format/escape.h"
#include "cli/render.h"
#include "cli/table.h"

namespace muster::cli {

namespace {

using format::printable;
using format::TextMap;

std::string counts_text(const TextMap& counts) {
    std::string text;
    for (const char* status : {"alive", "suspect", "leaving", "left", "failed"}) {
        const auto found = counts.find(status);
        const std::string count = found != counts.end() ? found->second : "";
        if (count.empty() || (count == "0" && std::string_view(status) != "alive"))
            continue;
        text += (text.empty() ? "" : ", ") + count + " " + status;
    }
    return text;
}

// Histograms and counts by kind: in the JSON, and in the metrics.
bool is_for_machines(std::string_view section) {
    return section == "messages" || section == "round_trips";
}

}  // namespace

std::string info_text(const api::StatsReply& reply) {
    std::string text;
    for (const Bytes& warning : reply.warnings.value_or(std::vector<Bytes>()))
        text += "warning: " + printable(warning) + "\n";
    std::vector<Row> summary{
        {"node", printable(api::stat(reply, "agent", "name"))},
        {"version", printable(api::stat(reply, "runtime", "version"))},
        {"members", counts_text(member_counts(reply))},
        {"health", printable(api::stat(reply, "serf", "health_score"))},
    };
    text += render_table(summary);
    for (const auto& [name, values] : reply.sections) {
        if (values.empty() || is_for_machines(name))
            continue;
        text += "\n" + printable(name) + ":\n";
        std::vector<Row> rows;
        for (const auto& [key, value] : values)
            rows.push_back({"  " + printable(key), printable(value)});
        text += render_table(rows);
    }
    return text;
}

}  // namespace muster::cli
