#include "agent/frontends/consul/request.h"

namespace muster::consul {

std::optional<std::string_view> Request::parameter(std::string_view name) const {
    for (const auto& [key, value] : parameters)
        if (key == name)
            return value;
    return std::nullopt;
}

http::Response error_response(int status, std::string_view text) {
    return http::make_response(std::string(text), status, http::plain_text);
}

// Clients would retry after a 5xx, and take a 404 for an absent item. npm's client shows
// only a text of fewer than 80 characters.
void add_index_headers(http::Response& response, std::uint64_t index) {
    response.headers.emplace_back("X-Consul-Index", std::to_string(index));
    response.headers.emplace_back("X-Consul-Knownleader", "true");
    response.headers.emplace_back("X-Consul-Lastcontact", "0");
}

http::Response unsupported(std::string_view feature) {
    return error_response(http::bad_request, "muster does not support " + std::string(feature));
}

}  // namespace muster::consul
