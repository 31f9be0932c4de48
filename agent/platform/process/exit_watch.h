// Turns a child's exit into a descriptor that can be polled.
#pragma once

#include <sys/types.h>

#include "agent/platform/os/descriptor.h"

namespace muster::process {

// Returns a descriptor that becomes readable once the child `pid` has exited. Does not reap the
// child. Returns an invalid descriptor and sets errno on failure. Needs up to two free descriptors.
//
// The descriptor is a pidfd. Where pidfd_open() is missing (before Linux 5.3) or forbidden by a
// seccomp filter, it is an eventfd that a waiting thread signals.
os::Descriptor watch_exit(pid_t pid);

}  // namespace muster::process
