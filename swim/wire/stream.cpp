#include "swim/wire/stream.h"

#include <fmt/format.h>

#include <optional>
#include <utility>

#include "swim/base/assert.h"
#include "swim/wire/lzw.h"
#include "swim/wire/msgpack.h"

namespace muster::swim {

namespace {

Result<void> check_limit(const char* field, std::int64_t value, std::size_t limit) {
    if (value >= 0 && static_cast<std::uint64_t>(value) <= limit)
        return {};
    return Error{fmt::format("{}: expected 0 to {}, found {}", field, limit, value)};
}

}  // namespace

// A stream consists of a type byte and a msgpack body. For some types, that body announces further
// bodies and raw bytes. Arriving bytes are scanned once to find where each body ends. A body is
// decoded only when it is complete, and views into the buffer are kept only once it has stopped
// growing.
struct StreamDecoder::State {
    enum class Phase : std::uint8_t { Type, Body, Nodes, Raw, Done, Failed };

    Bytes buffer;
    Scratch scratch;
    bool inside_compression = false;

    Phase phase = Phase::Type;
    MessageType type = MessageType::Ping;
    std::size_t position = 0;  // start of the item being scanned; earlier items are complete
    MsgpackScanner scanner{max_stream_size};
    PushPullHeader header;
    std::size_t nodes_at = 0;
    std::size_t nodes_complete = 0;
    std::size_t raw_size = 0;

    StreamMessage message;
    StreamError error{};

    void advance();
    void fail(RejectReason reason, std::string detail, bool outer = false);
    bool scan_body(const char* what);
    template <class T>
    std::optional<T> read(BytesView bytes, bool outer = false);

    void parse_type();
    void parse_body();
    template <class T>
    void parse_message(BytesView body);
    void parse_push_pull_header(BytesView body);
    void parse_user_header(BytesView body);
    void parse_nodes();
    void parse_raw();
    void parse_compressed(BytesView body);
};

void StreamDecoder::State::fail(RejectReason reason, std::string detail, bool outer) {
    error = {reason, std::move(detail), outer};
    phase = Phase::Failed;
}

// Runs the state machine until it finishes or needs more input.
void StreamDecoder::State::advance() {
    Phase before = phase;
    do {
        before = phase;
        switch (phase) {
            case Phase::Type:
                parse_type();
                break;
            case Phase::Body:
                parse_body();
                break;
            case Phase::Nodes:
                parse_nodes();
                break;
            case Phase::Raw:
                parse_raw();
                break;
            case Phase::Done:
            case Phase::Failed:
                break;
        }
    } while (phase != before);
}

void StreamDecoder::State::parse_type() {
    if (buffer.empty())
        return;
    type = static_cast<MessageType>(octet(buffer[0]));
    position = 1;
    switch (type) {
        case MessageType::Ping:
        case MessageType::Ack:
        case MessageType::PushPull:
        case MessageType::User:
        case MessageType::Error:
            phase = Phase::Body;
            return;
        case MessageType::Compress:
            if (!inside_compression) {
                phase = Phase::Body;
                return;
            }
            fail(RejectReason::Nesting, "compress: expected one level of compression, found two");
            return;
        case MessageType::Encrypt:
            if (!inside_compression) {
                fail(RejectReason::Decrypt,
                     "the peer encrypts its streams, and this agent has no key (invite and enrol "
                     "this host or, in a cluster without invitations, give it the cluster's "
                     "keyring)",
                     /*outer=*/true);
                return;
            }
            break;
        default:
            break;
    }
    fail(RejectReason::UnknownType,
         "expected the type of a stream message, found " + std::to_string(octet(buffer[0])));
}

// Returns true once the body at `position` is complete.
bool StreamDecoder::State::scan_body(const char* what) {
    switch (scanner.scan(BytesView(buffer).substr(position))) {
        case MsgpackScanner::Progress::Done:
            return true;
        case MsgpackScanner::Progress::More:
            return false;
        case MsgpackScanner::Progress::Bad:
            fail(RejectReason::Body,
                 std::string(what) + ": expected msgpack, found the reserved byte 0xC1");
            return false;
        case MsgpackScanner::Progress::TooLong:
            fail(RejectReason::Body,
                 fmt::format(
                     "{}: expected a stream of at most {} bytes, found a larger declared size",
                     what, max_stream_size));
            return false;
    }
    return false;
}

template <class T>
std::optional<T> StreamDecoder::State::read(BytesView bytes, bool outer) {
    MsgpackReader in(bytes, scratch);
    auto body = read_body<T>(in);
    if (!body) {
        fail(RejectReason::Body, body.error().text, outer);
        return std::nullopt;
    }
    return *std::move(body);
}

void StreamDecoder::State::parse_body() {
    if (!scan_body("stream"))
        return;
    const BytesView body = BytesView(buffer).substr(position, scanner.position());
    position += body.size();
    switch (type) {
        case MessageType::Ping:
            parse_message<Ping>(body);
            return;
        case MessageType::Ack:
            parse_message<Ack>(body);
            return;
        case MessageType::Error:
            parse_message<RemoteError>(body);
            return;
        case MessageType::PushPull:
            parse_push_pull_header(body);
            return;
        case MessageType::User:
            parse_user_header(body);
            return;
        default:
            MUSTER_ASSERT(type == MessageType::Compress);
            parse_compressed(body);
    }
}

template <class T>
void StreamDecoder::State::parse_message(BytesView body) {
    if (auto decoded = read<T>(body)) {
        message = *decoded;
        phase = Phase::Done;
    }
}

void StreamDecoder::State::parse_push_pull_header(BytesView body) {
    const auto read_header = read<PushPullHeader>(body);
    if (!read_header)
        return;
    header = *read_header;
    Result<void> in_range = check_limit("pushPull Nodes", header.nodes, max_push_pull_nodes);
    if (in_range)
        in_range = check_limit("pushPull UserStateLen", header.user_state_size, max_user_state);
    if (!in_range) {
        fail(RejectReason::Body, in_range.error().text);
        return;
    }
    raw_size = static_cast<std::size_t>(header.user_state_size);
    nodes_at = position;
    scanner = MsgpackScanner(max_stream_size);
    phase = Phase::Nodes;
}

void StreamDecoder::State::parse_user_header(BytesView body) {
    const auto read_header = read<StreamUserHeader>(body);
    if (!read_header)
        return;
    Result<void> in_range = check_limit("user UserMsgLen", read_header->size, max_stream_user);
    if (!in_range) {
        fail(RejectReason::Body, in_range.error().text);
        return;
    }
    raw_size = static_cast<std::size_t>(read_header->size);
    phase = Phase::Raw;
}

void StreamDecoder::State::parse_nodes() {
    while (nodes_complete < static_cast<std::size_t>(header.nodes)) {
        if (!scan_body("node state"))
            return;
        position += scanner.position();
        scanner = MsgpackScanner(max_stream_size);
        ++nodes_complete;
    }
    phase = Phase::Raw;
}

void StreamDecoder::State::parse_raw() {
    if (buffer.size() - position < raw_size)
        return;
    const BytesView raw = BytesView(buffer).substr(position, raw_size);
    if (type == MessageType::User) {
        message = User{raw};
        phase = Phase::Done;
        return;
    }
    // All node states have arrived, so it is safe to reserve memory for the declared count.
    PushPullMessage push_pull{header.join, {}, raw};
    push_pull.nodes.reserve(nodes_complete);
    MsgpackReader in(BytesView(buffer).substr(nodes_at, position - nodes_at), scratch);
    for (std::size_t i = 0; i < nodes_complete; ++i) {
        auto node = read_body<NodeState>(in);
        if (!node) {
            fail(RejectReason::Body, fmt::format("pushPull: node {} of {}: {}", i + 1,
                                                 nodes_complete, node.error().text));
            return;
        }
        push_pull.nodes.push_back(*node);
    }
    message = std::move(push_pull);
    phase = Phase::Done;
}

void StreamDecoder::State::parse_compressed(BytesView body) {
    const auto compressed = read<CompressBody>(body, /*outer=*/true);
    if (!compressed)
        return;
    if (compressed->algorithm != lzw_algorithm) {
        fail(RejectReason::Compression,
             "compress Algo: expected 0, found " + std::to_string(compressed->algorithm),
             /*outer=*/true);
        return;
    }
    Bytes plaintext;
    const auto size = lzw_decompress(compressed->buffer, max_decompressed, plaintext);
    if (!size) {
        fail(RejectReason::Compression, "compress Buf: " + size.error().text, /*outer=*/true);
        return;
    }
    if (*size == 0) {
        fail(RejectReason::Empty, "compress Buf: expected a message, found no bytes",
             /*outer=*/true);
        return;
    }
    // Restart the state machine on the decompressed data, which must contain a complete message.
    buffer = std::move(plaintext);
    scratch.clear();
    scanner = MsgpackScanner(max_stream_size);
    position = 0;
    inside_compression = true;
    phase = Phase::Type;
    advance();
    if (phase != Phase::Done && phase != Phase::Failed)
        fail(RejectReason::Body, "stream: the compressed message is truncated");
}

StreamDecoder::StreamDecoder() : state_(std::make_unique<State>()) {}
StreamDecoder::~StreamDecoder() = default;
StreamDecoder::StreamDecoder(StreamDecoder&&) noexcept = default;
StreamDecoder& StreamDecoder::operator=(StreamDecoder&&) noexcept = default;

StreamDecoder::Progress StreamDecoder::feed(BytesView bytes) {
    State& state = *state_;
    if (state.phase != State::Phase::Done && state.phase != State::Phase::Failed) {
        state.buffer.append(bytes);
        state.advance();
        if (state.phase != State::Phase::Done && state.phase != State::Phase::Failed &&
            state.buffer.size() > max_stream_size) {
            state.fail(RejectReason::Body, "stream: expected at most " +
                                               std::to_string(max_stream_size) +
                                               " bytes, found more");
        }
    }
    if (state.phase == State::Phase::Done)
        return Progress::Done;
    return state.phase == State::Phase::Failed ? Progress::Failed : Progress::More;
}

const StreamMessage& StreamDecoder::message() const {
    MUSTER_ASSERT(state_->phase == State::Phase::Done);
    return state_->message;
}

const StreamError& StreamDecoder::error() const {
    MUSTER_ASSERT(state_->phase == State::Phase::Failed);
    return state_->error;
}

void compress_stream(BytesView message, Bytes& out) {
    // The header contains the compressed size, so compress first and then insert the header.
    const std::size_t start = out.size();
    lzw_compress(message, out);
    Bytes header;
    encode_compress_header(out.size() - start, header);
    out.insert(start, header);
}

}  // namespace muster::swim
