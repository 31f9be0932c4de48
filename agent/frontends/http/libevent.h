// Owning pointers to libevent's objects, for headers that do not include libevent.
#pragma once

#include <memory>

struct bufferevent;
struct evbuffer;
struct event;
struct event_base;
struct evhttp;

namespace muster::http {

struct LibeventDeleter {
    void operator()(bufferevent* connection) const;
    void operator()(evbuffer* buffer) const;
    void operator()(event* watcher) const;
    void operator()(event_base* base) const;
    void operator()(evhttp* server) const;
};

template <class T>
using Owned = std::unique_ptr<T, LibeventDeleter>;

}  // namespace muster::http
