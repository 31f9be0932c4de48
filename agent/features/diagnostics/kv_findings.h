// The rules of `muster doctor` that concern the shared settings. Pure.
#pragma once

#include <string>

#include "agent/features/diagnostics/report.h"

namespace muster::diagnostics {

struct KvFacts {
    Duration behind_for{};  // since a member showed settings that this agent has not pulled
    std::string pull_error = {};
    std::string store_error = {};
    bool is_full = false;
    std::string excess = {};  // see kv::Map::excess()
    std::string loss = {};    // of the stored settings, until a member has replaced them
    std::vector<Bytes> future_keys = {};  // their last write is dated after this host's clock
};

void diagnose(const KvFacts& facts, Report& out);

}  // namespace muster::diagnostics
