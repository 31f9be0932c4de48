#include "swim/repair.h"

#include <algorithm>

namespace muster::swim {

namespace {

constexpr unsigned wants_before_fallback = 3;
constexpr std::uint32_t gives_per_second = 8;
// The compound header, and the Give itself without its IDs.
constexpr std::size_t give_overhead = compound_header_size + compound_part_overhead + 4;

}  // namespace

Repair::Repair(const Config& config, const MemberTable& table, const Membership& membership,
               Sender& sender, PushPull& push_pull, const Slowdown& slowdown,
               SequenceNumbers& sequences)
    : config_(config),
      table_(table),
      membership_(membership),
      sender_(sender),
      push_pull_(push_pull),
      slowdown_(slowdown),
      mtu_check_(config, sender, sequences),
      give_limit_({.rate = gives_per_second, .burst = gives_per_second}) {}

const Member* Repair::find_live_peer(BytesView name) const {
    const Member* member = table_.find(name);
    return member != nullptr && member->is_live() && name != config_.name ? member : nullptr;
}

void Repair::remove_known(MessageIds& ids) const {
    std::erase_if(ids, [this](MessageId id) { return sender_.recent().knows(id); });
}

// ---- requesting ----

void Repair::handle_offer(TimePoint now, BytesView peer, BytesView have, Path path, Output& out) {
    if (have.empty() || !sender_.recent().enabled() || membership_.leaving())
        return;
    // Each unknown ID costs a scan of all known ones, so first drop the offers that cannot be used.
    const Member* member = find_live_peer(peer);
    if (member == nullptr || (path == Path::Packet && !missing_.empty()))
        return;
    read_ids(have, ids_);
    remove_known(ids_);
    if (ids_.empty() || (path == Path::Stream && start_fallback(now, *member, ids_, out)) ||
        !missing_.empty()) {
        return;
    }
    // The Want waits for the next tick, because the rest of this packet may bring the broadcasts.
    missing_ = ids_;
    peer_ = peer;
    unanswered_wants_ = 0;
    next_want_ = std::max(next_want_, now);
}

void Repair::tick(TimePoint now, Output& out) {
    if (now < next_deadline())
        return;
    remove_known(missing_);
    const Member* peer = find_live_peer(peer_);
    if (peer == nullptr || missing_.empty()) {
        missing_.clear();
    } else if (unanswered_wants_ == wants_before_fallback) {
        start_fallback(now, *peer, missing_, out);
        missing_.clear();
    } else {
        send_want(*peer, out);
        ++unanswered_wants_;
        next_want_ = now + slowdown_.scale(config_.probe_timeout) / 2;
    }
}

void Repair::send_want(const Member& peer, Output& out) {
    Bytes ids;
    for (const MessageId id : missing_)
        append_id(id, ids);
    Bytes message;
    encode(Want{config_.name, ids}, message);
    const BytesView parts[] = {message};
    sender_.send(peer.endpoint, parts, Sender::Fill::Bare, peer.understands_crc(), out);
    ++counts_.wants;
}

bool Repair::handle_message(TimePoint now, BytesView payload, Output& out) {
    const std::optional<RepairMessage> message = decode_repair_message(payload);
    if (!message)
        return false;
    if (const auto* want = std::get_if<Want>(&*message))
        handle_want(now, *want, out);
    else
        handle_give(now, std::get<Give>(*message), out);
    return true;
}

// A message that this node already has from a push/pull is not broadcast again, so only the Give
// makes its ID known.
void Repair::handle_give(TimePoint now, const Give& give, Output& out) {
    read_ids(give.ids, ids_);
    std::size_t settled = 0;
    for (const MessageId id : ids_) {
        if (std::erase(missing_, id) > 0) {
            sender_.recent().mark_known(id);
            ++settled;
        }
    }
    if (settled > 0) {
        unanswered_wants_ = 0;
        note_repair(now, peer_, settled, out);
    }
}

void Repair::note_repair(TimePoint now, BytesView peer, std::size_t count, Output& out) {
    counts_.repairs += count;
    if (const Member* member = find_live_peer(peer))
        mtu_check_.note_repair(now, *member, membership_.local_endpoint(), out);
}

// ---- answering ----

// The answer goes to the member's recorded address, so a Want cannot direct it anywhere else. An ID
// whose message is too large or no longer stored stays unsettled, and the requester falls back.
void Repair::handle_want(TimePoint now, const Want& want, Output& out) {
    const Member* peer = find_live_peer(want.from);
    if (peer == nullptr || give_limit_.take(now))
        return;
    read_ids(want.ids, ids_);
    std::vector<BytesView> parts(1);  // the first is the Give
    Bytes settled;
    std::size_t size = config_.packet_overhead + give_overhead;
    for (const MessageId id : ids_) {
        const std::optional<BytesView> message = sender_.recent().find(id);
        if (!message)
            continue;
        const std::size_t needed = message_id_size + compound_part_overhead + message->size();
        if (size + needed > small_packet_size)
            continue;
        size += needed;
        append_id(id, settled);
        if (!message->empty())
            parts.push_back(*message);
    }
    if (settled.empty())
        return;
    Bytes give;
    encode(Give{settled}, give);
    parts.front() = give;
    sender_.send(peer->endpoint, parts, Sender::Fill::Bare, peer->understands_crc(), out);
    ++counts_.gives;
}

// ---- falling back to push/pull ----

bool Repair::start_fallback(TimePoint now, const Member& peer, const MessageIds& ids, Output& out) {
    const std::optional<StreamId> stream = push_pull_.open_for_repair(now, peer.endpoint, out);
    if (!stream)
        return false;
    fallback_ = Fallback{*stream, peer.name, ids};
    ++counts_.fallbacks;
    return true;
}

void Repair::observe_fallback(TimePoint now, Output& out) {
    if (!fallback_)
        return;
    // The user state of a large cluster comes in a later output than the result.
    for (UserState& state : out.user_states)
        if (state.id == fallback_->stream)
            state.missing = fallback_->missing;
    const bool succeeded =
        std::ranges::any_of(out.push_pulls, [this](const PushPullResult& result) {
            return result.id == fallback_->stream && result.error.empty();
        });
    if (!succeeded || fallback_->finished)
        return;
    fallback_->finished = true;
    for (const MessageId id : fallback_->missing)
        sender_.recent().mark_known(id);
    note_repair(now, fallback_->peer, fallback_->missing.size(), out);
}

RepairStatus Repair::status(TimePoint now) const {
    RepairStatus result{counts_, mtu_check_.result(now)};
    result.counts.offers = sender_.recent().offers();
    return result;
}

}  // namespace muster::swim
