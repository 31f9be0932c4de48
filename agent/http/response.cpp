#include "agent/http/response.h"

#include "agent/api/messages/shapes.h"
#include "agent/format/encoder.h"

namespace muster::http {

Answer refusal(int status, std::string_view error) {
    return answer(api::object([&](api::JsonEncoder& json) { json.text_field("error", error); }),
                  status);
}

}  // namespace muster::http
