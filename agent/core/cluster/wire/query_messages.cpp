#include "agent/core/cluster/wire/query_messages.h"

#include "agent/core/cluster/wire/records.h"

namespace muster::cluster {

namespace {

constexpr char node_filter = 0;
constexpr char tag_filter = 1;

struct AsPayload {
    static bool read(swim::MsgpackReader& in, Payload& payload, swim::FieldError& /*error*/) {
        payload.reset();
        return in.next_is_nil() ? in.skip() : in.read_bytes(payload.emplace());
    }
    static void write(const Payload& payload, Bytes& out) {
        if (payload)
            swim::write_string(*payload, out);
        else
            swim::write_nil(out);
    }
};

struct AsNanoseconds {
    static bool read(swim::MsgpackReader& in, Duration& time, swim::FieldError& /*error*/) {
        std::int64_t count = 0;
        const bool ok = in.read_int(count);
        time = Duration(count);
        return ok;
    }
    static void write(Duration time, Bytes& out) { swim::AsScalar::write(time.count(), out); }
};

using AsFilterNames = swim::AsList<max_filter_names>;

constexpr Field<UserEvent> user_event_fields[] = {
    field<&UserEvent::coalesce>("CC"),
    field<&UserEvent::ltime>("LTime"),
    field<&UserEvent::name>("Name"),
    field<&UserEvent::payload>("Payload", AsPayload{}),
};

constexpr Field<Query> query_fields[] = {
    field<&Query::ip>("Addr", swim::AsBytes{}),
    field<&Query::filters>("Filters", swim::NilIfEmpty<swim::AsList<max_filters, swim::AsBytes>>{}),
    field<&Query::flags>("Flags"),
    field<&Query::id>("ID"),
    field<&Query::ltime>("LTime"),
    field<&Query::name>("Name"),
    field<&Query::payload>("Payload", AsPayload{}),
    field<&Query::port>("Port"),
    field<&Query::relay_factor>("RelayFactor"),
    field<&Query::source>("SourceNode"),
    field<&Query::timeout>("Timeout", AsNanoseconds{}),
};

constexpr Field<QueryResponse> query_response_fields[] = {
    field<&QueryResponse::flags>("Flags"),
    field<&QueryResponse::from>("From"),
    field<&QueryResponse::id>("ID"),
    field<&QueryResponse::ltime>("LTime"),
    field<&QueryResponse::payload>("Payload", AsPayload{}),
};

constexpr Field<Relay> relay_address_fields[] = {
    field<&Relay::ip>("IP", swim::AsBytes{}),
    field<&Relay::port>("Port"),
    {"Zone", swim::WriteOnly<>::read,
     [](const Relay& /*relay*/, Bytes& out) { swim::write_string("", out); }},
};

constexpr Field<Relay> relay_fields[] = {
    {"DestAddr", AsRecord<relay_address_fields>::read, AsRecord<relay_address_fields>::write},
    field<&Relay::name>("DestName"),
};

constexpr Field<TagFilter> tag_filter_fields[] = {
    field<&TagFilter::expression>("Expr"),
    field<&TagFilter::tag>("Tag"),
};

}  // namespace

void encode(const UserEvent& event, Bytes& out) {
    encode_typed<user_event_fields>(MessageType::UserEvent, event, out);
}

void encode(const Query& query, Bytes& out) {
    encode_typed<query_fields>(MessageType::Query, query, out);
}

void encode(const QueryResponse& response, Bytes& out) {
    encode_typed<query_response_fields>(MessageType::QueryResponse, response, out);
}

void encode(const Relay& relay, Bytes& out) {
    encode_typed<relay_fields>(MessageType::Relay, relay, out);
    out += relay.inner;
}

void encode(const NodeFilter& filter, Bytes& out) {
    out.push_back(node_filter);
    AsFilterNames::write(filter.names, out);
}

void encode(const TagFilter& filter, Bytes& out) {
    encode_typed<tag_filter_fields>(tag_filter, filter, out);
}

Result<UserEvent> decode_user_event(BytesView message, swim::Scratch& scratch) {
    return decode_typed<user_event_fields>("user event", MessageType::UserEvent, message, scratch);
}

Result<Query> decode_query(BytesView message, swim::Scratch& scratch) {
    return decode_typed<query_fields>("query", MessageType::Query, message, scratch);
}

Result<QueryResponse> decode_query_response(BytesView message, swim::Scratch& scratch) {
    return decode_typed<query_response_fields>("query response", MessageType::QueryResponse,
                                               message, scratch);
}

Result<Relay> decode_relay(BytesView message, swim::Scratch& scratch) {
    if (!has_type(message, MessageType::Relay))
        return type_error("relay", message);
    swim::MsgpackReader in(message.substr(1), scratch);
    Result<Relay> relay = decode_record<relay_fields>("relay", in);
    if (relay)
        relay->inner = message.substr(1 + in.consumed());
    return relay;
}

Filter decode_filter(BytesView filter) {
    if (filter.empty())
        return {};
    swim::Scratch unused;
    swim::MsgpackReader in(filter.substr(1), unused);
    swim::FieldError error;
    if (NodeFilter node; filter[0] == node_filter && AsFilterNames::read(in, node.names, error))
        return {std::move(node), std::nullopt};
    if (TagFilter tag; filter[0] == tag_filter && AsRecord<tag_filter_fields>::read(in, tag, error))
        return {std::nullopt, tag};
    return {};
}

}  // namespace muster::cluster
