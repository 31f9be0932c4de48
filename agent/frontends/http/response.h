// An HTTP response as a plain value, so that handlers need no socket.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace muster::http {

// Decoded query parameters, such as "index" -> "41".
using QueryParams = std::map<std::string, std::string, std::less<>>;

inline constexpr int bad_request = 400;
inline constexpr int forbidden = 403;
inline constexpr int not_found = 404;
inline constexpr int method_not_allowed = 405;
inline constexpr int conflict = 409;
inline constexpr int content_too_large = 413;
inline constexpr int unavailable = 503;

struct Response {
    int status = 200;
    std::string_view content_type = "application/json";
    // Shared, because many clients may be sent the same bytes. Never null.
    std::shared_ptr<const std::string> body = std::make_shared<const std::string>();
    // Besides Content-Type and those that every response has. The names must be literals.
    std::vector<std::pair<const char*, std::string>> headers = {};
    std::optional<std::uint64_t> index = {};  // see indexed_response()
};

inline constexpr std::string_view plain_text = "text/plain; charset=utf-8";

inline Response make_response(std::string body, int status = 200,
                              std::string_view content_type = "application/json") {
    return {status, content_type, std::make_shared<const std::string>(std::move(body))};
}

// Returns the object `json` with the further key "index", for long polling. That is a hash of
// `steady`, which must not change with time alone, or else of `json`. It has 53 bits, so that any
// JSON parser keeps it exact, and is never 0. REQUIRES: `json` has a key, and ends with "}\n".
Response indexed_response(std::string json, std::optional<std::string_view> steady = {});

// Returns a response with the body {"error":"..."}. The text should say what failed and how to fix
// it.
Response error_response(int status, std::string_view error);
// Returns status 405 with the methods `allowed` in the Allow header.
Response wrong_method(const char* allowed, std::string_view error);

}  // namespace muster::http
