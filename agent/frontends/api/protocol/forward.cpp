#include "agent/frontends/api/protocol/forward.h"

#include "swim/base/lists.h"

namespace muster::api {

namespace {

constexpr std::pair<std::string_view, RemoteAccess> forwardable_commands[] = {
    {"kv-status", RemoteAccess::None},  // it shows no more than gossip does
    {"doctor", RemoteAccess::Read},          {"drain-status", RemoteAccess::Read},
    {"services", RemoteAccess::Read},        {"leader", RemoteAccess::Read},
    {"version", RemoteAccess::Read},         {"drain", RemoteAccess::Change},
    {"service-drain", RemoteAccess::Change}, {"service-tags", RemoteAccess::Change},
    {"leader-resign", RemoteAccess::Change}, {"leader-transfer", RemoteAccess::Change},
    {"voters-change", RemoteAccess::Change}, {"voters-annex", RemoteAccess::Change}};

}  // namespace

Result<RemoteAccess> remote_access_for(std::string_view command) {
    std::string known;
    for (const auto& [name, access] : forwardable_commands) {
        if (name == command)
            return access;
        append_item(known, name);
    }
    return Error{std::string(not_forwardable_prefix) + known};
}

Result<void> ForwardRequest::validate() const {
    const Result<RemoteAccess> access = remote_access_for(name);
    if (!access)
        return Error{"field Name: " + access.error().text};
    if (all == !members.empty())
        return Error{"give either Members or All"};
    if (members.size() > max_forward_members)
        return Error{"field Members: expected at most 1024 names"};
    if (*access == RemoteAccess::Change && members.size() != 1)
        return Error{"a change goes to one member at a time"};
    if (timeout < Duration::zero() || timeout > max_forward_timeout)
        return Error{"field Timeout: expected at most 1m"};
    return {};
}

}  // namespace muster::api
