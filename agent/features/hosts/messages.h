// The request for a peer's host list, and its response (docs/internals/hosts.md, "Wire format").
// Each is the payload of an Unsealed stream message. Decoded views point into that payload. Pure.
#pragma once

#include <optional>

#include "swim/base/endpoint.h"
#include "swim/base/time.h"
#include "swim/wire/keyring.h"

namespace muster::hosts {

inline constexpr std::size_t challenge_size = 16;

struct Request {
    BytesView challenge;     // unpredictable, so that no status can be recorded in advance
    BytesView digest = {};   // of the sender's list; empty if it has none
    Endpoint ask_back = {};  // where to ask in return if the digests differ; may be unspecified

    bool operator==(const Request&) const = default;
};

struct Response {
    BytesView list;  // empty if it has the request's digest
    BytesView status;

    bool operator==(const Response&) const = default;
};

// What a host says about itself. It is encrypted under the key of the host's list.
struct PeerStatus {
    Bytes name;
    Duration countdown{};    // the time until the previous key is dropped
    bool is_saving = false;  // the list is not on disk yet

    bool operator==(const PeerStatus&) const = default;
};

Bytes encode_request(const Request& request);
Bytes encode_response(const Response& response);
Bytes seal_status(const PeerStatus& status, const swim::Key& list_key, BytesView challenge);
// These return nullopt if the input is malformed or forged.
std::optional<Request> decode_request(BytesView payload);
std::optional<Response> decode_response(BytesView payload);
std::optional<PeerStatus> open_status(BytesView sealed, const swim::Key& list_key,
                                      BytesView challenge);

}  // namespace muster::hosts
