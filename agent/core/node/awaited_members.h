// The values of Snapshot::awaited_members, by which a run tells the next one how its wait for the
// saved members stood (docs/internals/start.md). It is empty in all other cases.
#pragma once

namespace muster {

// The run was still waiting.
inline constexpr char members_awaited[] = "waiting";
// The run only kept an earlier leave in force, and had waited in vain for the members left behind.
inline constexpr char members_gone[] = "gone";

}  // namespace muster
