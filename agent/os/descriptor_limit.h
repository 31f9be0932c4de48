// How many descriptors this process may have open. The usual soft limit (1,024) is for programs
// that may use select(): a daemon that serves many clients raises its own, and its children get
// back what it was given itself. Thin.
#pragma once

#include <cstddef>

namespace muster::process {

// Raises this process's soft limit to `wanted`, or as far as it may be raised; never lowers it.
// Answers what it is then. Before the first child.
std::size_t raise_descriptor_limit(std::size_t wanted);

// In a child, between fork() and exec: the limit from before it was raised.
void restore_descriptor_limit();

}  // namespace muster::process
