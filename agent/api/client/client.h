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
#include <string_view>

#include "agent/api/client/connection.h"
#include "agent/api/messages/messages.h"
#include "agent/api/messages/reply_reader.h"
#include "agent/api/messages/watch_messages.h"

namespace muster::api {

// The agent's address. If rpc_addr is empty, the client uses the first path in `sockets` that
// exists.
//
// REQUIRES: rpc_addr or `sockets` is not empty.
struct Target {
    std::vector<std::string> sockets;
    std::string rpc_addr;
    std::string rpc_auth;
    int cancel_fd = -1;  // see Connection
    Deadline overall_deadline =
        {};  // shared by all requests; nullopt for per-request timeouts only
};

class Client {
public:
    // Connects, performs the handshake and, over TCP, authenticates with rpc_auth.
    static Result<Client> connect(const Target& target);
    // Connects in two steps, for callers that must not block on the handshake reply. Does not
    // authenticate. descriptor() becomes readable when the reply arrives, and finish_handshake()
    // reads it. Make no request in between.
    static Result<Client> start_handshake(const Target& target);
    std::optional<Error> finish_handshake();

    bool extended() const { return extended_; }

    // The agent's reply. `error` comes from the agent. An error in the enclosing Result means that
    // the connection failed or requires a token.
    struct Reply {
        Bytes error;
        Value body;  // nil if there is none
    };
    Result<Reply> call(Command command, const std::string& body = {}, std::uint64_t min_index = 0,
                       bool for_good = false);
    // Like call(), but with the caller's deadline. Discard the client after a timeout, because the
    // reply may still arrive.
    Result<Reply> call_within(Command command, const std::string& body, Deadline deadline);

    // Sends a request and parses the reply with `read`. An error from the agent is returned as an
    // error.
    template <class Answer, class Request>
    Result<Answer> call_and_parse(Command command, const Request& request,
                                  Result<Answer> (*read)(const Value& body)) {
        std::string body;
        encode_body(request, body);
        return read_reply(call(command, body), read);
    }
    template <class Answer>
    Result<Answer> call_and_parse(Command command, Result<Answer> (*read)(const Value& body)) {
        return read_reply(call(command), read);
    }

    Result<ReadMembers> members(const FilterRequest& filter);
    Result<ReadStats> stats();
    // The result of listing keys, or of an operation on `key` (base64). The agent can return both
    // an `error` and the members' responses.
    struct KeysReply {
        Bytes error;
        ReadKeys keys;
    };
    Result<KeysReply> keys(Command command, const Bytes& key = {});
    Result<std::optional<cluster::Coordinate>> coordinate(const Bytes& name);
    // Starts a query. next_record() returns its responses, and finally a record of type "done".
    Result<ReadLtime> query(const cluster::QueryRequest& request);
    // Starts a stream. next_record() returns its records.
    std::optional<Error> stream(const std::string& type);
    std::optional<Error> monitor(const std::string& level);
    // Starts a watch. It replaces the previous watch, which must have ended.
    Result<ReadWatch> watch(const WatchRequest& request);
    // watch() in two steps, like the handshake. Make no other request in between.
    std::optional<Error> start_watch(const WatchRequest& request);
    Result<ReadWatch> finish_watch();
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
    template <class Answer>
    static Result<Answer> read_reply(const Result<Reply>& reply,
                                     Result<Answer> (*read)(const Value& body)) {
        if (!reply)
            return reply.error();
        if (!reply->error.empty())
            return Error{reply->error};
        return read(reply->body);
    }
    Client(Connection connection, Deadline overall_deadline)
        : connection_(std::move(connection)), overall_deadline_(overall_deadline) {}
    Deadline deadline_after(Clock::duration time) const;
    std::optional<Error> authenticate(const std::string& token);
    std::optional<Error> subscribe(Command command, const std::string& body);
    std::optional<Error> send(Command command, const std::string& body, Deadline deadline);
    Result<Reply> await_reply(Command command, Deadline deadline);
    Result<Value> receive(Deadline deadline);

    Connection connection_;
    Deadline overall_deadline_;
    bool extended_ = false;
    std::uint64_t seq_ = 0;
    std::set<std::uint64_t> subscriptions_;  // Seqs of streams, queries and watches
    std::uint64_t watch_seq_ = 0;            // Seq of the last watch; 0 if none
    bool watch_rejected_ = false;
    std::deque<Reply> records_;  // received while waiting for a reply
};

}  // namespace muster::api
