#include "swim/suspect_notifier.h"

#include <algorithm>

#include "swim/formulas.h"
#include "swim/wire/codec.h"

namespace muster::swim {

namespace {

// The limit on notifications per probe_timeout for suspicions reported by others. Packet loss alone
// rarely causes this many suspects. In a mass failure, many other members notify each suspect.
constexpr std::size_t most_in_a_turn = 32;

}  // namespace

Accuser::Accuser(const Config& config, MemberTable& table, const Membership& membership,
                 Sender& sender, Counters& counters)
    : config_(config),
      table_(table),
      membership_(membership),
      sender_(sender),
      counters_(counters) {}

void Accuser::accuse(TimePoint now, const Member& accused, Output& out) {
    accused.suspicion->ours = true;
    tell(now, accused, out);
}

void Accuser::tell(TimePoint now, const Member& accused, Output& out) {
    const Endpoint& self = membership_.here();
    ping_.clear();
    encode(Ping{counters_.next_sequence(), accused.name, {self.ip(), self.port(), config_.name}},
           ping_);
    suspect_.clear();
    encode(Suspect{accused.incarnation, accused.name, config_.name}, suspect_);
    const BytesView parts[] = {ping_, suspect_};
    sender_.send(accused.endpoint, parts, Sender::Fill::Bare, accused.understands_crc(), out);
    Suspicion& suspicion = *accused.suspicion;
    const TimePoint again = suspicion.ours ? now + config_.probe_timeout : turn_ends_;
    suspicion.tell_at = ++suspicion.told < max_suspect_notifications ? again : never;
    table_.retimed(accused);
}

void Accuser::tick(TimePoint now, Output& out) {
    if (now < next_deadline()) {
        return;
    }
    waiting_.clear();
    for (const Member* const accused : table_.suspects()) {
        if (now < accused->suspicion->tell_at) {
            continue;
        }
        if (accused->suspicion->ours) {
            tell(now, *accused, out);
        } else {
            waiting_.push_back(accused);
        }
    }
    if (waiting_.empty()) {
        return;
    }
    if (now >= turn_ends_) {
        turn_ends_ = now + config_.probe_timeout;
        left_ = most_in_a_turn;
    }
    const std::size_t told = std::min(left_, waiting_.size());
    const auto end = waiting_.begin() + static_cast<std::ptrdiff_t>(told);
    std::partial_sort(waiting_.begin(), end, waiting_.end(), [](const Member* a, const Member* b) {
        return a->suspicion->tell_at < b->suspicion->tell_at;
    });
    std::for_each(waiting_.begin(), end, [&](const Member* accused) { tell(now, *accused, out); });
    left_ -= told;
}

TimePoint Accuser::next_deadline() const {
    const MemberTable::Due& due = table_.due();
    return std::min(due.ours, left_ == 0 ? std::max(due.hearsay, turn_ends_) : due.hearsay);
}

}  // namespace muster::swim
