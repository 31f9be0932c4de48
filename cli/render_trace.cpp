#include "cli/render_trace.h"

#include <algorithm>
#include <chrono>
#include <cstdio>

#include "agent/format/escape.h"

namespace muster::cli {

namespace {

using format::printable;

std::string in_ms(Duration time) {
    char number[32];
    std::snprintf(number, sizeof number, "%.1f ms",
                  std::chrono::duration<double, std::milli>(time).count());
    return number;
}

// `above`: the member of the line to which this one belongs.
std::string how(const api::TraceReply::Member& member, const Bytes& above) {
    if (!member.after)
        return "no answer";
    std::string text = in_ms(*member.after);
    if (member.by_serf)
        text += ", by way of serf agent " + printable(*member.from);
    else if (member.from && *member.from != above)
        text += ", from " + printable(*member.from);
    if (member.sending > 1)
        text += ", of a second message: it did not answer the first";
    return text;
}

}  // namespace

std::string trace_text(const api::TraceReply& trace) {
    std::string text;
    std::vector<Bytes> path;  // from who asked to the last line
    std::size_t answered = 0;
    Duration last{};
    for (const api::TraceReply::Member& member : trace.members) {
        path.resize(std::min<std::size_t>(member.depth, path.size()));
        text += std::string(2 * path.size(), ' ') + printable(member.name) + "  " +
                (path.empty() ? "sent it" : how(member, path.back())) + "\n";
        path.push_back(member.name);
        answered += member.after ? 1U : 0U;
        last = std::max(last, member.after.value_or(Duration::zero()));
    }
    return text + std::to_string(answered) + " of " + std::to_string(trace.members.size()) +
           " musterds had it, the last after " + in_ms(last) + " at most\n";
}

}  // namespace muster::cli
