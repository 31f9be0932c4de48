// Which way a message takes through the cluster.
#include <algorithm>

#include "agent/api/messages/traces.h"
#include "cli/render_trace.h"
#include "cli/run_parts.h"

namespace muster::cli {

ExitStatus Run::operator()(const TraceOptions& asked) {
    Result<Client> client = connect_to_musterd();
    if (!client)
        return fail(client.error().text);
    const auto trace = client->call_and_parse<api::TraceReply>(
        api::Command::Trace, api::TraceRequest{.timeout = asked.timeout}, api::read_trace);
    if (!trace)
        return fail(trace.error().text);
    const bool all = std::all_of(trace->members.begin(), trace->members.end(),
                                 [](const auto& member) { return member.after.has_value(); });
    return print(options_->json ? api::trace_json(*trace) : trace_text(*trace),
                 all ? ExitStatus::Done : ExitStatus::No);
}

}  // namespace muster::cli
