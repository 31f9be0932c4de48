#include "agent/core/node/join_guard.h"

#include <algorithm>
#include <set>
#include <utility>

#include "swim/base/lookup.h"
#include "swim/wire/msgpack.h"

namespace muster {

namespace {

constexpr std::size_t max_reached_seeds = 256;
constexpr std::size_t max_former_members = 256;
constexpr Duration former_member_time = std::chrono::minutes(5);

// The members in a push/pull that SWIM's table no longer has, and all that have not left.
struct RemoteNames {
    std::set<Bytes, std::less<>> lost;
    std::set<Bytes, std::less<>> expected;
};

RemoteNames names_in(const swim::PushPullMessage& message) {
    RemoteNames names;
    swim::Scratch scratch;
    const Result<cluster::PushPull> state = cluster::decode_push_pull(message.user_state, scratch);
    if (state) {
        for (const cluster::PushPull::StatusTime& member : state->status_ltimes)
            names.lost.emplace(member.name);
        names.expected = names.lost;
        for (const BytesView name : state->left_members)
            names.expected.erase(Bytes(name));
    }
    for (const swim::NodeState& node : message.nodes) {
        names.lost.erase(Bytes(node.name));
        if (node.state != static_cast<std::int64_t>(swim::State::Left))
            names.expected.emplace(node.name);
    }
    return names;
}

Endpoint address_of(const swim::NodeState& node) {
    return Endpoint::from_bytes(node.ip, node.port).value_or(Endpoint()).plain();
}

void write_strings(const std::vector<Bytes>& strings, Bytes& out) {
    swim::write_array(strings.size(), out);
    for (const Bytes& each : strings)
        swim::write_string(each, out);
}

std::vector<Bytes> read_strings(swim::MsgpackReader& in) {
    std::vector<Bytes> strings;
    std::size_t count = 0;
    in.read_array(count);
    for (BytesView each; strings.size() < count && in.read_string(each);)
        strings.emplace_back(each);
    return strings;
}

}  // namespace

JoinGuard::JoinGuard(const Bytes& self, const cluster::Cluster& cluster, std::vector<Bytes> sources,
                     BytesView saved)
    : self_(self), cluster_(cluster), sources_(std::move(sources)) {
    swim::Scratch scratch;
    swim::MsgpackReader in(saved, scratch);
    old_sources_ = read_strings(in);
    for (const Bytes& text : read_strings(in))
        if (const Result<Endpoint> seed = Endpoint::parse(text, 0))
            reached_.push_back(*seed);
    has_new_seeds_ = !in.failed() && !sources_.empty() &&
                     std::none_of(sources_.begin(), sources_.end(),
                                  [this](const Bytes& each) { return is_in(each, old_sources_); });
}

Bytes JoinGuard::save() const {
    Bytes out;
    write_strings(has_new_seeds_ ? old_sources_ : sources_, out);
    std::vector<Bytes> reached;
    reached.reserve(reached_.size());
    for (const Endpoint& seed : reached_)
        reached.push_back(seed.to_string());
    write_strings(reached, out);
    return out;
}

bool JoinGuard::note_reached(const Endpoint& seed) {
    has_reached_seed_ = true;
    const bool had_new_seeds = std::exchange(has_new_seeds_, false);
    if (is_in(seed.plain(), reached_))
        return had_new_seeds;
    if (reached_.size() >= max_reached_seeds)
        reached_.erase(reached_.begin());
    reached_.push_back(seed.plain());
    return true;
}

bool JoinGuard::must_check(const Endpoint& seed) const {
    const cluster::Members::Table& members = cluster_.members().table();
    if (members.size() <= 1 && cluster_.reconnect_list().size() == 0)
        return false;
    return has_new_seeds_ || is_in(seed.plain(), reached_) ||
           std::any_of(members.begin(), members.end(), [&](const auto& member) {
               return member.second.endpoint.plain() == seed.plain();
           });
}

bool JoinGuard::knows(BytesView name) const {
    return cluster_.members().find(name) != nullptr || cluster_.reconnect_list().contains(name);
}

// Two clusters may use the same names, so a member that is alive at another address does not count.
bool JoinGuard::is_same_member(const swim::NodeState& node) const {
    const cluster::Member* member = cluster_.members().find(node.name);
    return knows(node.name) && (member == nullptr || !is_present(member->status) ||
                                member->endpoint.plain() == address_of(node));
}

Result<void> JoinGuard::check_seed(const swim::PushPullMessage& members) const {
    RemoteNames names = names_in(members);
    names.expected.erase(self_);
    if (names.expected.size() <= 1 ||
        std::any_of(members.nodes.begin(), members.nodes.end(),
                    [this](const swim::NodeState& node) { return is_same_member(node); }) ||
        std::any_of(names.lost.begin(), names.lost.end(),
                    [this](const Bytes& name) { return knows(name); })) {
        return {};
    }
    return Error{"the agent there " + std::string(another_cluster_text) + ": none of its " +
                 std::to_string(names.expected.size()) + " members is known here"};
}

Result<void> JoinGuard::check_request(const swim::PushPullMessage& request,
                                      std::span<const Endpoint> seeds) const {
    if (!has_reached_seed_ && !has_moved_)
        return {};
    bool lists_self = false;
    for (const swim::NodeState& node : request.nodes)
        if (node.name == self_)
            lists_self = true;
        else if (knows(node.name) || is_in(address_of(node), seeds))
            return {};
    for (const Bytes& name : names_in(request).lost)
        if (name == self_)
            lists_self = true;
        else if (knows(name))
            return {};
    if (!lists_self)
        return {};
    return Error{self_ + " now " + another_cluster_text +
                 " (to merge the two, run `muster join` on that host)"};
}

void JoinGuard::note_refused(TimePoint now, const swim::PushPullMessage& request) {
    former_members_.clear();
    for (const swim::NodeState& node : request.nodes)
        if (node.name != self_ && former_members_.size() < max_former_members)
            former_members_.emplace_back(node.name, address_of(node));
    former_until_ = now + former_member_time;
}

bool JoinGuard::is_former_member(TimePoint now, const Endpoint& address) const {
    const cluster::Members::Table& members = cluster_.members().table();
    const auto is_there = [&](const auto& each) { return each.second == address.plain(); };
    const auto is_here = [&](const auto& each) {
        return each.second.endpoint.plain() == address.plain();
    };
    return now < former_until_ &&
           std::any_of(former_members_.begin(), former_members_.end(), is_there) &&
           std::none_of(members.begin(), members.end(), is_here);
}

bool JoinGuard::is_former_member(TimePoint now, BytesView name) const {
    return now < former_until_ && !knows(name) &&
           std::any_of(
               former_members_.begin(), former_members_.end(),
               [&](const auto& each) { return each.first == name; });
}

}  // namespace muster
