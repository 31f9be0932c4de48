// The rules of `muster doctor` that concern member data and extra instances. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "agent/features/data/document.h"
#include "agent/features/data/inheritance.h"
#include "agent/features/diagnostics/report.h"

namespace muster::diagnostics {

struct DataFacts {
    data::Status status = {};
    TimePoint now = {};
    std::string store_error = {};  // empty if writes succeed
    // By ring, the members that have extra instances of its service.
    std::map<Bytes, std::vector<Bytes>> ignored_by_rings = {};
    data::Inheritance inherited = {};
};

void diagnose(const DataFacts& facts, Report& out);

}  // namespace muster::diagnostics
