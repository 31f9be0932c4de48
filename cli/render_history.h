// What has happened, as people and programs are shown it: as cli/render.h. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "agent/api/messages/history_reader.h"

namespace muster::cli {

// What has happened to what, and why, without its number and time.
std::string change_words(const history::ChangeRecord& change);
// A line with its end.
std::string change_text(const history::ChangeRecord& change);
std::string change_json(const history::ChangeRecord& change);

// Why a member stands as it does: a sentence a line.
std::string story_text(const api::ExplainReply& story);

// What is wrong, with its evidence and its remedy.
std::string findings_text(const std::vector<api::Finding>& findings);

// Changes that were asked for and are not kept any more. Without `to`: of a journal that is gone,
// nobody knows how many.
std::string gap_text(std::uint64_t from, std::optional<std::uint64_t> to);

}  // namespace muster::cli
