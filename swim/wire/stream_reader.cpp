#include "swim/wire/stream_reader.h"

#include <fmt/format.h>

#include "swim/base/byte_order.h"

namespace muster::swim {

namespace {

constexpr std::size_t min_frame_size = seal_overhead;

bool is_sealed(char type) {
    return octet(type) == static_cast<std::uint8_t>(MessageType::Encrypt);
}

std::size_t frame_length(BytesView header) {
    return read_big_endian(header.substr(1));
}

}  // namespace

StreamReader::Progress StreamReader::feed(Seal& seal, BytesView bytes) {
    if (layer_ == Layer::Failed)
        return Progress::Failed;
    if (unsealed_)
        return Progress::Done;
    if (layer_ == Layer::Content)
        return decoder_.feed(bytes);
    buffer_ += bytes;
    switch (layer_) {
        case Layer::Label:
            return parse_label(seal);
        case Layer::Type:
            return parse_type(seal);
        default:
            return parse_frame(seal);
    }
}

StreamReader::Progress StreamReader::parse_label(Seal& seal) {
    const StreamLabel label = read_stream_label(buffer_, seal.label());
    if (label.need_more)
        return Progress::More;
    if (label.reject_reason)
        return fail(*label.reject_reason, "the stream's label does not match", /*outer=*/false);
    buffer_.erase(0, label.size);
    layer_ = Layer::Type;
    return parse_type(seal);
}

StreamReader::Progress StreamReader::parse_type(Seal& seal) {
    if (buffer_.empty())
        return Progress::More;
    if (buffer_.starts_with(static_cast<char>(MessageType::Unsealed)))
        return parse_unsealed();
    if (is_sealed(buffer_.front()) && seal.has_keys()) {
        layer_ = Layer::Frame;
        return parse_frame(seal);
    }
    if (seal.requires_encryption()) {
        return fail(
            RejectReason::Decrypt,
            "the stream is not encrypted, but this agent requires encryption (check that the "
            "port is the peer's gossip port; if it is, invite and enrol the peer or, in a cluster "
            "without invitations, give it the cluster's keyring)",
            /*outer=*/true);
    }
    layer_ = Layer::Content;
    const Bytes message = std::move(buffer_);
    return decoder_.feed(message);
}

StreamReader::Progress StreamReader::parse_frame(Seal& seal) {
    if (buffer_.size() < sealed_stream_header)
        return Progress::More;
    const BytesView header = BytesView(buffer_).substr(0, sealed_stream_header);
    const std::size_t length = frame_length(header);
    if (length < min_frame_size || length > max_sealed_stream) {
        return fail(RejectReason::Decrypt,
                    fmt::format("the encrypted stream: expected a length of {} to {}, found {}",
                                min_frame_size, max_sealed_stream, length),
                    /*outer=*/true);
    }
    if (buffer_.size() - sealed_stream_header < length)
        return Progress::More;
    Bytes message;
    if (!seal.open_stream(header, BytesView(buffer_).substr(sealed_stream_header, length),
                          message)) {
        return fail(RejectReason::Decrypt,
                    "the stream is encrypted with a key that this agent does not have (check both "
                    "keyrings, or that both hosts were invited to the same cluster)",
                    /*outer=*/true);
    }
    if (message.empty()) {
        return fail(RejectReason::Empty, "the encrypted stream: expected a message, found no bytes",
                    /*outer=*/true);
    }
    if (is_sealed(message.front())) {
        return fail(RejectReason::UnknownType,
                    "the encrypted stream: expected a message, found another encrypted stream",
                    /*outer=*/false);
    }
    Bytes().swap(buffer_);
    layer_ = Layer::Content;
    const Progress progress = decoder_.feed(message);
    if (progress != Progress::More)
        return progress;
    return fail(RejectReason::Body, "the encrypted stream: its message is truncated",
                /*outer=*/false);
}

StreamReader::Progress StreamReader::parse_unsealed() {
    if (buffer_.size() < sealed_stream_header)
        return Progress::More;
    const std::size_t length = frame_length(BytesView(buffer_).substr(0, sealed_stream_header));
    const std::size_t limit = from_ == From::Dialer ? max_unsealed_request : max_unsealed_response;
    if (length > limit) {
        return fail(
            RejectReason::Body,
            fmt::format("the unsealed stream: expected at most {} bytes, found {}", limit, length),
            /*outer=*/false);
    }
    if (buffer_.size() - sealed_stream_header < length)
        return Progress::More;
    unsealed_payload_ = std::make_unique<const Bytes>(buffer_, sealed_stream_header, length);
    unsealed_ = Unsealed{*unsealed_payload_};
    Bytes().swap(buffer_);
    return Progress::Done;
}

StreamReader::Progress StreamReader::fail(RejectReason reason, std::string detail, bool outer) {
    error_ = {reason, std::move(detail), outer};
    Bytes().swap(buffer_);
    layer_ = Layer::Failed;
    return Progress::Failed;
}

const StreamError& StreamReader::error() const {
    return layer_ == Layer::Failed ? error_ : decoder_.error();
}

}  // namespace muster::swim
