// Reads numbers and strings from a fuzzer's input. Returns zeros once the input is exhausted.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"

namespace muster::fuzz {

class Script {
public:
    Script(const std::uint8_t* bytes, std::size_t size)
        : rest_(reinterpret_cast<const char*>(bytes), size) {}

    bool ended() const { return rest_.empty(); }
    std::uint8_t byte() { return rest_.empty() ? std::uint8_t{0} : octet(take(1)[0]); }
    BytesView text() { return take(byte()); }
    // Returns one of five names, so that they often match. n0 is the node itself.
    Bytes name() { return "n" + std::to_string(byte() % 5); }
    Endpoint endpoint() {
        const char ip[4] = {10, 0, 0, static_cast<char>(byte() % 5)};
        return *Endpoint::from_bytes({ip, 4}, 7946);
    }

private:
    BytesView take(std::size_t size) {
        const BytesView taken = rest_.substr(0, size);
        rest_.remove_prefix(taken.size());
        return taken;
    }

    BytesView rest_;
};

// Creates a Drive and steps it until the script ends.
template <class Drive>
int play(const std::uint8_t* bytes, std::size_t size) {
    constexpr std::size_t longest = 4096;
    Script script(bytes, std::min(size, longest));
    Drive drive;
    while (!script.ended())
        drive.step(script);
    return 0;
}

}  // namespace muster::fuzz
