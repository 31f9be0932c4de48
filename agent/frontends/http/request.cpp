#include "agent/frontends/http/request.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <event2/http.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <memory>
#include <new>
#include <tuple>
#include <utility>

namespace muster::http {

namespace {

constexpr std::array<std::pair<const char*, const char*>, 5> common_headers{{
    // Allow only the page's own files, so that a name chosen by a peer can never run as a script.
    {"Content-Security-Policy",
     "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; "
     "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"},
    {"X-Content-Type-Options", "nosniff"},
    {"Referrer-Policy", "no-referrer"},
    {"Cross-Origin-Resource-Policy", "same-origin"},
    {"Cache-Control", "no-store"},
}};

// Bodies up to this size do not count towards the limit on unsent bytes.
constexpr std::size_t small_body_size = std::size_t{16} * 1024;
constexpr std::size_t max_unsent_bytes = std::size_t{64} * 1024 * 1024;
// Accounting for the server on this thread. A body shared by many responses, such as the member
// list, counts once.
thread_local std::size_t unsent_bytes = 0;
thread_local std::map<const std::string*, std::size_t> body_ref_counts;

std::size_t cost_of(const std::string& body) {
    return body.size() <= small_body_size || body_ref_counts.contains(&body) ? 0 : body.size();
}

// Keeps a response body alive, and accounts for it, until it has been sent.
class PendingBody {
public:
    explicit PendingBody(std::shared_ptr<const std::string> body) : body_(std::move(body)) {
        unsent_bytes += cost_of(*body_);
        if (body_->size() > small_body_size)
            ++body_ref_counts[body_.get()];
    }
    ~PendingBody() {
        const auto found = body_ref_counts.find(body_.get());
        if (found != body_ref_counts.end() && --found->second == 0) {
            body_ref_counts.erase(found);
            unsent_bytes -= body_->size();
        }
    }
    PendingBody(const PendingBody&) = delete;
    PendingBody& operator=(const PendingBody&) = delete;

private:
    std::shared_ptr<const std::string> body_;
};

// Returns null where evhttp's own phrase is current.
const char* reason_phrase(int status) {
    return status == content_too_large ? "Content Too Large" : nullptr;
}

std::string percent_decode(std::string_view text, bool plus_is_space) {
    std::size_t size = 0;
    const std::unique_ptr<char, void (*)(void*)> decoded(
        evhttp_uridecode(std::string(text).c_str(), plus_is_space ? 1 : 0, &size), &std::free);
    if (!decoded)
        throw std::bad_alloc();
    return {decoded.get(), size};
}

}  // namespace

Result<Target> read_target(evhttp_request* request) {
    const Error malformed{"malformed request URI"};
    const evhttp_uri* const uri = evhttp_request_get_evhttp_uri(request);
    const char* const path = uri != nullptr ? evhttp_uri_get_path(uri) : nullptr;
    if (path == nullptr)
        return malformed;
    Target target;
    target.path = percent_decode(path, /*plus_is_space=*/false);
    if (target.path.contains('\0'))
        return malformed;
    // The path is empty for "//", "?a=b" and an absolute URI without a path.
    if (target.path.empty())
        target.path = "/";
    const char* const query = evhttp_uri_get_query(uri);
    if (query == nullptr)
        return target;
    // evhttp_parse_query_str() does not decode names, and truncates a value at %00.
    for (std::string_view rest = query; !rest.empty();) {
        const std::string_view pair = rest.substr(0, rest.find('&'));
        rest.remove_prefix(std::min(pair.size() + 1, rest.size()));
        if (pair.empty())
            continue;
        const std::size_t equals = pair.find('=');
        Target::Parameter& parameter = target.parameters.emplace_back();
        parameter.name = percent_decode(pair.substr(0, equals), /*plus_is_space=*/false);
        if (equals != std::string_view::npos)
            parameter.value = percent_decode(pair.substr(equals + 1), /*plus_is_space=*/true);
    }
    return target;
}

Result<QueryParams> Target::unique_parameters() const {
    QueryParams unique;
    for (const auto& [name, value] : parameters) {
        if (!value)
            return Error{"parameter '" + name + "' has no value (add =VALUE)"};
        if (!unique.emplace(name, *value).second)
            return Error{"parameter '" + name + "' is given more than once"};
    }
    return unique;
}

std::string_view method_of(evhttp_request* request) {
    switch (evhttp_request_get_command(request)) {
        case EVHTTP_REQ_GET:
            return "GET";
        case EVHTTP_REQ_HEAD:
            return "HEAD";
        case EVHTTP_REQ_POST:
            return "POST";
        case EVHTTP_REQ_PUT:
            return "PUT";
        case EVHTTP_REQ_DELETE:
            return "DELETE";
        default:
            return {};
    }
}

std::string_view header(evhttp_request* request, const char* name) {
    const char* const value = evhttp_find_header(evhttp_request_get_input_headers(request), name);
    return value != nullptr ? value : std::string_view();
}

void set_headers(evhttp_request* request, std::string_view type) {
    evkeyvalq* const headers = evhttp_request_get_output_headers(request);
    evhttp_add_header(headers, "Content-Type", std::string(type).c_str());
    for (const auto& [name, value] : common_headers)
        evhttp_add_header(headers, name, value);
}

void send(evhttp_request* request, const Response& response) {
    if (const std::size_t cost = cost_of(*response.body);
        cost > 0 && unsent_bytes + cost > max_unsent_bytes) {
        return send(request, error_response(unavailable,
                                            "too many responses are waiting for slow clients: "
                                            "retry later or request less data"));
    }
    set_headers(request, response.content_type);
    for (const auto& [name, value] : response.headers)
        evhttp_add_header(evhttp_request_get_output_headers(request), name, value.c_str());
    const std::unique_ptr<evbuffer, void (*)(evbuffer*)> body(evbuffer_new(), &evbuffer_free);
    // The buffer references the body instead of copying it, and releases it once it is sent.
    auto pending = std::make_unique<PendingBody>(response.body);
    if (evbuffer_add_reference(
            body.get(), response.body->data(), response.body->size(),
            [](const void*, std::size_t, void* owner) { delete static_cast<PendingBody*>(owner); },
            pending.get()) == 0) {
        std::ignore = pending.release();
    }
    send(request, response.status, body.get());
}

// Omits the body for a HEAD request, which evhttp does not do itself.
void send(evhttp_request* request, int status, evbuffer* body) {
    const bool is_head = evhttp_request_get_command(request) == EVHTTP_REQ_HEAD;
    if (is_head) {
        evhttp_add_header(evhttp_request_get_output_headers(request), "Content-Length",
                          std::to_string(evbuffer_get_length(body)).c_str());
    }
    evhttp_connection* const connection = evhttp_request_get_connection(request);
    evhttp_send_reply(request, status, reason_phrase(status), is_head ? nullptr : body);
    // evhttp would drop a client that has finished sending, with the rest of its response. It reads
    // again for the next request, and a client that has left makes a write fail.
    if (connection != nullptr)
        bufferevent_disable(evhttp_connection_get_bufferevent(connection), EV_READ);
}

}  // namespace muster::http
