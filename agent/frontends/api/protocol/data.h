// Commands that read every member's keys and values, and change this member's (docs/settings.md).
#pragma once

#include "agent/frontends/api/protocol/command.h"

namespace muster::api {

// A reply ends with the member that takes it past this size, so that it cannot delay a probe.
inline constexpr std::size_t data_page_size = std::size_t{1} << 20U;
inline constexpr Duration max_data_wait = std::chrono::seconds(5);

// A request for other members' data fails with ErrorCode::NotJoined until the agent has joined.
struct DataRequest {
    Bytes member = {};   // empty selects all members; an unknown one is an error
    bool local = false;  // selects this agent
    Bytes key = {};      // empty selects all keys
    Bytes prefix = {};
    Bytes from = {};    // the previous page's `next`
    bool wait = false;  // waits up to max_data_wait for the stale copies of live members

    Fields fields() {
        return {{"Member", member}, {"Local", local}, {"Key", key},
                {"Prefix", prefix}, {"From", from},   {"Wait", wait}};
    }
    Result<void> validate() const {
        if (local && !member.empty())
            return Error{"Local and Member cannot be combined"};
        return {};
    }
};

// This agent's copy of one member's data.
struct MemberData {
    Bytes member = {};
    Bytes status = {};   // the member's
    bool stale = false;  // the member has announced another version; `data` may be old or empty
    format::TextMap data = {};

    Fields fields() {
        return {{"Member", "member", member},
                {"Status", "status", status},
                {"Stale", "stale", stale},
                {"Data", "data", data}};
    }
};

struct DataReply {
    std::uint64_t index = 0;
    std::vector<MemberData> members = {};  // those that have a selected key or are stale, by name
    Bytes next = {};                       // empty on the last page

    Fields fields() {
        return {{"Index", "index", index},
                {"Members", "members", members},
                {"Next", "next", next, Field::JsonNullIfEmpty}};
    }
};

// Reads all pages with `call(request)`. The result has the first page's index, so that a wait for a
// higher one misses no change.
template <class CallFn>
Result<DataReply> read_data_pages(DataRequest request, CallFn call) {
    Result<DataReply> all = call(request);
    request.wait = false;
    while (all && all->next > request.from) {
        request.from = all->next;
        Result<DataReply> page = call(request);
        if (!page)
            return page;
        all->next = page->next;
        for (MemberData& member : page->members)
            all->members.push_back(std::move(member));
    }
    return all;
}

struct DataSetRequest {
    Bytes key = {};
    Bytes value = {};

    Fields fields() { return {{"Key", key}, {"Value", value, Field::Payload}}; }
};

struct DataDeleteRequest {
    Bytes key = {};

    Fields fields() { return {{"Key", key}}; }
};

struct DataWriteReply {
    bool changed = false;

    Fields fields() { return {{"Changed", "changed", changed}}; }
};

namespace commands {
inline constexpr Command<DataRequest, DataReply> data{"data", Read, WaitsForIndex};
inline constexpr Command<DataSetRequest, DataWriteReply> data_set{"data-set", WriteKeys};
inline constexpr Command<DataDeleteRequest, DataWriteReply> data_delete{"data-delete", WriteKeys};
}  // namespace commands

}  // namespace muster::api
