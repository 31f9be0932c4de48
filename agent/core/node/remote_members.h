// RemoteMembers says whom a peer's push/pull lists, apart from this node. Pure.
#pragma once

#include <map>
#include <set>

#include "swim/base/endpoint.h"
#include "swim/wire/stream.h"

namespace muster {

struct RemoteMembers {
    RemoteMembers(const swim::PushPullMessage& message, BytesView self);

    bool lists(BytesView name) const { return live.contains(name) || gone.contains(name); }

    std::map<Bytes, Endpoint, std::less<>> live;
    std::set<Bytes, std::less<>> gone;  // failed or left
    bool lists_self = false;
    Endpoint own_address;  // where the peer has this node's name as a live member, if it does
    bool is_join = false;
};

}  // namespace muster
