// Replies about the past as a client reads them.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "agent/api/messages/fields.h"
#include "agent/api/messages/finding.h"
#include "agent/history/change_record.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::api {

struct ReadHistory {
    std::vector<history::ChangeRecord> changes;
    std::uint64_t oldest = 1;
    std::uint64_t newest = 0;
    std::uint64_t next = 1;
    bool more = false;
};

// Why a member stands as it does.
struct ReadStory {
    Bytes member;
    Bytes status;
    std::int64_t since_ns = 0;
    std::vector<Bytes> sentences;
    std::vector<history::ChangeRecord> evidence;
};

// Each: the error names the field that is not as it should be.
Result<history::ChangeRecord> read_change(const Value& record, std::string_view record_name);
Result<ReadHistory> read_history(const Value& body);
Result<ReadStory> read_story(const Value& body);
Result<std::vector<Finding>> read_findings(const Value& body);

}  // namespace muster::api
