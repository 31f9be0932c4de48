// The commands about the way that a message takes: docs/api.md, "Traces".
#include "agent/api/messages/traces.h"
#include "agent/api/server/conversation.h"
#include "agent/api/server/inquiry.h"
#include "agent/api/server/kept_traces.h"
#include "agent/cluster/internal_queries.h"

namespace muster::api {

namespace {

void write_trace(format::Encoder& encoder, const KeptTrace& trace) {
    encoder.key("Members");
    encoder.begin_list(trace.members.size());
    for (const cluster::TraceNode& member : trace.members) {
        encoder.begin_map(6);
        encoder.key("After");
        member.after ? encoder.integer(member.after->count()) : encoder.nil();
        encoder.boolean_field("BySerf", member.by_serf);
        encoder.uint_field("Depth", member.depth);
        encoder.key("From");
        member.from ? encoder.text(*member.from) : encoder.nil();
        encoder.text_field("Member", member.member);
        encoder.uint_field("Sending", member.sending);
        encoder.end_map();
    }
    encoder.end_list();
    encoder.integer_field("Time", trace.wall_ns);
}

}  // namespace

void Conversation::trace(const Request& request) {
    const Result<TraceRequest> wanted = decode_trace(request.body);
    if (!wanted)
        return malformed(request, wanted.error());
    if (const std::string refused =
            inquiry_refusal(premises_.stats, wanted->timeout, access_.may_change);
        !refused.empty())
        return refuse(request, refused);
    Backend& backend = premises_.backend;
    Hearers all = hearers(backend);
    const auto trace = std::make_shared<cluster::Trace>(
        backend.members.self(), std::move(all.musterds), std::move(all.others));
    const std::int64_t begun = backend.status.wall_time(backend.status.now());
    Inquiry inquiry;
    inquiry.query.name = cluster::trace_query;
    inquiry.query.filter_tags = {cluster::known_query_filter()};
    // Where the way back to us is cut, others have one.
    inquiry.query.relay_factor = 2;
    inquiry.query.timeout = wanted->timeout;
    inquiry.begin = [&backend, trace] { trace->send(backend.status.now()); };
    inquiry.take = [&backend, trace](const cluster::QueryReply& answer) {
        trace->add_response(backend.status.now(), answer.from, answer.payload);
    };
    inquiry.silent = [trace]() -> const cluster::Trace::Names& { return trace->silent(); };
    inquiry.done = completion<std::string>([this, request, trace, begun](const std::string& error) {
        if (!error.empty())
            return refuse(request, error);
        premises_.traces.add({begun, trace->tree()});
        auto body = std::make_shared<std::string>();
        const std::unique_ptr<format::Encoder> encoder = format::make_encoder(encoding_, *body);
        encoder->begin_body(2);
        write_trace(*encoder, premises_.traces.all().front());
        encoder->end_body();
        reply_shared(request, body);
    });
    inquiry.client = weak_from_this();
    inquiry.place = premises_.stats.inquiries;
    inquire(backend, std::move(inquiry));
}

void Conversation::traces(const Request& request) {
    auto body = std::make_shared<std::string>();
    const std::unique_ptr<format::Encoder> encoder = format::make_encoder(encoding_, *body);
    encoder->begin_body(1);
    encoder->key("Traces");
    encoder->begin_list(premises_.traces.all().size());
    for (const KeptTrace& trace : premises_.traces.all()) {
        encoder->begin_map(2);
        write_trace(*encoder, trace);
        encoder->end_map();
    }
    encoder->end_list();
    encoder->end_body();
    reply_shared(request, body);
}

}  // namespace muster::api
