// Feeds the input to an HTTP check as its response. The first byte gives the size of the pieces,
// and whether the check follows redirects.
#include <cstddef>
#include <cstdint>

#include "agent/features/services/http_check.h"
#include "agent/features/services/http_redirect.h"
#include "agent/features/services/runner/http_response.h"
#include "swim/base/assert.h"

using namespace muster;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const BytesView input(reinterpret_cast<const char*>(bytes), size);
    const std::size_t piece = size > 0 ? bytes[0] + 1U : 1;
    const services::CheckSpec spec{.kind = services::CheckKind::Http,
                                   .follows_redirects = piece % 2 == 0};
    services::HttpResponse response(spec);
    for (std::size_t at = 1; at < size; at += piece)
        response.feed(input.substr(at, piece));
    response.feed({});
    MUSTER_ASSERT(response.is_complete() && response.result().has_value());
    MUSTER_ASSERT(!response.result()->passed || input.contains(" 2"));
    if (const auto next = services::follow_redirect(spec, *Endpoint::parse("127.0.0.1", 80),
                                                    *response.result())) {
        MUSTER_ASSERT(services::is_http_path(services::request_target(next->path)));
    }
    return 0;
}
