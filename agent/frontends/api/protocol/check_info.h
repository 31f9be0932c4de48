// The health checks of one of this agent's instances, as the Local form of `services` shows them.
#pragma once

#include "agent/frontends/api/wire/schema.h"

namespace muster::api {

// How long a command waits for another host's checks, which only add to its output.
inline constexpr Duration check_output_timeout = std::chrono::seconds(2);

struct CheckState {
    Bytes id = {};
    Bytes name = {};  // only a registered check has a name and notes
    Bytes notes = {};
    Bytes kind = {};                              // tcp, http, https, command, ttl or attached
    bool passing = false;                         // after `rise` and `fall`
    std::optional<std::int64_t> checked_ns = {};  // the time of the last result, if any
    Bytes output = {};                            // of the last result; at most 1 KiB

    Fields fields() {
        return {{"ID", "id", id},
                {"Name", name, Field::OmitIfEmpty},
                {"Notes", notes, Field::OmitIfEmpty},
                {"Kind", "kind", kind},
                {"Passing", "passing", passing},
                {"Checked", "checked", checked_ns, Field::Timestamp},
                {"Output", "output", output}};
    }
};

// `kind`, `passing`, `checked_ns` and `output` are those of the first check that fails, or else of
// the first check. Without checks, the kind is "none".
struct CheckInfo {
    Bytes kind = {};
    bool declared = true;  // false if `service-attach` created the instance
    bool passing = false;
    std::optional<std::int64_t> checked_ns = {};
    Bytes output = {};
    // Set while the checks pass but the instance is still announced as down, because it flapped.
    std::optional<Duration> up_in = {};
    bool drained = false;  // by `service-drain`, not with the whole host
    std::vector<CheckState> all = {};
    // The instance's tags before any `service-tags`.
    std::vector<Bytes> declared_tags = {};

    Fields fields() {
        return {{"Kind", "kind", kind},
                {"Declared", "declared", declared},
                {"Passing", "passing", passing},
                {"Checked", "checked", checked_ns, Field::Timestamp},
                {"Output", "output", output},
                {"UpIn", "up_in_ms", up_in, Field::WholeMillis},
                {"Drained", "drained", drained},
                {"All", "all", all},
                {"DeclaredTags", declared_tags, Field::OmitIfEmpty}};
    }
    // Returns why the instance is down, or an empty string if the reason lies with its host.
    std::string problem() const {
        const Bytes text = output.substr(0, output.find_last_not_of(" \r\n") + 1);
        if (drained)
            return "it is drained";
        if (!passing)
            return "its " + kind + " check fails" + (text.empty() ? "" : " (" + text + ")");
        return up_in ? "it has been flapping, and must pass its check for longer" : "";
    }
};

}  // namespace muster::api
