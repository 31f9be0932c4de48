// Replies as people and programs are shown them: text that may change, JSON that is a contract
// (docs/interface). Pure. Names, tags and log lines are peers' bytes: text shows what could drive a
// terminal as \xNN, JSON replaces what is not UTF-8 and has the true bytes beside it, under the key
// with `_base64` after it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "agent/api/messages/reply_reader.h"

namespace muster::cli {

// Sorted by name.
std::string members_text(const api::MembersReply& reply, bool detailed);

std::string joined_text(const api::JoinReply& reply);
std::string joined_json(const api::JoinReply& reply);

std::string info_text(const api::StatsReply& reply);

// A line with its end.
std::string log_text(const api::LogLine& record);
std::string log_json(const api::LogLine& record);

// {"left":true}
std::string left_json();
std::string version_text();
std::string version_json();

}  // namespace muster::cli
