// Commands that read and replace the host list (docs/form-a-cluster.md). The agent never
// gets the admin key: the client builds each list and hands it over sealed.
#pragma once

#include "agent/features/hosts/reports.h"
#include "agent/frontends/api/protocol/command.h"

namespace muster::api {

struct HostsRequest {
    bool refresh = false;  // asks every listed member for its status
    bool wait = false;     // waits briefly for the answers

    Fields fields() { return {{"Refresh", refresh}, {"Wait", wait}}; }
};

struct HostInfo {
    Bytes name = {};
    Keyword<muster::hosts::HostState> state = {};
    Bytes status = {};      // the member's; empty if no member has this name
    Bytes key = {};         // the fingerprint of its key; empty if that is not known
    bool answered = false;  // in the last few seconds

    Fields fields() {
        return {{"Name", "name", name},
                {"State", "state", state},
                {"Status", "status", status, Field::JsonNullIfEmpty},
                {"Key", "key", key, Field::JsonNullIfEmpty},
                {"Answered", "answered", answered}};
    }
    bool is_listed() const {
        return state != muster::hosts::HostState::Unlisted &&
               state != muster::hosts::HostState::Evicted;
    }
};

struct HostsReply {
    bool enrolled = false;  // this agent has an identity
    Bytes self = {};
    Bytes key = {};  // the fingerprint; empty if this agent has no list
    std::uint64_t key_changes = 0;
    std::vector<HostInfo> hosts = {};  // the listed hosts and all other members, by name
    // For commands that change the list. Each list is sealed, and this agent's is the first.
    std::vector<Bytes> lists = {};
    std::uint64_t counter = 0;  // of this host

    Fields fields() {
        return {{"Enrolled", "enrolled", enrolled},
                {"Self", "self", self},
                {"Key", "key", key, Field::JsonNullIfEmpty},
                {"KeyChanges", "key_changes", key_changes},
                {"Hosts", "hosts", hosts},
                {"Lists", lists, Field::Binary},
                {"Counter", counter}};
    }
};

struct HostsPublishRequest {
    Bytes list = {};
    Bytes base = {};  // the digest of the list that it replaces, in base64

    Fields fields() { return {{"List", list, Field::Payload}, {"Base", base}}; }
};

struct HostsPublishReply {
    bool published = false;  // false if the agent's list has changed in the meantime

    Fields fields() { return {{"Published", "published", published}}; }
};

namespace commands {
inline constexpr Command<HostsRequest, HostsReply> hosts{"hosts", Read};
inline constexpr Command<HostsPublishRequest, HostsPublishReply> hosts_publish{"hosts-publish",
                                                                               Write};
}  // namespace commands

}  // namespace muster::api
