// An agent sits on every host and does little: what it keeps resident is what a host pays for it.
#pragma once

#include <cstddef>

namespace muster {

// Once, before the first thread: one arena for all threads, small stacks, and a large block goes
// back to the kernel when it is freed.
void be_small();

// Not for an agent: the next `bytes` of the heap are huge pages, where the kernel has some, and are
// never given back. A rehearsal goes from one member's tables to another's at each step. REQUIRES:
// there is one thread.
void use_huge_pages(std::size_t bytes);

// Before a key is read: no core file, and no other process of this user looks into this one.
void keep_secrets();

// The code that only some work now over needed (starting, joining, a burst of requests) need not
// stay resident, nor the memory that it freed. Whatever is used again comes back by itself, from
// the page cache.
void forget_what_is_over();

// Says on a descriptor when that is worth doing: soon after the start, when a join is usually over,
// and then every few minutes. Throws std::system_error if the kernel refuses.
class ForgettingTimer {
public:
    ForgettingTimer();
    ~ForgettingTimer();
    ForgettingTimer(const ForgettingTimer&) = delete;
    ForgettingTimer& operator=(const ForgettingTimer&) = delete;

    int fd() const { return fd_; }
    // Without this the descriptor stays readable.
    void take() const;

private:
    int fd_;
};

}  // namespace muster
