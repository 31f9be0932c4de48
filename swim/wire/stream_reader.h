// StreamReader incrementally reads one direction of a stream: the label header, the encrypted frame
// and the message (docs/protocol/memberlist.md section 4.1). It passes the plaintext to a
// StreamDecoder (swim/wire/stream.h) and performs no I/O.
//
// A frame's length is checked as soon as its header arrives. Memory grows with the bytes received,
// not with the declared length. A frame's contents are decoded only after its tag has been
// verified.
#pragma once

#include "swim/base/bytes.h"
#include "swim/wire/seal.h"
#include "swim/wire/stream.h"

namespace muster::swim {

class StreamReader {
public:
    // The side that wrote the bytes. Only the dialer sends a label header.
    enum class From : std::uint8_t { Dialer, Listener };
    using Progress = StreamDecoder::Progress;

    explicit StreamReader(From from)
        : from_(from), layer_(from == From::Dialer ? Layer::Label : Layer::Type) {}

    // Consumes the next bytes. Input after Done or Failed is ignored.
    Progress feed(Seal& seal, BytesView bytes);

    // Returns the decoded message. Its views stay valid for the lifetime of the reader.
    // REQUIRES: the last feed() returned Done.
    const StreamMessage& message() const { return unsealed_ ? *unsealed_ : decoder_.message(); }
    // Returns the error. If its reason is RejectReason::Label, the caller must not send a response.
    // REQUIRES: the last feed() returned Failed.
    const StreamError& error() const;

private:
    // The layer that is being read.
    enum class Layer : std::uint8_t { Label, Type, Frame, Content, Failed };

    Progress parse_label(Seal& seal);
    Progress parse_type(Seal& seal);
    Progress parse_frame(Seal& seal);
    Progress parse_unsealed();
    Progress fail(RejectReason reason, std::string detail, bool outer);

    From from_;
    Layer layer_;
    Bytes buffer_;  // input that has not been passed to the decoder yet
    StreamDecoder decoder_;
    // On the heap, so that the message stays valid if the reader is moved.
    std::unique_ptr<const Bytes> unsealed_payload_;
    std::optional<StreamMessage> unsealed_;
    StreamError error_{};
};

}  // namespace muster::swim
