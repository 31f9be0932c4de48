#include "agent/core/node/join_guard.h"

#include <algorithm>
#include <utility>

#include "agent/core/cluster/tags/muster_tag.h"
#include "swim/wire/string_list.h"

namespace muster {

namespace {

constexpr std::size_t max_guard_entries = 256;  // in each list
constexpr Duration former_member_time = std::chrono::minutes(5);

// Appends `entry` unless the list has it. Returns true if the list has changed.
bool remember(Bytes entry, std::vector<Bytes>& list) {
    if (std::ranges::contains(list, entry))
        return false;
    if (list.size() >= max_guard_entries)
        list.erase(list.begin());
    list.push_back(std::move(entry));
    return true;
}

Bytes reaped_entry(BytesView name, const Endpoint& address) {
    return Bytes(name) + ' ' + address.plain().to_string();
}

bool has_entry_at(const std::vector<Bytes>& reaped, const Endpoint& address) {
    const Bytes suffix = reaped_entry("", address);
    return std::ranges::any_of(reaped, [&](const Bytes& entry) { return entry.ends_with(suffix); });
}

// Another cluster may get the address of a seed, but it rarely gets them all or has no others.
bool are_rebuilt_seeds(const RemoteMembers& members, std::span<const Endpoint> seeds) {
    const auto count = std::ranges::count_if(
        members.live, [&](const auto& each) { return std::ranges::contains(seeds, each.second); });
    return count >= 2 && count == std::min(std::ssize(members.live), std::ssize(seeds));
}

}  // namespace

JoinGuard::JoinGuard(const NodeConfig& config, const cluster::Cluster& cluster)
    : config_(config), cluster_(cluster) {
    swim::Scratch scratch;
    swim::MsgpackReader in(config.snapshot.seeds, scratch);
    old_sources_ = swim::read_string_list(in);
    reached_ = swim::read_string_list(in);
    const std::vector<Bytes>& sources = config.seed_sources;
    has_new_seeds_ = !in.failed() && !sources.empty() &&
                     std::ranges::none_of(sources, [this](const Bytes& each) {
                         return std::ranges::contains(old_sources_, each);
                     });
    reaped_ = swim::read_string_list(in);  // 0.3.0 stored only the first two lists
}

Bytes JoinGuard::save() const {
    Bytes out;
    swim::write_string_list(has_new_seeds_ ? old_sources_ : config_.seed_sources, out);
    swim::write_string_list(reached_, out);
    swim::write_string_list(reaped_, out);
    return out;
}

bool JoinGuard::has_reached(const Endpoint& seed) const {
    return std::ranges::contains(reached_, seed.plain().to_string());
}

bool JoinGuard::note_reached(const Endpoint& seed) {
    const bool had_new_seeds = std::exchange(has_new_seeds_, false);
    return remember(seed.plain().to_string(), reached_) || had_new_seeds;
}

void JoinGuard::note_reaped(BytesView name, const Endpoint& address) {
    if (!is_invited())
        remember(reaped_entry(name, address), reaped_);
}

bool JoinGuard::knows(BytesView name) const {
    return cluster_.members().find(name) != nullptr || cluster_.reconnect_list().contains(name);
}

// Two clusters may use the same names, so a member that is alive at another address does not count.
bool JoinGuard::has_known(BytesView name, const Endpoint& address) const {
    const cluster::Member* member = cluster_.members().find(name);
    if (member != nullptr && is_present(member->status))
        return member->endpoint.plain() == address;
    return knows(name) || std::ranges::contains(reaped_, reaped_entry(name, address));
}

bool JoinGuard::has_member_at(const Endpoint& address) const {
    const cluster::Members::Table& members = cluster_.members().table();
    return std::ranges::any_of(members, [&](const auto& member) {
        return member.second.endpoint.plain() == address.plain();
    });
}

bool JoinGuard::must_check(const Endpoint& seed) const {
    return !is_invited() && (has_new_seeds_ || has_reached(seed) || has_member_at(seed) ||
                             has_entry_at(reaped_, seed));
}

JoinGuard::Verdict JoinGuard::check_seed(const RemoteMembers& members, bool is_alone,
                                         std::span<const Endpoint> seeds) const {
    const Bytes& self = config_.swim.name;
    const auto is_known = [this](const auto& each) { return has_known(each.first, each.second); };
    const bool knows_this_node = members.lists_self && (members.own_address.is_unspecified() ||
                                                        has_known(self, members.own_address));
    if (is_alone || members.live.size() <= 1 || knows_this_node ||
        std::ranges::all_of(members.live, is_known)) {
        return Verdict::Join;
    }
    if (std::ranges::any_of(members.live, is_known))
        return Verdict::Reconnect;
    if (!config_.has_credentials || has_new_seeds_)
        return Verdict::Decline;
    return are_rebuilt_seeds(members, seeds) ? Verdict::Join : Verdict::Reconnect;
}

bool JoinGuard::admits(TimePoint now, const swim::PushPullMessage& request,
                       std::span<const Endpoint> seeds) {
    const auto is_live_member = [this](const swim::NodeState& node) {
        return node.state == static_cast<std::int64_t>(swim::State::Alive) &&
               node.name != config_.swim.name && knows(node.name);
    };
    if (is_invited() || reached_.empty() || cluster_.members().expected() <= 1 ||
        std::ranges::any_of(request.nodes, is_live_member)) {
        return true;
    }
    const RemoteMembers peers(request, config_.swim.name);
    // A member that was renamed has only its address to show.
    const auto is_no_stranger = [&](const auto& each) {
        return knows(each.first) || std::ranges::contains(seeds, each.second) ||
               has_member_at(each.second) || has_entry_at(reaped_, each.second);
    };
    // Hosts that were rebuilt together know only each other, but their cluster knows their seed.
    const auto is_seed = [&](const Bytes& name) {
        const cluster::Member* member = cluster_.members().find(name);
        return member != nullptr && std::ranges::contains(seeds, member->endpoint.plain());
    };
    // Only musterd reconnects to a member that it has reaped, and therefore no longer lists.
    const bool may_reconnect =
        !peers.is_join && std::ranges::any_of(request.nodes, [](const auto& node) {
            return cluster::has_muster_tag(cluster::decode_tags(node.meta));
        });
    const bool is_newcomer = !peers.lists_self && !may_reconnect;
    if (peers.live.empty() || is_newcomer || std::ranges::any_of(peers.live, is_no_stranger) ||
        std::ranges::any_of(peers.gone, is_seed)) {
        return true;
    }
    former_members_.assign_range(peers.live);
    former_members_.resize(std::min(former_members_.size(), max_guard_entries));
    former_until_ = now + former_member_time;
    return false;
}

bool JoinGuard::is_former_member(TimePoint now, const Endpoint& address) const {
    const auto is_there = [&](const auto& each) { return each.second == address.plain(); };
    return now < former_until_ && std::ranges::any_of(former_members_, is_there) &&
           !has_member_at(address);
}

bool JoinGuard::is_former_member(TimePoint now, BytesView name) const {
    return now < former_until_ && !knows(name) &&
           std::ranges::any_of(
               former_members_, [&](const auto& each) { return each.first == name; });
}

}  // namespace muster
