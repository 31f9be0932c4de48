#include "swim/wire/repair_messages.h"

#include "swim/base/assert.h"
#include "swim/base/byte_order.h"
#include "swim/base/hash.h"
#include "swim/wire/message.h"

namespace muster::swim {

namespace {

constexpr char repair_type = 0x4E;
constexpr char repair_version = 1;
constexpr char want_kind = 1;
constexpr char give_kind = 2;
constexpr std::size_t repair_header_size = 3;

void begin_repair_message(char kind, Bytes& out) {
    out += {static_cast<char>(MessageType::User), repair_type, repair_version, kind};
}

bool is_id_list(BytesView list) {
    return !list.empty() && list.size() % message_id_size == 0 &&
           list.size() <= max_message_ids * message_id_size;
}

}  // namespace

MessageId message_id(BytesView message) {
    return static_cast<MessageId>(xxh3_64(message));
}

void append_id(MessageId id, Bytes& out) {
    append_big_endian(id, message_id_size, out);
}

void read_ids(BytesView list, MessageIds& ids) {
    ids.clear();
    while (list.size() >= message_id_size && ids.size() < max_message_ids)
        ids.push_back(static_cast<MessageId>(take_big_endian(message_id_size, list)));
}

void encode(const Want& want, Bytes& out) {
    MUSTER_ASSERT(want.from.size() <= max_name);
    begin_repair_message(want_kind, out);
    out.push_back(static_cast<char>(want.from.size()));
    out += want.from;
    out += want.ids;
}

void encode(const Give& give, Bytes& out) {
    begin_repair_message(give_kind, out);
    out += give.ids;
}

bool is_repair_message(BytesView payload) {
    return payload.starts_with(repair_type);
}

std::optional<RepairMessage> decode_repair_message(BytesView payload) {
    if (payload.size() <= repair_header_size || payload[0] != repair_type ||
        payload[1] != repair_version) {
        return std::nullopt;
    }
    const BytesView body = payload.substr(repair_header_size);
    if (payload[2] == give_kind && is_id_list(body))
        return Give{body};
    const std::size_t name_size = octet(body[0]);
    if (payload[2] == want_kind && name_size < body.size() &&
        is_id_list(body.substr(1 + name_size))) {
        return Want{body.substr(1, name_size), body.substr(1 + name_size)};
    }
    return std::nullopt;
}

}  // namespace muster::swim
