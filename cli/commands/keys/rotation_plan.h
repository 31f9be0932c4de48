// Chooses the next step of a key rotation from the keys that the members have. Pure. rotate.cpp
// lists the keys, calls next_step(), performs the step and repeats.
//
// The steps are: install the new key, make it the primary key, remove the old key. A step starts
// only when every member that has not left has confirmed the previous one; Serf's `keys` command
// does not wait for that. So all members can communicate wherever the rotation stops, including a
// failed member that restarts with its old keyring. A rotation never rolls back and stores no
// state, so any host can resume it at any time.
#pragma once

#include <chrono>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "agent/frontends/api/protocol/members.h"
#include "agent/frontends/api/protocol/messaging.h"

namespace muster::cli {

struct MemberKeys {
    Bytes name;
    api::Keyword<api::MemberStatus> status;
    // In base64, or nullopt if the member did not report them. The first is the primary key, and
    // it is empty if that is not known.
    std::optional<std::vector<Bytes>> keys;
    std::string error = {};  // the member's response in place of its keys

    // Returns true if a rotation waits for this member.
    bool is_required() const {
        return status != api::MemberStatus::Left && status != api::MemberStatus::None &&
               status != api::MemberStatus::Gone;
    }
};

// Combines the member list with the reply to `list-keys`. A Serf agent reports only how many
// members have each key. `known_primary` then supplies the key that all members have just confirmed
// as their primary key. It is empty if there is none.
std::vector<MemberKeys> member_keys(const api::MembersReply& list, const api::KeysReply& reply,
                                    const Bytes& known_primary);

// Returns the members that have left or were reaped. A rotation does not wait for them, although
// they may return, for example after a reboot. `with_failed` adds the failed members.
std::vector<Bytes> absent_members(std::span<const MemberKeys> members, bool with_failed = false);

// A member that has left this recently is probably rebooting.
inline constexpr std::chrono::minutes reboot_time{15};
// Returns the members that left within reboot_time before `wall_time`. A rotation does not begin
// while there are any, because it would lock them out.
std::vector<Bytes> recently_left(const api::MembersReply& list, Duration wall_time);

// Returns advice if all live members report that encryption is off, or else an empty string.
std::string unencrypted_notice(std::span<const MemberKeys> members);

// Both keys are in base64.
struct Rotation {
    Bytes from;
    Bytes to;
};

// Returns the key to replace, which is every member's primary key, or why a rotation cannot start.
Result<Bytes> begin_rotation(std::span<const MemberKeys> members);
// Returns the rotation in progress, or nullopt if there is only one key. If `to_fingerprint` is
// empty, follows() identifies the new key.
Result<std::optional<Rotation>> find_rotation(std::span<const MemberKeys> members,
                                              const std::string& to_fingerprint);

struct NextStep {
    enum class Kind : std::uint8_t { Install, Use, Remove, Done, Wait };
    Kind kind = Kind::Done;
    // The members that have not completed this step. For Wait, and for Done with `force`, those
    // that did not report their keys.
    std::vector<Bytes> members;
};
// Returns the step's name in JSON, such as "install".
const char* to_string(NextStep::Kind kind);

// With `force`, members that did not report their keys are ignored, unless no member did.
NextStep next_step(const Rotation& rotation, std::span<const MemberKeys> members, bool force);

}  // namespace muster::cli
