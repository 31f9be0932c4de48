#include "agent/core/node/deferred_events.h"

#include <fmt/format.h>

#include <string>
#include <utility>

#include "agent/core/cluster/user_events/user_event.h"

namespace muster {

Result<void> DeferredEvents::send(TimePoint now, RequestId request, BytesView name,
                                  BytesView payload, bool coalesce, cluster::Output& out) {
    if (!deadline_ || (events_.empty() && now >= *deadline_))
        return cluster_.user_event(now, request, name, payload, coalesce, out);
    const cluster::UserEvent event{coalesce, cluster_.event_time(), name,
                                   payload.empty() ? std::nullopt : std::optional(payload)};
    if (const Result<Bytes> message = cluster::encode_user_event(event, size_limit_); !message)
        return message.error();
    if (events_.size() >= max_events) {
        const auto wait = std::chrono::ceil<std::chrono::milliseconds>(max_wait).count();
        return Error{fmt::format(
            "too many user events: {} are waiting for this agent to join its cluster; wait {} ms",
            max_events, wait)};
    }
    events_.push_back({request, Bytes(name), Bytes(payload), coalesce});
    return {};
}

void DeferredEvents::release(TimePoint now, bool ready, cluster::Output& out) {
    if (!deadline_ || (!ready && now < *deadline_))
        return;
    deadline_.reset();
    for (const Deferred& event : std::exchange(events_, {})) {
        if (auto result = cluster_.user_event(now, event.request, event.name, event.payload,
                                              event.coalesce, out);
            !result) {
            RequestDone& done = out.done.emplace_back();
            done.request = event.request;
            done.error = result.error().text;
        }
    }
}

}  // namespace muster
