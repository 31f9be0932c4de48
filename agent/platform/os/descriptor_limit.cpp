#include "agent/platform/os/descriptor_limit.h"

#include <sys/resource.h>

#include <algorithm>

namespace muster::os {

namespace {

rlimit original_limit{};  // valid if is_raised
bool is_raised = false;

}  // namespace

std::size_t raise_descriptor_limit(std::size_t target) {
    rlimit limit{};
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return 0;
    if (limit.rlim_cur >= target)
        return limit.rlim_cur;
    const rlimit before = limit;
    limit.rlim_cur = std::min<rlim_t>(target, limit.rlim_max);
    if (setrlimit(RLIMIT_NOFILE, &limit) != 0)
        return before.rlim_cur;
    if (!is_raised)
        original_limit = before;
    is_raised = true;
    return limit.rlim_cur;
}

void restore_descriptor_limit() {
    if (is_raised)
        setrlimit(RLIMIT_NOFILE, &original_limit);
}

}  // namespace muster::os
