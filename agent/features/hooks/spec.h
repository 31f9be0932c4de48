// The configuration of one hook, from a [[hook]] table or Serf's `--event-handler`.
// docs/muster.toml.5 describes each key.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "agent/features/hooks/event_set.h"
#include "swim/base/time.h"

namespace muster::hooks {

// Where the hook receives its events as JSON lines.
enum class Json : std::uint8_t { None, Stdin, Fd3 };

struct Spec {
    std::string name;     // unique; [A-Za-z0-9._-], not starting with - or .; at most 64 bytes
    std::string on_text;  // `on` as the operator wrote it
    EventSet on;
    std::vector<std::string> arguments;  // with `shell`: /bin/sh -c TEXT
    bool shell = false;
    std::string user;  // a name or uid; empty if the hook runs as the agent, in its sandbox
    std::string file;  // the configuration file that defines it; set only with `user`

    // Filters. Each is an RE2 regex that must match the entire value. An empty filter matches all.
    std::string member;                       // regex for the member's name
    std::map<std::string, std::string> tags;  // regex per tag; a missing tag counts as ""
    enum class Whose : std::uint8_t { Anybody, Self, Others } whose = Whose::Anybody;
    // Checked just before the hook runs. With Leader, a delivery waits up to max_wait_for_leader
    // while no leader is known. It is skipped after that, or if another member leads. For most
    // events, the Coordinator decides instead. For Quorum and Majority, see SplitGuard.
    enum class Only : std::uint8_t { Always, Leader, Quorum, Majority } only = Only::Always;

    Duration timeout = std::chrono::seconds(60);
    unsigned retries = 5;
    unsigned concurrency = 1;
    std::size_t queue = 10'000;
    // Events within this time of the first are passed in one call. Zero means one call per event.
    Duration batch{};
    // Delays a member's events until it has been quiet for this long, then delivers only the last.
    // See also debounces_services().
    Duration debounce{};
    Json json = Json::None;
    std::map<std::string, std::string> environment;
    std::string directory;
    bool share_error_output = false;  // other members may read the end of a failed run's output
    // Set for a Serf event handler. Calls run one at a time, and member events are coalesced as in
    // Serf.
    bool serf = false;

    bool operator==(const Spec&) const = default;
};

inline bool has_user(const Spec& spec) {
    return !spec.user.empty();
}

// Returns true if `debounce` applies to the hook's service events. They then wait until none has
// arrived for that long, or for max_service_burst longer, and run as a batch of each instance's
// last.
inline bool debounces_services(const Spec& spec) {
    return spec.debounce > Duration::zero() && !spec.on.has_category(history::Category::Member);
}
inline constexpr Duration max_service_burst = std::chrono::seconds(30);

// Returns true if other hosts cover for the leader (leader/coordinator.h).
inline bool has_standbys(const Spec& spec) {
    return spec.only == Spec::Only::Leader && spec.whose != Spec::Whose::Self;
}

inline bool needs_large_side(Spec::Only only) {
    return only == Spec::Only::Quorum || only == Spec::Only::Majority;
}

inline constexpr Duration max_wait_for_leader = std::chrono::seconds(60);
// How long a stopping agent lets its hooks run, once it has left or resigned.
inline constexpr Duration stop_grace = std::chrono::seconds(5);

// Upper limits for the configuration.
inline constexpr std::size_t max_hooks = 64;
inline constexpr std::size_t max_name_size = 64;
inline constexpr Duration max_timeout = std::chrono::hours(24);
inline constexpr Duration max_event_delay = std::chrono::hours(1);  // for `batch` and `debounce`
inline constexpr unsigned max_retries = 100;
inline constexpr unsigned max_concurrency = 64;
inline constexpr std::size_t max_queue = 1'000'000;

}  // namespace muster::hooks
