// Runs one hook with `only = "leader"` on several hosts, whose views and links a test controls.
// Each host has a real journal database and scheduler. A call is formatted as "HOST: KIND SUBJECT".
#pragma once

#include <catch2/catch.hpp>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "agent/features/hooks/filter.h"
#include "agent/features/hooks/scheduler.h"
#include "agent/storage/journal/journal_db.h"

namespace muster::hooks {

class LineScript {
public:
    struct Host {
        std::unique_ptr<journal::JournalDb> db = std::move(journal::JournalDb::open("", {})->db);
        std::optional<Scheduler> scheduler;
        bool is_listed = true;     // as a live member of the line
        bool is_reachable = true;  // over TCP
        bool has_majority = true;
        bool has_quorum = false;
        Spec spec;
        Duration clock_error{};
        TimePoint started;
        bool is_frozen = false;
        bool hook_fails = false;
        bool hook_hangs = false;
        std::optional<Bytes> fixed_answer;  // if set, it only gives this answer to every question
        std::vector<Scheduler::RunId> runs;
        std::vector<std::pair<TimePoint, Question>> questions;
    };

    // Each character of `names` is a host, and the first one leads.
    LineScript(Spec hook, const std::string& names) : spec(std::move(hook)), leader(1, names[0]) {
        for (const char name : names)
            start(name);
    }

    Spec spec;
    Bytes leader;
    std::size_t questions = 0;

    Host& operator[](char name) { return hosts_[name]; }

    // Also restarts a host after a crash.
    void start(char name) {
        Host& host = hosts_[name];
        host.spec = spec;
        host.started = now_;
        host.runs.clear();
        host.questions.clear();
        host.scheduler.emplace(1).configure({spec}, Bytes(1, name));
        apply(name, host.scheduler->restore(now(name), conditions(name), *host.db->call_history(),
                                            *host.db->waiting()));
    }
    void boot(char name) {
        hosts_[name].is_frozen = false;
        hosts_[name].is_listed = true;
        start(name);
    }
    // Gives these hosts another hook. The others get it when they start.
    void reload(const std::string& names, const Spec& hook) {
        spec = hook;
        for (const char name : names) {
            Host& host = hosts_[name];
            host.spec = spec;
            host.scheduler->configure({spec}, Bytes(1, name));
            apply(name, host.scheduler->restore(now(name), conditions(name),
                                                *host.db->call_history(), {}));
        }
    }
    void kill(char name) {
        hosts_[name].is_frozen = true;
        hosts_[name].is_listed = false;
    }

    // Without `has_hook`, the journal records the change as if the hook did not exist.
    void see(const std::string& names, history::Change change, bool has_hook = true) {
        change.clock_ns = now_.time_since_epoch().count();
        for (const char name : names) {
            change.wall_ns = now(name).wall_ns;
            write(name, {.changes = {change}}, has_hook);
        }
    }
    void write(char name, journal::Batch batch, bool has_hook = true) {
        Host& host = hosts_[name];
        if (has_hook) {
            batch.routes = std::make_shared<history::HookRoutes>(
                1, route_of(host.spec, *Filter::compile(host.spec, Bytes(1, name))));
        }
        const history::AppendResult written = *host.db->append(batch);
        apply(name, host.scheduler->on_written(now(name), conditions(name), written));
    }

    // Returns the successful calls that start meanwhile.
    std::vector<std::string> run_for(Duration time) {
        for (const TimePoint end = now_ + time; now_ < end; now_ += std::chrono::milliseconds(50)) {
            for (auto& [name, host] : hosts_)
                if (!host.is_frozen && !host.fixed_answer)
                    step(name, host);
        }
        return std::exchange(calls_, {});
    }

    HookStatus status(char name) { return hosts_[name].scheduler->status(now_).front(); }

    Bytes answer(char name, char from, const Bytes& question) {
        Host& host = hosts_[name];
        if (host.fixed_answer)
            return *host.fixed_answer;
        Scheduler::Actions out;
        Bytes body = host.scheduler->answer(now(name), conditions(name), Bytes(1, from), question,
                                            std::chrono::hours(1), /*is_behind=*/false, out);
        apply(name, out);
        return body;
    }

private:
    Timestamp now(char name) {
        return {now_, (now_ + hosts_[name].clock_error).time_since_epoch().count()};
    }

    Conditions conditions(char self) {
        Line line{.leader = leader, .includes_self = hosts_[self].is_listed};
        for (const auto& [name, host] : hosts_)
            if (name != self && host.is_listed)
                line.peers.emplace_back(1, name);
        return {.is_leader = leader == Bytes(1, self),
                .leader_known = !leader.empty(),
                .quorum = hosts_[self].has_quorum,
                .majority = hosts_[self].has_majority,
                .line = line,
                .uptime = now_ - hosts_[self].started};
    }

    void step(char name, Host& host) {
        for (const auto& [asked_at, question] : std::exchange(host.questions, {})) {
            const Host& peer = hosts_[question.member[0]];
            std::optional<Bytes> body;
            if (now_ < asked_at + question.timeout) {
                if (!host.is_reachable || !peer.is_reachable || peer.is_frozen) {
                    host.questions.emplace_back(asked_at, question);
                    continue;
                }
                body = answer(question.member[0], name, question.body);
            }
            apply(name, host.scheduler->on_reply(now(name), conditions(name), question, body));
        }
        if (!host.hook_hangs) {
            for (const Scheduler::RunId run : std::exchange(host.runs, {})) {
                apply(name,
                      host.scheduler->on_run_finished(now(name), run, {.ok = !host.hook_fails}));
            }
        }
        if (host.scheduler->has_work())
            apply(name, host.scheduler->tick(now(name), conditions(name)));
    }

    void apply(char name, const Scheduler::Actions& actions) {
        Host& host = hosts_[name];
        if (!actions.outcomes.empty() || !actions.call_log.empty()) {
            REQUIRE(host.db->append(
                {.changes = {}, .outcomes = actions.outcomes, .call_log = actions.call_log}));
        }
        for (const Question& question : actions.questions)
            host.questions.emplace_back(now_, question);
        questions += actions.questions.size();
        for (const Scheduler::Start& start : actions.starts) {
            host.runs.push_back(start.run);
            const std::vector<history::Change> changes = *host.db->changes(start.seqs);
            for (const history::Change& change : changes) {
                if (!host.hook_fails) {
                    calls_.push_back(Bytes(1, name) + ": " + to_string(change.kind) + " " +
                                     change.subject);
                }
            }
        }
    }

    std::map<char, Host> hosts_;
    TimePoint now_{std::chrono::hours(24 * 400)};
    std::vector<std::string> calls_;
};

}  // namespace muster::hooks
