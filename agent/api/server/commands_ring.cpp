// The commands about rings and drain: docs/api.md. What takes long is done off the loop's thread,
// by the backend; the client waits, and nobody else.
#include <algorithm>
#include <utility>

#include "agent/api/messages/ring_messages.h"
#include "agent/api/server/conversation.h"
#include "agent/api/server/inquiry.h"
#include "agent/api/server/ring_replies.h"
#include "agent/cluster/internal_queries.h"
#include "agent/format/duration.h"
#include "agent/format/escape.h"

namespace muster::api {

namespace {

using ring::SharedRing;

// What is answered on the spot, in steps of a few nanoseconds.
constexpr std::uint64_t quick_steps = 4096;

std::string names_of(const ring::Rings& rings) {
    std::string text;
    for (const ring::Tracker& view : rings.all())
        text += (text.empty() ? "" : ", ") + view.settings().name;
    return text;
}

std::vector<Bytes> held_out(const Backend& backend) {
    std::vector<MemberView> members;
    backend.members.list(members);
    std::vector<Bytes> names;
    for (const MemberView& member : members) {
        if (member.held_until)
            names.emplace_back(member.name);
    }
    std::sort(names.begin(), names.end());
    return names;
}

RingFacts facts_of(const ring::Tracker& view, const Backend& backend) {
    RingFacts facts;
    facts.ring = view.settings().name;
    facts.in_use = view.in_use();
    facts.since_ns = backend.status.wall_time(view.since());
    facts.replicas = view.settings().replicas;
    facts.self = backend.members.self();
    return facts;
}

// Walks all members: for those who want to see it.
void add_pending(const ring::Tracker& view, const Backend& backend, RingFacts& facts) {
    if (const ring::SharedMembers pending = view.pending()) {
        facts.pending = pending->fingerprint();
        facts.pending_in = std::max(view.next_deadline() - backend.status.now(), Duration::zero());
    }
}

// Who would be in this ring, had the members of then come to rest: eligible by its settings of now.
ring::SharedMembers set_of(const ring::RingSettings& settings,
                           const history::MemberSnapshot& past) {
    std::vector<ring::Member> members;
    for (const auto& [name, entry] : past) {
        const bool is_here = entry.state == history::MemberState::Alive ||
                             entry.state == history::MemberState::Suspect;
        const cluster::Tags tags = is_here ? cluster::decode_tags(entry.tags) : cluster::Tags();
        if (is_here && settings.matches_filter(tags))
            members.push_back(
                ring::member_of(name, tags, settings.tags, cluster::is_drained(tags)));
    }
    return std::make_shared<const ring::MemberSet>(settings.placement, std::move(members));
}

template <class Request>
history::PointInTime moment_of(const Request& wanted) {
    return {.seq = wanted.seq, .wall_ns = wanted.time_ns.value_or(0)};
}

bool is_quick(const RingOwnersRequest& request, const RingFacts& facts) {
    const std::uint64_t wanted = request.owners == 0 ? facts.replicas : request.owners;
    const bool walks = facts.in_use->placement().algorithm == ring::Algorithm::Vnodes;
    // More owners than one cost a little for each member.
    const std::uint64_t members = facts.in_use->members().size();
    const std::uint64_t steps = walks ? (wanted == 1 ? 1 : 16 * wanted + members / 64)
                                      : facts.in_use->total_weight() + members;
    return request.keys.size() * steps <= quick_steps;
}

}  // namespace

const ring::Tracker* Conversation::find_ring(const Request& request, const Bytes& name) {
    const ring::Rings& rings = premises_.backend.ring.rings();
    const ring::Tracker* view = rings.find(name.empty() ? Bytes("default") : name);
    if (view == nullptr && name.empty())
        view = &rings.all().front();
    if (view == nullptr)
        refuse(request, "there is no ring '" + format::printable(name) +
                            "' in this agent's configuration (there is: " + names_of(rings) + ")");
    return view;
}

void Conversation::ask_ring(const Request& request, RingJob job, RingWrite write) {
    auto body = std::make_shared<std::string>();
    job.work = [body, encoding = encoding_,
                write = std::move(write)](const std::vector<SharedRing>& rings) {
        write(*format::make_encoder(encoding, *body), rings);
    };
    job.done = completion<std::string>([this, request, body](const std::string& error) {
        if (error.empty())
            return reply_shared(request, body);
        refuse(request, error);
    });
    job.client = weak_from_this();
    premises_.backend.ring.submit(std::move(job));
}

template <class Wanted>
const ring::Tracker* Conversation::asked_ring(const Request& request,
                                              const Result<Wanted>& wanted) {
    if (wanted)
        return find_ring(request, wanted->ring);
    malformed(request, wanted.error());
    return nullptr;
}

void Conversation::ring(const Request& request) {
    const Result<RingRequest> wanted = decode_ring(request.body);
    const ring::Tracker* view = asked_ring(request, wanted);
    if (view == nullptr)
        return;
    RingFacts facts = facts_of(*view, premises_.backend);
    if (wanted->is_historical()) {
        facts.since_ns = 0;
        return ask_past_ring(
            request, moment_of(*wanted), facts.ring,
            [facts](format::Encoder& encoder, const std::vector<SharedRing>& rings) {
                write_ring(encoder, facts, *rings[0], nullptr);
            });
    }
    add_pending(*view, premises_.backend, facts);
    facts.held = held_out(premises_.backend);
    RingJob job{.ring = facts.ring, .sets = {facts.in_use}};
    if (ring::SharedMembers pending = view->pending())
        job.sets.push_back(std::move(pending));
    ask_ring(request, std::move(job),
             [facts](format::Encoder& encoder, const std::vector<SharedRing>& rings) {
                 write_ring(encoder, facts, *rings[0], rings.size() > 1 ? &*rings[1] : nullptr);
             });
}

void Conversation::ring_owners(const Request& request) {
    Result<RingOwnersRequest> wanted = decode_ring_owners(request.body);
    const ring::Tracker* view = asked_ring(request, wanted);
    if (view == nullptr)
        return;
    if (premises_.backend.ring.rings().waits_for_join())
        return refuse(request,
                      "not joined yet: this agent was just started, and looks for the "
                      "others; ask again in a moment");
    const RingFacts facts = facts_of(*view, premises_.backend);
    const std::uint64_t each = std::min<std::uint64_t>(
        wanted->owners == 0 ? facts.replicas : wanted->owners, facts.in_use->members().size());
    if (wanted->keys.size() * each > max_told_owners)
        return refuse(request,
                      "ring-owners: " + std::to_string(each) + " owners of " +
                          std::to_string(wanted->keys.size()) +
                          " keys are too many for one answer: ask for fewer keys at a time");
    RingJob job{.ring = facts.ring, .sets = {facts.in_use}};
    job.is_quick = is_quick(*wanted, facts);
    ask_ring(request, std::move(job),
             [facts, keys = *std::move(wanted)](format::Encoder& encoder,
                                                const std::vector<SharedRing>& rings) {
                 write_ring_owners(encoder, keys, facts, *rings[0]);
             });
}

void Conversation::ring_diff(const Request& request) {
    const Result<RingDiffRequest> wanted = decode_ring_diff(request.body);
    const ring::Tracker* view = asked_ring(request, wanted);
    if (view == nullptr)
        return;
    const Bytes name = view->settings().name;
    if (wanted->is_historical())
        return ask_past_ring(
            request, moment_of(*wanted), name,
            [name](format::Encoder& encoder, const std::vector<SharedRing>& rings) {
                write_ring_diff(encoder, name, *rings[0], *rings[1]);
            });
    Result<ring::SharedMembers> changed = changed_set(*view->in_use(), *wanted);
    if (!changed)
        return refuse(request, changed.error().text);
    ask_ring(request, {.ring = name, .sets = {view->in_use(), *std::move(changed)}},
             [name](format::Encoder& encoder, const std::vector<SharedRing>& rings) {
                 write_ring_diff(encoder, name, *rings[0], *rings[1]);
             });
}

void Conversation::ask_past_ring(const Request& request, history::PointInTime at, Bytes name,
                                 RingWrite write) {
    const auto done = [this, request, name = std::move(name),
                       write = std::move(write)](const Result<history::PastSnapshot>& past) {
        if (!past)
            return refuse_unread(request, past.error());
        if (!past->unavailable_reason.empty())
            return refuse(request, past->unavailable_reason);
        // The configuration may have changed meanwhile.
        const ring::Tracker* view = find_ring(request, name);
        if (view == nullptr)
            return;
        ask_ring(request,
                 {.ring = name,
                  .sets = {set_of(view->settings(), past->members), view->in_use()},
                  .cached_index = 1},
                 write);
    };
    premises_.backend.history.members_at(at,
                                         completion<const Result<history::PastSnapshot>&>(done));
}

void Conversation::ring_export(const Request& request) {
    const Result<RingExportRequest> wanted = decode_ring_export(request.body);
    const ring::Tracker* view = asked_ring(request, wanted);
    if (view == nullptr)
        return;
    const RingFacts facts = facts_of(*view, premises_.backend);
    if (wanted->members_only) {
        const auto body = std::make_shared<std::string>();
        write_ring_export(*format::make_encoder(encoding_, *body), *wanted, facts, ring::Points());
        return reply_shared(request, body);
    }
    ask_ring(
        request, {.ring = facts.ring, .sets = {facts.in_use}},
        [facts, part = *wanted](format::Encoder& encoder, const std::vector<SharedRing>& rings) {
            write_ring_export(encoder, part, facts, rings[0]->points());
        });
}

void Conversation::ring_status(const Request& request) {
    const Result<RingStatusRequest> wanted = decode_ring_status(request.body);
    const ring::Tracker* view = asked_ring(request, wanted);
    if (view == nullptr)
        return;
    if (const std::string refused =
            inquiry_refusal(premises_.stats, wanted->timeout, access_.may_change);
        !refused.empty())
        return refuse(request, refused);
    const Bytes name = view->settings().name;
    // An agent of Serf knows no such question.
    const auto tally =
        std::make_shared<ring::AgreementCount>(name, hearers(premises_.backend).musterds);
    Inquiry inquiry;
    inquiry.query.name = ring::status_query;
    inquiry.query.payload = name;
    inquiry.query.filter_tags = {cluster::all_musterds_filter()};
    inquiry.query.timeout = wanted->timeout;
    inquiry.take = [tally](const cluster::QueryReply& answer) {
        tally->add_response(answer.from, answer.payload);
    };
    inquiry.silent = [tally]() -> const auto& {
        return tally->silent();
    };
    inquiry.done = completion<std::string>([this, request, name, tally](const std::string& error) {
        reply_ring_status(request, error, name, *tally);
    });
    inquiry.client = weak_from_this();
    inquiry.place = premises_.stats.inquiries;
    inquire(premises_.backend, std::move(inquiry));
}

void Conversation::reply_ring_status(const Request& request, const std::string& error,
                                     const Bytes& name, const ring::AgreementCount& tally) {
    const ring::Tracker* view = premises_.backend.ring.rings().find(name);
    if (!error.empty() || view == nullptr)
        return refuse(request, error.empty() ? "the ring is gone from the configuration" : error);
    RingFacts facts = facts_of(*view, premises_.backend);
    add_pending(*view, premises_.backend, facts);
    auto body = std::make_shared<std::string>();
    write_ring_status(*format::make_encoder(encoding_, *body), facts,
                      tally.finish(facts.in_use->fingerprint()));
    reply_shared(request, body);
}

void Conversation::drain(const Request& request) {
    const Result<DrainRequest> wanted = decode_drain(request.body);
    if (!wanted)
        return malformed(request, wanted.error());
    const auto time = wanted->time > Duration::zero() ? std::optional(wanted->time) : std::nullopt;
    premises_.backend.ring.drain(wanted->on, time,
                                 completion<std::string>([this, request](const std::string& error) {
                                     reply_drain(request, error);
                                 }));
}

void Conversation::reply_drain(const Request& request, std::string_view error) {
    const DrainState state = premises_.backend.ring.drain_state();
    std::optional<std::int64_t> until_ns;
    if (state.until && *state.until != never)
        until_ns = premises_.backend.status.wall_time(*state.until);
    std::string reply;
    const auto encoder = format::make_encoder(encoding_, reply);
    encoder->header({.seq = request.header.seq, .error = error}, /*body_follows=*/true);
    write_drain(*encoder, state.active, until_ns);
    link_->send(reply);
}

void Conversation::reply_nothing(const Request& request, std::string_view error) {
    std::string reply;
    const auto encoder = format::make_encoder(encoding_, reply);
    encoder->header({.seq = request.header.seq, .error = error}, /*body_follows=*/true);
    write_nothing(*encoder);
    link_->send(reply);
}

void Conversation::on_ring_change(RingChangeRecord& record) {
    if (!ended_)
        premises_.stats.records_dropped += subscriptions_.deliver(record, encoding_, *link_);
}

}  // namespace muster::api
