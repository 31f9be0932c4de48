#include <fmt/format.h>

#include "agent/controllers/lock_controller.h"
#include "agent/features/events/log_lines.h"
#include "agent/features/locks/driver/lock_driver.h"
#include "agent/frontends/api/protocol/locks.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace muster {

namespace {

bool is_listing(const locks::Request& request) {
    return std::holds_alternative<locks::List>(request) ||
           std::holds_alternative<locks::ListJobs>(request);
}

}  // namespace

std::function<void()> LockController::lock_request(const locks::Request& request, Done done) {
    if (!is_listing(request))
        ++counters_.requests;
    if (const auto* release = std::get_if<locks::Release>(&request)) {
        const TimePoint now = loop_.now();
        report(now, tracker_.on_release(now, release->name, release->id));
        const auto [first, last] = pending_holds_.equal_range({release->name, release->id});
        std::for_each(first, last, [](auto& each) { each.second = true; });
    }
    const auto* hold = std::get_if<locks::Hold>(&request);
    const auto pending = hold != nullptr
                             ? pending_holds_.emplace(std::pair(hold->name, hold->id), false)
                             : pending_holds_.end();
    auto on_done = [this, request, pending, callback = std::move(done)](const locks::Reply& reply) {
        const bool was_released =
            pending != pending_holds_.end() && pending_holds_.extract(pending).mapped();
        if (!was_released)
            on_reply(request, reply);
        callback(reply);
    };
    const RequestId id =
        driver_.submit<locks::Reply>(std::move(on_done), &LockDriver::submit, request);
    // A connection may close while the node's effects are being performed, so cancel later.
    return [this, id, alive = std::weak_ptr(alive_)] {
        if (!alive.expired() && driver_.is_pending(id)) {
            loop_.post(
                [this, id] { driver_.submit(nullptr, &LockDriver::submit, locks::Cancel{id}); });
        }
    };
}

void LockController::on_reply(const locks::Request& request, const locks::Reply& reply) {
    using locks::State;
    if (is_listing(request))
        return;  // the web page lists the locks even if the cluster does not use them
    const TimePoint now = loop_.now();
    problems_.on_reply(now, reply);
    // Cancelled requests end as Unavailable with Reason::None. Do not count them as failures.
    counters_.unavailable +=
        reply.state == State::Unavailable && reply.reason != locks::Reason::None ? 1U : 0U;
    counters_.refused += reply.state == State::Refused ? 1U : 0U;
    if (const auto* hold = std::get_if<locks::Hold>(&request))
        on_hold_reply(now, *hold, reply);
    if (const auto* keep = std::get_if<locks::Keep>(&request))
        on_hold_reply(now, keep->hold, reply);
    if (const auto* claim = std::get_if<locks::ClaimJob>(&request);
        claim != nullptr && !claim->exit_code &&
        (reply.state == State::Claimed || reply.state == State::Taken)) {
        counters_.jobs_claimed += reply.state == State::Claimed ? 1U : 0U;
        const history::Kind kind =
            reply.state == State::Claimed ? history::Kind::JobClaimed : history::Kind::JobSkipped;
        counters_.events_omitted += recorder_.record(now, kind, *claim) ? 0U : 1U;
    }
    if (reply.state == State::Released && reply.token != 0)
        log_intervention(request);
    if (const auto* unkeep = std::get_if<locks::Unkeep>(&request);
        unkeep != nullptr && reply.state == State::Released && reply.token != 0) {
        report(now, history::LockEvent{history::Kind::LockReleased, unkeep->name, reply.token,
                                       reply.slot, history::lock_unlocked});
    }
}

void LockController::log_intervention(const locks::Request& request) {
    if (const auto* revoked = std::get_if<locks::Revoke>(&request)) {
        if (std::exchange(last_revoked_, revoked->token) == revoked->token)
            return;  // the client repeats the request until the token is gone
        log_.info(fmt::format("a client revoked lock {} (token {})",
                              events::quote_name(revoked->name), revoked->token));
    } else if (const auto* removal = std::get_if<locks::RemoveJob>(&request)) {
        log_.info("a client removed job " + (removal->name.empty()
                                                 ? api::job_id(removal->hash)
                                                 : events::quote_name(removal->name)));
    }
}

void LockController::on_hold_reply(TimePoint now, const locks::Hold& hold,
                                   const locks::Reply& reply) {
    const history::LockTracker::Holder granted{hold.name, hold.id, reply.token, reply.slot};
    switch (reply.state) {
        case locks::State::Held:
            return report(now,
                          tracker_.on_held(now, granted, std::chrono::milliseconds(reply.ttl_ms),
                                           /*is_renewal=*/hold.token != 0));
        case locks::State::Kept:
            return report(now, tracker_.on_kept(now, granted));
        case locks::State::Lost:
            return report(now, tracker_.on_lost(now, {hold.name, hold.id, hold.token, hold.slot}),
                          reply.reason == locks::Reason::Revoked);
        case locks::State::Unavailable:
            return tracker_.on_unavailable(hold.name, hold.id);
        default:
            return;
    }
}

void LockController::tick(TimePoint now) {
    for (const history::LockEvent& loss : tracker_.expire(now))
        report(now, loss);
}

void LockController::report(TimePoint now, const std::optional<history::LockEvent>& event,
                            bool by_operator) {
    if (!event)
        return;
    counters_.acquired += event->kind == history::Kind::LockAcquired ? 1U : 0U;
    counters_.released += event->kind == history::Kind::LockReleased ? 1U : 0U;
    if (event->kind == history::Kind::LockLost) {
        ++counters_.lost;
        if (!by_operator)
            problems_.on_loss(now, *event);
    }
    if (!recorder_.record(now, *event))
        ++counters_.events_omitted;
}

void LockController::add_stats(api::Stats& stats) const {
    if (counters_.requests == 0 && driver_.leader().mode != election::Mode::Quorum)
        return;
    const locks::Stats table = driver_.node().feature<LockDriver>().stats(loop_.now());
    api::Stats::mapped_type& section = stats["locks"];
    for (const auto& [key, value] : std::initializer_list<std::pair<const char*, std::uint64_t>>{
             {"held", tracker_.held()},
             {"requests", counters_.requests},
             {"unavailable", counters_.unavailable},
             {"refused", counters_.refused},
             {"acquired", counters_.acquired},
             {"released", counters_.released},
             {"lost", counters_.lost},
             {"jobs_claimed", counters_.jobs_claimed},
             {"events_omitted", counters_.events_omitted},
             {"leader_holders", table.holders},
             {"leader_waiters", table.waiters},
             {"leader_kept", table.kept},
             {"leader_jobs", table.jobs},
             {"leader_grace_ms", table.grace_ms},
             {"leader_record_bytes", table.record_bytes},
             {"annex_bytes", table.annex_bytes},
             {"leader_grants", table.grants},
             {"leader_reclaims", table.reclaims},
             {"leader_expirations", table.expirations},
             {"leader_revocations", table.revocations},
             {"leader_mirrors", table.mirrors},
             {"leader_mirrored", table.mirrored ? 1U : 0U},
             {"leader_mirrors_adopted", table.mirrors_adopted},
             {"leader_tables_adopted", table.tables_adopted}}) {
        section[key] = std::to_string(value);
    }
}

void LockController::add_findings(diagnostics::Report& report) const {
    const TimePoint now = loop_.now();
    diagnostics::LockFacts found = problems_.facts(now);
    found.table = driver_.node().feature<LockDriver>().stats(now);
    for (const locks::Entry& hold : found.table.kept_holds) {
        const std::optional<MemberView> member = driver_.node().member(hold.member);
        found.keepers.push_back({.lock = hold.name,
                                 .member = hold.member,
                                 .status = member ? member->status : cluster::Status::None,
                                 .status_age = member ? now - member->since : Duration()});
    }
    diagnose(found, report);
}

}  // namespace muster
