#include "swim/missed_moves.h"

#include <algorithm>
#include <utility>

namespace muster::swim {

namespace {

constexpr std::size_t min_move_pings = 6;
// By then, a member that is not suspected may be answering through others, and a claim that no
// member confirms is a twin's.
constexpr std::size_t max_move_pings = 40;
// Further moves are checked after a later push/pull.
constexpr std::size_t max_move_checks = 64;

}  // namespace

void MissedMoves::start_checks(TimePoint now, Output& out) {
    for (ReportedMove& move : membership_.take_reported_moves()) {
        Member* const member = table_.find(move.name);
        if (const auto running = checks_.find(move.name); running != checks_.end()) {
            if (!move.witness.empty())
                running->second.move = std::move(move);
            continue;
        }
        if (member == nullptr)
            continue;
        // Unless this node has lost sight of the member, a mere claim is most likely a twin's.
        const bool is_lost = member->silent || member->state == State::Suspect;
        if ((move.witness.empty() && !is_lost) || checks_.size() >= max_move_checks) {
            report_conflict(*member, move.to, out);
            continue;
        }
        // The suspicion is about the old address, and must not end in a failure meanwhile.
        if (member->suspicion) {
            member->suspicion->postpone(now + ping_interval() * Duration::rep{min_move_pings + 1});
            table_.update_deadlines(*member);
        }
        Check check{std::move(move)};
        if (advance(now, check, out))
            checks_.emplace(member->name, std::move(check));
    }
}

void MissedMoves::ack(std::uint32_t sequence, Output& out) {
    const auto answered = std::ranges::find_if(checks_, [sequence](const auto& each) {
        return std::ranges::contains(each.second.pings, sequence);
    });
    if (answered == checks_.end())
        return;
    if (const Member* member = table_.find(answered->first))
        report_conflict(*member, answered->second.move.to, out);
    checks_.erase(answered);
}

void MissedMoves::tick(TimePoint now, Output& out) {
    for (auto each = checks_.begin(); each != checks_.end();) {
        const bool goes_on = now < each->second.due || advance(now, each->second, out);
        each = goes_on ? std::next(each) : checks_.erase(each);
    }
}

TimePoint MissedMoves::next_deadline() const {
    TimePoint next = never;
    for (const auto& [name, check] : checks_)
        next = std::min(next, check.due);
    return next;
}

// Each attempt takes the next member, because one may have missed the move too.
void MissedMoves::ask_third_member(TimePoint now, const Check& check) {
    std::vector<const Member*> others;
    for (const auto& member : table_.entries()) {
        if (member->state == State::Alive && member->name != config_.name &&
            member->name != check.move.name) {
            others.push_back(member.get());
        }
    }
    if (!others.empty()) {
        const std::size_t attempt = check.pings.size() / min_move_pings;
        push_pull_.catch_up_with(now, others[attempt % others.size()]->endpoint);
    }
}

bool MissedMoves::advance(TimePoint now, Check& check, Output& out) {
    const ReportedMove& move = check.move;
    Member* const member = table_.find(move.name);
    // Later news has overtaken the report, such as a retirement from the member itself.
    if (member == nullptr || member->endpoint != move.from ||
        member->incarnation >= move.incarnation) {
        return false;
    }
    const bool has_witness = !move.witness.empty();
    // A sweep withdraws its suspicions when the link is back, also of members that have not acked.
    check.was_suspected = check.was_suspected || member->state != State::Alive;
    if (has_witness && check.was_suspected && check.pings.size() >= min_move_pings) {
        membership_.accept_move(now, *member, move, out);
        return false;
    }
    if (check.pings.size() >= max_move_pings) {
        report_conflict(*member, move.to, out);
        return false;
    }
    if (!has_witness && check.pings.size() % min_move_pings == 0)
        ask_third_member(now, check);
    check.pings.push_back(pinger_.next_sequence());
    pinger_.ping(now, check.pings.back(), move.name, move.from, out);
    check.due = now + ping_interval();
    return true;
}

}  // namespace muster::swim
