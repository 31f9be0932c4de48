#include "agent/features/remote/messages.h"

#include <limits>

#include "swim/wire/msgpack.h"

namespace muster::remote {

namespace {

constexpr std::uint64_t any_number = std::numeric_limits<std::uint64_t>::max();

}  // namespace

Bytes encode(const Request& request) {
    Bytes out(1, message_type);
    swim::write_string(request.to, out);
    swim::write_string(request.from, out);
    swim::write_uint(request.id, out);
    swim::write_uint(request.ticket, out);
    swim::write_string(request.body, out);
    return out;
}

Bytes encode(const Response& response) {
    Bytes out(1, message_type);
    swim::write_uint(response.id, out);
    swim::write_uint(static_cast<std::uint64_t>(response.state), out);
    swim::write_uint(response.ticket, out);
    swim::write_string(response.body, out);
    return out;
}

std::optional<Request> decode_request(BytesView payload) {
    if (!payload.starts_with(message_type))
        return std::nullopt;
    swim::Scratch scratch;
    swim::MsgpackReader in(payload.substr(1), scratch);
    Request request;
    in.read_string(request.to);
    in.read_string(request.from);
    in.read_uint(request.id, any_number);
    in.read_uint(request.ticket, any_number);
    in.read_string(request.body);
    if (in.failed() || !scratch.empty() || request.body.size() > max_request_size)
        return std::nullopt;
    return request;
}

std::optional<Response> decode_response(BytesView payload) {
    if (!payload.starts_with(message_type))
        return std::nullopt;
    swim::Scratch scratch;
    swim::MsgpackReader in(payload.substr(1), scratch);
    Response response;
    std::uint64_t state = 0;
    in.read_uint(response.id, any_number);
    in.read_uint(state, static_cast<std::uint64_t>(Response::State::Refused));
    in.read_uint(response.ticket, any_number);
    in.read_string(response.body);
    response.state = static_cast<Response::State>(state);
    if (in.failed() || !scratch.empty() || response.body.size() > max_result_size)
        return std::nullopt;
    return response;
}

}  // namespace muster::remote
