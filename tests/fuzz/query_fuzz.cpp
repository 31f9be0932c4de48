// Parses the input as a request to each read route of the HTTP API and of Consul's API. The first
// line is the path, and each further line is a decoded parameter, NAME[=VALUE].
#include <cstddef>
#include <cstdint>
#include <sstream>
#include <string>

#include "agent/frontends/consul/query.h"
#include "agent/frontends/http/query_params.h"
#include "swim/base/assert.h"

using namespace muster;

namespace {

consul::Request request_in(const std::string& input) {
    consul::Request request;
    std::istringstream lines(input);
    std::getline(lines, request.path);
    for (std::string line; std::getline(lines, line);) {
        const std::size_t equals = line.find('=');
        request.parameters.emplace_back(line.substr(0, equals),
                                        equals == std::string::npos ? "" : line.substr(equals + 1));
    }
    return request;
}

template <class Query>
void check_wait(const Result<Query>& query) {
    MUSTER_ASSERT(!query || (query->wait >= Duration() && query->wait <= http::max_long_poll_wait));
}

void parse_as_http(const consul::Request& request) {
    constexpr std::int64_t now_ns = 1'800'000'000'000'000'000;
    const http::QueryParams parameters(request.parameters.begin(), request.parameters.end());
    check_wait(http::parse_members_query(parameters, now_ns));
    check_wait(http::parse_data_query(parameters));
    check_wait(http::parse_services_query(parameters));
    check_wait(http::parse_discovery_query(parameters));
    static_cast<void>(http::parse_history_query(parameters, now_ns));
    static_cast<void>(http::parse_pick_query(parameters));
    const auto owners = http::parse_owners_query(parameters);
    MUSTER_ASSERT(!owners || owners->keys.size() == 1);
    // The path also stands in for the headers Last-Event-ID and Host.
    static_cast<void>(http::parse_watch_query(parameters, request.path));
    static_cast<void>(http::is_allowed_host(request.path, {"muster.example"}));
}

void parse_as_consul(const consul::Request& request) {
    static_cast<void>(consul::refuse_unsupported(request, "dc1"));
    const auto parsed = consul::parse_query(request);
    if (const auto* query = std::get_if<consul::Query>(&parsed)) {
        const consul::Selection& selection = query->selection;
        MUSTER_ASSERT(query->wait >= Duration() && query->wait <= consul::max_wait);
        MUSTER_ASSERT(selection.tags.size() + selection.node_meta.size() <= consul::max_filters);
    }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const consul::Request request = request_in({reinterpret_cast<const char*>(bytes), size});
    parse_as_http(request);
    parse_as_consul(request);
    return 0;
}
