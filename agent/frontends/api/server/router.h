// Router maps the names of commands to their handlers. The server knows no command of a feature;
// agent/frontends/api/handlers adds them all.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/features/events/subscriber.h"
#include "agent/frontends/api/protocol/command_spec.h"
#include "agent/frontends/api/server/call.h"

namespace muster::api {

struct Route {
    // Decodes the body and calls the handler. Returns an error if the body is malformed.
    using Handle = std::function<Result<void>(const Value& body, const UntypedCall& call)>;

    const CommandInfo* command = nullptr;
    Handle handle = {};
    // Encodes the body of a failed call. Serf's clients read a body after an error, too.
    std::function<std::string(format::Encoding encoding)> error_body = {};
    CommandSpec spec = {};
    // The request takes effect in order when it is handled, and only its reply may wait.
    bool acts_at_once = false;
};

class Router {
public:
    // Routes a command to `handler(context, request, call)`, which may be a method of `context`.
    // The error body is an empty map, unless the caller sets another in the returned route.
    // REQUIRES: `command` and `context` outlive the router.
    template <class Request, class Reply, class Handler, class Context>
    Route& add(const Command<Request, Reply>& command, Handler handler, Context& context) {
        const auto handle = [handler, &context, &command](const Value& body,
                                                          const UntypedCall& call) -> Result<void> {
            Result<Request> request = decode<Request>(body, command.name);
            if (!request)
                return request.error();
            std::invoke(handler, context, *std::move(request), Call<Reply>(call));
            return {};
        };
        return add_route(command_spec(command), handle);
    }

    // Makes an object that lives as long as the router, for state that all connections share.
    template <class T, class... Arguments>
    T& make(Arguments&... arguments) {
        const auto object = std::make_shared<T>(arguments...);
        owned_.push_back(object);
        return *object;
    }

    // Returns null if there is no such command.
    const Route* find(std::string_view name) const;

    const std::vector<Route>& routes() const { return routes_; }

    // Returns a Route::error_body that encodes `reply`.
    template <class Reply>
    static std::function<std::string(format::Encoding)> error_body_of(const Reply& reply) {
        return [reply](format::Encoding encoding) { return encode(reply, encoding); };
    }

private:
    // The part of add() that is the same for all commands, and so is compiled only once.
    Route& add_route(const CommandSpec& spec, Route::Handle handle);

    std::vector<Route> routes_;
    std::vector<std::shared_ptr<void>> owned_;
};

// Everything that the server serves, and the little that it must know about the agent itself.
struct Application {
    Router router;
    events::EventSource* events = nullptr;
    std::function<std::uint64_t()> index;  // the view's index, for MinIndex
    std::function<TimePoint()> now;
    std::function<BytesView()> self;
    std::function<void(events::Subscriber&)> replay_log;
};

}  // namespace muster::api
