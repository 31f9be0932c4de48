#include "agent/http/response.h"

#include "agent/api/wire/schema.h"
#include "agent/format/encoder.h"

namespace muster::http {

Response error_response(int status, std::string_view error) {
    return make_response(
        api::json_object([&](format::JsonEncoder& json) { json.text_field("error", error); }),
        status);
}

}  // namespace muster::http
