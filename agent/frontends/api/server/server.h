// Server serves the local API: Serf's RPC and JSON lines on a Unix socket, and Serf's RPC over TCP
// for Serf's own tools (docs/protocol/rpc.md).
//
// Whatever a client sends or fails to read costs a bounded amount of memory, and delays only its
// own connection.
//
// Thread safety: call all methods on the thread that runs the io_context.
#pragma once

#include <functional>
#include <memory>

#include "agent/frontends/api/server/access.h"
#include "agent/frontends/api/server/config.h"
#include "agent/platform/os/descriptor.h"
#include "swim/base/result.h"

namespace asio {
class io_context;
}

namespace muster::api {

struct Application;
struct CommandSpec;
struct PeerCredentials;

class Server {
public:
    // REQUIRES: `loop` and whatever `application` refers to outlive the server.
    Server(asio::io_context& loop, Application application, ServerConfig config);
    ~Server();

    // Starts listening. Replaces the socket file of a daemon that has exited, but fails if a daemon
    // still answers on it. Call it once.
    Result<void> start();
    // Closes all connections after a last attempt to write their output, and removes the socket
    // file.
    void stop();

    // Returns a function for another thread, which may outlive the server. It creates the socket's
    // file again if that has been removed, unless another daemon listens there. Call its result on
    // the server's thread, to serve the new socket.
    std::function<std::function<void()>()> socket_check();

    // Serves a client within this process, over a connected stream socket. Takes ownership of
    // `descriptor`. REQUIRES: start() has succeeded.
    void adopt(int descriptor, Access access);
    // Returns the client's non-blocking end of a new connection that is served as by adopt().
    Result<os::Descriptor> connect(Access access);
    // Serves the connection of an HTTP command with the permissions that `peer` has on the Unix
    // socket. It does not count towards Limits::connections, because HTTP limits its own clients.
    void admit(os::Descriptor socket, const PeerCredentials& peer);
    // Passes `serve` each client of the Unix socket that speaks HTTP, with its request unread.
    // `capacity` returns how many clients may wait to show their protocol while the socket is full.
    void on_http(std::function<void(os::Descriptor)> serve, std::function<std::size_t()> capacity);
    // Runs one line of the JSON-lines API (see InternalRequest). `done` gets the reply in a later
    // iteration of the event loop, unless the server stops first.
    void run(const Bytes& line, Access access, std::function<void(Bytes)> done);
    // Writes the queued replies as far as that is possible without waiting. Call it only just
    // before stop().
    void flush();

    std::vector<CommandSpec> command_specs() const;
    ServerStats stats() const;
    // Returns the TCP address, with the real port if 0 was configured. It is unspecified if TCP is
    // off.
    Endpoint rpc_endpoint() const;

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace muster::api
