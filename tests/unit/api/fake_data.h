// A fake of the data backend. Each page has one member.
#pragma once

#include <utility>
#include <vector>

#include "agent/frontends/api/backend/data.h"

namespace muster::api {

struct FakeData final : DataBackend {
    std::vector<MemberData> members{{.member = "a"}};  // sorted by name; the first is this agent

    void read(DataRequest request, ReadDone done) override {
        DataReply reply;
        for (const MemberData& each : members) {
            if (each.member < request.from || each.member < request.member)
                continue;
            if (reply.members.empty())
                reply.members.push_back(each);
            else if (reply.next.empty() && !request.local && request.member.empty())
                reply.next = each.member;
        }
        done(reply);
    }
    void write(Bytes key, std::optional<Bytes> value, WriteDone done) override {
        if (value)
            members.front().data[key] = *value;
        done(DataWriteReply{value || members.front().data.erase(key) > 0});
    }
};

}  // namespace muster::api
