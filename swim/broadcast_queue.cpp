#include "swim/broadcast_queue.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <map>

#include "swim/base/assert.h"

namespace muster::swim {

namespace {

// The number of items that take() skips before it gives up on filling a packet. This is reached
// only when members share an endpoint.
constexpr unsigned max_skipped_items = 1000;
// An empty queue frees an index with more buckets than this, which a join has left behind.
constexpr std::size_t max_idle_buckets = 256;

}  // namespace

bool BroadcastQueue::Rank::operator()(const Item& a, const Item& b) const {
    if (a.transmits != b.transmits)
        return a.transmits < b.transmits;
    if (a.message_size != b.message_size)
        return a.message_size > b.message_size;
    return a.number > b.number;
}

bool BroadcastQueue::Rank::operator()(const Item& a, const RankKey& b) const {
    return a.transmits != b.transmits ? a.transmits < b.transmits : a.message_size > b.size;
}

bool BroadcastQueue::Rank::operator()(const RankKey& a, const Item& b) const {
    return a.transmits != b.transmits ? a.transmits < b.transmits : a.size > b.message_size;
}

void BroadcastQueue::push(BytesView subject, BytesView message, std::uint64_t ticket,
                          std::vector<std::uint64_t>& finished) {
    MUSTER_ASSERT(!message.empty() && taken_.empty());
    drop(subject, finished);
    if (by_rank_.size() >= capacity_)
        finish(std::prev(by_rank_.end()), finished);
    Item item;
    item.bytes.reserve(message.size() + subject.size());
    item.bytes.append(message).append(subject);
    item.message_size = message.size();
    item.ticket = ticket;
    item.number = next_number_++;
    const auto inserted = by_rank_.insert(std::move(item)).first;
    if (!subject.empty())
        by_subject_.insert(inserted);
    bytes_ += message.size();
    ++new_items_;
}

void BroadcastQueue::drop(BytesView subject, std::vector<std::uint64_t>& finished) {
    // Items without a subject are not indexed, so an empty subject matches nothing.
    if (const auto old = by_subject_.find(subject); old != by_subject_.end())
        finish(*old, finished);
}

std::size_t BroadcastQueue::take(std::size_t budget, std::size_t overhead, unsigned limit,
                                 Round round, Recipient recipient, std::size_t max_messages,
                                 std::vector<BytesView>& out) {
    std::size_t used = 0;
    unsigned skipped = 0;
    last_round_ = round;
    last_recipient_ = recipient.id;
    const unsigned extra_limit = limit / 2;
    auto item = by_rank_.begin();
    while (item != by_rank_.end() && used + overhead < budget && out.size() < max_messages &&
           skipped < max_skipped_items) {
        const std::size_t space = budget - used - overhead;
        if (item->message_size > space) {
            // Skip the items that are too long. The result may have a higher transmit count.
            item = by_rank_.lower_bound(RankKey{item->transmits, space});
            continue;
        }
        const bool spent =
            round == Round::Extra && (!is_new(*item) || item->extra_transmits >= extra_limit);
        if (!item->taken && !spent && !prefers_other_recipient(*item, recipient)) {
            item->taken = true;
            taken_.push_back(item);
            out.push_back(item->message());
            used += overhead + item->message_size;
        } else {
            ++skipped;
        }
        ++item;
    }
    return used;
}

bool BroadcastQueue::prefers_other_recipient(const Item& item, Recipient recipient) {
    const std::size_t count = std::min<std::size_t>(item.next_recipient, item.recipients.size());
    const auto end = item.recipients.begin() + static_cast<std::ptrdiff_t>(count);
    return count <= recipient.others &&
           std::find(item.recipients.begin(), end, recipient.id) != end;
}

void BroadcastQueue::add_recipient(Item& item, std::uint32_t id) {
    const std::size_t count = std::min<std::size_t>(item.next_recipient, item.recipients.size());
    const auto end = item.recipients.begin() + static_cast<std::ptrdiff_t>(count);
    if (id != 0 && std::find(item.recipients.begin(), end, id) == end)
        item.recipients[item.next_recipient++ % item.recipients.size()] = id;
}

void BroadcastQueue::commit(unsigned limit, std::vector<std::uint64_t>& finished) {
    for (const auto position : taken_) {
        if (position->transmits + 1 >= limit) {
            finish(position, finished);
            continue;
        }
        // Extracting and reinserting the node keeps its address, so by_subject_ stays valid.
        auto node = by_rank_.extract(position);
        Item& item = node.value();
        item.taken = false;
        ++item.transmits;
        if (last_round_ == Round::Extra)
            ++item.extra_transmits;
        add_recipient(item, last_recipient_);
        by_rank_.insert(std::move(node));
    }
    taken_.clear();
}

std::uint64_t BroadcastQueue::backlog() const {
    std::uint64_t oldest = next_number_;
    for (const Item& item : by_rank_)
        oldest = std::min(oldest, item.number);
    return next_number_ - oldest;
}

// The least transmitted item goes first, so none finishes until all have only one copy left.
std::size_t BroadcastQueue::packets_to_finish(std::size_t count, std::size_t budget,
                                              std::size_t overhead, unsigned limit,
                                              std::size_t max_messages) const {
    double earlier_copies = 0;
    double last_copies = 0;
    double largest = 0;
    std::map<std::uint32_t, double> received;  // the packets that each recipient has had
    for (const Item& item : by_rank_) {
        const std::size_t per_packet =
            std::clamp<std::size_t>(budget / (item.message_size + overhead), 1, max_messages);
        const double share = 1 / static_cast<double>(per_packet);
        earlier_copies += share * (limit - std::min(limit, item.transmits + 1));
        last_copies += share;
        largest = std::max(largest, share);
        for (const std::uint32_t id : item.recipients)
            if (id != 0)
                received[id] += share;
    }
    double packets = earlier_copies + std::min(last_copies, largest * static_cast<double>(count));
    // Among a few recipients, each item waits for every one of them, and they take turns.
    if (count >= by_rank_.size() && received.size() <= Item().recipients.size())
        for (const auto& [id, had] : received)
            packets = std::max(packets, (last_copies - had) * static_cast<double>(received.size()));
    return static_cast<std::size_t>(std::ceil(packets));
}

void BroadcastQueue::end_extra_round() {
    first_new_ = next_number_;
    new_items_ = 0;
}

void BroadcastQueue::finish(Items::iterator item, std::vector<std::uint64_t>& finished) {
    if (item->ticket != 0)
        finished.push_back(item->ticket);
    if (!item->subject().empty())
        by_subject_.erase(item->subject());
    bytes_ -= item->message_size;
    if (is_new(*item))
        --new_items_;
    by_rank_.erase(item);
    if (by_rank_.empty() && by_subject_.bucket_count() > max_idle_buckets)
        by_subject_ = Index();
}

void BroadcastQueue::check() const {
    std::size_t bytes = 0;
    std::size_t new_items = 0;
    std::size_t subjects = 0;
    for (const Item& item : by_rank_) {
        bytes += item.message_size;
        new_items += is_new(item) ? 1U : 0U;
        subjects += item.subject().empty() ? 0U : 1U;
        MUSTER_ASSERT(!item.taken);
    }
    MUSTER_ASSERT(bytes == bytes_ && new_items == new_items_ && subjects == by_subject_.size());
    MUSTER_ASSERT(by_rank_.size() <= capacity_ && taken_.empty());
}

}  // namespace muster::swim
