// Each command becomes one request to the leader, and is answered when that request ends.
#include "agent/frontends/api/protocol/locks.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "agent/features/locks/jobs.h"
#include "agent/frontends/api/handlers/all.h"
#include "agent/frontends/api/handlers/waiter_state.h"
#include "swim/base/hex.h"

namespace muster::api {

namespace {

using LockCall = Call<LockReply>;

Error lock_error(const locks::Reply& reply) {
    using enum locks::Reason;
    switch (reply.reason) {
        case NoVoters:
            return {reply.error, ErrorCode::NoVoters};
        case TableFull:
        case TooManyKept:
        case TooManyJobs:
        case RecordFull:
            return {reply.error, ErrorCode::LockLimit};
        default:
            return {reply.error, reply.state == locks::State::Unavailable ? ErrorCode::NoLeader
                                                                          : ErrorCode::Other};
    }
}

void answer_lock_call(const LockCall& call, const locks::Reply& reply, bool is_holder) {
    const bool needs_operator = reply.reason == locks::Reason::NoVoters;
    if (reply.state == locks::State::Refused || (needs_operator && !is_holder))
        return call.fail(lock_error(reply));
    const auto cluster_id = static_cast<std::uint64_t>(reply.cluster);
    call.reply({.state = reply.state,
                .reason = reply.state == locks::State::Unavailable ? reply.error
                                                                   : Bytes(to_string(reply.reason)),
                .ttl = std::chrono::milliseconds(reply.ttl_ms),
                .place = reply.place,
                .token = reply.token,
                .slot = reply.slot,
                .cluster = cluster_id == 0 ? Bytes() : hex16(cluster_id),
                .grace = std::chrono::milliseconds(reply.grace_ms),
                .exit_code = reply.exit_code});
}

// Fills in the names and members that the leader does not know from this agent's job events.
JobsReply named_jobs(std::vector<locks::JobEntry> jobs,
                     const std::vector<history::Change>& events) {
    for (const history::Change& event : events) {
        const std::uint64_t hash = locks::make_job({event.subject}).hash;
        const auto job = std::ranges::partition_point(
            jobs, [hash](const auto& each) { return each.hash < hash; });
        if (job == jobs.end() || job->hash != hash)
            continue;
        job->name = event.subject;
        if (job->member.empty() && event.kind == history::Kind::JobClaimed &&
            event.period_start() == job->start) {
            job->member = event.payload;
        }
    }
    return JobsReply::of(jobs);
}

void list_jobs(Backend& backend, NoBody, const Call<JobsReply>& call) {
    call.caller().yield();
    const auto respond = [&backend, call](const locks::Reply& reply) {
        if (reply.state != locks::State::Listed)
            return call.fail(lock_error(reply));
        const auto lacks_member = [](const locks::JobEntry& job) { return job.member.empty(); };
        if (std::ranges::none_of(reply.jobs, lacks_member))
            return call.reply(JobsReply::of(reply.jobs));
        history::Query query;
        query.latest_job_events = true;
        const auto add_names = [call, jobs = reply.jobs](const Result<history::Page>& page) {
            call.reply(page ? named_jobs(jobs, page->changes) : JobsReply::of(jobs));
        };
        backend.history.changes(query, call.then(add_names));
    };
    backend.locks.lock_request(locks::ListJobs{}, call.then(respond));
}

class LockHandlers {
public:
    explicit LockHandlers(LockBackend& backend) : backend_(&backend) {}

    void hold(const LockRequest& request, const LockCall& call) {
        if (request.token != 0) {
            submit(request.to_hold(), call, /*is_holder=*/true);
            return;
        }
        const auto waiter = call.caller().state<WaiterState>(waiters_);
        const bool may_wait = waiter->admit(request, call.caller().config().limits);
        locks::Hold attempt = request.to_hold();
        attempt.wait = attempt.wait && may_wait;  // a free lock is granted even at the limit
        const auto respond = [this, call, attempt, may_wait](const locks::Reply& reply) {
            if (reply.state != locks::State::Waiting && reply.state != locks::State::Unavailable)
                call.caller().state<WaiterState>(waiters_)->stop_waiting();
            else if (!may_wait && reply.reason != locks::Reason::Commit)
                return refuse_waiter(attempt, call);
            answer_lock_call(call, reply, /*is_holder=*/false);
        };
        waiter->cancel_on_close(backend_->lock_request(attempt, call.then(respond)));
    }

    void keep(const LockRequest& request, const LockCall& call) {
        submit(locks::Keep{request.to_hold()}, call, /*is_holder=*/request.token != 0);
    }

    void release(const LockReleaseRequest& request, const LockCall& call) {
        call.caller().state<WaiterState>(waiters_)->stop_waiting();
        submit(locks::Release{request.name, request.id}, call);
    }

    void unkeep(const LockUnkeepRequest& request, const LockCall& call) {
        submit(locks::Unkeep{request.name, request.member, request.token}, call);
    }

    void claim(const JobClaimRequest& request, const LockCall& call) {
        submit(request.to_claim(), call);
    }

    void finish(const JobFinishRequest& request, const LockCall& call) {
        submit(request.to_claim(), call);
    }

    void revoke(const LockRevokeRequest& request, const LockCall& call) {
        submit(locks::Revoke{request.name, request.token}, call);
    }

    void remove_job(const JobRemoveRequest& request, const LockCall& call) {
        submit(request.to_removal(), call);
    }

    void list(const LocksRequest& request, const Call<LocksReply>& call) {
        call.caller().yield();  // the list may be long
        const auto respond = [call](const locks::Reply& reply) {
            reply.state == locks::State::Listed ? call.reply(LocksReply::of(reply.entries))
                                                : call.fail(lock_error(reply));
        };
        backend_->lock_request(locks::List{request.name}, call.then(respond));
    }

private:
    void refuse_waiter(const locks::Hold& attempt, const LockCall& call) {
        ++call.caller().stats().refused["too-many-waiters"];
        const Limits& limits = call.caller().config().limits;
        call.fail(
            Error{fmt::format("too many clients of this agent are waiting: the limit is {} for one "
                              "lock and {} in all (look for a stuck holder in `muster locks`)",
                              limits.waiters_per_lock, limits.waiters),
                  ErrorCode::LockLimit});
        backend_->lock_request(locks::Release{attempt.name, attempt.id},
                               [](const locks::Reply&) {});
    }

    void submit(const locks::Request& request, const LockCall& call, bool is_holder = false) {
        const auto respond = [call, is_holder](const locks::Reply& reply) {
            answer_lock_call(call, reply, is_holder);
        };
        backend_->lock_request(request, call.then(respond));
    }

    LockBackend* backend_;
    std::shared_ptr<WaiterState::Names> waiters_ = std::make_shared<WaiterState::Names>();
};

}  // namespace

void add_lock_handlers(Router& router, Backend& backend) {
    auto& handlers = router.make<LockHandlers>(backend.locks);
    router.add(commands::lock_hold, &LockHandlers::hold, handlers);
    router.add(commands::lock_keep, &LockHandlers::keep, handlers);
    router.add(commands::lock_release, &LockHandlers::release, handlers);
    router.add(commands::lock_unkeep, &LockHandlers::unkeep, handlers);
    router.add(commands::job_claim, &LockHandlers::claim, handlers);
    router.add(commands::job_finish, &LockHandlers::finish, handlers);
    router.add(commands::locks, &LockHandlers::list, handlers);
    router.add(commands::lock_revoke, &LockHandlers::revoke, handlers);
    router.add(commands::job_remove, &LockHandlers::remove_job, handlers);
    router.add(commands::jobs, list_jobs, backend);
}

}  // namespace muster::api
