// Framer finds the end of the next object in a stream of msgpack objects or of JSON lines.
//
// It only counts bytes and values, and parses nothing. It is incremental, so it does not rescan an
// object that arrives in pieces. It allocates nothing for a size that a header declares, and it
// rejects an object as soon as a header shows that it cannot fit the limits.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "agent/frontends/api/wire/value.h"
#include "swim/base/bytes.h"

namespace muster::api {

enum class Framing : std::uint8_t { Msgpack, JsonLines };

// Returns the framing that a client's first byte selects, or nullopt if that byte is neither `{`
// nor the start of a msgpack map.
std::optional<Framing> framing_of(char first);

class Framer {
public:
    enum class Outcome : std::uint8_t { Complete, Incomplete, TooLarge, Malformed };

    Framer(Framing framing, std::size_t max_bytes, ValueLimits limits);

    void set_max_bytes(std::size_t max_bytes) { max_bytes_ = max_bytes; }

    // Scans for the end of the current object. After Complete, the first size() bytes are the
    // object, and the next call starts a new one. After TooLarge or Malformed, the stream is
    // unusable.
    //
    // REQUIRES: `bytes` starts where the last object ended, and includes all bytes of this object
    // that earlier calls were given.
    Outcome scan(BytesView bytes);
    // REQUIRES: the last call to scan() returned Complete.
    std::size_t size() const { return size_; }

private:
    Outcome scan_line(BytesView bytes);
    Outcome scan_msgpack(BytesView bytes);
    bool value_ended();  // returns true if it was the outermost value

    Framing framing_;
    std::size_t max_bytes_;
    ValueLimits limits_;
    std::size_t position_ = 0;  // the bytes before it have been scanned
    std::size_t size_ = 0;
    std::size_t declared_ = 0;         // values that the containers so far have declared
    std::vector<std::uint64_t> open_;  // values remaining in each open container
};

}  // namespace muster::api
