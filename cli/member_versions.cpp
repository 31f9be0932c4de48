#include "cli/member_versions.h"

#include <algorithm>
#include <map>
#include <set>

#include "agent/frontends/api/protocol/status.h"
#include "cli/member_option.h"

namespace muster::cli {

format::TextMap differing_versions(const Context& context, std::vector<Bytes> members) {
    if (members.size() < 2)
        return {};
    members.resize(std::min(members.size(), api::max_forward_members));
    const auto all =
        forward(context, {.members = std::move(members), .name = Bytes(commands::version.name)});
    if (!all)
        return {};
    std::map<Bytes, api::VersionReply> builds;
    for (const api::ForwardedReply& each : all->replies)
        if (const auto reply = each.as<api::VersionReply>(); reply && !reply->version.empty())
            builds[each.member] = *reply;
        else if (each.error.starts_with(api::not_forwardable_prefix))
            builds[each.member] = {"0.7.0 or older"};
    std::map<Bytes, std::set<Bytes>> commits;  // by version
    for (const auto& [member, build] : builds)
        if (!build.commit.empty())
            commits[build.version].insert(build.commit);
    format::TextMap versions;
    std::set<Bytes> distinct;
    for (const auto& [member, build] : builds) {
        const bool needs_commit = !build.commit.empty() && commits[build.version].size() > 1;
        versions[member] = needs_commit ? build.version + " (" + build.commit + ")" : build.version;
        distinct.insert(versions[member]);
    }
    return distinct.size() > 1 ? versions : format::TextMap();
}

}  // namespace muster::cli
