#include "agent/frontends/http/read_handler.h"

#include <event2/buffer.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <utility>

#include "agent/frontends/http/embedded_page.h"
#include "swim/base/ascii.h"

namespace muster::http {

namespace {

constexpr std::size_t max_streams = 2000;

// Returns the content type for a file name's extension, or an empty string if it is not served.
std::string_view content_type_of(std::string_view name) {
    static constexpr std::array<std::pair<std::string_view, std::string_view>, 6> types{{
        {".html", "text/html; charset=utf-8"},
        {".css", "text/css; charset=utf-8"},
        {".js", "text/javascript; charset=utf-8"},
        {".svg", "image/svg+xml"},
        {".yaml", "application/yaml"},
        {".json", "application/json"},
    }};
    for (const auto& [end, type] : types)
        if (name.ends_with(end))
            return type;
    return {};
}

// Appends a file of the embedded page without copying it. Returns false if there is no such file.
bool add_embedded_file(evbuffer* body, std::string_view name) {
    const std::optional<std::string_view> file = find_in_archive(embedded_page(), name);
    return file && evbuffer_add_reference(body, file->data(), file->size(), nullptr, nullptr) == 0;
}

// Appends the regular file at `path`. Returns false if there is none or it cannot be opened.
bool add_disk_file(evbuffer* body, const std::string& path) {
    os::Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW));
    struct stat status{};
    if (!file || ::fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode))
        return false;
    evbuffer_add_file(body, file.release(), 0, status.st_size);
    return true;
}

}  // namespace

ReadHandler::ReadHandler(event_base* base, os::Clock& clock, const Routes::Connections& connections,
                         std::shared_ptr<Wakeup> wakeup, const dns::Counters* dns_counters,
                         std::string files)
    : clock_(clock),
      files_(std::move(files)),
      routes_(
          clock, connections, [this] { streams_.on_changes(); }, dns_counters),
      streams_(clock, routes_),
      polls_(base, routes_, std::move(wakeup)) {}

void ReadHandler::tick() {
    routes_.tick(clock_.now());
    streams_.tick(clock_.now());
}

void ReadHandler::serve(const SharedExchange& exchange) {
    const Target& target = exchange->target();
    const Result<QueryParams> parameters = target.unique_parameters();
    if (!parameters)
        return exchange->respond(error_response(bad_request, parameters.error().text));
    if (target.path == "/v1/watch")
        return serve_watch(*exchange, *parameters);
    if (target.path == settings_path && !exchange->is_local()) {
        return exchange->respond(
            error_response(not_found, "the settings are served only on the agent's Unix socket"));
    }
    if (polls_.serve(exchange, *parameters))
        return;
    if (!routes_.handle(target.path, *parameters, std::bind_front(&Exchange::respond, exchange)))
        serve_file(*exchange);
}

void ReadHandler::serve_watch(Exchange& exchange, const QueryParams& parameters) {
    Result<WatchQuery> query = parse_watch_query(parameters, exchange.header("Last-Event-ID"));
    if (!query)
        return exchange.respond(error_response(bad_request, query.error().text));
    if (exchange.method() != "GET")
        return exchange.respond(wrong_method("GET", "only GET is allowed for /v1/watch"));
    if (streams_.size() >= max_streams) {
        return exchange.respond(
            error_response(unavailable, "too many watch streams (the limit is " +
                                            std::to_string(max_streams) + "): retry later"));
    }
    streams_.add(exchange, *std::move(query));
}

void ReadHandler::serve_file(Exchange& exchange) const {
    const std::string& path = exchange.target().path;
    constexpr std::string_view description = "/v1/openapi.yaml";
    const std::string name = path == "/"           ? "index.html"
                             : path == description ? "openapi.yaml"
                                                   : path.substr(1);
    const bool plain =
        !name.empty() && name[0] != '.' && ascii::has_only(name, ascii::is_lower_or_digit, ".-");
    const std::string_view type = plain ? content_type_of(name) : std::string_view();
    const bool is_embedded = files_.empty();
    const Owned<evbuffer> body(evbuffer_new());
    if (!type.empty() && (is_embedded ? add_embedded_file(body.get(), name)
                                      : add_disk_file(body.get(), files_ + "/" + name))) {
        evhttp_request* const request = exchange.release();
        set_headers(request, type);
        return send(request, 200, body.get());
    }
    std::error_code ignored;
    const char* const hint = is_embedded || std::filesystem::is_directory(files_, ignored)
                                 ? " (see /v1/openapi.yaml)"
                                 : ": the web page is disabled (see http_files)";
    exchange.respond(error_response(not_found, fmt::format("path '{}' not found{}", path, hint)));
}

}  // namespace muster::http
