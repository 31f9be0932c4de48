// ReadHandler answers GET and HEAD requests: the routes, the stream of changes and the web page.
//
// Thread safety: call all methods on the HTTP thread.
#pragma once

#include <string>

#include "agent/frontends/http/listener.h"
#include "agent/frontends/http/long_polls.h"
#include "agent/frontends/http/routes.h"
#include "agent/frontends/http/sse.h"

namespace muster::http {

class ReadHandler final : public Handler {
public:
    // `files` is the page's directory, or empty for the embedded page. See Routes for the rest.
    ReadHandler(event_base* base, os::Clock& clock, const Routes::Connections& connections,
                std::shared_ptr<Wakeup> wakeup, const dns::Counters* dns_counters,
                std::string files);

    void serve(const SharedExchange& exchange) override;
    void tick() override;

private:
    void serve_watch(Exchange& exchange, const QueryParams& parameters);
    void serve_file(Exchange& exchange) const;

    os::Clock& clock_;
    std::string files_;
    Routes routes_;
    SseStreams streams_;
    LongPolls polls_;
};

}  // namespace muster::http
