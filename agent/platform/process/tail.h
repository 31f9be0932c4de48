// Keeps the last `limit` bytes of a stream and counts the total. Performs no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "swim/base/bytes.h"

namespace muster::process {

class Tail {
public:
    explicit Tail(std::size_t limit) : limit_(limit) {}

    void add(BytesView bytes) {
        written_ += bytes.size();
        if (bytes.size() > limit_)
            bytes.remove_prefix(bytes.size() - limit_);
        kept_ += bytes;
        // Trim rarely, so that each byte moves once on average. The size stays within 3 * limit_.
        if (kept_.size() > 2 * limit_)
            trim();
    }
    std::uint64_t written() const { return written_; }
    // Returns the retained bytes and empties the buffer.
    Bytes take() {
        trim();
        return std::exchange(kept_, {});
    }

private:
    void trim() {
        if (kept_.size() > limit_)
            kept_.erase(0, kept_.size() - limit_);
    }

    std::size_t limit_;
    std::uint64_t written_ = 0;
    Bytes kept_;
};

}  // namespace muster::process
