// The messages between an agent and the runner of its hooks with `user` (docs/internals/runner.md).
// The runner is root and the agent is not, so a request is untrusted input. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/features/hooks/invocation.h"
#include "agent/features/hooks/spec.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::hooks {

// The limit on a message, which is mostly the hook's input.
inline constexpr std::size_t max_runner_message = std::size_t{16} * 1024 * 1024;
// How much of the end of its output a run reports.
inline constexpr std::size_t default_reported_output = 8192;
inline constexpr std::size_t max_reported_output = std::size_t{64} * 1024;

// The runner's first message, which lists the hooks that it has read.
struct Greeting {
    struct Hook {
        Bytes digest;         // see command_digest()
        std::string refusal;  // why the runner does not run the hook; empty if it does

        bool operator==(const Hook&) const = default;
    };
    std::string config_file;
    std::map<std::string, Hook> hooks;

    bool operator==(const Greeting&) const = default;
};

struct RunRequest {
    std::uint64_t id = 0;
    std::string hook = {};
    // The delivery's idempotency_key() and attempt. The key is empty for a test or a query.
    std::string key = {};
    unsigned attempt = 0;
    Duration timeout{};
    std::size_t output_limit = default_reported_output;
    Invocation invocation = {};  // a runner accepts only its event_variables()

    bool operator==(const RunRequest&) const = default;
};

struct RunReport {
    std::uint64_t id = 0;  // the request's
    int status = 0;
    bool timed_out = false;
    std::string error = {};  // why the command did not start; empty if it did
    Bytes output = {};

    bool is_success() const { return status == 0 && !timed_out; }
    bool operator==(const RunReport&) const = default;
};

// The result of a delivery, which the runner keeps for an agent that may have missed it.
struct StoredResult {
    std::string key;
    unsigned attempt = 0;
    RunReport report;

    bool operator==(const StoredResult&) const = default;
};

// Returns a hash of the settings that the runner takes from its own configuration.
Bytes command_digest(const Spec& spec);

Bytes encode(const Greeting& greeting);
Bytes encode(const RunRequest& request);
Bytes encode(const RunReport& report);
Bytes encode(const std::vector<StoredResult>& results);

// These return nullopt for a message that is malformed, or has further bytes. A greeting of another
// protocol version counts as malformed.
std::optional<Greeting> decode_greeting(BytesView message);
std::optional<RunRequest> decode_run_request(BytesView message);
std::optional<RunReport> decode_run_report(BytesView message);
// Returns the results that are complete.
std::vector<StoredResult> decode_stored_results(BytesView bytes);

}  // namespace muster::hooks
