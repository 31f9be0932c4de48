#include "agent/core/election/write_gate.h"

#include <algorithm>
#include <utility>

#include "swim/base/assert.h"

namespace muster::election {

namespace {

constexpr std::size_t max_queued_messages = 64;
constexpr Duration min_repeat_delay = std::chrono::milliseconds(100);
constexpr Duration max_repeat_delay = std::chrono::seconds(5);

}  // namespace

WriteGate::WriteGate(const LoadedState& loaded)
    : stored_(loaded.slot ? loaded.slot->state : HardState{}),
      counter_(loaded.slot ? loaded.slot->counter : 0),
      stale_slot_(loaded.stale_slot),
      in_both_slots_(loaded.slot && loaded.in_both_slots),
      annex_slot_(loaded.annex_slot),
      annex_reserved_(loaded.annex_reserved) {}

bool WriteGate::stalled(TimePoint now) const {
    return busy() && now - write_began_ >= write_timeout;
}

bool WriteGate::covers_promise(TimePoint now, const HardState& state, Term term,
                               std::uint32_t promise_ms) const {
    return in_both_slots_ && !failed_ && !stalled(now) && stored_.id == state.id &&
           stored_.prepared == state.prepared && state.term == term && stored_.term == term &&
           stored_.longest_promise_ms >= promise_ms;
}

Write WriteGate::begin_write(TimePoint now, const HardState& state) {
    MUSTER_ASSERT(!busy() && !failed_);
    in_flight_ = state;
    ++counter_;
    write_began_ = now;
    const AnnexPtr annex = state.annex();
    writes_annex_ =
        annex && (!in_both_slots_ || !stored_.annex() || stored_.annex()->hash() != annex->hash());
    if (writes_annex_)
        annex_slot_ = 1 - annex_slot_;  // a crash must leave the stored state its annex
    return make_write();
}

Write WriteGate::repeat_write(TimePoint now) {
    MUSTER_ASSERT(!busy() && failed_);
    in_flight_ = std::exchange(unwritten_, std::nullopt);
    write_began_ = now;
    return make_write();
}

Write WriteGate::make_write() const {
    Write write{counter_, in_both_slots_ ? 0 : stale_slot_, encode_slot(*in_flight_, counter_)};
    if (writes_annex_) {
        write.annex = in_flight_->annex();
        write.annex_slot = annex_slot_;
    }
    return write;
}

bool WriteGate::complete_write(std::uint64_t ticket) {
    if (!busy() || ticket != counter_)
        return false;
    stored_ = std::move(*in_flight_);
    in_flight_.reset();
    in_both_slots_ = true;
    failed_ = false;
    return true;
}

bool WriteGate::fail_write(TimePoint now, std::uint64_t ticket) {
    if (!busy() || ticket != counter_)
        return false;
    unwritten_ = std::exchange(in_flight_, std::nullopt);
    repeat_delay_ = failed_ ? std::min(2 * repeat_delay_, max_repeat_delay) : min_repeat_delay;
    repeat_at_ = now + repeat_delay_;
    failed_ = true;
    queued_.clear();
    return true;
}

void WriteGate::queue(const Message& message) {
    const auto* append = std::get_if<Append>(&message.body);
    if (append != nullptr && append->record && !append->record->lacks_annex()) {
        std::erase_if(queued_, [&](const Message& each) {
            const auto* earlier = std::get_if<Append>(&each.body);
            return earlier != nullptr && each.header.term == message.header.term &&
                   earlier->seq < append->seq;
        });
    }
    if (queued_.size() == max_queued_messages)
        queued_.pop_front();
    queued_.push_back(message);
}

std::optional<Message> WriteGate::dequeue(const HardState& state) {
    if (queued_.empty() || !is_durable(state))
        return std::nullopt;
    Message next = std::move(queued_.front());
    queued_.pop_front();
    return next;
}

void WriteGate::check(const HardState& state) const {
    MUSTER_ASSERT(unwritten_.has_value() == (failed_ && !busy()));
    MUSTER_ASSERT(queued_.size() <= max_queued_messages);
    // The end of a write releases the messages that depend on `state`, so the write has it (I7).
    MUSTER_ASSERT(!busy() || failed_ || *in_flight_ == state);
    if (stored_.id != state.id)
        return;
    // The state never goes back behind the disk (I3). Only a former voter drops its record.
    MUSTER_ASSERT(stored_.term <= state.term);
    MUSTER_ASSERT(!state.record || stored_.key() <= state.key());
    MUSTER_ASSERT(stored_.longest_promise_ms <= state.longest_promise_ms);
    // A voter votes at most once per term (rule 2).
    MUSTER_ASSERT(stored_.term < state.term || stored_.voted_for == no_voter ||
                  stored_.voted_for == state.voted_for);
}

void WriteGate::digest_writes(Digest& digest) const {
    digest.add(stored_);
    digest.add(std::uint64_t{busy()} + 2 * std::uint64_t{failed_} +
               4 * std::uint64_t{in_both_slots_});
    if (in_flight_)
        digest.add(*in_flight_);
}

void WriteGate::digest_queue(Digest& digest) const {
    for (const Message& message : queued_)
        digest.add(encode(message));
}

}  // namespace muster::election
