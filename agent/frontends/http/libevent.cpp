#include "agent/frontends/http/libevent.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <event2/http.h>

namespace muster::http {

void LibeventDeleter::operator()(bufferevent* connection) const {
    bufferevent_free(connection);
}

void LibeventDeleter::operator()(evbuffer* buffer) const {
    evbuffer_free(buffer);
}

void LibeventDeleter::operator()(event* watcher) const {
    event_free(watcher);
}

void LibeventDeleter::operator()(event_base* base) const {
    event_base_free(base);
}

void LibeventDeleter::operator()(evhttp* server) const {
    evhttp_free(server);
}

}  // namespace muster::http
