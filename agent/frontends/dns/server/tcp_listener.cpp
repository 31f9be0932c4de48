#include "agent/frontends/dns/server/tcp_listener.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <utility>

namespace muster::dns {

namespace {

constexpr std::size_t length_prefix_size = 2;

}  // namespace

struct TcpListener::Connection {
    TcpListener& listener;
    std::unique_ptr<bufferevent, void (*)(bufferevent*)> stream;
    std::list<std::shared_ptr<Connection>>::iterator position = {};
    bool busy = false;         // a response is being prepared or sent
    bool input_ended = false;  // the client sends no more, but may still wait for responses

    static void on_readable(bufferevent* /*stream*/, void* self) {
        auto& connection = *static_cast<Connection*>(self);
        connection.listener.serve_next(connection);
    }
    static void on_sent(bufferevent* /*stream*/, void* self) {
        auto& connection = *static_cast<Connection*>(self);
        connection.busy = false;
        connection.listener.serve_next(connection);
    }
    static void on_event(bufferevent* /*stream*/, std::int16_t what, void* self) {
        auto& connection = *static_cast<Connection*>(self);
        if (what != (BEV_EVENT_READING | BEV_EVENT_EOF))
            return connection.listener.close(connection);
        connection.input_ended = true;
        connection.listener.serve_next(connection);
    }
};

TcpListener::TcpListener(os::Descriptor socket, Handler handler)
    : socket_(std::move(socket)),
      handler_(std::move(handler)),
      acceptable_(nullptr, &event_free),
      retry_timer_(nullptr, &event_free) {}

bool TcpListener::start(event_base* base) {
    base_ = base;
    acceptable_.reset(event_new(
        base, socket_.get(), EV_READ | EV_PERSIST,
        [](evutil_socket_t, std::int16_t, void* self) {
            static_cast<TcpListener*>(self)->accept();
        },
        this));
    retry_timer_.reset(event_new(
        base, -1, 0,
        [](evutil_socket_t, std::int16_t, void* acceptable) {
            event_add(static_cast<event*>(acceptable), nullptr);
        },
        acceptable_.get()));
    return acceptable_ && retry_timer_ && event_add(acceptable_.get(), nullptr) == 0;
}

void TcpListener::accept() {
    os::Descriptor client(::accept4(socket_.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (!client) {
        // Without descriptors or memory, the socket stays readable. Pause instead of spinning.
        if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
            const timeval pause{0, 250'000};
            event_del(acceptable_.get());
            event_add(retry_timer_.get(), &pause);
        }
        return;
    }
    const int on = 1;
    ::setsockopt(client.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    bufferevent* const stream = bufferevent_socket_new(base_, client.get(), BEV_OPT_CLOSE_ON_FREE);
    if (stream == nullptr)
        return;
    client.release();
    if (connections_.size() == max_connections)
        connections_.pop_front();
    const auto connection =
        std::make_shared<Connection>(Connection{*this, {stream, &bufferevent_free}});
    connection->position = connections_.insert(connections_.end(), connection);
    const timeval timeout{idle_timeout.count(), 0};
    bufferevent_set_timeouts(stream, &timeout, &timeout);
    bufferevent_setwatermark(stream, EV_READ, 0, length_prefix_size + max_query_size);
    bufferevent_setcb(stream, Connection::on_readable, Connection::on_sent, Connection::on_event,
                      connection.get());
    bufferevent_enable(stream, EV_READ);
}

// Handles the next query if it is complete. May destroy the connection.
void TcpListener::serve_next(Connection& connection) {
    bufferevent* const stream = connection.stream.get();
    if (connection.busy) {
        // Left enabled, libevent would keep reporting a full input buffer.
        bufferevent_disable(stream, EV_READ);
        return;
    }
    evbuffer* const input = bufferevent_get_input(stream);
    std::array<std::uint8_t, length_prefix_size> prefix{};
    evbuffer_copyout(input, prefix.data(), prefix.size());
    const std::size_t size = std::size_t{prefix[0]} << 8U | prefix[1];
    const bool is_complete = evbuffer_get_length(input) >= prefix.size() + size;
    if (size > max_query_size || (!is_complete && connection.input_ended))
        return close(connection);
    if (!is_complete) {
        bufferevent_enable(stream, EV_READ);
        return;
    }
    Bytes query(size, '\0');
    evbuffer_drain(input, prefix.size());
    evbuffer_remove(input, query.data(), size);
    connection.busy = true;
    connections_.splice(connections_.end(), connections_, connection.position);
    const std::weak_ptr<Connection> weak = *connection.position;
    handler_(std::move(query), Transport::Tcp, [this, weak](const Bytes& response) {
        const std::shared_ptr<Connection> client = weak.lock();
        if (!client)
            return;
        Bytes framed;
        append_uint16(framed, response.size());
        framed += response;
        if (response.empty() ||
            bufferevent_write(client->stream.get(), framed.data(), framed.size()) != 0) {
            close(*client);
        }
    });
}

void TcpListener::close(const Connection& connection) {
    connections_.erase(connection.position);
}

}  // namespace muster::dns
