// What a handler sees of the server: a Call to answer, and the Caller that made it.
//
// A handler must answer its call exactly once, at once or later. The client's next request waits
// until then.
//
// Thread safety: use these on the event loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "agent/features/history/change.h"
#include "agent/frontends/api/protocol/command.h"
#include "agent/frontends/api/server/access.h"
#include "agent/frontends/api/server/config.h"
#include "agent/frontends/api/server/pending_queries.h"
#include "agent/frontends/api/server/reply_sink.h"

namespace muster::api {

// State that a feature keeps for one connection.
class SessionState {
public:
    virtual ~SessionState() = default;

    // Returns true if it may still send records, so that the connection must stay open.
    virtual bool is_active() const { return false; }
    // Returns true if the connection counts towards Limits::waiters, not Limits::connections.
    virtual bool is_waiter() const { return false; }
    // The connection may have room for more output.
    virtual void resume() {}
    // Returns true if it sends `change` once the journal has written it.
    virtual bool awaits(const history::Change& /*change*/) const { return false; }
    // The journal has been written up to the change `newest`.
    virtual void on_written(std::uint64_t /*newest*/) {}
    // The client has sent `stop` for this Seq.
    virtual void stop(std::uint64_t /*seq*/) {}
};

// One client's connection. RpcSession implements it.
class Caller {
public:
    virtual ~Caller() = default;

    virtual format::Encoding encoding() const = 0;
    bool extended() const { return encoding() != format::Encoding::Serf; }
    virtual const Access& access() const = 0;
    bool may_write() const { return access().may_change; }
    virtual bool has_ended() const = 0;
    virtual ReplySink& sink() = 0;
    virtual const ServerConfig& config() const = 0;
    virtual ServerStats& stats() = 0;
    // Returns the queries that this client has received and may respond to.
    virtual PendingQueries& pending_queries() = 0;

    // Answers the current request. `body` is ignored if the command's reply has none.
    virtual void answer(const Error& error, const SharedBytes& body) = 0;
    // Sends a record that belongs to an earlier request, such as a watch.
    virtual void send_record(std::uint64_t seq, BytesView body, const Error& error) = 0;
    // Continues with the requests that have been waiting for an answer to the current one.
    virtual void process_input() = 0;
    // Lets other clients go before this one's next request. Call it after expensive work.
    virtual void yield() = 0;
    // Calls `step` in a later iteration of the event loop, unless the client has gone by then.
    virtual void continue_later(std::function<void()> step) = 0;
    // Likewise, but after `delay`. Only the current request may use this.
    virtual void continue_after(Duration delay, std::function<void()> step) = 0;
    // Closes the connection after the queued output.
    virtual void end() = 0;

    // Returns this connection's state of type T, which is made from `arguments` on first use. It is
    // destroyed when the connection ends.
    template <class T, class... Arguments>
    std::shared_ptr<T> state(Arguments&... arguments) {
        for (const std::shared_ptr<SessionState>& each : states())
            if (std::shared_ptr<T> found = std::dynamic_pointer_cast<T>(each))
                return found;
        auto created = std::make_shared<T>(arguments...);
        states().push_back(created);
        return created;
    }

private:
    virtual std::vector<std::shared_ptr<SessionState>>& states() = 0;
};

// The part of a Call that does not depend on the type of its reply.
class UntypedCall {
public:
    // `header` and the caller's members are valid until the call is answered.
    UntypedCall(const std::shared_ptr<Caller>& caller, const RequestHeader& header)
        : caller_(caller.get()), alive_(caller), header_(&header) {}

    Caller& caller() const { return *caller_; }
    const RequestHeader& header() const { return *header_; }
    // Returns a pointer that expires when the client has gone.
    const std::weak_ptr<Caller>& client() const { return alive_; }

    // Answers with an error, and with the command's error body (see Router::add).
    void fail(const Error& error) const { caller_->answer(error, nullptr); }
    void fail(std::string_view text) const { fail(Error{std::string(text)}); }
    // Answers with a body that has been encoded in caller().encoding().
    void reply_encoded(const SharedBytes& body) const { caller_->answer({}, body); }

    // Wraps the completion of a backend request. If the client has gone, `done` is not called.
    // Otherwise the client's next request follows it. A call may be used after its handler has
    // returned only from within such a completion, or from a step that Caller continues with.
    template <class Done>
    auto then(Done done) const {
        return [alive = alive_, done = std::move(done)](const auto&... result) {
            const std::shared_ptr<Caller> caller = alive.lock();
            if (!caller || caller->has_ended())
                return;
            done(result...);
            caller->process_input();
        };
    }

private:
    Caller* caller_;
    std::weak_ptr<Caller> alive_;
    const RequestHeader* header_;
};

template <class Reply>
class Call : public UntypedCall {
public:
    explicit Call(const UntypedCall& call) : UntypedCall(call) {}

    // Answers with a reply. Some commands return one together with an error.
    void reply(const Reply& reply = {}, const Error& error = {}) const {
        caller().answer(error, std::make_shared<std::string>(encode(reply, caller().encoding())));
    }
    void reply(const Reply& body, const Result<void>& outcome) const {
        reply(body, outcome ? Error() : outcome.error());
    }
    // Answers with the reply or with the error.
    void finish(const Result<Reply>& result) const {
        result ? reply(*result) : fail(result.error());
    }
};

}  // namespace muster::api
