// Streams simulates TCP. A connection carries one request and at most one reply. The sealed bytes
// arrive in pieces and pass through the same StreamReader as in the real agent.
//
// advance() returns what a process observes on a connection, and World passes that to the node. A
// connection can be refused, stall behind a block until its deadline, or break midway. Packet loss
// shows up as retransmission delay. The listener's deadline closes half-open connections.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/sim/event_queue.h"
#include "agent/sim/network.h"
#include "swim/base/bytes.h"
#include "swim/base/random.h"
#include "swim/base/time.h"
#include "swim/output.h"
#include "swim/wire/seal.h"
#include "swim/wire/stream_reader.h"

namespace muster::sim {

// Numbers the successive processes on a host, from 1. Zero means no process.
using RunId = std::uint32_t;

// One end of a connection.
struct StreamEnd {
    HostId host = 0;
    RunId run_id = 0;
    Endpoint endpoint;
};

// What the process at one end observes. The pointers are valid until the next call to Streams.
struct StreamInput {
    enum class Kind : std::uint8_t { Nothing, Message, Refused, Failed };
    Kind kind = Kind::Nothing;
    HostId host = 0;
    swim::StreamId id;
    Endpoint peer;
    const swim::StreamMessage* message = nullptr;  // set for Message
    const swim::StreamError* fault = nullptr;      // set for Refused
    std::string error;                             // set for Failed
};

class Streams {
public:
    // Returns a host's current Seal (its label and keys). Called for every read and write.
    using SealOf = std::function<swim::Seal&(HostId)>;

    // `timeout` is the listener's timeout. All randomness in this class, including nonces, comes
    // from `random`.
    Streams(EventQueue& queue, Network& network, Random random, SealOf seal_of, Duration timeout);

    // Opens a connection. `target` is nullopt if no host owns the address, in which case the
    // connection times out at `deadline`.
    void open(TimePoint now, const StreamEnd& opener, swim::StreamOpen&& request,
              std::optional<StreamEnd> target, TimePoint deadline);
    // Sends the listener's reply, or closes the connection if the reply is empty. Ignores unknown
    // and finished connections.
    void reply(TimePoint now, HostId host, swim::StreamReply&& reply);
    // Handles one Stream event. `run_ids` identifies the current process of each host.
    StreamInput advance(TimePoint now, const Event& event, const std::vector<RunId>& run_ids);
    // Resets the connections of a process that has exited.
    void process_died(TimePoint now, HostId host);
    // Lets the connections from and to `address` time out, because their host has lost it.
    void address_lost(const Endpoint& address);

    std::size_t size() const { return connections_.size(); }
    // Returns whether the kernel handles this event even while the process is paused.
    static bool is_kernel_step(const Event& event);
    // Returns whether this event is a deadline. A resumed process handles deadlines after reads.
    static bool is_deadline(const Event& event);

private:
    enum class Step : std::uint8_t {
        Dialed,            // the SYN arrives
        Refused,           // the RST arrives
        Request,           // a piece of the request arrives
        Reply,             // a piece of the reply arrives
        Closed,            // the opener reads EOF
        OpenerDeadline,    // the opener times out
        ListenerDeadline,  // the listener times out
    };

    struct Connection {
        StreamEnd opener, target;
        swim::StreamId id;  // the opener's ID for the connection
        bool expects_reply = true;
        bool accepted = false;
        bool replied = false;  // the listener has closed its side
        bool severed = false;  // one end has lost its address
        std::size_t sent = 0;  // how much of `bytes` has been sent
        Bytes bytes;           // the request, and later the reply
        swim::StreamReader reader{swim::StreamReader::From::Dialer};  // parses `bytes`
        Duration backoff{};
        TimePoint deadline;
    };

    void schedule(TimePoint at, HostId host, std::uint64_t number, Step step);
    bool stalled(TimePoint now, const Event& event, Connection& connection);
    void dialed(TimePoint now, const Event& event, Connection& connection, RunId listener_run);
    StreamInput request_piece(TimePoint now, const Event& event, Connection& connection);
    StreamInput reply_piece(TimePoint now, const Event& event, Connection& connection);
    void write(HostId host, BytesView message, Bytes& out);
    BytesView next_piece(Connection& connection);
    StreamInput failed(const Connection& connection, std::string error) const;
    void retire(std::uint64_t number, StreamInput& input);

    EventQueue& queue_;
    Network& network_;
    Random random_;
    SealOf seal_of_;
    Duration timeout_;
    std::uint64_t last_number_ = 0;
    std::map<std::uint64_t, Connection> connections_;  // by the listener's stream number
    std::optional<Connection> retired_;  // keeps the pointers in the last StreamInput valid
};

}  // namespace muster::sim
