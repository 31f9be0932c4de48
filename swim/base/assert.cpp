#include "swim/base/assert.h"

#include <cstdio>
#include <cstdlib>

namespace muster {

void assertion_failed(const char* condition, const char* file, int line) {
    std::fprintf(stderr,
                 "muster: internal error: assertion %s failed (%s:%d); aborting to avoid spreading "
                 "bad state. Please report this line.\n",
                 condition, file, line);
    std::abort();
}

}  // namespace muster
