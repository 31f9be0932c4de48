#include "agent/frontends/api/protocol/query_check.h"

#include "agent/frontends/api/protocol/errors.h"
#include "agent/frontends/api/protocol/member_filter.h"
#include "agent/platform/format/duration.h"

namespace muster::api {

Result<void> check_query(const QueryRequest& request, bool extended) {
    if (request.name.starts_with("_serf_") &&
        (request.name != "_serf_ping" || !request.payload.empty())) {
        return Error{std::string(errors::internal_query)};
    }
    if (request.timeout < Duration::zero() || request.timeout > max_query_timeout) {
        return Error{"a query's timeout must be from 0 to " +
                     format::duration_to_string(max_query_timeout)};
    }
    if (!extended)
        return {};
    const Result<MemberFilter> filter =
        MemberFilter::compile({.tags = request.filter_tags}, MemberFilter::Matching::Full);
    return filter ? Result<void>() : filter.error();
}

}  // namespace muster::api
