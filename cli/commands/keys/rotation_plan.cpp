#include "cli/commands/keys/rotation_plan.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/commands/keys/fingerprint.h"
#include "swim/base/lists.h"
#include "swim/base/lookup.h"

namespace muster::cli {

namespace {

// Returns every reported key with the number of members whose primary key it is.
api::CountMap primary_counts(std::span<const MemberKeys> members) {
    api::CountMap counts;
    for (const MemberKeys& member : members)
        for (const Bytes& key : member.keys.value_or(std::vector<Bytes>()))
            counts[key] += key == member.keys->front() ? 1U : 0U;
    return counts;
}

std::string primary_counts_text(const api::CountMap& counts) {
    return join(counts, ", ", [](const auto& each) {
        return fmt::format("{} (primary on {})", fingerprint(each.first), each.second);
    });
}

std::vector<Rotation> successor_pairs(const api::CountMap& keys) {
    std::vector<Rotation> pairs;
    for (const auto& from : keys) {
        for (const auto& to : keys)
            if (from.first != to.first && follows(to.first, from.first))
                pairs.push_back({from.first, to.first});
    }
    return pairs;
}

// Derives one keyring for all members from a Serf agent's counts. A key that only some members have
// is omitted before the primary key is known, so that it is installed again. Afterwards it is
// included, so that it is removed again.
//
// REQUIRES: all queried members have responded.
std::vector<Bytes> keys_from_counts(const api::KeysReply& reply, const Bytes& known_primary) {
    std::vector<Bytes> all, some;
    for (const auto& [key, count] : *reply.keys)
        (count >= reply.members ? all : some).push_back(key);
    if (const auto primary = std::ranges::find(all, known_primary); primary != all.end())
        std::rotate(all.begin(), primary, primary + 1);
    else if (all.size() > 1)
        all.insert(all.begin(), Bytes());  // the primary key is not known
    if (!known_primary.empty())
        all.append_range(some);
    return all;
}

Error no_keys_error(std::span<const MemberKeys> members) {
    const std::string notice = unencrypted_notice(members);
    return Error{notice.empty() ? "no member reported its keys (see muster keys status)" : notice};
}

}  // namespace

std::vector<MemberKeys> member_keys(const api::MembersReply& list, const api::KeysReply& reply,
                                    const Bytes& known_primary) {
    std::vector<MemberKeys> members;
    const bool all_responded = reply.responses >= reply.members && reply.errors == 0;
    for (const api::MemberInfo& info : list.members) {
        MemberKeys& member = members.emplace_back(MemberKeys{info.name, info.status, std::nullopt});
        if (reply.key_lists) {
            for (const api::KeysReply::MemberKeys& entry : *reply.key_lists)
                if (entry.name == info.name)
                    member.keys = entry.keys;
        } else if (reply.keys && all_responded && info.status == api::MemberStatus::Alive) {
            member.keys = keys_from_counts(reply, known_primary);
        }
        if (!member.keys && reply.errors > 0 && reply.messages.contains(info.name))
            member.error = reply.messages.at(info.name);
    }
    for (const Bytes& name : reply.gone)
        members.push_back({name, api::MemberStatus::Gone, std::nullopt});
    return members;
}

std::vector<Bytes> absent_members(std::span<const MemberKeys> members, bool with_failed) {
    std::vector<Bytes> names;
    for (const MemberKeys& member : members) {
        if (member.status == api::MemberStatus::Left || member.status == api::MemberStatus::Gone ||
            (with_failed && member.status == api::MemberStatus::Failed && !member.keys)) {
            names.push_back(member.name);
        }
    }
    return names;
}

std::vector<Bytes> recently_left(const api::MembersReply& list, Duration wall_time) {
    std::vector<Bytes> names;
    for (const api::MemberInfo* member : api::by_name(list.members)) {
        if (member->status == api::MemberStatus::Left && member->since_ns &&
            Duration(*member->since_ns) > wall_time - reboot_time) {
            names.push_back(member->name);
        }
    }
    return names;
}

std::string unencrypted_notice(std::span<const MemberKeys> members) {
    // Serf's protocol fixes this error text.
    const auto may_encrypt = [](const MemberKeys& member) {
        return member.status == api::MemberStatus::Alive &&
               !member.error.contains("encryption not enabled");
    };
    if (std::ranges::any_of(members, may_encrypt))
        return "";
    return "gossip is not encrypted: no member has a key. Create one with `muster keygen "
           "--keyring FILE`, and follow ENCRYPTION in musterd(8).";
}

Result<Bytes> begin_rotation(std::span<const MemberKeys> members) {
    const api::CountMap keys = primary_counts(members);
    if (keys.empty())
        return no_keys_error(members);
    if (const auto pairs = successor_pairs(keys); !pairs.empty()) {
        return Error{
            fmt::format("a rotation is in progress from {} to {}: complete it with --resume",
                        fingerprint(pairs.front().from), fingerprint(pairs.front().to))};
    }
    api::CountMap primaries = keys;
    std::erase_if(primaries, [](const auto& entry) { return entry.second == 0; });
    if (primaries.size() != 1) {
        return Error{"the members have different primary keys: " + primary_counts_text(keys) +
                     "; see muster keys status, or complete the change with --resume"};
    }
    if (primaries.begin()->first.empty()) {
        return Error{"a Serf agent does not report which of its " +
                     std::to_string(keys.size() - 1) +
                     " keys is primary: remove the unused keys first (see muster keys list)"};
    }
    return primaries.begin()->first;
}

Result<std::optional<Rotation>> find_rotation(std::span<const MemberKeys> members,
                                              const std::string& to_fingerprint) {
    using Found = std::optional<Rotation>;
    api::CountMap keys = primary_counts(members);
    keys.erase(Bytes());
    if (keys.empty())
        return no_keys_error(members);
    if (keys.size() == 1)
        return Found();
    const std::string listing = primary_counts_text(keys);
    const Error too_many{"there are more than two keys: " + listing +
                         "; first remove those that are not part of the rotation"};
    if (to_fingerprint.empty()) {
        if (const auto pairs = successor_pairs(keys); pairs.size() == 1)
            return Found(pairs.front());
        return keys.size() > 2 ? too_many
                               : Error{"cannot determine which key is new: " + listing +
                                       "; select it with --to FINGERPRINT"};
    }
    const auto to = std::ranges::find_if(
        keys, [&](const auto& entry) { return fingerprint(entry.first) == to_fingerprint; });
    if (to == keys.end()) {
        return Error{fmt::format("no member has a key with the fingerprint '{}'; the keys are {}",
                                 to_fingerprint, listing)};
    }
    if (keys.size() > 2)
        return too_many;
    return Found(Rotation{(to == keys.begin() ? std::next(to) : keys.begin())->first, to->first});
}

const char* to_string(NextStep::Kind kind) {
    return enum_name(kind, {"install", "use", "remove", "done", "wait"});
}

NextStep next_step(const Rotation& rotation, std::span<const MemberKeys> members, bool force) {
    using Kind = NextStep::Kind;
    std::vector<Bytes> silent, lack_new, use_other, have_old;
    bool any_reported = false;
    for (const MemberKeys& member : members) {
        if (!member.keys) {
            if (member.is_required())
                silent.push_back(member.name);
            continue;
        }
        any_reported = true;
        const std::vector<Bytes>& keys = *member.keys;
        if (std::ranges::count(keys, rotation.to) == 0)
            lack_new.push_back(member.name);
        else if (keys.front() != rotation.to)
            use_other.push_back(member.name);
        else if (std::ranges::count(keys, rotation.from) > 0)
            have_old.push_back(member.name);
    }
    if (!lack_new.empty())
        return {Kind::Install, lack_new};
    if (!any_reported || (!silent.empty() && !force))
        return {Kind::Wait, silent};
    if (!use_other.empty())
        return {Kind::Use, use_other};
    if (!have_old.empty())
        return {Kind::Remove, have_old};
    return {Kind::Done, silent};
}

}  // namespace muster::cli
