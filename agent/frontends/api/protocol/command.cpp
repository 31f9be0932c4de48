#include "agent/frontends/api/protocol/command.h"

#include <utility>

#include "agent/frontends/api/protocol/errors.h"
#include "swim/wire/msgpack.h"

namespace muster::api {

namespace {

constexpr std::pair<ErrorCode, std::string_view> code_names[] = {
    {ErrorCode::HistoryUnreadable, "history-unreadable"},
    {ErrorCode::LeadershipHeld, "leadership-held"},
    {ErrorCode::InvalidExpiry, "invalid-expiry"},
    {ErrorCode::NotJoined, "not-joined"},
    {ErrorCode::NoInstance, "no-instance"},
    {ErrorCode::AlreadyAttached, "already-attached"},
    {ErrorCode::NoVoters, "no-voters"},
    {ErrorCode::NoLeader, "no-leader"},
    {ErrorCode::LockLimit, "lock-limit"},
};

}  // namespace

Result<RequestHeader> decode_header(const Value& record, bool seq_required) {
    Result<RequestHeader> header = decode<RequestHeader>(record, "request");
    if (!header)
        return header;
    if (const Value* command = record.find("Command"); command == nullptr || command->is_nil())
        return Error{"request: field Command is missing"};
    if (seq_required && record.find("Seq") == nullptr)
        return Error{"request: field Seq is missing"};
    return header;
}

std::optional<RequestHeader> read_plain_header(BytesView object) {
    swim::MsgpackHead head;
    const auto field = [&](BytesView key, swim::MsgpackKind kind) {
        if (!object.starts_with(key) || !swim::read_head(object.substr(key.size()), head) ||
            head.kind != kind) {
            return false;
        }
        object.remove_prefix(key.size() + head.size);
        return true;
    };
    // The octal bytes introduce a map of two entries, and strings of seven and three bytes.
    if (!field("\202\247Command", swim::MsgpackKind::String) || head.number > object.size())
        return std::nullopt;
    RequestHeader header;
    header.command = object.substr(0, head.number);
    object.remove_prefix(head.number);
    if (!field("\243Seq", swim::MsgpackKind::Unsigned) || !object.empty())
        return std::nullopt;
    header.seq = head.number;
    return header;
}

std::optional<Error> ResponseHeader::to_error() const {
    if (error.empty())
        return std::nullopt;
    // Serf's protocol has no codes, but it fixes these two texts.
    if (error == errors::auth_required)
        return Error{error, ErrorCode::AuthRequired};
    if (error == errors::unsupported_command)
        return Error{error, ErrorCode::UnknownCommand};
    for (const auto& [known, name] : code_names)
        if (code == name)
            return Error{error, known};
    return Error{error};
}

std::string_view error_code_name(ErrorCode code) {
    for (const auto& [known, name] : code_names)
        if (code == known)
            return name;
    return {};
}

}  // namespace muster::api
