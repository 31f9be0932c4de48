#include "agent/frontends/http/exchange.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <event2/http.h>
#include <poll.h>
#include <sys/socket.h>

#include <cstdint>
#include <utility>

namespace muster::http {

Exchange::Exchange(evhttp_request* request, Target target)
    : request_(request), method_(method_of(request)), target_(std::move(target)) {
    evbuffer* const input = evhttp_request_get_input_buffer(request);
    body_.resize(evbuffer_get_length(input));
    evbuffer_remove(input, body_.data(), body_.size());
}

std::string_view Exchange::header(const char* name) const {
    return is_open() ? http::header(request_, name) : std::string_view();
}

int Exchange::socket() const {
    return bufferevent_getfd(
        evhttp_connection_get_bufferevent(evhttp_request_get_connection(request_)));
}

bool Exchange::is_local() const {
    int family = AF_UNSPEC;
    socklen_t size = sizeof family;
    ::getsockopt(socket(), SOL_SOCKET, SO_DOMAIN, &family, &size);
    return family == AF_UNIX;
}

void Exchange::respond(const Response& response) {
    if (is_open())
        send(release(), response);
}

evhttp_request* Exchange::release(std::function<void()> closed) {
    watcher_.reset();
    on_gone_ = std::move(closed);
    return std::exchange(request_, nullptr);
}

// evhttp does not read from a connection whose request is unanswered.
void Exchange::watch_client() {
    if (!is_open())
        return;
    watcher_.reset(event_new(
        evhttp_connection_get_base(evhttp_request_get_connection(request_)), socket(), EV_READ,
        [](evutil_socket_t, std::int16_t, void* self) {
            static_cast<Exchange*>(self)->check_client();
        },
        this));
    if (watcher_)
        event_add(watcher_.get(), nullptr);
}

void Exchange::check_client() {
    pollfd state{socket(), POLLRDHUP, 0};
    ::poll(&state, 1, 0);
    if ((state.revents & (POLLHUP | POLLERR)) != 0)
        return evhttp_connection_free(evhttp_request_get_connection(request_));
    // Only a Unix socket can distinguish a client that has gone from one that has finished sending.
    is_half_closed_ = state.revents != 0 && !is_local();
    if (is_half_closed_)
        return;
    // The socket stays readable, as with a pipelined request, so the watcher becomes a timer.
    event* const timer = watcher_.get();
    event_assign(timer, event_get_base(timer), -1, 0, event_get_callback(timer), this);
    const timeval interval{0, 250'000};
    event_add(timer, &interval);
}

void Exchange::on_close(bool notify) {
    const std::function<void()> gone = std::exchange(on_gone_, nullptr);
    // evhttp frees a request with its connection, unless it has detached the two after an error.
    evhttp_request* const request = release();
    if (request != nullptr && evhttp_request_get_connection(request) == nullptr)
        evhttp_request_free(request);
    if (notify && gone)
        gone();
}

}  // namespace muster::http
