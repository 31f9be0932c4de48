#include "agent/features/kv/driver/copy_sender.h"

#include <algorithm>
#include <utility>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/features/kv/messages.h"
#include "swim/swim.h"

namespace muster::kv {

namespace {

constexpr std::size_t max_members_with_copies = 64;
// Writes that closely follow a round of copies share the next one.
constexpr Duration copy_batching_per_member = std::chrono::microseconds(500);

}  // namespace

void CopySender::set_subscription(const Bytes& member, std::optional<std::uint32_t> incarnation) {
    const swim::Member* peer = swim_.table().find(member);
    if (incarnation && peer != nullptr && peer->is_live())
        subscribers_[member] = *incarnation;
    else
        subscribers_.erase(member);
}

// The tag is not saved, so a restart and then a write raise the incarnation twice.
void CopySender::on_announcement(const swim::Member& member) {
    const auto found = subscribers_.find(member.name);
    if (found != subscribers_.end() && found->second + 1 == member.incarnation)
        found->second = member.incarnation;
}

void CopySender::add(std::uint64_t root, const std::vector<Record>& records) {
    if (unsent_.empty())
        base_ = root;
    for (const Record& record : records)
        unsent_[record.hash] = record;
}

bool CopySender::discard() {
    return !std::exchange(unsent_, {}).empty();
}

bool CopySender::send(TimePoint now, swim::Output& out) {
    Copy copy{swim_.self().name, base_};
    for (auto& [hash, record] : std::exchange(unsent_, {}))
        copy.records.push_back(std::move(record));
    const Bytes message = encode_copy(copy);
    // SWIM adds a type byte.
    if (message.size() >= swim_.sender().gossip_budget() || swim_.slowdown() > 1 ||
        swim_.table().live() > max_members_with_copies) {
        return false;
    }
    rounds_.take(now);
    batch_until_ = now;
    bool has_reached_all = true;
    for (const auto& member : swim_.table().entries()) {
        if (!member->is_live() || member->name == copy.writer)
            continue;
        const auto found = subscribers_.find(member->name);
        if (found != subscribers_.end() && found->second == member->incarnation) {
            swim_.send(member->endpoint, message, out);
            batch_until_ += copy_batching_per_member;
        } else if (cluster::has_muster_tag(cluster::decode_tags(member->meta))) {
            has_reached_all = false;
        }
    }
    return has_reached_all;
}

TimePoint CopySender::next_deadline() const {
    return unsent_.empty() ? never : std::max(batch_until_, rounds_.next_token());
}

}  // namespace muster::kv
