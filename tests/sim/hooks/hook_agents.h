// HookAgents runs hooks beside the simulator's nodes, with the real journal database, scheduler and
// remote calls. It replaces only the agent's threads and child processes.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "agent/features/hooks/scheduler.h"
#include "tests/sim/sim.h"

namespace muster::sim {

class HookAgents {
public:
    // Plays a hook's process, which exits after `length`. Returns whether it succeeds.
    using Process = std::function<bool(HostId, const std::string& hook,
                                       const std::vector<history::Change>&, Duration length)>;

    // REQUIRES: no host has started, and `sim` does not run after this object is destroyed.
    HookAgents(Sim& sim, Process process);
    ~HookAgents();

    // Reloads the running hosts. The others get the hooks when they start.
    void configure(const std::vector<hooks::Spec>& specs);
    // The same for one host, until the next call of the above.
    void configure(HostId host, const std::vector<hooks::Spec>& specs);
    std::size_t replay_dead_letters(HostId host);  // returns their number
    void wipe(HostId host);                        // REQUIRES: it is stopped
    void set_disk_full(HostId host, bool is_full);
    void set_run_length(Duration length) { run_length_ = length; }  // instead of a random one
    bool is_idle(HostId host) const;

private:
    struct Agent;
    struct Run;

    void on_effects(HostId host, const Effects& effects);
    void start(HostId host);
    void record(HostId host, history::Change change);
    void load(HostId host, bool is_reload);
    void later(HostId host, Duration delay, const std::function<void()>& action);
    void step(HostId host);
    void write(HostId host);
    void apply(HostId host, const hooks::Scheduler::Actions& actions);
    void execute(HostId host, const hooks::Scheduler::Start& start);
    hooks::Timestamp timestamp(HostId host) const;
    hooks::Conditions conditions(HostId host) const;
    Run& run(HostId host) const;
    const std::vector<hooks::Spec>& specs_of(HostId host) const;

    Sim& sim_;
    const Process process_;
    Random random_;
    std::vector<hooks::Spec> specs_;
    std::map<HostId, std::vector<hooks::Spec>> own_specs_;
    std::map<HostId, std::unique_ptr<Agent>> agents_;
    std::uint64_t last_request_ = 0;
    std::optional<Duration> run_length_;
};

}  // namespace muster::sim
