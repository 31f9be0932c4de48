// Gives the input to the decoders of the runner and of its agent. Whatever decodes must survive a
// round trip, and a request that passes may set only muster's own variables.
#include <cstddef>
#include <cstdint>

#include "agent/features/hooks/user/messages.h"
#include "agent/features/hooks/user/variables.h"
#include "swim/base/assert.h"

using namespace muster;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const BytesView input(reinterpret_cast<const char*>(bytes), size);
    if (const auto request = hooks::decode_run_request(input)) {
        MUSTER_ASSERT(hooks::decode_run_request(encode(*request)) == request);
        MUSTER_ASSERT(request->timeout >= Duration::zero() &&
                      request->timeout <= hooks::max_timeout);
        const std::vector<std::string>& variables = request->invocation.environment;
        if (hooks::check_event_variables(variables))
            MUSTER_ASSERT(hooks::event_variables(variables) == variables);
    }
    if (const auto greeting = hooks::decode_greeting(input))
        MUSTER_ASSERT(hooks::decode_greeting(encode(*greeting)) == greeting);
    if (const auto report = hooks::decode_run_report(input))
        MUSTER_ASSERT(hooks::decode_run_report(encode(*report)) == report);
    const std::vector<hooks::StoredResult> results = hooks::decode_stored_results(input);
    MUSTER_ASSERT(hooks::decode_stored_results(encode(results)) == results);
    return 0;
}
