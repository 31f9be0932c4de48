// Wakeup lets the agent's thread tell an HTTP thread that it has announced something. It costs a
// system call only if that thread has asked for it since the last time.
//
// Thread safety: any thread may call these methods.
#pragma once

#include <sys/eventfd.h>

#include <atomic>
#include <cstdint>

#include "agent/platform/os/descriptor.h"

namespace muster::http {

class Wakeup {
public:
    // `is_change` is false for a mere reply to a client, such as the renewal of a lease.
    void notify(bool is_change) {
        changes_ += is_change ? 1U : 0U;
        if (is_armed_.exchange(false))
            (void)::eventfd_write(signal_.get(), 1);
    }
    // Makes descriptor() readable at the next notify(), and not before. Call this before reading
    // the counts, so that no announcement falls between the two.
    void arm() {
        eventfd_t ignored = 0;
        (void)::eventfd_read(signal_.get(), &ignored);
        is_armed_ = true;
    }
    std::uint64_t changes() const { return changes_; }
    // Returns -1 if the process has run out of descriptors.
    int descriptor() const { return signal_.get(); }

private:
    const os::Descriptor signal_{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
    std::atomic<bool> is_armed_ = false;
    std::atomic<std::uint64_t> changes_ = 0;
};

}  // namespace muster::http
