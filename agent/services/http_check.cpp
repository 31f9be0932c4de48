#include "agent/services/http_check.h"

#include <algorithm>

namespace muster::services {
namespace {

// Returns the three digits of a status line such as "HTTP/1.1 200 OK", or an empty view.
BytesView status_code_of(BytesView line) {
    const std::size_t space = line.find(' ');
    if (!line.starts_with("HTTP/") || space == BytesView::npos)
        return {};
    const BytesView rest = line.substr(space + 1);
    const BytesView code = rest.substr(0, rest.find(' '));
    const bool is_number = code.find_first_not_of("0123456789") == BytesView::npos;
    return code.size() == 3 && is_number ? code : BytesView();
}

}  // namespace

bool is_http_path(std::string_view path) {
    return path.starts_with('/') && path.size() <= max_path_size &&
           std::all_of(path.begin(), path.end(), [](char c) { return c > ' ' && c <= '~'; });
}

std::string http_request(const Endpoint& target, const std::string& path) {
    return "GET " + path + " HTTP/1.0\r\nHost: " + target.to_string() +
           "\r\nUser-Agent: musterd\r\nConnection: close\r\n\r\n";
}

std::optional<CheckResult> http_result(BytesView received, bool ended) {
    received = received.substr(0, max_output_size);
    const std::size_t end = received.find_first_of("\r\n");
    if (end == BytesView::npos) {
        if (received.size() == max_output_size)
            return CheckResult{false, "no status line in the first 1024 bytes of the response"};
        if (ended)
            return CheckResult{false, "the connection was closed before the status line"};
        return std::nullopt;
    }
    const BytesView line = received.substr(0, end);
    const BytesView code = status_code_of(line);
    if (code.empty())
        return CheckResult{false, "the response is not HTTP: " + Bytes(line)};
    return CheckResult{code.front() == '2', Bytes(line)};
}

}  // namespace muster::services
