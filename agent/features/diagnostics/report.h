// Report collects the findings of `muster doctor` and the warnings of `muster info`. Pure.
#pragma once

#include <map>

#include "agent/frontends/api/protocol/audience.h"
#include "agent/frontends/api/protocol/status.h"
#include "agent/platform/format/duration.h"

namespace muster::diagnostics {

// The order of the warnings in `muster info`, which differs from that of the findings.
enum class Rank : std::uint8_t { Address, Socket, Keys, Health, Partition, Disk, Hooks, Log };

struct Report {
    void add(api::Finding finding) { findings.push_back(std::move(finding)); }
    // Adds a finding that explains most others.
    void add_first(api::Finding finding) { findings.insert(findings.begin(), std::move(finding)); }
    void warn(Rank rank, std::string text) { warnings.emplace(rank, std::move(text)); }
    std::vector<std::string> ranked_warnings() const {
        std::vector<std::string> all;
        for (const auto& [rank, text] : warnings)
            all.push_back(text);
        return all;
    }

    api::Audience audience = api::Audience::Local;
    std::vector<api::Finding> findings = {};
    std::vector<std::string> notes = {};  // worth knowing, but no reason for doctor's exit code 4
    std::multimap<Rank, std::string> warnings = {};  // equal ranks keep their order
};

inline std::string rounded(Duration time) {
    return format::duration_to_string(std::chrono::floor<std::chrono::milliseconds>(time));
}

}  // namespace muster::diagnostics
