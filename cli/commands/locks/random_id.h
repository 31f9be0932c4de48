// Draws the ID of one acquisition of a lock, or of one claim of a job.
#pragma once

#include <sys/random.h>

#include <cerrno>

#include "agent/features/locks/request.h"
#include "swim/base/assert.h"

namespace muster::cli {

inline locks::Id random_lock_id() {
    locks::Id id = 0;
    while (id == 0) {
        // For so few bytes, it fails only if a signal arrives before the kernel is seeded.
        const ssize_t size = getrandom(&id, sizeof id, 0);
        MUSTER_ASSERT(size > 0 || errno == EINTR);
    }
    return id;
}

}  // namespace muster::cli
