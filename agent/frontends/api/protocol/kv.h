// Commands that read and write the settings that the cluster shares (docs/settings.md). They fail
// with ErrorCode::NotJoined until the agent has the cluster's settings.
#pragma once

#include "agent/features/data/key.h"
#include "agent/frontends/api/protocol/command.h"
#include "swim/base/lookup.h"

namespace muster::api {

struct KvEntry {
    Bytes key = {};
    Bytes value = {};
    Bytes writer = {};
    std::int64_t time_ns = 0;   // of the write, by the writer's clock
    std::uint64_t version = 0;  // this agent's index when the value arrived

    Fields fields() {
        return {{"Key", "key", key},
                {"Value", "value", value},
                {"Writer", "writer", writer},
                {"Time", "time", time_ns, Field::Timestamp},
                {"Version", version}};
    }
};

struct KvGetRequest {
    Bytes key = {};

    Fields fields() { return {{"Key", key}}; }
    Result<void> validate() const { return data::check_key(key); }
};

struct KvGetReply {
    std::optional<Bytes> value = {};  // null if the key is not set

    Fields fields() { return {{"Value", value}}; }
};

struct KvListRequest {
    Bytes prefix = {};
    std::uint64_t unless_version = 0;  // the entries are omitted if this is the reply's version

    Fields fields() { return {{"Prefix", prefix}, {"UnlessVersion", unless_version}}; }
};

struct KvListReply {
    std::uint64_t index = 0;            // of the view, for MinIndex
    std::uint64_t version = 0;          // that index at the last change of any value
    std::vector<KvEntry> entries = {};  // sorted by key

    Fields fields() {
        return {{"Index", "index", index}, {"Version", version}, {"Entries", "entries", entries}};
    }
};

struct KvPutRequest {
    Bytes key = {};
    std::optional<Bytes> value = {};  // required

    Fields fields() { return {{"Key", key}, {"Value", value}}; }
    Result<void> validate() const {
        return value ? data::check_key(key) : Error{"field Value is missing (it may be empty)"};
    }
};

struct KvDeleteRequest {
    std::optional<Bytes> key = {};  // required
    bool recurse = false;           // deletes all keys that start with `key`, which may be empty

    Fields fields() { return {{"Key", key}, {"Recurse", recurse, Field::OmitIfEmpty}}; }
    Result<void> validate() const {
        if (!key)
            return Error{"field Key is missing"};
        return recurse ? Result<void>() : data::check_key(*key);
    }
};

// Identifies a write.
struct KvStamp {
    std::uint64_t time_ms = 0;
    std::uint64_t id = 0;

    Fields fields() { return {{"TimeMs", time_ms}, {"ID", id, Field::Decimal}}; }
};

struct KvWriteReply {
    KvStamp stamp = {};
    Bytes warning = {};

    Fields fields() { return {{"Stamp", stamp}, {"Warning", warning, Field::OmitIfEmpty}}; }
};

struct KvStatusRequest {
    Bytes key = {};
    KvStamp stamp = {};

    Fields fields() { return {{"Key", key}, {"Stamp", stamp}}; }
    Result<void> validate() const {
        if (stamp.time_ms == 0 && stamp.id == 0)
            return Error{"field Stamp is missing (pass the one that the write returned)"};
        return data::check_key(key);
    }
};

// What an agent has on its disk, compared with one write.
enum class KvState : std::uint8_t { Missing, Stored, Superseded };

inline const char* to_string(KvState state) {
    return enum_name(state, {"missing", "stored", "superseded"});
}

struct KvStatusReply {
    Keyword<KvState> state = {};

    Fields fields() { return {{"State", state}}; }
};

namespace commands {
inline constexpr Command<KvGetRequest, KvGetReply> kv_get{"kv-get", Read, WaitsForIndex};
inline constexpr Command<KvListRequest, KvListReply> kv_list{"kv-list", Read, WaitsForIndex};
inline constexpr Command<KvPutRequest, KvWriteReply> kv_put{"kv-put", WriteKeys};
inline constexpr Command<KvDeleteRequest, KvWriteReply> kv_delete{"kv-delete", WriteKeys};
inline constexpr Command<KvStatusRequest, KvStatusReply> kv_status{"kv-status", Read};
}  // namespace commands

}  // namespace muster::api
