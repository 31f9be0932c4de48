// Replies as programs are shown them: the shapes that `muster --format json` prints and that HTTP
// serves, each one line of JSON with its end. A contract (docs/api.md): keys are added, never
// changed. Names, tags and log lines are peers' bytes: what is not UTF-8 is replaced, and has the
// true bytes beside it, under the key with `_base64` after it. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/api/messages/history_reader.h"
#include "agent/api/messages/reply_reader.h"
#include "agent/api/messages/reply_reader_leader.h"
#include "agent/api/messages/ring_reader.h"
#include "agent/format/encoder.h"

namespace muster::api {

// After the key of what JSON can only show in part: there are its true bytes.
inline constexpr std::string_view true_bytes = "_base64";

// One object on a line; `write` is given the encoder, within it.
template <class Write>
std::string object(Write write) {
    std::string text;
    format::JsonEncoder json(text, true_bytes);
    json.begin_map(0);
    write(json);
    json.end_map();
    return text += '\n';
}

// null: the agent did not say.
template <class Value, class Write>
void write_known(format::JsonEncoder& json, std::string_view key, const std::optional<Value>& value,
                 Write write) {
    json.key(key);
    if (value)
        write(*value);
    else
        json.nil();
}

void text_or_nil(format::JsonEncoder& json, std::string_view key, const std::optional<Bytes>& text);
void write_pending(format::JsonEncoder& json, const std::optional<ReadPending>& pending);

std::vector<const ReadMember*> by_name(const std::vector<ReadMember>& members);

// Sorted by name. What a serf agent does not know is null.
std::string members_json(const ReadMembers& reply);
std::string leader_json(const ReadLeader& reply);
std::string ring_json(const ReadRing& ring);
// Which agents use the same ring.
std::string ring_status_json(const ReadRingStatus& status);
// Where members stand, and how far that is from the agent that answers.
std::string coordinates_json(const ReadCoordinates& reply);
// What `muster info` shows.
std::string stats_json(const ReadStats& reply);
// One of its values; empty, or none: it is not there.
std::string stat(const ReadStats& reply, std::string_view section, std::string_view key);
std::optional<std::uint64_t> stat_number(const ReadStats& reply, std::string_view section,
                                         std::string_view key);
// Members by status; from what a serf agent says, as far as it says it.
format::TextMap member_counts(const ReadStats& reply);
// Why a member stands as it does.
std::string story_json(const ReadStory& story);
std::string findings_json(const std::vector<Finding>& findings);
// Changes that were asked for and are not kept any more. Without `to`: of a journal that is gone,
// nobody knows how many.
std::string gap_json(std::uint64_t from, std::optional<std::uint64_t> to);

}  // namespace muster::api
