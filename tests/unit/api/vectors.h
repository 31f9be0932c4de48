// The captured conversations of tests/vectors/rpc.json, as bytes.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "swim/base/bytes.h"

namespace muster::api {

struct CapturedSession {
    std::string id;
    std::string version;        // the version of Serf that was captured
    std::vector<Bytes> client;  // one msgpack object each
    std::vector<Bytes> server;
    bool server_closed = false;
};

// Returns all captures, including both Serf versions where they differ.
const std::vector<CapturedSession>& captured_sessions();
// Returns the capture with this ID. Fails the test if there is none.
const CapturedSession& captured(std::string_view id);

Bytes from_hex(std::string_view hex);
std::string to_hex(BytesView bytes);

}  // namespace muster::api
