#include "agent/frontends/api/server/internal_request.h"

#include <utility>

namespace muster::api {

InternalRequest::InternalRequest(ServerContext context, Access access,
                                 std::function<void(Bytes)> done)
    : session_(
          std::make_shared<RpcSession>(context, static_cast<ReplySink&>(*this), std::move(access))),
      done_(std::move(done)) {}

void InternalRequest::send(BytesView bytes) {
    output_ += bytes;
    if (done_ && output_.ends_with('\n'))
        std::exchange(done_, nullptr)(std::move(output_));
}

}  // namespace muster::api
