// CommandHandler serves `http_socket`: the API's commands, their description, and the read-only
// routes.
//
// Each command gets an API connection of its own, with its client's credentials. So the API server
// alone decides on permissions, and a slow command delays no other. The connection
// closes when the client goes, which cancels the pending acquisition of a lock.
//
// Thread safety: call all methods on the HTTP thread.
#pragma once

#include <functional>
#include <list>
#include <string>

#include "agent/frontends/http/commands.h"
#include "agent/frontends/http/listener.h"
#include "agent/frontends/http/query_records.h"

namespace muster::http {

class CommandHandler final : public Handler {
public:
    // Opens a non-blocking API connection with the credentials of the peer of `client_socket`.
    using Connect = std::function<Result<os::Descriptor>(int client_socket)>;

    static ListenerOptions listener_options();

    // `origins` are the web origins that may post. REQUIRES: `base` and `reads` outlive this
    // object.
    CommandHandler(event_base* base, Handler& reads, CommandSpecs specs, Connect connect,
                   std::vector<std::string> origins = {});

    void serve(const SharedExchange& exchange) override;
    void tick() override { reads_.tick(); }
    Response rejection(int status, std::string_view error) const override {
        return command_error(status, error);
    }

private:
    struct Call {
        CommandHandler* owner;
        api::CommandSpec command;
        SharedExchange exchange;
        Owned<bufferevent> connection;
        std::string received = {};  // the start of the next line
        std::string request = {};
        bool shook_hands = false;
        QueryRecords query = {};
        std::list<Call>::iterator position = {};
    };

    void serve_command(const SharedExchange& exchange, const std::string& name);
    Result<void> start(const SharedExchange& exchange, const api::CommandSpec& command,
                       const std::string& line);
    static void read(Call& call);
    static void finish(Call& call, const Response& response);

    event_base* base_;
    Handler& reads_;
    CommandSpecs specs_;
    Connect connect_;
    const std::vector<std::string> origins_;
    std::list<Call> calls_;
};

}  // namespace muster::http
