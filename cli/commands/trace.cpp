#include "cli/commands/trace.h"

#include <algorithm>

#include "cli/table.h"

namespace muster::cli {

namespace {

// `parent` is the member under which this one appears in the tree.
std::string trace_hop_text(const api::TraceReply::Member& member, const Bytes& parent) {
    if (!member.after)
        return "no response";
    std::string text = fixed_ms(*member.after, 1);
    if (member.from && (member.by_serf || *member.from != parent)) {
        text +=
            (member.by_serf ? ", via Serf agent " : ", from ") + format::printable(*member.from);
    }
    return member.sending > 1 ? text + ", on attempt " + std::to_string(member.sending) : text;
}

struct TraceMessage final : Command {
    api::TraceRequest request;

    void declare(FlagSet& flags) override {
        flags.option("--timeout", "DURATION", request.timeout,
                     "how long each of up to two attempts waits for responses (default: depends on "
                     "the cluster size)");
    }

    ExitStatus run(const Context& context) override {
        const Result<api::TraceReply> trace = context.request(commands::trace, request);
        if (!trace)
            return context.fail(trace.error());
        const bool all = std::ranges::all_of(
            trace->members, [](const auto& member) { return member.after.has_value(); });
        return context.print(context.json() ? to_json_lines(trace->members) : trace_text(*trace),
                             all ? ExitStatus::Done : ExitStatus::No);
    }
};

}  // namespace

std::string trace_text(const api::TraceReply& trace) {
    std::string text;
    std::vector<Bytes> path;  // from the origin to the previous line's member
    std::size_t responses = 0;
    Duration slowest{};
    for (const api::TraceReply::Member& member : trace.members) {
        path.resize(std::min<std::size_t>(member.depth, path.size()));
        text += std::string(2 * path.size(), ' ') + format::printable(member.name) + "  " +
                (path.empty() ? "origin" : trace_hop_text(member, path.back())) + "\n";
        path.push_back(member.name);
        responses += member.after ? 1U : 0U;
        slowest = std::max(slowest, member.after.value_or(Duration::zero()));
    }
    return text + std::to_string(responses) + " of " + std::to_string(trace.members.size()) +
           " musterd agents responded; the message reached them within " + fixed_ms(slowest, 1) +
           "\n";
}

void add_trace_commands(CommandTable& table) {
    table.add<TraceMessage>(
        {"trace", Topic::Diagnostics, "Show how a gossip message spreads", "trace",
         "Prints a tree with each musterd agent under the member that first passed the message on. "
         "Each time is an upper bound that includes the response's return trip. Serf agents "
         "forward the message, but do not respond or run handlers for it.\n\n"
         "Needs full access, which app_users lack. Exits with code 4 if a live musterd"
         " agent does not respond.\n\n"
         R"(JSON: {"member":"n4", "from":"n2", "by_serf":false, "after_ms":1.2, "depth":2, )"
         R"("sending":1})"});
}

}  // namespace muster::cli
