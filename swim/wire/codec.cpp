#include "swim/wire/codec.h"

#include <iterator>
#include <string>

#include "swim/base/assert.h"
#include "swim/wire/fields.h"

namespace muster::swim {

namespace {

// Lists the fields of each body in memberlist's declaration order, which the array form depends on
// (docs/protocol/memberlist.md section 2.3).
template <class T>
struct Layout;

template <>
struct Layout<Ping> {
    static constexpr const char* name = "ping";
    static constexpr Field<Ping> fields[] = {
        field<&Ping::sequence>("SeqNo"),
        field<&Ping::node>("Node"),
        field<&Ping::source, &Source::ip>("SourceAddr", OmitEmpty<AsBytes>{}),
        field<&Ping::source, &Source::port>("SourcePort", OmitEmpty<>{}),
        field<&Ping::source, &Source::node>("SourceNode", OmitEmpty<>{}),
        field<&Ping::have>("Have", OmitEmpty<>{}),
        field<&Ping::padding>("Pad", WriteOnly<OmitEmpty<>>{}),
    };
};

template <>
struct Layout<IndirectPing> {
    static constexpr const char* name = "indirectPing";
    static constexpr Field<IndirectPing> fields[] = {
        field<&IndirectPing::sequence>("SeqNo"),
        field<&IndirectPing::target_ip>("Target", NilIfEmpty<AsBytes>{}),
        field<&IndirectPing::target_port>("Port"),
        field<&IndirectPing::node>("Node"),
        field<&IndirectPing::nack>("Nack"),
        field<&IndirectPing::source, &Source::ip>("SourceAddr", OmitEmpty<AsBytes>{}),
        field<&IndirectPing::source, &Source::port>("SourcePort", OmitEmpty<>{}),
        field<&IndirectPing::source, &Source::node>("SourceNode", OmitEmpty<>{}),
    };
};

template <>
struct Layout<Ack> {
    static constexpr const char* name = "ackResp";
    static constexpr Field<Ack> fields[] = {
        field<&Ack::sequence>("SeqNo"),
        field<&Ack::payload>("Payload", NilIfEmpty<AsBytes>{}),
        field<&Ack::have>("Have", OmitEmpty<>{}),
    };
};

template <>
struct Layout<Nack> {
    static constexpr const char* name = "nackResp";
    static constexpr Field<Nack> fields[] = {
        field<&Nack::sequence>("SeqNo"),
    };
};

template <>
struct Layout<Suspect> {
    static constexpr const char* name = "suspect";
    static constexpr Field<Suspect> fields[] = {
        field<&Suspect::incarnation>("Incarnation"),
        field<&Suspect::node>("Node"),
        field<&Suspect::from>("From"),
    };
};

template <>
struct Layout<Alive> {
    static constexpr const char* name = "alive";
    static constexpr Field<Alive> fields[] = {
        field<&Alive::incarnation>("Incarnation"),
        field<&Alive::node>("Node"),
        field<&Alive::ip>("Addr", NilIfEmpty<AsBytes>{}),
        field<&Alive::port>("Port"),
        field<&Alive::meta>("Meta", NilIfEmpty<AsBytes>{}),
        field<&Alive::vsn>("Vsn", NilIfEmpty<AsBytes>{}),
    };
};

template <>
struct Layout<Dead> {
    static constexpr const char* name = "dead";
    static constexpr Field<Dead> fields[] = {
        field<&Dead::incarnation>("Incarnation"),
        field<&Dead::node>("Node"),
        field<&Dead::from>("From"),
    };
};

template <>
struct Layout<PushPullHeader> {
    static constexpr const char* name = "pushPull";
    static constexpr Field<PushPullHeader> fields[] = {
        field<&PushPullHeader::nodes>("Nodes"),
        field<&PushPullHeader::user_state_size>("UserStateLen"),
        field<&PushPullHeader::join>("Join"),
    };
};

template <>
struct Layout<NodeState> {
    static constexpr const char* name = "node state";
    static constexpr Field<NodeState> fields[] = {
        field<&NodeState::name>("Name"),
        field<&NodeState::ip>("Addr", NilIfEmpty<AsBytes>{}),
        field<&NodeState::port>("Port"),
        field<&NodeState::meta>("Meta", NilIfEmpty<AsBytes>{}),
        field<&NodeState::incarnation>("Incarnation"),
        field<&NodeState::state>("State"),
        field<&NodeState::vsn>("Vsn", NilIfEmpty<AsBytes>{}),
    };
};

template <>
struct Layout<StreamUserHeader> {
    static constexpr const char* name = "user";
    static constexpr Field<StreamUserHeader> fields[] = {
        field<&StreamUserHeader::size>("UserMsgLen"),
    };
};

template <>
struct Layout<RemoteError> {
    static constexpr const char* name = "err";
    static constexpr Field<RemoteError> fields[] = {
        field<&RemoteError::text>("Error"),
    };
};

template <>
struct Layout<CompressBody> {
    static constexpr const char* name = "compress";
    static constexpr Field<CompressBody> fields[] = {
        field<&CompressBody::algorithm>("Algo"),
        field<&CompressBody::buffer>("Buf", NilIfEmpty<AsBytes>{}),
    };
};

// Returns the key of the field at `position` in the array form, or an empty key if there is none.
// muster's own fields have no position.
template <class T>
BytesView key_at(std::size_t position) {
    const auto& fields = Layout<T>::fields;
    const BytesView key = position < std::size(fields) ? fields[position].name : BytesView();
    return key == "Have" || key == "Pad" ? BytesView() : key;
}

template <class T>
void encode_as(MessageType type, const T& body, Bytes& out) {
    out.push_back(static_cast<char>(type));
    AsRecord<Layout<T>::fields>::write(body, out);
}

// Returns the reader's error, prefixed with the names of the body and the field.
Error decode_error(const char* body, BytesView field, const MsgpackReader& in) {
    std::string text = body;
    if (!field.empty())
        text.append(" ").append(field);
    return {text.append(": ").append(in.reason())};
}

template <class T>
Result<Message> decode_as(BytesView body, Scratch& scratch) {
    MsgpackReader in(body, scratch);
    auto result = read_body<T>(in);
    if (!result)
        return Error{result.error().text};
    return Message(*result);
}

}  // namespace

void encode(const Ping& ping, Bytes& out) {
    encode_as(MessageType::Ping, ping, out);
}

void encode(const IndirectPing& ping, Bytes& out) {
    encode_as(MessageType::IndirectPing, ping, out);
}

void encode(const Ack& ack, Bytes& out) {
    encode_as(MessageType::Ack, ack, out);
}

void encode(const Nack& nack, Bytes& out) {
    encode_as(MessageType::Nack, nack, out);
}

void encode(const Suspect& suspect, Bytes& out) {
    encode_as(MessageType::Suspect, suspect, out);
}

void encode(const Alive& alive, Bytes& out) {
    encode_as(MessageType::Alive, alive, out);
}

void encode(const Dead& dead, Bytes& out) {
    encode_as(MessageType::Dead, dead, out);
}

void encode(const User& user, Bytes& out) {
    out.push_back(static_cast<char>(MessageType::User));
    out.append(user.payload);
}

void encode(const RemoteError& error, Bytes& out) {
    encode_as(MessageType::Error, error, out);
}

void encode_push_pull_header(bool join, std::size_t nodes, std::size_t user_state_size,
                             Bytes& out) {
    encode_as(MessageType::PushPull,
              PushPullHeader{join, static_cast<std::int64_t>(nodes),
                             static_cast<std::int64_t>(user_state_size)},
              out);
}

void encode(const NodeState& node, Bytes& out) {
    MUSTER_ASSERT(node.state >= 0);
    AsRecord<Layout<NodeState>::fields>::write(node, out);
}

void encode_stream_user(BytesView payload, Bytes& out) {
    encode_as(MessageType::User, StreamUserHeader{std::ssize(payload)}, out);
    out.append(payload);
}

void encode_compress_header(std::size_t lzw_size, Bytes& out) {
    encode_as(MessageType::Compress, CompressBody{lzw_algorithm, {}}, out);
    out.pop_back();  // the nil that stands for the empty Buf
    write_string_head(lzw_size, out);
}

template <class T>
Result<T> read_body(MsgpackReader& in) {
    T body;
    MsgpackReader::Container container;
    if (!in.read_container(container))
        return decode_error(Layout<T>::name, {}, in);
    FieldError error;
    for (std::size_t i = 0; i < container.entries; ++i) {
        BytesView key;
        if (!container.is_map)
            key = key_at<T>(i);
        else if (!in.read_string(key))
            return decode_error(Layout<T>::name, "key", in);
        if (!AsRecord<Layout<T>::fields>::read_field(key, in, body, error))
            return decode_error(Layout<T>::name, error.path.empty() ? "unknown field" : key, in);
    }
    return body;
}

template Result<Ping> read_body(MsgpackReader& in);
template Result<IndirectPing> read_body(MsgpackReader& in);
template Result<Ack> read_body(MsgpackReader& in);
template Result<Nack> read_body(MsgpackReader& in);
template Result<Suspect> read_body(MsgpackReader& in);
template Result<Alive> read_body(MsgpackReader& in);
template Result<Dead> read_body(MsgpackReader& in);
template Result<NodeState> read_body(MsgpackReader& in);
template Result<RemoteError> read_body(MsgpackReader& in);
template Result<CompressBody> read_body(MsgpackReader& in);
template Result<PushPullHeader> read_body(MsgpackReader& in);
template Result<StreamUserHeader> read_body(MsgpackReader& in);

Result<Message> decode_message(BytesView bytes, Scratch& scratch) {
    if (bytes.empty())
        return Error{"expected a message, found no bytes"};
    const BytesView body = bytes.substr(1);
    switch (static_cast<MessageType>(octet(bytes[0]))) {
        case MessageType::Ping:
            return decode_as<Ping>(body, scratch);
        case MessageType::IndirectPing:
            return decode_as<IndirectPing>(body, scratch);
        case MessageType::Ack:
            return decode_as<Ack>(body, scratch);
        case MessageType::Nack:
            return decode_as<Nack>(body, scratch);
        case MessageType::Suspect:
            return decode_as<Suspect>(body, scratch);
        case MessageType::Alive:
            return decode_as<Alive>(body, scratch);
        case MessageType::Dead:
            return decode_as<Dead>(body, scratch);
        case MessageType::User:
            return Message(User{body});
        default:
            return Error{"expected a message, found type " + std::to_string(octet(bytes[0]))};
    }
}

}  // namespace muster::swim
