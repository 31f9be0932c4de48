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

inline constexpr Duration max_kv_wait = std::chrono::hours(24);
// The members get this long to answer even at the end of a wait, so the reply can be this late.
inline constexpr Duration kv_wait_overrun = std::chrono::seconds(1);

inline Result<void> check_kv_wait(Duration wait) {
    if (wait < Duration::zero() || wait > max_kv_wait)
        return Error{"field Wait: expected a duration from 0s to 24h"};
    return {};
}

struct KvPutRequest {
    Bytes key = {};
    std::optional<Bytes> value = {};  // required
    Duration wait = {};               // for every live member to store the change

    Fields fields() { return {{"Key", key}, {"Value", value}, {"Wait", wait, Field::OmitIfEmpty}}; }
    Result<void> validate() const {
        if (auto result = check_kv_wait(wait); !result)
            return result;
        return value ? data::check_key(key) : Error{"field Value is missing (it may be empty)"};
    }
};

struct KvDeleteRequest {
    std::optional<Bytes> key = {};  // required
    bool recurse = false;           // deletes all keys that start with `key`, which may be empty
    Duration wait = {};             // as in KvPutRequest

    Fields fields() {
        return {{"Key", key},
                {"Recurse", recurse, Field::OmitIfEmpty},
                {"Wait", wait, Field::OmitIfEmpty}};
    }
    Result<void> validate() const {
        if (!key)
            return Error{"field Key is missing"};
        if (auto result = check_kv_wait(wait); !result)
            return result;
        // A delete that waits may have to write the prefix itself as a key.
        const bool is_any_prefix = recurse && (key->empty() || wait == Duration::zero());
        return is_any_prefix ? Result<void>() : data::check_key(*key);
    }
};

// Identifies a write.
struct KvStamp {
    std::uint64_t time_ms = 0;
    std::uint64_t id = 0;

    Fields fields() { return {{"TimeMs", time_ms}, {"ID", id, Field::Decimal}}; }
};

// If a write with `wait` is not confirmed, this reply comes together with an error.
struct KvWriteReply {
    KvStamp stamp = {};
    Bytes warning = {};
    // The rest is set only with `wait`. The lists are sorted.
    std::vector<Bytes> confirmed = {};  // have stored this write or a later one; never empty
    std::vector<Bytes> missing = {};    // the other live members
    std::vector<Bytes> failed = {};     // the failed members, which are not waited for
    bool superseded = false;            // a member has a later write to the key

    Fields fields() {
        return {{"Stamp", stamp},
                {"Warning", warning, Field::OmitIfEmpty},
                {"Confirmed", confirmed, Field::OmitIfEmpty},
                {"Missing", missing, Field::OmitIfEmpty},
                {"Failed", failed, Field::OmitIfEmpty},
                {"Superseded", superseded, Field::OmitIfEmpty}};
    }
};

inline constexpr const char* kv_superseded_error = "another write to this key has won";
// For a reply without `confirmed`. An agent ignores a field that it does not know.
inline constexpr const char* kv_wait_ignored_error =
    "the change is stored on this host, but its agent is too old to wait for the other members "
    "(upgrade and restart musterd)";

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
