#include "agent/controllers/kv_confirmer.h"

#include <algorithm>
#include <set>
#include <utility>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/platform/format/escape.h"

namespace muster {

namespace {

constexpr Duration first_confirm_pause = std::chrono::milliseconds(20);
constexpr Duration max_confirm_pause = std::chrono::seconds(1);
constexpr Duration max_confirm_timeout = std::chrono::milliseconds(9500);  // for an answer

}  // namespace

struct KvConfirmer::Wait {
    Write write;
    TimePoint deadline;
    Duration pause = first_confirm_pause;
    std::set<Bytes> confirmed = {};
    format::TextMap reasons = {};  // why a member has not confirmed the write

    Error error() const {
        const std::vector<Bytes>& missing = write.reply.missing;
        if (missing.empty())
            return {write.reply.superseded ? api::kv_superseded_error : ""};
        std::string text = "the change is stored on this host, but is not confirmed by " +
                           format::join(missing, ", ", format::printable);
        if (const auto reason = reasons.find(missing.front()); reason != reasons.end())
            text += " (" + reason->first + ": " + reason->second + ")";
        return {std::move(text)};
    }
    void finish() {
        write.reply.confirmed.assign(confirmed.begin(), confirmed.end());
        write.done(write.reply, error());
    }
};

void KvConfirmer::confirm(Write write) {
    const TimePoint deadline = loop_.now() + write.wait;
    const auto wait = std::make_shared<Wait>(Wait{std::move(write), deadline});
    wait->confirmed.insert(driver_.node().name());
    ask(wait);
}

void KvConfirmer::tick(TimePoint now) {
    while (now >= next_deadline())
        ask(paused_.extract(paused_.begin()).mapped());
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

void KvConfirmer::ask(const std::shared_ptr<Wait>& wait) {
    list_members(*wait);
    const Write& write = wait->write;
    if (write.reply.missing.empty() || write.client.expired())
        return wait->finish();
    std::vector<Bytes> members = write.reply.missing;
    members.resize(std::min(members.size(), api::max_forward_members));
    const Duration timeout = std::clamp<Duration>(wait->deadline - loop_.now(),
                                                  api::kv_wait_overrun, max_confirm_timeout);
    remote_.forward(api::ForwardRequest::of(members, api::commands::kv_status,
                                            {write.key, write.reply.stamp}, timeout),
                    [this, wait](const api::ForwardReply& answers) { on_answers(wait, answers); });
}

void KvConfirmer::on_answers(const std::shared_ptr<Wait>& wait, const api::ForwardReply& answers) {
    for (const api::ForwardedReply& answer : answers.replies) {
        const Result<api::KvStatusReply> status = answer.as<api::KvStatusReply>();
        if (status && status->state != api::KvState::Missing) {
            wait->confirmed.insert(answer.member);
        } else {
            wait->reasons[answer.member] =
                status ? "it has not stored it yet" : status.error().text;
        }
        if (status && status->state == api::KvState::Superseded)
            wait->write.reply.superseded = true;
    }
    list_members(*wait);
    const TimePoint now = loop_.now();
    if (wait->write.reply.missing.empty() || now >= wait->deadline)
        return wait->finish();
    paused_.emplace(std::min(now + wait->pause, wait->deadline), wait);
    wait->pause = std::min(2 * wait->pause, max_confirm_pause);
}

}  // namespace muster
