// Process-wide memory settings. An agent runs on every host and is mostly idle, so resident memory
// is its main cost.
#pragma once

#include <cstddef>

namespace muster {

// Uses one malloc arena for all threads, makes thread stacks small, and returns large blocks to the
// kernel when they are freed. Call once, before any thread starts.
void limit_memory_use();

// Backs the next `bytes` of the heap with huge pages, if available, and never releases them. This
// is for rehearsals only, which jump between the tables of different members at every step.
// REQUIRES: the process has only one thread.
void use_huge_pages(std::size_t bytes);

// Disables core dumps, and stops other processes of this user from reading this one's memory. Call
// before any key is read.
void disable_memory_dumps();

}  // namespace muster
