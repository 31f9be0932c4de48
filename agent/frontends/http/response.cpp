#include "agent/frontends/http/response.h"

#include "agent/frontends/api/wire/schema.h"
#include "agent/platform/format/encoder.h"

namespace muster::http {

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
