// Adapters from the completion of a node's request to the completion of an API request.
#pragma once

#include <utility>

#include "agent/frontends/api/backend/members.h"
#include "agent/runtime/node_driver.h"
#include "agent/storage/store/snapshotter.h"

namespace muster {

inline NodeDriver::Done reply_to(api::MemberBackend::Done done) {
    return [done = std::move(done)](const RequestDone& outcome) {
        done(outcome.error.empty() ? Result<void>() : Error{outcome.error});
    };
}

// Calls `done` once a change that has taken effect is in the stored snapshot, or cannot be stored.
inline void confirm_stored(const EventLoop& loop, store::Snapshotter& snapshotter,
                           api::MemberBackend::Done done) {
    snapshotter.when_stored(loop.now(), [done = std::move(done)](const Result<void>& stored) {
        if (stored)
            return done(stored);
        done(Error{stored.error().text +
                   ": the change took effect, but would be lost if this agent restarted"});
    });
}

// Like reply_to(), but a request succeeds only once its change is in the stored snapshot.
inline NodeDriver::Done reply_when_stored(const EventLoop& loop, store::Snapshotter& snapshotter,
                                          api::MemberBackend::Done done) {
    return reply_to([&loop, &snapshotter, done = std::move(done)](const Result<void>& applied) {
        if (!applied)
            return done(applied);
        confirm_stored(loop, snapshotter, done);
    });
}

}  // namespace muster
