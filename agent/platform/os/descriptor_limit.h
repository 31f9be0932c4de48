// Adjusts the limit on open file descriptors. The usual soft limit of 1,024 protects programs that
// use select(). A daemon with many clients raises its own limit and restores the original one in
// its children.
#pragma once

#include <cstddef>

namespace muster::os {

// Raises the soft limit to `target`, or to the hard limit if that is lower. Never lowers it.
// Returns the resulting limit, or 0 if it cannot be read. Call before starting any child.
std::size_t raise_descriptor_limit(std::size_t target);

// Restores the original limit. Call in a child, between fork() and exec().
void restore_descriptor_limit();

}  // namespace muster::os
