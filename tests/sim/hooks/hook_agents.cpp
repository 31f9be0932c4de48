#include "tests/sim/hooks/hook_agents.h"

#include <algorithm>

#include "agent/features/history/unreached_members.h"
#include "agent/features/hooks/driver/node_conditions.h"
#include "agent/features/hooks/net_change.h"
#include "agent/features/remote/driver/remote_driver.h"
#include "agent/storage/journal/journal_db.h"
#include "swim/base/startup.h"

namespace muster::sim {

// What an agent loses when it exits.
struct HookAgents::Run {
    Run(RunId its_id, TimePoint now, std::uint64_t seed)
        : id(its_id), started(now), scheduler(seed) {}

    RunId id;
    TimePoint started;
    hooks::Scheduler scheduler;
    std::map<std::string, hooks::Filter> filters;
    std::shared_ptr<history::HookRoutes> routes;
    history::UnreachedMembers unreached;
    journal::Batch batch;
    bool must_compare = false;
    std::map<RequestId, hooks::Question> questions;
    TimePoint wake = never;
};

struct HookAgents::Agent {
    std::unique_ptr<journal::JournalDb> db = std::move(journal::JournalDb::open("", {})->db);
    bool is_disk_full = false;
    std::unique_ptr<Run> run;
};

HookAgents::HookAgents(Sim& sim, Process process)
    : sim_(sim), process_(std::move(process)), random_(sim.seed()) {
    sim.watch([this](HostId host, const Effects& effects) { on_effects(host, effects); });
}

HookAgents::~HookAgents() = default;

HookAgents::Run& HookAgents::run(HostId host) const {
    return *agents_.at(host)->run;
}

hooks::Timestamp HookAgents::timestamp(HostId host) const {
    return {sim_.local_time(host), sim_.wall_time(host).count()};
}

hooks::Conditions HookAgents::conditions(HostId host) const {
    const TimePoint now = sim_.local_time(host);
    hooks::Conditions current =
        hooks::conditions_of(sim_.node(host), now, now - run(host).started,
                             sim_.config(host).election->config.candidate, specs_of(host));
    current.lacks_member_news = sim_.node(host).awaits_members() || !run(host).unreached.empty();
    current.journal_fails = agents_.at(host)->is_disk_full;
    return current;
}

void HookAgents::configure(const std::vector<hooks::Spec>& specs) {
    specs_ = specs;
    own_specs_.clear();
    for (const auto& [host, agent] : agents_) {
        if (sim_.running(host)) {
            load(host, /*is_reload=*/true);
            step(host);
        }
    }
}

void HookAgents::configure(HostId host, const std::vector<hooks::Spec>& specs) {
    own_specs_[host] = specs;
    if (agents_.contains(host) && sim_.running(host)) {
        load(host, /*is_reload=*/true);
        step(host);
    }
}

const std::vector<hooks::Spec>& HookAgents::specs_of(HostId host) const {
    const auto own = own_specs_.find(host);
    return own == own_specs_.end() ? specs_ : own->second;
}

std::size_t HookAgents::replay_dead_letters(HostId host) {
    const std::vector<history::DeadLetter> letters = *agents_.at(host)->db->dead("");
    for (const history::DeadLetter& letter : letters) {
        run(host).batch.outcomes.push_back(
            {letter.delivery.hook, letter.delivery.seq, history::DeliveryOutcome::Type::Replayed});
    }
    step(host);
    return letters.size();
}

void HookAgents::wipe(HostId host) {
    agents_.erase(host);
}

void HookAgents::set_disk_full(HostId host, bool is_full) {
    agents_.at(host)->is_disk_full = is_full;
    later(host, {}, [] {});
}

bool HookAgents::is_idle(HostId host) const {
    return !run(host).scheduler.has_work() && run(host).questions.empty();
}

// Runs `action` and a step on the agent's event loop, unless the agent exits first.
void HookAgents::later(HostId host, Duration delay, const std::function<void()>& action) {
    sim_.after(delay, [this, host, action, id = sim_.run_id(host)] {
        if (sim_.run_id(host) != id)
            return;
        if (sim_.process(host) == ProcessState::Paused)
            return later(host, 100ms, action);
        if (sim_.running(host)) {
            action();
            step(host);
        }
    });
}

void HookAgents::start(HostId host) {
    Agent& agent = *agents_.at(host);
    agent.run = std::make_unique<Run>(sim_.run_id(host), sim_.local_time(host), random_.next());
    agent.run->unreached =
        history::UnreachedMembers(agent.db->view_at({.seq = agent.db->extent()->newest})->members);
    agent.run->scheduler.remember_hooks(*agent.db->hook_names());
    load(host, /*is_reload=*/false);
    later(host, startup_period, [this, host] { run(host).must_compare = true; });
    const auto selects_start = [](const hooks::Spec& spec) {
        return spec.on.contains(history::Kind::Start, {});
    };
    if (std::ranges::any_of(specs_of(host), selects_start)) {
        history::Change change;
        change.subject = sim_.name(host);
        record(host, change);
    }
}

void HookAgents::record(HostId host, history::Change change) {
    change.wall_ns = timestamp(host).wall_ns;
    change.clock_ns = sim_.local_time(host).time_since_epoch().count();
    run(host).unreached.observe(change);
    run(host).batch.changes.push_back(std::move(change));
}

void HookAgents::load(HostId host, bool is_reload) {
    Run& own = run(host);
    own.routes = std::make_shared<history::HookRoutes>();
    for (const hooks::Spec& spec : specs_of(host)) {
        const hooks::Filter filter = *hooks::Filter::compile(spec, sim_.name(host));
        own.filters.insert_or_assign(spec.name, filter);
        own.routes->push_back(route_of(spec, filter));
    }
    own.batch.prune_hooks = true;
    own.scheduler.configure(specs_of(host), sim_.name(host));
    journal::JournalDb& db = *agents_.at(host)->db;
    apply(host,
          own.scheduler.restore(timestamp(host), conditions(host), *db.call_history(),
                                is_reload ? std::vector<history::Delivery>() : *db.waiting()));
}

void HookAgents::on_effects(HostId host, const Effects& effects) {
    std::unique_ptr<Agent>& agent = agents_[host];
    if (!agent)
        agent = std::make_unique<Agent>();
    if (!agent->run || agent->run->id != sim_.run_id(host))
        start(host);
    Run& own = *agent->run;
    const auto record_all = [&](const auto& events) {
        for (const auto& event : events)
            record(host, history::change_of(event));
    };
    record_all(effects.events);
    record_all(effects.user_events);
    record_all(effects.ring_changes);
    if (agent->is_disk_full || own.scheduler.watches_side())
        own.scheduler.observe(sim_.local_time(host), conditions(host));
    // A hook that waits for its side relies on the event loop, which ticks after every input.
    const auto needs_side = [](const hooks::Spec& spec) {
        return spec.only == hooks::Spec::Only::Majority || spec.only == hooks::Spec::Only::Quorum;
    };
    if ((!own.batch.changes.empty() && !agent->is_disk_full) || !effects.leadership.empty() ||
        (std::ranges::any_of(specs_of(host), needs_side) && own.scheduler.has_work())) {
        write(host);
        later(host, 2ms, [] {});
    }
    for (const remote::Incoming& call : effects.remote_calls) {
        later(host, {}, [this, host, call] {
            hooks::Scheduler::Actions out;
            const Bytes answer = run(host).scheduler.answer(
                timestamp(host), conditions(host), call.from, call.body,
                sim_.local_time(host) - run(host).started, /*is_behind=*/false, out);
            apply(host, out);
            sim_.call(host, &RemoteDriver::finish, call.ticket, answer);
        });
    }
    for (const remote::Reply& reply : effects.remote_replies) {
        later(host, {}, [this, host, reply] {
            const hooks::Question question = run(host).questions.extract(reply.request).mapped();
            apply(host, run(host).scheduler.on_reply(timestamp(host), conditions(host), question,
                                                     hooks::answer_in(reply)));
        });
    }
}

void HookAgents::write(HostId host) {
    Run& own = run(host);
    if (agents_.at(host)->is_disk_full ||
        (own.batch.changes.empty() && own.batch.outcomes.empty() && own.batch.call_log.empty() &&
         !own.must_compare)) {
        return;
    }
    journal::Batch batch = std::exchange(own.batch, {});
    batch.routes = own.routes;
    if (std::exchange(own.must_compare, false)) {
        batch.full_view = {{},
                           Bytes(history::cause_restart),
                           timestamp(host).wall_ns,
                           sim_.local_time(host).time_since_epoch().count()};
        std::vector<MemberView> members;
        sim_.node(host).members(members);
        for (const MemberView& member : members) {
            batch.full_view->members[Bytes(member.name)] = {
                history::member_state_of(member.status, member.suspect), member.endpoint,
                Bytes(member.tags), member.versions, member.incarnation};
        }
        own.unreached.clear();
    }
    const history::AppendResult written = *agents_.at(host)->db->append(batch);
    if (!batch.changes.empty() || batch.full_view || !written.deliveries.empty())
        apply(host, own.scheduler.on_written(timestamp(host), conditions(host), written));
}

void HookAgents::step(HostId host) {
    if (!sim_.running(host) || agents_.at(host)->is_disk_full)
        return;
    Run& own = run(host);
    write(host);
    if (own.scheduler.has_work())
        apply(host, own.scheduler.tick(timestamp(host), conditions(host)));
    write(host);
    const TimePoint now = sim_.local_time(host);
    const TimePoint deadline = own.scheduler.next_deadline(now);
    MUSTER_ASSERT(deadline > now);  // or the agent's event loop would spin
    if (deadline != never && (deadline < own.wake || own.wake <= now)) {
        own.wake = deadline;
        later(host, deadline - now, [] {});
    }
}

void HookAgents::apply(HostId host, const hooks::Scheduler::Actions& actions) {
    journal::Batch& batch = run(host).batch;
    batch.outcomes.append_range(actions.outcomes);
    batch.call_log.append_range(actions.call_log);
    for (const hooks::Question& question : actions.questions) {
        run(host).questions.emplace(++last_request_, question);
        later(host, {}, [this, host, question, request = last_request_] {
            sim_.call(host, &RemoteDriver::call, request,
                      remote::Call{question.member, question.body, question.timeout});
        });
    }
    if (actions.looks_up_leader)
        later(host, {}, [this, host] { sim_.leader_request(host, election::QueryLeader{}); });
    for (const hooks::Scheduler::Start& start : actions.starts)
        execute(host, start);
}

void HookAgents::execute(HostId host, const hooks::Scheduler::Start& start) {
    std::vector<history::Change> changes = *agents_.at(host)->db->changes(start.seqs);
    if (start.merge)
        changes = net_changes(changes, run(host).filters.at(start.spec->name));
    const Duration lengths[] = {50ms, 50ms, 300ms, 300ms, 1s, 4s};
    const Duration length = run_length_.value_or(lengths[random_.below(std::size(lengths))]);
    const bool ok = process_(host, start.spec->name, changes, length);
    later(host, length, [this, host, ok, id = start.run] {
        apply(host, run(host).scheduler.on_run_finished(timestamp(host), id, {.ok = ok}));
    });
}

}  // namespace muster::sim
