// A blocking RPC client. It sends requests and reads their replies, and queues stream records that
// arrive in between. It works with musterd (Unix socket or TCP) and with a Serf agent.
//
// The handshake requests extended records. extended() reports whether the agent supports them.
//
// Thread safety: use a Client from one thread at a time.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <type_traits>

#include "agent/frontends/api/client/connection.h"
#include "agent/frontends/api/protocol/command.h"
#include "agent/frontends/api/protocol/members.h"
#include "agent/frontends/api/protocol/watch.h"

namespace muster::api {

// The agent's address. If rpc_addr is empty, the client uses the first path in `sockets` that
// exists.
//
// REQUIRES: rpc_addr or `sockets` is not empty.
struct Target {
    std::vector<std::string> sockets;
    std::string rpc_addr;
    std::string rpc_auth;
    int cancel_fd = -1;              // see Connection
    Deadline overall_deadline = {};  // limits all requests together
};

// The error of a command that only musterd has.
inline constexpr const char* needs_musterd =
    "this command needs musterd, but the agent is a Serf agent";

// How long to wait for the rest of a record once its first bytes have arrived.
inline constexpr auto partial_record_timeout = std::chrono::milliseconds(100);

struct CallOptions {
    std::uint64_t min_index = 0;  // see RequestHeader
    Duration max_wait = {};
    bool for_good = false;
    // Replaces the default timeout; an empty Deadline waits forever. Discard the client if it
    // passes, because the reply may still arrive.
    std::optional<Deadline> deadline = {};
};

// A reply together with the agent's error, for commands that return both.
template <class Reply>
struct Outcome {
    std::optional<Error> error;
    Reply reply;
};

class Client {
public:
    // Connects, performs the handshake and, over TCP, authenticates with rpc_auth.
    static Result<Client> connect(const Target& target);
    // Connects in two steps, for callers that must not block on the handshake reply. Does not
    // authenticate. descriptor() becomes readable when the reply arrives, and finish_handshake()
    // reads it. Make no request in between.
    static Result<Client> start_handshake(const Target& target);
    Result<void> finish_handshake();

    bool extended() const { return extended_; }

    // Sends a request and returns its reply, or the agent's or the connection's error.
    template <class Request, class Reply>
    Result<Reply> call(const Command<Request, Reply>& command,
                       const std::type_identity_t<Request>& request = {},
                       const CallOptions& options = {}) {
        return decoded(command, round_trip(command, command.encode_request(request), options));
    }
    // Like call(), but the Result has an error only if no reply arrived.
    template <class Request, class Reply>
    Result<Outcome<Reply>> exchange(const Command<Request, Reply>& command,
                                    const std::type_identity_t<Request>& request = {},
                                    const CallOptions& options = {}) {
        const Result<Message> message =
            round_trip(command, command.encode_request(request), options);
        if (!message)
            return message.error();
        Result<Reply> reply = command.decode_reply(message->body);
        if (!reply)
            return message->error.value_or(reply.error());
        return Outcome<Reply>{message->error, *std::move(reply)};
    }
    // Like call(), for `stream`, `monitor` and `query`. next_record() returns their records.
    template <class Request, class Reply>
    Result<Reply> subscribe(const Command<Request, Reply>& command,
                            const std::type_identity_t<Request>& request) {
        Result<Reply> reply = call(command, request);
        if (reply)
            subscriptions_.insert(seq_);
        return reply;
    }

    // Lists the members whose name, status and tags fully match the filter, also with a Serf agent.
    Result<MembersReply> members(FilterRequest filter = {});

    // Starts a watch. It replaces the previous watch, which must have ended.
    Result<WatchReply> watch(const WatchRequest& request);
    // watch() in two steps, like the handshake. Make no other request in between.
    Result<void> start_watch(const WatchRequest& request);
    Result<WatchReply> finish_watch();
    // Returns true if the agent itself rejected the last watch, so that retrying is pointless.
    bool watch_rejected() const { return watch_rejected_; }

    // Returns the next record of a stream, query or watch, or nullopt if the deadline passes. An
    // error may come from the agent, in which case that subscription has ended.
    Result<std::optional<Value>> next_record(Deadline deadline);
    // Returns true if at least part of a record has arrived.
    bool has_record() { return !records_.empty() || connection_.has_input(); }
    // Returns the socket, for polling. Buffered records do not make it readable, so check
    // has_record() first.
    int descriptor() const { return connection_.descriptor(); }
    // Returns the agent's address: a socket path or HOST:PORT.
    const std::string& peer() const { return connection_.peer(); }

private:
    // A reply or a record. The body is nil if there is none.
    struct Message {
        std::optional<Error> error;
        Value body;
    };

    template <class Request, class Reply>
    static Result<Reply> decoded(const Command<Request, Reply>& command,
                                 const Result<Message>& message) {
        if (!message)
            return message.error();
        if (message->error)
            return *message->error;
        return command.decode_reply(message->body);
    }

    Client(Connection connection, Deadline overall_deadline)
        : connection_(std::move(connection)), overall_deadline_(overall_deadline) {}
    Deadline deadline_after(Clock::duration time) const;
    Result<Message> round_trip(const CommandInfo& command, const std::string& body,
                               CallOptions options);
    Result<void> send(const CommandInfo& command, const std::string& body,
                      const CallOptions& options);
    Result<Message> await_reply(const CommandInfo& command, Deadline deadline);
    Result<Value> receive(Deadline deadline);

    Connection connection_;
    Deadline overall_deadline_;
    bool extended_ = false;
    std::uint64_t seq_ = 0;
    std::set<std::uint64_t> subscriptions_;  // Seqs of streams, queries and watches
    std::uint64_t watch_seq_ = 0;            // Seq of the last watch; 0 if none
    bool watch_rejected_ = false;
    std::deque<Message> records_;  // received while waiting for a reply
};

}  // namespace muster::api
