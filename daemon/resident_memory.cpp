#include "daemon/resident_memory.h"

#include <malloc.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cstdlib>

namespace muster {

void limit_memory_use() {
    mallopt(M_ARENA_MAX, 1);  // NOLINT(concurrency-mt-unsafe): no other thread exists yet
    // This is glibc's initial threshold. Unless it is set explicitly, glibc raises it to the
    // largest block ever freed and retains up to twice that. One large push/pull would then raise
    // resident memory permanently.
    constexpr int mmap_threshold = 128 * 1024;
    mallopt(M_MMAP_THRESHOLD, mmap_threshold);  // NOLINT(concurrency-mt-unsafe): as above
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    // Large enough for getaddrinfo with any NSS module.
    constexpr std::size_t stack = 256UL * 1024;
    pthread_attr_setstacksize(&attributes, stack);
    pthread_setattr_default_np(&attributes);
    pthread_attr_destroy(&attributes);
}

void use_huge_pages(std::size_t bytes) {
    mallopt(M_MMAP_MAX, 0);         // NOLINT(concurrency-mt-unsafe): there is one thread
    mallopt(M_TRIM_THRESHOLD, -1);  // NOLINT(concurrency-mt-unsafe): as above
    void* block = nullptr;
    if (posix_memalign(&block, static_cast<std::size_t>(sysconf(_SC_PAGESIZE)), bytes) == 0) {
        madvise(block, bytes, MADV_HUGEPAGE);
        std::free(block);  // NOLINT(cppcoreguidelines-no-malloc): hands the block to malloc
    }
}

void disable_memory_dumps() {
#ifndef __SANITIZE_ADDRESS__  // LeakSanitizer needs to ptrace its own process
    prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
#endif
}

}  // namespace muster
