#include "agent/api/messages/traces.h"

#include <chrono>
#include <utility>

#include "agent/api/messages/fields.h"
#include "agent/api/messages/shapes.h"
#include "agent/format/encoder.h"
#include "agent/format/timestamp.h"

namespace muster::api {

namespace {

std::optional<Error> read_into(Fields& fields, ReadTrace& trace) {
    trace.wall_ns = fields.integer("Time");
    return each(fields.list("Members"), "trace reply, Members", [&](Fields& member) {
        ReadTrace::Member& read = trace.members.emplace_back();
        read.name = member.text("Member");
        if (member.has("From"))
            read.from = member.text("From");
        read.by_serf = member.boolean("BySerf");
        if (member.has("After"))
            read.after = Duration(member.integer("After"));
        read.depth = member.natural("Depth");
        read.sending = member.natural("Sending");
    });
}

// The fields of one member, which `muster trace` prints as a line and HTTP as an element of a list.
void write_member(format::JsonEncoder& json, const ReadTrace::Member& member) {
    json.text_field("member", member.name);
    text_or_nil(json, "from", member.from);
    json.boolean_field("by_serf", member.by_serf);
    write_known(json, "after_ms", member.after, [&](Duration after) {
        json.float64(std::chrono::duration<double, std::milli>(after).count());
    });
    json.uint_field("depth", member.depth);
    json.uint_field("sending", member.sending);
}

}  // namespace

Result<TraceRequest> decode_trace(const Value& body) {
    Fields fields(body, "trace");
    return finish(fields, TraceRequest{.timeout = Duration(fields.integer("Timeout"))});
}

void encode_body(const TraceRequest& request, std::string& out) {
    format::MsgpackEncoder encoder(out, /*extended=*/true);
    encoder.begin_map(1);
    encoder.integer_field("Timeout", request.timeout.count());
}

Result<ReadTrace> read_trace(const Value& body) {
    Fields fields(body, "trace reply");
    ReadTrace trace;
    if (const auto error = read_into(fields, trace))
        return *error;
    return finish(fields, std::move(trace));
}

Result<std::vector<ReadTrace>> read_traces(const Value& body) {
    Fields fields(body, "traces reply");
    std::vector<ReadTrace> traces;
    std::optional<Error> wrong;
    const auto error = each(fields.list("Traces"), "traces reply, Traces", [&](Fields& trace) {
        const auto its_error = read_into(trace, traces.emplace_back());
        wrong = wrong ? wrong : its_error;
    });
    if (error || wrong)
        return error ? *error : *wrong;
    return finish(fields, std::move(traces));
}

std::string trace_json(const ReadTrace& trace) {
    std::string text;
    for (const ReadTrace::Member& member : trace.members)
        text += object([&](format::JsonEncoder& json) { write_member(json, member); });
    return text;
}

std::string traces_json(const std::vector<ReadTrace>& traces) {
    return object([&](format::JsonEncoder& json) {
        json.key("traces");
        json.begin_list(traces.size());
        for (const ReadTrace& trace : traces) {
            json.begin_map(0);
            json.text_field("time", format::to_rfc3339(trace.wall_ns));
            json.key("members");
            json.begin_list(trace.members.size());
            for (const ReadTrace::Member& member : trace.members) {
                json.begin_map(0);
                write_member(json, member);
                json.end_map();
            }
            json.end_list();
            json.end_map();
        }
        json.end_list();
    });
}

}  // namespace muster::api
