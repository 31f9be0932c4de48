#include "agent/core/cluster/wire/internal_messages.h"

#include "agent/core/cluster/wire/records.h"

namespace muster::cluster {

namespace {

using swim::Versions;
using swim::WriteOnly;

struct AsStatus {
    static bool read(swim::MsgpackReader& in, Status& status, swim::FieldError& /*error*/) {
        std::uint64_t number = 0;
        const bool ok = in.read_uint(number, static_cast<std::uint64_t>(Status::Failed));
        status = static_cast<Status>(number);
        return ok;
    }
    static void write(Status status, Bytes& out) {
        swim::write_uint(static_cast<std::uint64_t>(status), out);
    }
};

constexpr Field<MemberRecord> member_fields[] = {
    field<&MemberRecord::ip>("Addr"),
    field<&MemberRecord::versions, &Versions::delegate_current>("DelegateCur", WriteOnly<>{}),
    field<&MemberRecord::versions, &Versions::delegate_max>("DelegateMax", WriteOnly<>{}),
    field<&MemberRecord::versions, &Versions::delegate_min>("DelegateMin", WriteOnly<>{}),
    field<&MemberRecord::name>("Name", WriteOnly<>{}),
    field<&MemberRecord::port>("Port"),
    field<&MemberRecord::versions, &Versions::protocol_current>("ProtocolCur", WriteOnly<>{}),
    field<&MemberRecord::versions, &Versions::protocol_max>("ProtocolMax", WriteOnly<>{}),
    field<&MemberRecord::versions, &Versions::protocol_min>("ProtocolMin", WriteOnly<>{}),
    field<&MemberRecord::status>("Status", AsStatus{}),
    field<&MemberRecord::tags>("Tags", WriteOnly<swim::AsMap<swim::max_meta>>{}),
};

struct KeyRequestBody {
    BytesView key;
};
constexpr Field<KeyRequestBody> key_request_fields[] = {field<&KeyRequestBody::key>("Key")};

constexpr Field<KeyResponse> key_response_fields[] = {
    field<&KeyResponse::keys>("Keys", swim::NilIfEmpty<swim::AsList<max_keys>>{}),
    field<&KeyResponse::message>("Message"),
    field<&KeyResponse::primary>("PrimaryKey"),
    field<&KeyResponse::result>("Result"),
};

}  // namespace

void encode_conflict_response(const std::optional<MemberRecord>& record, Bytes& out) {
    if (record)
        return encode_typed<member_fields>(MessageType::ConflictResponse, *record, out);
    out.push_back(static_cast<char>(MessageType::ConflictResponse));
    swim::write_nil(out);
}

void encode_key_request(BytesView key, Bytes& out) {
    encode_typed<key_request_fields>(MessageType::KeyRequest, {key}, out);
}

void encode_key_response(const KeyResult& result, bool list, Bytes& out) {
    KeyResponse response{result.ok, result.message, {}, {}};
    if (list && !result.keys.empty()) {
        response.keys = result.keys;
        response.primary = result.keys.front();
    }
    encode_typed<key_response_fields>(MessageType::KeyResponse, response, out);
}

Result<std::optional<MemberRecord>> decode_conflict_response(BytesView payload) {
    if (!has_type(payload, MessageType::ConflictResponse))
        return type_error("conflict response", payload);
    swim::Scratch unused;  // addresses are encoded as strings
    swim::MsgpackReader in(payload.substr(1), unused);
    if (in.next_is_nil())
        return std::optional<MemberRecord>();
    const auto record = decode_record<member_fields>("conflict response", in);
    if (!record)
        return record.error();
    return std::optional(*record);
}

Result<BytesView> decode_key_request(BytesView payload) {
    if (payload.empty())
        return Error{"key request message: expected its type byte, found nothing"};
    const auto request = decode_record<key_request_fields>("key request", payload.substr(1));
    if (!request)
        return request.error();
    return request->key;
}

Result<KeyResponse> decode_key_response(BytesView payload) {
    if (!has_type(payload, MessageType::KeyResponse)) {
        return Error{"Invalid key query response type: " +
                     (payload.empty() ? "none" : std::to_string(octet(payload.front())))};
    }
    auto response = decode_record<key_response_fields>("key response", payload.substr(1));
    if (!response)
        return Error{"Failed to decode key query response: " + response.error().text};
    return response;
}

}  // namespace muster::cluster
