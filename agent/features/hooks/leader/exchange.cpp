#include "agent/features/hooks/leader/exchange.h"

#include <algorithm>

namespace muster::hooks {

Duration Exchange::timeout_for(const Line& line) {
    constexpr int round_trips_per_call = 8;  // three connections, and a margin
    return min_timeout + round_trips_per_call * line.round_trip;
}

void Exchange::set_line(const Line& line) {
    leader_ = line.leader;
    timeout_ = timeout_for(line);
    std::erase_if(peers_,
                  [&](const auto& each) { return !std::ranges::contains(line.peers, each.first); });
    for (const Bytes& name : line.peers)
        peers_.try_emplace(name);
}

void Exchange::start_poll(Timestamp now, Poll poll, const Describe& describe) {
    cancel_poll();
    poll_ = std::move(poll);
    poll_.expires = never;
    for (const Bytes& member : poll_.members)
        ask(now, member, /*is_in_poll=*/true, describe);
}

void Exchange::cancel_poll() {
    poll_ = {};
    for (auto& [id, open] : open_)
        open.is_in_poll = false;
}

void Exchange::announce(std::uint64_t subject, std::uint64_t topic) {
    recent_.emplace_back(subject, topic);
    if (recent_.size() > max_reports - Poll::max_subjects)
        recent_.pop_front();
    ++announced_;
}

// A lost announcement is not repeated, because a host asks before it makes a call.
void Exchange::send_announcements(Timestamp now, const Describe& describe) {
    for (const auto& peer : peers_) {
        const auto is_to_peer = [&](const auto& each) { return each.second.member == peer.first; };
        if (peer.second.sent < announced_ && std::ranges::none_of(open_, is_to_peer))
            ask(now, peer.first, /*is_in_poll=*/false, describe);
    }
}

void Exchange::ask(Timestamp now, const Bytes& member, bool is_in_poll, const Describe& describe) {
    Peer& peer = peers_[member];
    peer.sent = announced_;
    const auto unknown = std::min<std::uint64_t>(recent_.size(), announced_ - peer.received);
    std::map<std::uint64_t, std::uint64_t> subjects(
        recent_.end() - static_cast<std::ptrdiff_t>(unknown), recent_.end());
    if (is_in_poll)
        subjects.insert_range(poll_.subjects);
    LogMessage message{hook_, next_serial(now)};
    for (const auto& [subject, topic] : subjects)
        message.reports.push_back(describe(subject, topic));
    send(now, member, is_in_poll, encode(message));
}

void Exchange::send(Timestamp now, const Bytes& member, bool is_in_poll, Bytes body) {
    const std::uint64_t id = next_serial(now);
    open_[id] = {member, now.monotonic, announced_, is_in_poll};
    questions_.push_back({hook_, id, member, std::move(body), timeout_});
}

// The wall clock keeps the numbers rising across a restart.
std::uint64_t Exchange::next_serial(Timestamp now) {
    return serial_ = std::max(serial_ + 1, static_cast<std::uint64_t>(now.wall_ns));
}

Bytes Exchange::answer(Timestamp now, const LogMessage& question, const Describe& describe) {
    LogMessage message{hook_, next_serial(now)};
    for (const Report& report : question.reports)
        message.reports.push_back(describe(report.subject, report.topic));
    return encode(message);
}

std::optional<LogMessage> Exchange::on_reply(Timestamp now, const Question& question,
                                             const std::optional<Bytes>& body) {
    const auto entry = open_.extract(question.id);
    if (!entry)
        return std::nullopt;
    const Open& open = entry.mapped();
    std::optional<LogMessage> message = body ? decode_log_message(*body) : std::nullopt;
    if (const auto peer = peers_.find(open.member); body && peer != peers_.end())
        peer->second.received = std::max(peer->second.received, open.announced);
    if (!open.is_in_poll)
        return message;
    // This agent was frozen, so an answer is stale and a timeout says nothing about the peer.
    if (now.monotonic > open.asked_at + question.timeout + Poll::validity) {
        cancel_poll();
        return message;
    }

    if (body && question.body.starts_with(progress_question)) {
        const Progress progress = decode_progress(*body);
        poll_.has_leader_answered = true;
        poll_.leader_coverage = {now.monotonic - progress.watching_for,
                                 open.asked_at - progress.backlog};
    } else if (message) {
        poll_.has_leader_answered = poll_.has_leader_answered || open.member == leader_;
    } else if (body && open.member == leader_) {
        send(now, leader_, /*is_in_poll=*/true, Bytes(progress_question) + hook_);
    }
    const auto is_in_poll = [](const auto& each) { return each.second.is_in_poll; };
    if (std::ranges::none_of(open_, is_in_poll))
        poll_.expires = now.monotonic + Poll::validity;
    return message;
}

}  // namespace muster::hooks
