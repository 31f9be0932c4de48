#include "agent/controllers/kv_confirmer.h"

#include <algorithm>
#include <set>
#include <utility>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/platform/format/escape.h"
#include "swim/base/lists.h"

namespace muster {

namespace {

constexpr Duration first_confirm_pause = std::chrono::milliseconds(2);
constexpr Duration max_confirm_pause = std::chrono::seconds(1);
constexpr Duration max_confirm_timeout = std::chrono::milliseconds(9500);  // for an answer
constexpr std::size_t max_open_questions = 32;                             // for one write

}  // namespace

struct KvConfirmer::Wait {
    struct Peer {
        TimePoint due = {};  // of the next question; `never` while one is open
        Duration pause = first_confirm_pause;
        std::string reason = {};  // why it has not confirmed the write
    };

    Write write;
    TimePoint deadline;
    std::set<Bytes> confirmed = {};
    std::map<Bytes, Peer> peers = {};
    std::size_t open_questions = 0;
    bool has_ended = false;

    Error error() const {
        const std::vector<Bytes>& missing = write.reply.missing;
        if (missing.empty())
            return {write.reply.superseded ? api::kv_superseded_error : ""};
        std::string text = "the change is stored on this host, but is not confirmed by " +
                           join(missing, ", ", format::printable);
        const auto peer = peers.find(missing.front());
        if (peer != peers.end() && !peer->second.reason.empty())
            text += " (" + peer->first + ": " + peer->second.reason + ")";
        return {std::move(text)};
    }
    void finish() {
        has_ended = true;
        write.reply.confirmed.assign_range(confirmed);
        write.done(write.reply, error());
    }
};

void KvConfirmer::confirm(Write write) {
    const TimePoint deadline = loop_.now() + write.wait;
    const auto wait = std::make_shared<Wait>(Wait{std::move(write), deadline});
    wait->confirmed.insert(driver_.node().name());
    advance(wait);
}

void KvConfirmer::tick(TimePoint now) {
    while (now >= next_deadline())
        advance(paused_.extract(paused_.begin()).mapped());
}

void KvConfirmer::list_members(Wait& wait) const {
    api::KvWriteReply& reply = wait.write.reply;
    reply.missing.clear();
    reply.failed.clear();
    for (const MemberView& member : driver_.members()) {
        if (!cluster::has_muster_tag(cluster::decode_tags(member.tags)))
            continue;
        if (member.status == cluster::Status::Failed)
            reply.failed.emplace_back(member.name);
        if (member.status == cluster::Status::Alive && !wait.confirmed.contains(Bytes(member.name)))
            reply.missing.emplace_back(member.name);
    }
    std::ranges::sort(reply.missing);
    std::ranges::sort(reply.failed);
}

void KvConfirmer::advance(const std::shared_ptr<Wait>& wait) {
    if (wait->has_ended)
        return;
    list_members(*wait);
    if (!wait->write.client.expired())
        ask_due(wait);
    const bool is_over = loop_.now() >= wait->deadline && wait->open_questions == 0;
    if (wait->write.reply.missing.empty() || wait->write.client.expired() || is_over)
        wait->finish();
}

// Each member gets a request of its own, so that a silent member delays no other.
void KvConfirmer::ask_due(const std::shared_ptr<Wait>& wait) {
    const Write& write = wait->write;
    const Duration timeout = std::clamp<Duration>(wait->deadline - loop_.now(),
                                                  api::kv_wait_overrun, max_confirm_timeout);
    for (const Bytes& member : write.reply.missing) {
        if (wait->open_questions == max_open_questions)
            return;
        Wait::Peer& peer = wait->peers[member];
        if (loop_.now() < peer.due)
            continue;
        peer.due = never;
        ++wait->open_questions;
        remote_.forward(
            api::ForwardRequest::of({member}, api::commands::kv_status,
                                    {write.key, write.reply.stamp}, timeout),
            [this, wait](const api::ForwardReply& each) { on_answer(wait, each.replies.front()); });
    }
}

void KvConfirmer::on_answer(const std::shared_ptr<Wait>& wait, const api::ForwardedReply& answer) {
    --wait->open_questions;
    const Result<api::KvStatusReply> status = answer.as<api::KvStatusReply>();
    if (status && status->state != api::KvState::Missing) {
        wait->confirmed.insert(answer.member);
        wait->write.reply.superseded |= status->state == api::KvState::Superseded;
    } else {
        Wait::Peer& peer = wait->peers[answer.member];
        peer.reason = status ? "it has not stored it yet" : status.error().text;
        if (loop_.now() < wait->deadline) {
            peer.due = std::min(loop_.now() + peer.pause, wait->deadline);
            peer.pause = std::min(2 * peer.pause, max_confirm_pause);
            paused_.emplace(peer.due, wait);
        }
    }
    advance(wait);
}

}  // namespace muster
