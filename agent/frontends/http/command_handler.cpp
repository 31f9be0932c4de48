#include "agent/frontends/http/command_handler.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "agent/frontends/http/commands_openapi.h"
#include "agent/platform/format/input.h"

namespace muster::http {

namespace {

constexpr const char* handshake_line = R"({"Command":"handshake","Version":1,"ErrorCodes":true})"
                                       "\n";

}  // namespace

ListenerOptions CommandHandler::listener_options() {
    // A body can hold a member's 64 KiB of data even if JSON escapes every byte. There are more
    // connections than the API has for waiters, and than there are long polls, so neither can block
    // a renewal.
    constexpr std::size_t max_served = 1200;
    constexpr std::size_t max_being_refused = 64;
    return {.methods = {"GET", "HEAD", "POST"},
            .max_body_bytes = std::size_t{512} * 1024,
            .max_connections = max_served + max_being_refused,
            .max_served = max_served,
            .names = std::nullopt};
}

CommandHandler::CommandHandler(event_base* base, Handler& reads, CommandSpecs specs,
                               Connect connect, std::vector<std::string> origins)
    : base_(base),
      reads_(reads),
      specs_(std::move(specs)),
      connect_(std::move(connect)),
      origins_(std::move(origins)) {}

void CommandHandler::serve(const SharedExchange& exchange) {
    const std::string& path = exchange->target().path;
    if (path.starts_with(commands_path) && path[commands_path.size()] == '/')
        return serve_command(exchange, path.substr(commands_path.size() + 1));
    if (exchange->method() == "POST")
        return exchange->respond(wrong_method("GET, HEAD", "POST is only for /v1/commands/NAME"));
    if (!exchange->body().empty()) {
        return exchange->respond(error_response(
            content_too_large, "only a command can have a body: put parameters in the URL"));
    }
    if (path == commands_path)
        return exchange->respond(make_response(commands_openapi(specs_)));
    reads_.serve(exchange);
}

void CommandHandler::serve_command(const SharedExchange& exchange, const std::string& name) {
    const Result<api::CommandSpec> command = find_command(specs_, name);
    if (!command)
        return exchange->respond(command_error(not_found, command.error().text));
    if (exchange->method() != "POST") {
        Response response = command_error(method_not_allowed, "a command needs the method POST");
        response.headers.emplace_back("Allow", "POST");
        return exchange->respond(response);
    }
    // Browsers add this header, and send a simple POST to any site without asking it first.
    if (const std::string_view origin = exchange->header("Origin");
        !origin.empty() && !std::ranges::contains(origins_, format::keyword(origin))) {
        return exchange->respond(command_error(
            forbidden, "a web page may not send commands (add its origin to http_origins)"));
    }
    if (!exchange->target().parameters.empty()) {
        return exchange->respond(command_error(
            bad_request, "a command takes no parameters in the URL: put them in a JSON body"));
    }
    const Result<std::string> line = command_line(*command, exchange->body());
    if (!line)
        return exchange->respond(command_error(bad_request, line.error().text));
    if (auto result = start(exchange, *command, *line); !result)
        exchange->respond(command_error(unavailable, result.error().text));
}

Result<void> CommandHandler::start(const SharedExchange& exchange, const api::CommandSpec& command,
                                   const std::string& line) {
    Result<os::Descriptor> socket = connect_(exchange->socket());
    if (!socket)
        return socket.error();
    bufferevent* const connection =
        bufferevent_socket_new(base_, socket->get(), BEV_OPT_CLOSE_ON_FREE);
    if (connection == nullptr)
        return Error{"the agent is out of memory"};
    const int descriptor = socket->release();
    calls_.push_front({this, command, exchange, Owned<bufferevent>(connection)});
    Call& call = calls_.front();
    call.position = calls_.begin();
    call.request = exchange->body();
    const auto on_close = [](bufferevent*, std::int16_t, void* self) {
        finish(*static_cast<Call*>(self),
               command_error(unavailable, "the agent is stopping or overloaded: retry later"));
    };
    bufferevent_setcb(
        connection, [](bufferevent*, void* self) { read(*static_cast<Call*>(self)); }, nullptr,
        on_close, &call);
    bufferevent_enable(connection, EV_READ);
    // Send at once, so that the command also runs for a client that does not await the response.
    const std::string request = handshake_line + line;
    const auto sent = static_cast<std::size_t>(
        std::max<ssize_t>(0, ::send(descriptor, request.data(), request.size(), MSG_NOSIGNAL)));
    if (sent < request.size())
        bufferevent_write(connection, request.data() + sent, request.size() - sent);
    exchange->on_client_gone([this, position = call.position] { calls_.erase(position); });
    return {};
}

// The agent sends two lines: the reply to the handshake, and that to the command. The records of a
// query follow.
void CommandHandler::read(Call& call) {
    evbuffer* const input = bufferevent_get_input(call.connection.get());
    std::string& text = call.received;
    const std::size_t before = text.size();
    text.resize(before + evbuffer_get_length(input));
    evbuffer_remove(input, text.data() + before, text.size() - before);
    std::size_t start = 0;
    for (std::size_t end = text.find('\n', before); end != std::string::npos;
         end = text.find('\n', start)) {
        std::optional<std::string> line = text.substr(start, end + 1 - start);
        start = end + 1;
        if (!std::exchange(call.shook_hands, true))
            continue;
        if (call.command.info == &api::commands::query)
            line = call.query.add(*line);
        if (line)
            return finish(call, command_response(call.command, *std::move(line), call.request));
    }
    text.erase(0, start);
}

void CommandHandler::finish(Call& call, const Response& response) {
    call.exchange->respond(response);
    call.owner->calls_.erase(call.position);
}

}  // namespace muster::http
