#include "swim/recent_broadcasts.h"

#include <algorithm>

#include "swim/base/assert.h"
#include "swim/base/hash.h"
#include "swim/wire/codec.h"

namespace muster::swim {

namespace {

// Gossip has reached nearly every member after this many rounds.
constexpr Duration::rep rounds_before_offer = 5;
constexpr Duration::rep probes_with_offer = 8;
// An offer always has this many of the newest IDs. The other places go to a random sample.
constexpr std::size_t newest_in_offer = max_message_ids / 2;

bool is_alive_or_leave(BytesView update) {
    const auto type = static_cast<MessageType>(octet(update.front()));
    if (type != MessageType::Dead)
        return type == MessageType::Alive;
    Scratch scratch;
    const Result<Message> message = decode_message(update, scratch);
    const Dead* dead = message ? std::get_if<Dead>(&*message) : nullptr;
    return dead != nullptr && dead->from == dead->node;
}

template <class Entries>
void date_new_entries(TimePoint now, Entries& entries) {
    for (auto entry = entries.rbegin(); entry != entries.rend() && entry->at == never; ++entry)
        entry->at = now;
}

}  // namespace

// Offers end long before a peer can reap a member, so that no alive message brings one back.
RecentBroadcasts::RecentBroadcasts(const Config& config)
    : config_(config),
      enabled_(config.repair && config.gossip_interval > Duration::zero()),
      offer_from_(config.gossip_interval * rounds_before_offer),
      offer_until_(std::min(offer_from_ + config.interval() * probes_with_offer,
                            config.gossip_to_the_dead_time / 2)),
      random_(xxh3_64(config.name)) {}

void RecentBroadcasts::add_update(BytesView subject, BytesView message) {
    if (!enabled_)
        return;
    const std::uint64_t hash = xxh3_64(subject);
    // Only the newest entry of a subject can still have its message.
    const auto earlier = std::ranges::find_last(stored_, hash, &Stored::subject);
    if (!earlier.empty()) {
        stored_bytes_ -= earlier.front().message.size();
        Bytes().swap(earlier.front().message);
    }
    if (!is_alive_or_leave(message))
        return;
    if (merging_ && subject != config_.name)
        mark_known(message_id(message));
    else
        store(hash, message);
}

void RecentBroadcasts::add_user(BytesView message) {
    if (enabled_)
        store(0, message);
}

void RecentBroadcasts::store(std::uint64_t subject, BytesView message) {
    const MessageId id = message_id(message);
    mark_known(id);
    stored_.push_back({never, subject, id, Bytes(message)});
    stored_bytes_ += message.size();
    while (stored_.size() > max_stored || stored_bytes_ > max_stored_bytes)
        drop_oldest();
}

void RecentBroadcasts::drop_oldest() {
    stored_bytes_ -= stored_.front().message.size();
    stored_.pop_front();
}

void RecentBroadcasts::mark_known(MessageId id) {
    if (known_.size() == max_known)
        known_.pop_front();
    known_.push_back({never, id});
}

void RecentBroadcasts::advance(TimePoint now) {
    date_new_entries(now, stored_);
    date_new_entries(now, known_);
    // A message outlasts its last offer, so that the request for it can still be answered.
    while (!stored_.empty() && now - stored_.front().at >= offer_until_ + config_.interval())
        drop_oldest();
    // A peer with a longer gossip_to_the_dead_time offers for the full period. Fetching its copy of
    // a leave again would remove a member that has since returned.
    const Duration remember_for =
        std::max<Duration>(config_.gossip_to_the_dead_time,
                           offer_from_ + config_.interval() * (probes_with_offer + 1));
    while (!known_.empty() && now - known_.front().at >= remember_for)
        known_.pop_front();
}

// A uniform sample alone would delay repair in a busy cluster, and the newest IDs alone would give
// a member few chances. The sample is drawn in one pass (Knuth, TAOCP 3.4.2, algorithm S).
BytesView RecentBroadcasts::offer(TimePoint now) {
    const auto is_offered = [&](const Stored& entry) {
        return !entry.message.empty() && entry.at <= now - offer_from_ &&
               entry.at > now - offer_until_;
    };
    auto left = static_cast<std::size_t>(std::ranges::count_if(stored_, is_offered));
    std::size_t places = std::min(left, max_message_ids);
    offer_.clear();
    for (auto entry = stored_.begin(); places > 0; ++entry) {
        if (!is_offered(*entry))
            continue;
        if (left == places || random_.below(left - newest_in_offer) < places - newest_in_offer) {
            append_id(entry->id, offer_);
            --places;
        }
        --left;
    }
    offers_ += offer_.empty() ? 0U : 1U;
    return offer_;
}

bool RecentBroadcasts::knows(MessageId id) const {
    return !std::ranges::find_last(known_, id, &Known::id).empty();
}

std::optional<BytesView> RecentBroadcasts::find(MessageId id) const {
    const auto found = std::ranges::find_last(stored_, id, &Stored::id);
    return !found.empty() ? std::optional<BytesView>(found.front().message) : std::nullopt;
}

void RecentBroadcasts::check() const {
    std::size_t bytes = 0;
    for (const Stored& entry : stored_)
        bytes += entry.message.size();
    MUSTER_ASSERT(bytes == stored_bytes_ && bytes <= max_stored_bytes);
    MUSTER_ASSERT(stored_.size() <= max_stored && known_.size() <= max_known);
}

}  // namespace muster::swim
