// What is said about rings and drain: as cli/render.h. Pure.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "agent/api/messages/ring_reader.h"

namespace muster::cli {

// A line a key.
std::string ring_owners_text(const Bytes& key, const std::vector<Bytes>& owners);
std::string ring_owners_json(const api::RingOwnersReply& reply, const Bytes& key,
                             const std::vector<Bytes>& owners);

std::string ring_show_text(const api::RingReply& ring);

std::string ring_diff_text(const api::RingDiffReply& diff, bool has_happened = false);
std::string ring_diff_json(const api::RingDiffReply& diff);

std::string ring_status_text(const api::RingStatusReply& status);

// All of it: members, and of a ring of virtual nodes its points, [position, member] each.
std::string ring_export_json(const api::RingExportReply& whole);

std::string drain_text(const api::DrainReply& drain);
std::string drain_json(const api::DrainReply& drain);

}  // namespace muster::cli
