#include "agent/features/hosts/messages.h"

#include <limits>

#include "agent/features/hosts/box.h"
#include "swim/wire/msgpack.h"

namespace muster::hosts {

// Later versions may append fields to each message.

Bytes encode_request(const Request& request) {
    Bytes out;
    swim::write_string(request.challenge, out);
    swim::write_string(request.digest, out);
    swim::write_string(request.ask_back.ip(), out);
    swim::write_uint(request.ask_back.port(), out);
    return out;
}

std::optional<Request> decode_request(BytesView payload) {
    swim::Scratch scratch;
    swim::MsgpackReader in(payload, scratch);
    Request request;
    BytesView ip;
    std::uint64_t port = 0;
    if (!in.read_string(request.challenge) || request.challenge.size() != challenge_size ||
        !in.read_string(request.digest) || !in.read_string(ip) ||
        !in.read_uint(port, std::numeric_limits<std::uint16_t>::max())) {
        return std::nullopt;
    }
    request.ask_back =
        Endpoint::from_bytes(ip, static_cast<std::uint16_t>(port)).value_or(Endpoint());
    return request;
}

Bytes encode_response(const Response& response) {
    Bytes out;
    swim::write_string(response.list, out);
    swim::write_string(response.status, out);
    return out;
}

std::optional<Response> decode_response(BytesView payload) {
    swim::Scratch scratch;
    swim::MsgpackReader in(payload, scratch);
    Response response;
    if (!in.read_string(response.list) || !in.read_string(response.status))
        return std::nullopt;
    return response;
}

Bytes seal_status(const PeerStatus& status, const swim::Key& list_key, BytesView challenge) {
    Bytes plain;
    swim::write_string(status.name, plain);
    swim::write_uint(static_cast<std::uint64_t>(status.countdown.count()), plain);
    swim::write_bool(status.is_saving, plain);
    return Box(list_key, "status").seal(challenge, plain);
}

std::optional<PeerStatus> open_status(BytesView sealed, const swim::Key& list_key,
                                      BytesView challenge) {
    const Bytes plain = Box(list_key, "status").open(challenge, sealed).value_or(Bytes());
    swim::Scratch scratch;
    swim::MsgpackReader in(plain, scratch);
    BytesView name;
    std::uint64_t countdown = 0;
    bool is_saving = false;
    if (!in.read_string(name) ||
        !in.read_uint(countdown, std::numeric_limits<Duration::rep>::max()) ||
        !in.read_bool(is_saving)) {
        return std::nullopt;
    }
    return PeerStatus{Bytes(name), Duration(static_cast<Duration::rep>(countdown)), is_saving};
}

}  // namespace muster::hosts
