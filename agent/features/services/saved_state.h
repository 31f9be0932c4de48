// The state of an agent's health checks that survives its restart (docs/internals/checks.md,
// "Restarting the agent"). Its times are on the host's clock, so they are valid only within one
// boot. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "agent/features/services/damper.h"
#include "agent/features/services/spec.h"
#include "agent/features/services/tag_edits.h"

namespace muster::services {

// An instance has one such record for each of its checks.
struct SavedInstance {
    ServiceTag tag = {};                  // up if the check passed
    std::optional<CheckKind> check = {};  // nullopt if only the tag is known
    std::optional<std::uint32_t> uid = {};
    bool declared = false;
    std::optional<TimePoint> checked_at = {};
    Bytes output = {};
    Damper::Series series = {};
    std::string check_id = {};
    std::int32_t pid = 0;          // of the attached process; 0 if unknown
    Description description = {};  // of a declared instance, only the host name

    bool operator==(const SavedInstance&) const = default;
};

// Beyond this, the drains of undeclared instances that are gone are forgotten.
inline constexpr std::size_t max_drains = 2 * max_instances;

struct SavedState {
    Bytes boot_id = {};
    std::optional<TimePoint> stopped_at = {};  // nullopt if the agent crashed
    std::vector<SavedInstance> instances = {};
    // The remaining fields also survive a reboot.
    std::vector<InstanceName> drained = {};
    std::map<InstanceName, std::int64_t> drain_ends = {};  // wall-clock time, in nanoseconds
    std::map<InstanceName, TagEdits> tag_edits = {};

    bool operator==(const SavedState&) const = default;
};

// Older versions saved no checks. These functions recover what they can from the tags that such a
// version announced last. `by_hand` has the tags that the operator set.
std::vector<SavedInstance> instances_from_tags(const cluster::Tags& announced,
                                               const cluster::Tags& by_hand);
std::optional<std::uint8_t> counter_from_tags(const cluster::Tags& announced);

// A reading of both of the host's clocks.
struct ClockReading {
    Duration wall;
    Duration since_boot;
};
// Returns true if both readings imply the same time of boot. It replaces the boot ID, which older
// versions did not save. A step of the wall clock looks like a reboot.
bool is_same_boot(const ClockReading& earlier, const ClockReading& later);

}  // namespace muster::services
