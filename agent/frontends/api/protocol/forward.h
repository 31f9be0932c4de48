// The command that runs another command on other members (docs/internals/api.md, "Commands on other
// members").
#pragma once

#include <limits>

#include "agent/frontends/api/protocol/command.h"
#include "agent/frontends/api/wire/any_record.h"
#include "swim/base/lookup.h"

namespace muster::api {

// What an agent does for other members. Each level includes the one before it.
enum class RemoteAccess : std::uint8_t { None, Read, Change };

inline const char* to_string(RemoteAccess access) {
    return enum_name(access, {"none", "read", "change"});
}

// An older member refuses a newer command with this error, so it must not change.
inline constexpr std::string_view not_forwardable_prefix = "only these commands can be forwarded: ";

// Returns the level that a forwarded command needs, or an error if it cannot be forwarded.
Result<RemoteAccess> remote_access_for(std::string_view command);

inline constexpr std::size_t max_forward_members = 1024;
inline constexpr Duration default_forward_timeout = std::chrono::seconds(5);
inline constexpr Duration max_forward_timeout = std::chrono::minutes(1);

struct ForwardRequest {
    std::vector<Bytes> members = {};
    bool all = false;  // every member that has not left; only for reads
    Bytes name = {};   // of the command
    AnyRecord request = {};
    Duration timeout = {};  // for each member; zero selects the default

    Fields fields() {
        return {{"Members", members},
                {"All", all},
                {"Name", name},
                {"Request", request},
                {"Timeout", timeout}};
    }
    Result<void> validate() const;

    template <class Request, class Reply>
    static ForwardRequest of(const std::vector<Bytes>& members,
                             const Command<Request, Reply>& command, const Request& request,
                             Duration timeout = {}) {
        return {.members = members,
                .name = Bytes(command.name),
                .request = {*parse_msgpack(encode(request),
                                           {.values = std::numeric_limits<std::size_t>::max()})},
                .timeout = timeout};
    }
};

struct ForwardedReply {
    Bytes member = {};
    bool answered = false;  // false if the command's outcome on that member is not known
    Bytes error = {};       // the command's, or why the member did not answer
    AnyRecord reply = {};

    Fields fields() {
        return {{"Member", member}, {"Answered", answered}, {"Error", error}, {"Reply", reply}};
    }
    template <class Reply>
    Result<Reply> as() const {
        return error.empty() ? decode<Reply>(reply.value, "reply") : Error{error};
    }
};

struct ForwardReply {
    std::vector<ForwardedReply> replies = {};  // one for each member, sorted by name

    Fields fields() { return {{"Replies", replies}}; }
};

namespace commands {
// A command that changes something needs the right to make changes. The handler checks that.
inline constexpr Command<ForwardRequest, ForwardReply> forward{"forward", Read, Slow};
}  // namespace commands

}  // namespace muster::api
