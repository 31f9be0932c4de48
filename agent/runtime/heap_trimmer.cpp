#include "agent/runtime/heap_trimmer.h"

#include <malloc.h>

#include <algorithm>

namespace muster {

namespace {

constexpr std::size_t large_state_size = 8192;            // a few hundred members, compressed
constexpr Duration trim_delay = std::chrono::seconds(1);  // the push/pull has usually ended by then
constexpr Duration trim_interval = std::chrono::minutes(10);

}  // namespace

void HeapTrimmer::on_output(TimePoint now, const swim::Output& output) {
    const auto is_large = [](const auto& stream) {
        return stream.bytes.size() >= large_state_size;
    };
    if (std::ranges::any_of(output.opens, is_large) ||
        std::ranges::any_of(output.replies, is_large)) {
        trim_at_ = std::min(trim_at_, now + trim_delay);
    }
}

void HeapTrimmer::tick(TimePoint now) {
    if (now < trim_at_)
        return;
    trim_at_ = now + trim_interval;
    malloc_trim(0);
}

}  // namespace muster
