// Closing a database writes its log back to its file, so a disk that hangs would prevent the exit.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <system_error>
#include <utility>

#include "agent/platform/os/worker_thread.h"

namespace muster::store {

// Returns a pointer whose last owner destroys `database` on another thread, and waits for that with
// a timeout. A database that was never closed loses nothing, because the next start reads its log.
template <class T>
std::shared_ptr<T> with_background_close(std::shared_ptr<T> database) {
    T* const pointer = database.get();
    const auto close = [](std::shared_ptr<T> last) {
        try {
            os::WorkerThread thread(1, [](std::uint64_t, const Result<void>&) {});
            if (thread.submit(0, [closed = std::move(last)] { return Result<void>(); }))
                thread.flush(std::chrono::seconds(3));
        } catch (const std::system_error&) {
            return;  // without a thread, it is closed here
        }
    };
    return {pointer, [close, owner = std::move(database)](T*) mutable { close(std::move(owner)); }};
}

}  // namespace muster::store
