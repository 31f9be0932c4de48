// StreamDecoder incrementally decodes one message of a TCP stream. A stream carries one request and
// at most one response (docs/protocol/memberlist.md section 4).
//
// Plaintext streams have no length prefix, so the decoder finds the end of the message itself. It
// performs no I/O, and it checks declared sizes against their limits before allocating for them.
// StreamReader removes the label header and the encryption (section 4.2) first.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "swim/base/bytes.h"
#include "swim/base/result.h"
#include "swim/wire/codec.h"
#include "swim/wire/message.h"
#include "swim/wire/packet.h"

namespace muster::swim {

inline constexpr std::size_t max_push_pull_nodes = 1048576;       // section 4.3
inline constexpr std::size_t max_user_state = 20 * 1024 * 1024;   // section 4.3
inline constexpr std::size_t max_stream_user = 20 * 1024 * 1024;  // section 4.3
// muster's own limit on a whole plaintext stream.
inline constexpr std::size_t max_stream_size = 64 * 1024 * 1024;

struct StreamError {
    RejectReason reason;
    std::string detail;
    // True if the encryption or compression could not be undone. memberlist responds to such a
    // request with a RemoteError.
    bool outer = false;
};

// Decodes one direction of a stream. Call feed() until it returns Done or Failed.
class StreamDecoder {
public:
    StreamDecoder();
    ~StreamDecoder();
    StreamDecoder(StreamDecoder&&) noexcept;
    StreamDecoder& operator=(StreamDecoder&&) noexcept;

    enum class Progress : std::uint8_t { More, Done, Failed };

    // Consumes the next bytes. Input after Done or Failed is ignored.
    Progress feed(BytesView bytes);

    // Returns the decoded message. Its views stay valid for the lifetime of the decoder.
    // REQUIRES: the last feed() returned Done.
    const StreamMessage& message() const;
    // REQUIRES: the last feed() returned Failed.
    const StreamError& error() const;

private:
    struct State;
    std::unique_ptr<State> state_;
};

// Appends one complete encoded stream message inside a compression wrapper. With compression
// enabled, every stream message is compressed, even if that makes it larger (section 4.1).
void compress_stream(BytesView message, Bytes& out);

}  // namespace muster::swim
