// Commands that read the journal: changes, past member lists and explanations.
#pragma once

#include "agent/features/history/change_record.h"
#include "agent/frontends/api/protocol/command.h"
#include "agent/frontends/api/protocol/members.h"

namespace muster::api {

template <>
Fields fields_of(history::ChangeRecord& record);
// The JSON of a change depends on its kind, so it is not a renaming of the RPC fields.
template <>
void write_value(const FieldWriter& writer, const history::ChangeRecord& value);

struct HistoryRequest {
    Bytes member = {};                          // empty selects all
    std::uint64_t from = 0;                     // the first change; 0 selects the oldest
    std::optional<std::int64_t> since_ns = {};  // skip the changes before this time
    std::uint64_t limit = 0;                    // 0 selects a full page

    Fields fields() {
        return {{"Member", member},
                {"From", from},
                {"Limit", limit},
                {"Since", since_ns, Field::OmitIfEmpty}};
    }
};

struct HistoryReply {
    std::vector<history::ChangeRecord> changes = {};
    std::uint64_t oldest = 0;  // the range of changes that the journal retains
    std::uint64_t newest = 0;
    std::uint64_t next = 0;  // the `from` of the next page
    bool more = false;

    Fields fields() {
        return {{"Changes", changes},
                {"Oldest", oldest},
                {"Newest", newest},
                {"Next", next},
                {"More", more}};
    }
};

// Returns the JSON line for requested changes that are no longer retained. `to` is nullopt if the
// journal was replaced, so that their number is not known.
std::string gap_json(std::uint64_t from, std::optional<std::uint64_t> to);

struct MembersAtRequest {
    std::optional<std::uint64_t> seq = {};  // after this change
    std::optional<std::int64_t> time_ns = {};

    Fields fields() {
        return {{"At", seq, Field::OmitIfEmpty}, {"Time", time_ns, Field::OmitIfEmpty}};
    }
    Result<void> validate() const {
        if (seq.has_value() != time_ns.has_value())
            return {};
        return Error{"exactly one of the fields At and Time is required"};
    }
};

struct ExplainRequest {
    Bytes member = {};

    Fields fields() { return {{"Member", member}}; }
    Result<void> validate() const {
        return member.empty() ? Error{"field Member is missing"} : Result<void>();
    }
};

// Why a member has its status.
struct ExplainReply {
    Bytes member = {};
    Bytes status = {};
    std::int64_t since_ns = 0;
    std::vector<Bytes> sentences = {};
    std::vector<history::ChangeRecord> evidence = {};

    Fields fields() {
        return {{"Member", "member", member},
                {"Status", "status", status},
                {"Since", "since", since_ns, Field::Timestamp},
                {"Sentences", "sentences", sentences},
                {"Evidence", "evidence", evidence}};
    }
};

namespace commands {
inline constexpr Command<HistoryRequest, HistoryReply> history{"history", Read};
inline constexpr Command<MembersAtRequest, MembersReply> members_at{"members-at", Read};
inline constexpr Command<ExplainRequest, ExplainReply> explain{"explain", Read};
}  // namespace commands

}  // namespace muster::api
