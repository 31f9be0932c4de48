// RpcSession speaks the RPC protocol with one client: bytes in, replies and records out. It does
// the framing, the handshake, access checks and subscriptions (docs/protocol/rpc.md sections 3 and
// 4), and routes every other command to its handler. It uses no socket, clock or thread.
//
// Requests run strictly one after another. The next one stays unread while one is in progress, or
// while the client does not read its replies. Input costs at most the size of one request.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "agent/frontends/api/protocol/session.h"
#include "agent/frontends/api/server/access.h"
#include "agent/frontends/api/server/router.h"
#include "agent/frontends/api/server/subscriptions.h"
#include "agent/frontends/api/wire/framer.h"

namespace muster::api {

// What the sessions of one server share.
struct ServerContext {
    const Application& application;
    const ServerConfig& config;
    ServerStats& stats;
};

class RpcSession final : public Caller, public std::enable_shared_from_this<RpcSession> {
public:
    // REQUIRES: `context` and `sink` outlive every call to this object until detach().
    RpcSession(ServerContext context, ReplySink& sink, Access access)
        : context_(context), sink_(&sink), access_(std::move(access)) {}

    // Returns the commands that a session answers itself, such as `handshake`.
    static const Router& own_commands();

    void receive(BytesView bytes);
    // The client has closed its sending side. This also ends a last line of JSON.
    void input_ended();
    // The sink has room again, or ReplySink::call_again() is due.
    void resume();
    // ReplySink::wake_after() is due.
    void on_timer();
    // The client has gone. Runs the requests that wait only for the reply to an earlier one.
    // REQUIRES: detach() follows.
    void hang_up();
    // The connection has closed. Completions that are still outstanding will be ignored.
    void detach() { ended_ = true; }

    // Sends an EventRecord or a MonitorRecord to the subscriptions that it matches.
    template <class Record>
    void deliver(Record& record) {
        if (!ended_)
            context_.stats.records_dropped += subscriptions_.deliver(record, encoding_, *sink_);
    }
    void on_view(std::uint64_t index);
    void on_written(std::uint64_t newest);
    bool wants_ring_changes() const { return !ended_ && subscriptions_.wants_ring_changes(); }
    bool may_answer(BytesView query) const {
        return !ended_ && may_write() && subscriptions_.wants_query(query);
    }
    // Returns true if the journal must write `change` at once for this client.
    bool awaits(const history::Change& change) const;

    // Returns true if the connection should read from the client now.
    bool wants_input() const;
    // Returns true if the client owes its first request, the rest of a request, or its token.
    bool owes_input() const;
    // Returns true if a request is in progress, or is waiting for a later iteration.
    bool is_busy() const { return busy_ || deferred_; }
    // Returns true if a stream, monitor, watch or query may still send records.
    bool is_subscribed() const;
    bool is_waiter() const;  // see SessionState::is_waiter()
    // Returns a count that identifies the request that the client owes. It stays 0 until the client
    // has authenticated.
    std::uint64_t requests() const { return access_.needs_auth ? 0 : requests_; }

    // Caller
    format::Encoding encoding() const override { return encoding_; }
    const Access& access() const override { return access_; }
    bool has_ended() const override { return ended_; }
    ReplySink& sink() override { return *sink_; }
    const ServerConfig& config() const override { return context_.config; }
    ServerStats& stats() override { return context_.stats; }
    PendingQueries& pending_queries() override { return subscriptions_.pending(); }
    void answer(const Error& error, const SharedBytes& body) override;
    void send_record(std::uint64_t seq, BytesView body, const Error& error) override;
    void process_input() override;
    void yield() override { yield_at_ = requests_; }
    void continue_later(std::function<void()> step) override;
    void continue_after(Duration delay, std::function<void()> step) override;
    void end() override;

private:
    // The session's own commands.
    struct Commands;

    std::vector<std::shared_ptr<SessionState>>& states() override { return states_; }
    bool choose_framing(char first);
    void take_object(BytesView object);
    void take_header(Result<RequestHeader> header, const Value& record);
    void take_request(const Value& body);
    void dispatch(const Value& body);
    // Ends the session because its input cannot be parsed any further.
    void reject_input(const char* reason, std::string_view error);
    // Answers with an error and no body, whatever the command.
    void reject(const char* reason, std::string_view error);
    std::string encode_header(std::uint64_t seq, const Error& error, bool body_follows) const;
    void count(const char* reason) { ++context_.stats.refused[reason]; }

    ServerContext context_;
    ReplySink* sink_;
    Access access_;

    Bytes received_;
    std::size_t consumed_ = 0;  // of received_
    std::optional<Framer> framer_;
    format::Encoding encoding_ = format::Encoding::Serf;
    std::string warning_;  // for the reply to the current JSON request
    bool shook_hands_ = false;
    bool sends_error_codes_ = false;
    bool ended_ = false;

    // The current request.
    RequestHeader header_;
    const Route* route_ = nullptr;
    bool awaits_body_ = false;
    bool busy_ = false;                 // it has not been answered yet
    std::optional<Value> parked_body_;  // set while it waits for its MinIndex
    std::function<void()> next_step_;   // see continue_later()
    std::function<void()> timed_step_;  // see continue_after()

    std::uint64_t requests_ = 0;
    std::uint64_t yield_at_ = 0;  // the count of requests at which other clients go first
    bool deferred_ = false;       // received_ has more for a later iteration
    bool processing_ = false;     // process_input() is on the stack

    Subscriptions subscriptions_;
    std::vector<std::shared_ptr<SessionState>> states_;
};

}  // namespace muster::api
