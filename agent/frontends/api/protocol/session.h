// Commands that act on the connection itself: handshake, authentication and subscriptions.
#pragma once

#include "agent/frontends/api/protocol/command.h"

namespace muster::api {

struct HandshakeRequest {
    std::int64_t version = 0;  // must be 1
    bool extended = false;     // add muster's fields to Serf's records
    bool error_codes = false;  // add a Code to the errors that have one

    Fields fields() {
        return {{"Version", version},
                {"Extended", extended, Field::OmitIfEmpty},
                {"ErrorCodes", error_codes, Field::OmitIfEmpty}};
    }
};

struct AuthRequest {
    Bytes key = {};

    Fields fields() { return {{"AuthKey", key}}; }
};

struct StreamRequest {
    Bytes type = {};  // comma-separated event filters

    Fields fields() { return {{"Type", type}}; }
};

struct MonitorRequest {
    Bytes level = {};

    Fields fields() { return {{"LogLevel", level}}; }
};

// One record of a monitor, as a client reads it.
struct LogLine {
    Bytes text = {};
    std::optional<Bytes> level = {};  // nullopt from Serf, whose text has the time and the level
    std::optional<std::int64_t> wall_ns = {};
    std::optional<std::uint64_t> lost = {};  // replaces this many records that were dropped

    Fields fields() { return {{"Log", text}, {"Level", level}, {"Time", wall_ns}, {"Lost", lost}}; }
};

struct StopRequest {
    std::uint64_t stop = 0;  // the Seq of a stream, monitor or watch

    Fields fields() { return {{"Stop", stop}}; }
};

namespace commands {
inline constexpr Command<HandshakeRequest, NoBody> handshake{"handshake", Read,
                                                             Serf | BeforeAuth | PerConnection};
inline constexpr Command<AuthRequest, NoBody> auth{"auth", Read, Serf | BeforeAuth | PerConnection};
inline constexpr Command<StreamRequest, NoBody> stream{"stream", Read, Serf | PerConnection};
inline constexpr Command<MonitorRequest, NoBody> monitor{"monitor", Read, Serf | PerConnection};
inline constexpr Command<StopRequest, NoBody> stop{"stop", Read, Serf | PerConnection};
}  // namespace commands

}  // namespace muster::api
