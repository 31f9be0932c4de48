#include "agent/frontends/http/response.h"

#include <algorithm>

#include "agent/frontends/api/wire/schema.h"
#include "agent/platform/format/encoder.h"
#include "swim/base/hash.h"

namespace muster::http {

Response indexed_response(std::string json, std::optional<std::string_view> steady) {
    const std::uint64_t index = std::max<std::uint64_t>(xxh3_64(steady.value_or(json)) >> 11U, 1);
    json.insert(json.size() - 2, ",\"index\":" + std::to_string(index));
    Response response = make_response(std::move(json));
    response.index = index;
    return response;
}

Response error_response(int status, std::string_view error) {
    return make_response(
        api::json_object([&](format::JsonEncoder& json) { json.text_field("error", error); }),
        status);
}

Response wrong_method(const char* allowed, std::string_view error) {
    Response response = error_response(method_not_allowed, error);
    response.headers.emplace_back("Allow", allowed);
    return response;
}

}  // namespace muster::http
