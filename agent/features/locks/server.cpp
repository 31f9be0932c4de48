// The numbered rules and schedules (L and M) are in docs/internals/locks.md.
#include "agent/features/locks/server.h"

#include <algorithm>
#include <utility>

#include "agent/core/election/once.h"
#include "agent/core/election/short_name.h"
#include "agent/core/election/timing.h"
#include "swim/base/assert.h"

namespace muster::locks {

namespace {

constexpr Duration lowering_interval = std::chrono::seconds(10);
// Reclaims may exceed max_entries. This bounds the table even if they are forged.
constexpr std::size_t max_entries_with_reclaims = 4 * max_entries;

// The same for waiters that already have a place.
constexpr std::size_t max_entries_with_places = 2 * max_entries;

election::Term term_of(Token token) {
    return token >> 32U;
}

std::uint32_t default_ttl_ms(const election::Record& record) {
    const std::uint32_t four_leases = (4 * record.requested_lease_ms() + 999) / 1000 * 1000;
    return std::clamp(four_leases, 10000U, max_ttl_ms);
}

// Returns the waiters in the order in which they are served (rule 6).
std::vector<Client*> queue_of(Table::Lock& lock) {
    std::vector<Client*> queue;
    queue.reserve(lock.waiters.size());
    for (const bool drained : {false, true}) {
        for (Client& waiter : lock.waiters)
            if (waiter.drained == drained)
                queue.push_back(&waiter);
    }
    return queue;
}

bool any_cover(const Covers& covers) {
    return covers != Covers{};
}

// Returns the hold with the greatest token among those that match, or nullopt.
template <class Predicate>
std::optional<KeptHold> newest_kept(const std::vector<KeptHold>& holds, Predicate matches) {
    std::optional<KeptHold> newest;
    for (const KeptHold& hold : holds)
        if (matches(hold) && (!newest || hold.token > newest->token))
            newest = hold;
    return newest;
}

}  // namespace

Server::Server(TimePoint now, const election::Record& record, std::vector<Outgoing>& out,
               Stats& counters)
    : Server(now, record, read_extension(record), out, counters) {}

Server::Server(TimePoint now, const election::Record& record, const StoredExtension& stored,
               std::vector<Outgoing>& out, Stats& counters)
    : term_(record.key.term),
      cluster_(record.cluster),
      drift_ppm_(record.drift_ppm),
      default_ttl_ms_(default_ttl_ms(record)),
      out_(out),
      counters_(counters),
      replicated_(stored.extension),
      grace_(now, stored.extension.covers, record.drift_ppm),
      grace_ends_at_(grace_.next_end(now)),
      in_use_(stored.present && any_cover(stored.extension.covers)),
      lower_at_(now + lowering_interval),
      feed_(record, table_, grace_, replicated_, out) {
    for (const KeptHold& hold : replicated_.committed().kept)
        inherited_kept_.insert(hold.token);
}

void Server::serve(const Context& context, const Body& request) {
    tick(context.now, context.record);
    std::optional<Response> response;
    std::visit(
        [&](const auto& body) {
            if constexpr (requires { this->respond(context, body); })
                response = this->respond(context, body);
        },
        request);
    if (!response)
        return;
    // The mirrors come first, so that they know of a release even if this node dies after
    // responding.
    if (in_use_)
        feed_.tick(context.now, context.record);
    if (const ChangeNumber change = change_behind(request, *response); !feed_.is_safe(change)) {
        if (deferred_.size() < max_entries_with_reclaims)
            deferred_[context.seq] = {context.from, context.seq, request, change};
        return;
    }
    response->cluster = cluster_;
    const bool waits = response->reason == Reason::Commit;
    const bool is_challenge = waits && response->state == State::Waiting && response->place != 0 &&
                              suspects_.contains(context.from.member);
    out_.push_back({context.from, context.seq, *std::move(response)});
    if (is_challenge)
        out_.push_back({context.from, context.seq, Turn{0, term_}});
    else if (waits && awaiting_commit_.size() < max_entries)
        awaiting_commit_[context.seq] = context.from;
}

// Returns the change that a response reports, if the next leader must know of it (rule 17).
ChangeNumber Server::change_behind(const Body& request, const Response& response) {
    const Client* holder = nullptr;
    if (const Hold* hold = hold_in(request); hold != nullptr && response.state == State::Held)
        holder = table_.find(hold->name, hold->id);
    else if (const auto* revoke = std::get_if<Revoke>(&request))
        holder = table_.with_token(revoke->name, revoke->token);
    return holder != nullptr ? holder->change : 0;
}

std::vector<Server::Deferred> Server::take_ready() {
    std::vector<Deferred> ready;
    for (auto each = deferred_.begin(); each != deferred_.end();)
        if (feed_.is_safe(each->second.change))
            ready.push_back(std::move(deferred_.extract(each++).mapped()));
        else
            ++each;
    return ready;
}

void Server::tick(TimePoint now, const election::Record& record) {
    const std::size_t size_before = table_.size();
    if (now >= table_.next_expiry())
        counters_.expirations += table_.expire(now);
    if (table_.size() != size_before || now >= grace_ends_at_) {
        grace_ends_at_ = grace_.next_end(now);
        notify_all(now);
    }
    if (in_use_ && now >= lower_at_)
        lower_covers(now, record);
    if (in_use_)
        feed_.tick(now, record);
}

TimePoint Server::next_deadline() const {
    if (!in_use_)
        return never;
    return std::min({table_.next_expiry(), grace_ends_at_, feed_.next_deadline(),
                     any_cover(replicated_.wanted().covers) ? lower_at_ : never});
}

// ---- Leases ----

Response Server::respond(const Context& context, const Hold& request) {
    in_use_ = true;
    Client* client = table_.find(request.name, request.id);
    const bool holds = client != nullptr && client->token != 0;
    if (request.token != 0) {
        if (request.cluster != cluster_ || (holds && client->token != request.token))
            return {State::Lost};
        const auto kept = newest_kept(replicated_.wanted().kept, [&](const KeptHold& hold) {
            return hold.token == request.token && hold.name == request.name;
        });
        if (kept && !holds)
            return kept_response(*kept);
    }
    if (holds && client->revoked)
        return {State::Lost, Reason::Revoked};
    if (!holds && released_.contains(request.id))
        return {State::Lost};
    if (!can_receive(context, request, holds ? client : nullptr))
        return {State::Waiting, Reason::Commit, next_number()};
    if (client != nullptr)
        set_peer(request.name, *client, context.from);
    if (holds)
        return renew(context, *client);
    return request.token != 0 ? reclaim(context, request) : acquire(context, request);
}

// Rule 21. A member is suspected if it keeps asking for a lock that it has been granted. Its
// requests are then answered with a new place, and count only once one of them repeats such a
// place.
bool Server::can_receive(const Context& context, const Hold& request, Client* holder) {
    if (request.token != 0) {
        if (holder != nullptr)
            holder->confirm_by = never;
        return true;
    }
    const bool is_overdue = holder != nullptr && context.now >= holder->confirm_by;
    if (is_overdue) {
        if (suspects_.size() >= max_entries)
            suspects_.clear();
        suspects_.emplace(context.from.member, last_number());
    }
    const auto suspect = suspects_.find(context.from.member);
    if (suspect == suspects_.end())
        return true;
    if (request.cluster != cluster_ || request.place <= suspect->second)
        return false;
    suspects_.erase(suspect);
    if (is_overdue)
        holder->confirm_by = context.now + request_timeout + 2 * context.round_trip;
    return true;
}

// A new member counts as a change, so that snapshots with one number always have the same pages.
void Server::set_peer(const Bytes& name, Client& client, const Peer& peer) {
    if (std::exchange(client.peer, peer).member != peer.member)
        table_.touch(name, client);
}

// The entry outlasts the client's lease on any two clocks within the drift bound (rule 5).
Response Server::renew(const Context& context, Client& holder) const {
    const std::chrono::milliseconds promise(election::promise_ms(holder.ttl_ms, drift_ppm_));
    holder.expires = std::max(holder.expires, context.now + promise);
    return {.state = State::Held,
            .place = holder.place,
            .token = holder.token,
            .slot = holder.slot,
            .ttl_ms = holder.ttl_ms};
}

// Rule 11. Nothing has been granted in the bucket yet, so the claim cannot overlap a newer lease.
Response Server::reclaim(const Context& context, const Hold& request) {
    const std::size_t bucket = bucket_of(request.name);
    const std::uint32_t cover_ms = replicated_.cover_ms(bucket);
    const std::uint32_t ttl_ms =
        request.ttl_ms != 0 ? request.ttl_ms : std::min(default_ttl_ms_, cover_ms);
    if (!grace_.running(context.now, bucket) || term_of(request.token) >= term_ ||
        ttl_ms > cover_ms) {
        return {State::Lost};
    }
    if (table_.size() >= max_entries_with_reclaims)
        return {State::Refused, Reason::TableFull};
    Client* holder =
        install(request.name, {request.id, context.from, request.limit, ttl_ms, request.place,
                               request.token, request.slot, context.now});
    if (holder == nullptr)
        return {State::Lost};
    ++counters_.reclaims;
    return renew(context, *holder);
}

// Adds a holder from an earlier term. Returns null if its slot is kept or has a greater token. That
// token was granted only after this lease had ended (L7).
Client* Server::install(const Bytes& name, Client holder) {
    const std::vector<KeptHold> kept = replicated_.kept_anywhere(name);
    if (std::ranges::contains(kept, holder.slot, &KeptHold::slot))
        return nullptr;
    if (const Client* rival = table_.in_slot(name, holder.slot)) {
        if (rival->token >= holder.token)
            return nullptr;
        table_.remove(name, rival->id);
    }
    table_.remove(name, holder.id);
    note_ttl(bucket_of(name), holder.ttl_ms);
    return &table_.add(name, std::move(holder));
}

// Queues the client, and grants it a slot if rules 7, 8 and 10 allow that.
Response Server::acquire(const Context& context, const Hold& request) {
    const std::size_t bucket = bucket_of(request.name);
    Client* waiter = table_.find(request.name, request.id);
    const bool has_place =
        request.place != 0 && request.cluster == cluster_ && request.place <= last_number();
    if (waiter == nullptr && table_.size() >= (has_place ? max_entries_with_places : max_entries))
        return {State::Refused, Reason::TableFull};
    const std::uint32_t ttl_ms = request.ttl_ms != 0 ? request.ttl_ms : default_ttl_ms_;
    if (!raise_cover(context, bucket, ttl_ms))
        return {State::Refused, Reason::RecordFull};
    if (waiter == nullptr) {
        Client client{request.id, context.from, request.limit, ttl_ms};
        client.since = context.now;
        client.place = has_place ? request.place : next_number();
        client.expires = context.now + waiter_timeout;
        waiter = &table_.add(request.name, std::move(client));
    }
    waiter->limit = request.limit;
    waiter->ttl_ms = ttl_ms;
    waiter->expires = std::max(waiter->expires, context.now + waiter_timeout);
    // A waiter that moves back may make it the turn of another. It needs no Turn itself.
    waiter->notified = true;
    if (std::exchange(waiter->drained, context.drained) != context.drained)
        notify(context.now, request.name);
    waiter->notified = false;

    const Occupancy used = occupancy(request.name);
    const std::vector<Client*> queue = queue_of(*table_.find(request.name));
    const auto ahead = static_cast<std::size_t>(std::ranges::find(queue, waiter) - queue.begin());
    Response response{.state = State::Waiting, .place = waiter->place};
    if (!used.admits(*waiter, ahead)) {
        response.reason = Reason::Full;
    } else if (grace_.running(context.now, bucket)) {
        response.reason = Reason::Grace;
        response.grace_ms = grace_.left_ms(context.now, bucket);
    } else if (replicated_.cover_ms(bucket) < ttl_ms) {
        response.reason = Reason::Commit;
    } else {
        return grant(context, request.name, *waiter, used);
    }
    return response;
}

Response Server::grant(const Context& context, const Bytes& name, Client client,
                       const Occupancy& used) {
    // A slot is free, and no lease of an earlier term can be valid (rules 7 and 10).
    MUSTER_ASSERT(!used.slots.all() && !grace_.running(context.now, bucket_of(name)));
    table_.remove(name, client.id);
    client.token = next_number();
    client.slot = 0;
    while (used.slots[client.slot])
        ++client.slot;
    client.expires = context.now + std::chrono::milliseconds(client.ttl_ms);
    client.since = context.now;
    client.confirm_by = context.now + request_timeout + 2 * context.round_trip;
    ++counters_.grants;
    return renew(context, table_.add(name, std::move(client)));
}

// Remembering the ID keeps a delayed Hold from acquiring the lock for a client that is gone.
Response Server::respond(const Context& context, const Release& request) {
    released_.add(request.id);
    table_.remove(request.name, request.id);
    notify(context.now, request.name);
    return {State::Released};
}

// Rule 22. The holder may not learn of this, so its entry stays for as long as its lease.
Response Server::respond(const Context& context, const Revoke& request) {
    for (const KeptHold& hold : replicated_.kept_anywhere(request.name))
        if (hold.token == request.token)
            return kept_response(hold);
    Client* holder = table_.with_token(request.name, request.token);
    if (holder == nullptr) {
        // The holder of an earlier term may still reclaim its lease during the grace period.
        const bool may_return = term_of(request.token) < term_;
        return {.state = revoked_.contains(request.token) ? State::Released : State::Lost,
                .token = request.token,
                .grace_ms = may_return ? grace_.left_ms(context.now, bucket_of(request.name)) : 0};
    }
    if (!std::exchange(holder->revoked, true)) {
        table_.touch(request.name, *holder);
        revoked_.add(request.token);
        ++counters_.revocations;
    }
    return {.state = State::Released,
            .token = holder->token,
            .slot = holder->slot,
            .grace_ms = ms_until(context.now, holder->expires)};
}

bool Server::Occupancy::admits(const Client& waiter, std::size_t ahead) const {
    return slots.count() + ahead < std::min(limit, waiter.limit);
}

Server::Occupancy Server::occupancy(const Bytes& name) const {
    Occupancy used;
    const auto count = [&used](const auto& holder) {
        used.slots.set(holder.slot);
        used.limit = std::min(used.limit, holder.limit);
    };
    for (const KeptHold& hold : replicated_.kept_anywhere(name))
        count(hold);
    if (const auto lock = table_.all().find(name); lock != table_.all().end())
        std::ranges::for_each(lock->second.holders, count);
    return used;
}

// Sends a Turn to each waiter whose next request would be granted.
void Server::notify(TimePoint now, const Bytes& name) {
    Table::Lock* lock = table_.find(name);
    const std::size_t bucket = bucket_of(name);
    if (lock == nullptr || lock->waiters.empty() || grace_.running(now, bucket))
        return;
    const Occupancy used = occupancy(name);
    const std::vector<Client*> queue = queue_of(*lock);
    for (std::size_t i = 0; i < queue.size() && i < used.limit; ++i) {
        Client& waiter = *queue[i];
        if (!waiter.notified && used.admits(waiter, i) &&
            replicated_.cover_ms(bucket) >= waiter.ttl_ms) {
            waiter.notified = true;
            out_.push_back({waiter.peer, 0, Turn{waiter.id, term_}});
        }
    }
}

void Server::notify_all(TimePoint now) {
    for (const auto& [name, lock] : table_.all())
        notify(now, name);
}

Token Server::next_number() {
    ++issued_;
    return last_number();
}

bool Server::exhausted() const {
    return issued_ > UINT32_MAX - (1U << 20U);
}

// ---- Kept holds and jobs ----

Response Server::respond(const Context& context, const Keep& request) {
    const Hold& hold = request.hold;
    if (hold.token == 0)
        return refresh_kept(context, hold);
    Response response = respond(context, hold);
    if (response.state != State::Held)
        return response;
    // In a grace period this could be a delayed copy of a request whose hold has since been ended.
    if (grace_.running(context.now, bucket_of(hold.name))) {
        response.reason = Reason::Grace;
        response.grace_ms = grace_.left_ms(context.now, bucket_of(hold.name));
        return response;
    }
    response.reason = Reason::Commit;
    Extension next = replicated_.wanted();
    if (std::ranges::contains(next.kept, hold.token, &KeptHold::token))
        return response;
    next.kept.push_back({hold.name, election::short_name(context.from.member), response.slot,
                         table_.find(hold.name, hold.id)->limit, hold.token,
                         election::median_wall(context.clocks.walls)});
    const Reason limit = replicated_.want_more(std::move(next), context.record, context.clocks);
    return limit == Reason::None ? response : Response{State::Refused, limit};
}

// Gives the member's kept hold a new token, so that a delayed Unkeep of the old one cannot end it.
Response Server::refresh_kept(const Context& context, const Hold& request) {
    const Bytes member = election::short_name(context.from.member);
    const auto is_ours = [&](const KeptHold& hold) {
        return hold.name == request.name && hold.member == member;
    };
    std::optional<KeptHold> kept = newest_kept(replicated_.wanted().kept, is_ours);
    if (!kept)
        return {State::Lost};
    // A request keeps its own token, even if a concurrent one has replaced that since.
    const auto given = refreshed_.find(request.id);
    if (given != refreshed_.end() && given->second <= kept->token) {
        const auto committed = newest_kept(replicated_.committed().kept, is_ours);
        if (!committed || committed->token < given->second)
            return {State::Waiting, Reason::Commit};
        return {.state = State::Kept, .token = given->second, .slot = committed->slot};
    }
    // The token of a hold that is not settled yet still belongs to the client that is keeping it.
    if (replicated_.is_settled(*kept)) {
        Extension next = replicated_.wanted();
        KeptHold& stored = *std::ranges::find(next.kept, *kept);
        stored.token = kept->token = next_number();
        if (!replicated_.want(std::move(next), context.record, election::max_record_size))
            return {State::Refused, Reason::RecordFull};
        refreshed_[request.id] = kept->token;
        if (refreshed_.size() > max_entries) {
            refreshed_.erase(std::ranges::min_element(
                refreshed_, [](const auto& a, const auto& b) { return a.second < b.second; }));
        }
    }
    return kept_response(*kept);
}

Response Server::kept_response(const KeptHold& hold) const {
    if (!replicated_.is_settled(hold))
        return {State::Waiting, Reason::Commit};
    return {.state = State::Kept, .token = hold.token, .slot = hold.slot};
}

// Without a token this only looks the hold up, so that a delayed copy cannot end a later one.
Response Server::respond(const Context& context, const Unkeep& request) {
    const Bytes member =
        election::short_name(request.member.empty() ? context.from.member : request.member);
    const auto matches = [&](const KeptHold& hold) {
        return hold.name == request.name && hold.member == member &&
               (request.token == 0 || hold.token <= request.token);
    };
    const auto kept = newest_kept(replicated_.kept_anywhere(request.name), matches);
    if (!kept)
        return {State::Released};
    if (request.token == 0)
        return {.state = State::Kept, .token = kept->token, .slot = kept->slot};
    Extension next = replicated_.wanted();
    std::erase_if(next.kept, matches);
    if (!replicated_.want(std::move(next), context.record, election::max_record_size))
        return {State::Refused, Reason::RecordFull};
    return {.state = State::Waiting,
            .reason = Reason::Commit,
            .token = kept->token,
            .slot = kept->slot};
}

// "Taken" also waits for the commit. Otherwise every member could skip a period whose claim is lost
// together with the leader.
Response Server::respond(const Context& context, const ClaimJob& request) {
    const Job job = make_job(request, context.from.member);
    if (!replicated_.is_settled(job) || 2 * context.clocks.walls.size() <= context.clocks.voters)
        return {State::Waiting, Reason::Commit};
    if (request.exit_code)
        return finish_job(context, job, *request.exit_code);
    switch (judge_claim(replicated_.wanted().jobs, job, context.clocks)) {
        case JobVerdict::Yours:
            remember_claim({job.hash, request.name, context.from.member, job.start, job.end});
            return {State::Claimed};
        case JobVerdict::Taken:
            return {.state = State::Taken,
                    .exit_code = exit_code_of(*find_job(replicated_.wanted().jobs, job))};
        case JobVerdict::Implausible:
            return {.state = State::Refused,
                    .reason = Reason::Clock,
                    .wall = election::median_wall(context.clocks.walls)};
        case JobVerdict::Free:
            break;
    }
    Extension next = replicated_.wanted();
    store_job(job, next.jobs);
    Reason limit = Reason::None;
    if (next.jobs.size() > replicated_.wanted().jobs.size())
        limit = replicated_.want_more(std::move(next), context.record, context.clocks);
    else if (!replicated_.want(std::move(next), context.record, election::max_record_size))
        limit = Reason::RecordFull;
    return limit == Reason::None ? Response{State::Waiting, Reason::Commit}
                                 : Response{State::Refused, limit};
}

// Only the run that made the stored claim can give it an outcome, so a slow run cannot report for a
// later one.
Response Server::finish_job(const Context& context, Job job, std::uint8_t exit_code) {
    if (judge_claim(replicated_.wanted().jobs, job, context.clocks) != JobVerdict::Yours ||
        exit_code_of(job) == exit_code) {
        return {State::Released};
    }
    set_exit_code(job, exit_code);
    Extension next = replicated_.wanted();
    store_job(job, next.jobs);
    if (!replicated_.want(std::move(next), context.record, election::max_record_size))
        return {State::Refused, Reason::RecordFull};
    return {State::Waiting, Reason::Commit};
}

// Without a token this only looks the job up, so that a delayed copy cannot remove a later claim.
Response Server::respond(const Context& context, const RemoveJob& request) {
    Job key = make_job({request.name});
    if (request.name.empty())
        key.hash = request.hash;
    if (!replicated_.is_settled(key))
        return {.state = State::Waiting, .reason = Reason::Commit, .token = request.token};
    const Job* job = find_job(replicated_.wanted().jobs, key);
    const Token token = job == nullptr ? 0 : (Token{job->end} << 32U) + job->claimant;
    if (token != 0 && request.token == 0)
        return {.state = State::Kept, .token = token};
    if (token == 0 || token != request.token)
        return {.state = State::Released, .token = request.token};
    Extension next = replicated_.wanted();
    std::erase_if(next.jobs, [&key](const Job& each) { return each.hash == key.hash; });
    if (!replicated_.want(std::move(next), context.record, election::max_record_size))
        return {State::Refused, Reason::RecordFull};
    return {.state = State::Waiting, .reason = Reason::Commit, .token = token};
}

// ---- Listing ----

void Server::remember_claim(const JobEntry& claim) {
    claims_[claim.hash] = claim;
    if (claims_.size() > 2 * max_jobs) {
        std::erase_if(claims_, [this](const auto& each) {
            return find_job(replicated_.committed().jobs, Job{each.first}) == nullptr;
        });
    }
}

Response Server::respond(const Context& /*context*/, const JobsPage& request) const {
    std::vector<const Job*> jobs;
    for (const Job& job : replicated_.committed().jobs)
        if (job.hash >= request.first)
            jobs.push_back(&job);
    std::ranges::sort(jobs, {}, &Job::hash);
    Response page{State::Listed};
    PageBudget budget;
    for (const Job* job : jobs) {
        JobEntry entry{.hash = job->hash,
                       .name = job->name,
                       .member = job->member,
                       .start = job->start,
                       .end = job->end};
        if (const auto claim = claims_.find(job->hash);
            claim != claims_.end() && claim->second.start == job->start) {
            entry = claim->second;
        }
        entry.exit_code = exit_code_of(*job);
        if (!budget.take(entry.name, entry.member))
            break;
        page.jobs.push_back(std::move(entry));
    }
    page.more = page.jobs.size() < jobs.size();
    return page;
}

std::vector<Entry> Server::entries_of(const Context& context, const Bytes& name) const {
    std::vector<Entry> entries;
    for (const KeptHold& hold : replicated_.committed().kept)
        if (hold.name == name)
            entries.push_back(to_entry(hold, election::median_wall(context.clocks.walls)));
    if (const auto lock = table_.all().find(name); lock != table_.all().end()) {
        for (const Client& each : lock->second.holders) {
            entries.push_back({name, each.peer.member, State::Held, each.limit, each.slot,
                               each.token, 0, each.ttl_ms, each.age_ms(context.now), each.revoked});
        }
        for (const Client& each : lock->second.waiters) {
            entries.push_back({name, each.peer.member, State::Waiting, each.limit, 0, 0, each.place,
                               each.ttl_ms, each.age_ms(context.now)});
        }
    }
    const auto waiters = std::ranges::find(entries, State::Waiting, &Entry::state);
    std::sort(entries.begin(), waiters,
              [](const Entry& a, const Entry& b) { return a.slot < b.slot; });
    return entries;
}

Response Server::respond(const Context& context, const ListPage& request) const {
    // A page has at most 16 entries, so this many names are enough to tell whether more follow.
    constexpr std::size_t names_per_page = 18;
    std::set<Bytes> names;
    if (request.name.empty()) {
        for (auto lock = table_.all().lower_bound(request.after.name);
             lock != table_.all().end() && names.size() < names_per_page; ++lock) {
            names.insert(lock->first);
        }
        for (const KeptHold& hold : replicated_.committed().kept)
            names.insert(hold.name);
    } else {
        names.insert(request.name);
    }
    Response page{State::Listed};
    PageBudget budget;
    for (const Bytes& name : names) {
        for (Entry& entry : entries_of(context, name)) {
            if (cursor_of(entry) <= request.after)
                continue;
            if (!budget.take(entry.name, entry.member)) {
                page.more = true;
                return page;
            }
            page.entries.push_back(std::move(entry));
        }
    }
    return page;
}

void Server::describe(TimePoint now, Stats& stats) const {
    for (const auto& [name, lock] : table_.all()) {
        stats.holders += lock.holders.size();
        stats.waiters += lock.waiters.size();
    }
    stats.kept = replicated_.committed().kept.size();
    stats.jobs = replicated_.committed().jobs.size();
    stats.grace_ms = grace_.longest_ms(now);
    feed_.describe(now, stats);
}

// ---- The record ----

// Requests a cover for `ttl_ms` (rule 8). Returns false if the record has no room for covers.
bool Server::raise_cover(const Context& context, std::size_t bucket, std::uint32_t ttl_ms) {
    note_ttl(bucket, ttl_ms);
    if (1000U * replicated_.wanted().covers[bucket] >= ttl_ms)
        return true;
    Extension next = replicated_.wanted();
    next.covers[bucket] = static_cast<std::uint8_t>(ttl_ms / 1000);
    return replicated_.want(std::move(next), context.record, election::max_record_size);
}

void Server::note_ttl(std::size_t bucket, std::uint32_t ttl_ms) {
    longest_ttls_[bucket] =
        std::max(longest_ttls_[bucket], static_cast<std::uint8_t>(ttl_ms / 1000));
}

// Rule 9. During a grace period the table may lack valid leases, so the cover must stay (L4).
void Server::lower_covers(TimePoint now, const election::Record& record) {
    Extension next = replicated_.wanted();
    for (std::size_t bucket = 0; bucket < bucket_count; ++bucket)
        if (!grace_.running(now, bucket))
            next.covers[bucket] = std::min(next.covers[bucket], longest_ttls_[bucket]);
    (void)replicated_.want(std::move(next), record, election::max_record_size);
    lower_at_ = now + lowering_interval;
    longest_ttls_ = {};
    for (const auto& [name, lock] : table_.all())
        for (const Client& holder : lock.holders)
            note_ttl(bucket_of(name), holder.ttl_ms);
}

// Rule 20. The proposal may end a kept hold, whose lease must not come back from a mirror (M10).
bool Server::has_proposal() const {
    return replicated_.has_changes() && (feed_.is_safe(last_kept_change_) || !feed_.wants_mark());
}

std::optional<election::Record> Server::propose(const election::Record& record) {
    return replicated_.propose(record);
}

void Server::on_committed(TimePoint now, election::Key key) {
    if (!replicated_.on_committed(key))
        return;
    // A kept hold replaces its lease.
    for (const KeptHold& hold : replicated_.committed().kept) {
        if (const Client* holder = table_.in_slot(hold.name, hold.slot)) {
            released_.add(holder->id);
            table_.remove(hold.name, holder->id);
            last_kept_change_ = table_.last_change();
        }
    }
    for (const auto& [seq, peer] : std::exchange(awaiting_commit_, {}))
        out_.push_back({peer, seq, Turn{0, term_}});
    notify_all(now);
}

// ---- Changes of leader ----

FinalTable Server::final_table(TimePoint now) const {
    FinalTable table{grace_.left(now), {}};
    for (const auto& [name, lock] : table_.all()) {
        for (const std::vector<Client>* clients : {&lock.holders, &lock.waiters}) {
            for (const Client& each : *clients) {
                if (now < each.expires) {
                    table.entries.push_back(
                        each.to_table_entry(now, name, ms_until(now, each.expires)));
                }
            }
        }
    }
    return table;
}

// Timers continue with the time that they had left. Restarting them would keep a dead holder, or a
// grace period, alive for as long as leaders keep resigning.
void Server::adopt(TimePoint now, const FinalTable& table) {
    in_use_ = true;
    for (const TableEntry& entry : table.entries)
        adopt_entry(now, entry);
    grace_.shorten(now, table.grace);
    table_.touch_all();
    grace_ends_at_ = grace_.next_end(now);
    notify_all(now);
}

void Server::adopt_entry(TimePoint now, const TableEntry& entry) {
    const std::size_t bucket = bucket_of(entry.name);
    // Once a grace period is over, the leases in its bucket have been reclaimed or have ended.
    if (released_.contains(entry.id) || !grace_.running(now, bucket))
        return;
    // A mirror may still list a lease that has lost its cover or has become a kept hold.
    if (entry.token != 0 &&
        (entry.ttl_ms > replicated_.cover_ms(bucket) || inherited_kept_.contains(entry.token))) {
        return;
    }
    Client client{
        entry.id,    {entry.member}, entry.limit, entry.ttl_ms,
        entry.place, entry.token,    entry.slot,  now + std::chrono::milliseconds(entry.left_ms)};
    client.revoked = entry.revoked;
    if (entry.age_ms)
        client.since = now - std::chrono::milliseconds(*entry.age_ms);
    Client* known = table_.find(entry.name, entry.id);
    if (known != nullptr && known->token >= entry.token) {
        known->expires = std::max(known->expires, client.expires);
        known->ttl_ms = std::max(known->ttl_ms, entry.ttl_ms);
        if (known->token == entry.token) {
            known->since = client.since;
            known->revoked = known->revoked || entry.revoked;
        }
        table_.touch(entry.name, *known);
        note_ttl(bucket, entry.ttl_ms);
    } else if (entry.token != 0) {
        (void)install(entry.name, std::move(client));
    } else {
        table_.add(entry.name, std::move(client));
    }
}

// ---- Invariants ----

void Server::check() const {
    table_.check();
    replicated_.check();
    feed_.check();
    // An unused server sets no timer, so its entries would never expire.
    MUSTER_ASSERT(in_use_ || table_.size() == 0);
    // Places and tokens come from one counter (rule 6).
    std::vector<Token> tokens;
    for (const auto& [name, lock] : table_.all()) {
        check_holders(name, lock.holders);
        for (const Client& holder : lock.holders)
            tokens.push_back(holder.token);
        for (const Client& waiter : lock.waiters)
            MUSTER_ASSERT(waiter.place <= last_number());
    }
    std::ranges::sort(tokens);
    MUSTER_ASSERT(std::ranges::adjacent_find(tokens) == tokens.end());
    MUSTER_ASSERT(tokens.empty() || tokens.back() <= last_number());
    for (const KeptHold& hold : replicated_.wanted().kept)
        MUSTER_ASSERT(hold.token <= last_number());
}

void Server::check_holders(const Bytes& name, const std::vector<Client>& holders) const {
    const std::size_t bucket = bucket_of(name);
    bool has_new_grant = false;
    std::uint32_t limit = max_limit;
    for (const Client& holder : holders) {
        limit = std::min(limit, holder.limit);
        for (const Extension* version : replicated_.versions()) {
            // The next leader waits for this lease, whichever version it inherits (rules 8 and 9).
            MUSTER_ASSERT(1000U * version->covers[bucket] >= holder.ttl_ms);
            // A lease shares its slot only with the kept hold that is replacing it (L12).
            for (const KeptHold& hold : version->kept) {
                MUSTER_ASSERT(hold.slot != holder.slot || hold.token == holder.token ||
                              hold.name != name);
            }
        }
        if (term_of(holder.token) != term_)
            continue;
        has_new_grant = true;
        // It was granted after the grace period, and outlasts the client's lease (rules 10 and 5).
        const std::chrono::milliseconds promise(election::promise_ms(holder.ttl_ms, drift_ppm_));
        MUSTER_ASSERT(holder.since && !grace_.running(*holder.since, bucket));
        MUSTER_ASSERT(holder.expires >= *holder.since + promise);
    }
    // Stale reclaims may exceed the limit, but nothing is granted beside them (rule 7).
    MUSTER_ASSERT(!has_new_grant || holders.size() <= limit);
}

}  // namespace muster::locks
