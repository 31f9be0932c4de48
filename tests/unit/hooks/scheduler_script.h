// Drives a Scheduler in tests. Runs are formatted as "HOOK: SEQ SEQ (try N)", and outcomes as "HOOK
// SEQ done".
#pragma once

#include <catch2/catch.hpp>

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "agent/features/hooks/scheduler.h"
#include "swim/base/random.h"

namespace muster::hooks {

inline Spec hook(const std::string& name) {
    Spec spec;
    spec.name = name;
    spec.on_text = "all";
    spec.arguments = {"/bin/true"};
    return spec;
}

class SchedulerScript {
public:
    explicit SchedulerScript(const std::vector<Spec>& specs) : scheduler_(1) { configure(specs); }

    Conditions conditions{
        .is_leader = true, .leader_known = true, .quorum = true, .majority = true};

    void configure(const std::vector<Spec>& specs) {
        scheduler_.configure(specs, "self");
        for (const Spec& spec : specs)
            specs_[spec.name] = spec;
    }

    std::int64_t clock_ns() const { return now_.time_since_epoch().count(); }
    std::int64_t wall_ns() const { return clock_ns() + wall_offset; }

    history::Delivery delivery(const std::string& name, std::uint64_t seq, history::Kind kind,
                               const std::string& subject) const {
        history::Delivery delivery;
        delivery.hook = name;
        delivery.seq = seq;
        delivery.kind = kind;
        delivery.subject = subject;
        delivery.event_ns = wall_ns();
        delivery.details = "address-of-" + subject + " tags";
        return delivery;
    }

    void add(const history::Delivery& delivery) {
        Scheduler::Actions out;
        scheduler_.add(moment(), delivery, out);
        subjects_[{delivery.hook, delivery.seq}] = delivery.subject;
        ends_[{delivery.hook, delivery.seq}];
        take(out);
    }

    // Adds the deliveries of the agent's previous run.
    void restore(const std::vector<history::Delivery>& waiting) {
        take(scheduler_.restore(moment(), conditions, {}, waiting));
    }

    void add(const std::string& name, std::uint64_t seq, history::Kind kind,
             const std::string& subject) {
        add(delivery(name, seq, kind, subject));
    }

    std::vector<std::string> tick() {
        Scheduler::Actions out = scheduler_.tick(moment(), conditions);
        std::vector<std::string> started;
        for (const Scheduler::Start& start : out.starts) {
            std::string text = start.spec->name + ":";
            for (const std::uint64_t seq : start.seqs)
                text += " " + std::to_string(seq);
            running_[text] = start;
            started.push_back(
                start.attempt == 1 ? text : text + " (try " + std::to_string(start.attempt) + ")");
        }
        resyncs_.append_range(out.resync);
        take(out);
        // All due work is done, so an event loop that armed its timer now would not spin.
        REQUIRE(scheduler_.next_deadline(now_) > now_);
        return started;
    }

    void succeeds(const std::string& run) { end(run, {.ok = true}); }
    void fails(const std::string& run, int status = 1) {
        end(run, {.ok = false,
                  .status = status,
                  .why = "exit status " + std::to_string(status),
                  .output = {}});
    }

    void cannot_run(const std::string& run) {
        end(run, {.ok = false, .ran = false, .why = "its event cannot be read", .output = {}});
    }

    // Skips the run's deliveries and completes it without running the hook.
    void skip_run(const std::string& run, const std::vector<std::uint64_t>& seqs) {
        take(scheduler_.skip_deliveries(moment(), running_.at(run).run, seqs));
        end(run, {.ok = true, .ran = false});
    }

    void overflowed(const std::string& name, std::uint64_t lost) {
        scheduler_.set_lost_count(name, lost);
    }
    void hurry() { scheduler_.stop_batching(now_); }
    void drop(const std::string& name, std::uint64_t seq) { scheduler_.drop(name, seq); }

    std::vector<std::string> outcomes() { return std::exchange(outcomes_, {}); }
    std::vector<std::string> resyncs() { return std::exchange(resyncs_, {}); }
    HookStatus status(const std::string& name) const {
        for (const HookStatus& each : scheduler_.status(now_))
            if (each.name == name)
                return each;
        FAIL("no hook " << name);
        return {};
    }

    void pass(Duration time) { now_ += time; }
    bool is_due() const { return scheduler_.next_deadline(now_) != never; }  // now or later
    Duration wait_until_due() {
        const TimePoint next = scheduler_.next_deadline(now_);
        REQUIRE(next != never);
        const Duration wait = std::max(Duration::zero(), next - now_);
        now_ += wait;
        return wait;
    }
    Duration wait_until_breaker(const std::string& name) {
        const Duration wait = status(name).opens_in;
        now_ += wait;
        return wait;
    }

    std::string any_running(Random& chance) const {
        if (running_.empty())
            return {};
        auto run = running_.begin();
        std::advance(run, static_cast<std::ptrdiff_t>(chance.below(running_.size())));
        return run->first;
    }

    // Checks the externally visible invariants of agent/features/hooks/scheduler.h.
    void check_invariants() const {
        std::map<std::string, unsigned> count;
        std::map<std::pair<std::string, Bytes>, Scheduler::RunId> at_once;
        for (const auto& [text, start] : running_) {
            ++count[start.spec->name];
            REQUIRE(std::ranges::is_sorted(start.seqs));
            for (const std::uint64_t seq : start.seqs) {
                const Bytes& subject = subjects_.at({start.spec->name, seq});
                const std::pair key(start.spec->name, subject);
                REQUIRE(at_once.emplace(key, start.run).first->second == start.run);
                for (const auto& [other, ended] : ends_) {
                    const bool earlier = other.first == start.spec->name && other.second < seq &&
                                         subjects_.at(other) == subject;
                    const bool together = std::ranges::binary_search(start.seqs, other.second);
                    REQUIRE_FALSE((earlier && ended == 0 && !together));
                }
            }
        }
        for (const auto& [name, running] : count)
            REQUIRE(running <= specs_.at(name).concurrency);
    }

    bool has_pending_work() const {
        return std::ranges::any_of(ends_, [](const auto& each) { return each.second == 0; });
    }
    void check_ends() const {
        for (const auto& [delivery, ended] : ends_)
            REQUIRE(ended == 1);
        for (const auto& [name, spec] : specs_)
            REQUIRE(status(name).waiting == 0);
    }

private:
    static constexpr std::int64_t wall_offset = 1'800'000'000'000'000'000;

    Timestamp moment() const { return {now_, wall_ns()}; }

    void end(const std::string& run, const RunResult& how) {
        const std::string text = run.substr(0, run.find(" (try"));
        const auto found = running_.find(text);
        REQUIRE(found != running_.end());
        const Scheduler::RunId id = found->second.run;
        running_.erase(found);
        take(scheduler_.on_run_finished(moment(), id, how));
    }

    void take(const Scheduler::Actions& out) {
        using What = history::DeliveryOutcome::Type;
        for (const history::DeliveryOutcome& each : out.outcomes) {
            std::string text = each.hook + " " + std::to_string(each.seq);
            if (each.type == What::Retry)
                text += " again " + std::to_string(each.attempts);
            else if (each.type == What::Dead)
                text += " dead " + std::to_string(each.attempts);
            else
                text += " done";
            outcomes_.push_back(text);
            if (each.type != What::Retry)
                ++ends_[{each.hook, each.seq}];
        }
    }

    Scheduler scheduler_;
    TimePoint now_{Duration(1'000'000'000'000)};
    std::map<std::string, Spec> specs_;
    std::map<std::pair<std::string, std::uint64_t>, Bytes> subjects_;
    std::map<std::pair<std::string, std::uint64_t>, int> ends_;
    std::map<std::string, Scheduler::Start> running_;
    std::vector<std::string> outcomes_;
    std::vector<std::string> resyncs_;
};

}  // namespace muster::hooks
