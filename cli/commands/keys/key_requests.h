// Key requests to the agent, shared by `keys` and `keys rotate`.
#pragma once

#include <algorithm>
#include <vector>

#include "cli/commands/keys/rotation_plan.h"
#include "cli/context.h"
#include "cli/table.h"

namespace muster::cli {

using KeyCommand = api::Command<api::KeyRequest, api::KeysReply>;
using KeyOutcome = api::Outcome<api::KeysReply>;

// Runs `list-keys` if `command` is null. The Result has an error only if no member was queried.
// Failures of individual members are part of the outcome.
inline Result<KeyOutcome> request_keys(Client& client, const KeyCommand* command,
                                       const Bytes& key) {
    Result<KeyOutcome> outcome = command != nullptr ? client.exchange(*command, {.key = key})
                                                    : client.exchange(commands::list_keys);
    if (outcome && outcome->error && outcome->reply.members == 0)
        return *outcome->error;
    return outcome;
}

// Returns each member's keys. See member_keys() for `known_primary`.
inline Result<std::vector<MemberKeys>> request_member_keys(Client& client,
                                                           const Bytes& known_primary) {
    const Result<KeyOutcome> keys = request_keys(client, nullptr, {});
    if (!keys)
        return keys.error();
    // List the members second, so that one that joins in between counts as not having responded.
    const Result<api::MembersReply> list = client.members();
    if (!list)
        return list.error();
    return member_keys(*list, keys->reply, known_primary);
}

// Warns that the members in `absent` miss a key change. `when` says when that locks one out.
inline void warn_of_lockout(const Context& context, std::span<const Bytes> absent,
                            const char* when) {
    if (!absent.empty()) {
        context.warn("warning: this change does not reach " + name_list(absent) +
                     ". An absent member is locked out " + when +
                     " (copy a live member's keyring to it before it starts)");
    }
}

inline std::uint64_t success_count(const api::KeysReply& reply) {
    return reply.responses - std::min(reply.errors, reply.responses);
}

}  // namespace muster::cli
