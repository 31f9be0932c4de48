// A simulator for the election alone. Clocks drift, disks are slow, torn or lost, and the network
// drops, duplicates, delays and partitions. It runs in virtual time from one seed.
//
// It only executes Election's output. Every message passes through the codec, and every state
// through the two slots. After each step it calls `observe`, which checks the invariants.
//
// The clocks, the links and the event queue are those of agent/sim. Its disk is not used, because
// it never tears a write or keeps one that failed.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/core/election/election.h"
#include "agent/sim/clock.h"
#include "agent/sim/event_queue.h"
#include "agent/sim/network.h"
#include "swim/base/random.h"
#include "tests/support/voter_file.h"

namespace muster::election::sim {

using namespace std::chrono_literals;

using HostId = std::size_t;
// True time, which no host can read.
using Moment = Duration;

// The behaviour of every link, and the exceptions to it.
struct Network : muster::sim::Link {
    Network() : Link{.delay_min = 200us, .delay_mean = 700us} {}

    std::set<std::pair<HostId, HostId>> blocked;  // from, to
    std::map<std::pair<HostId, HostId>, Moment> clogged;
};

struct Disk {
    VoterFile file;
    Duration latency = 2ms;
    bool failing = false;
    HardState held;  // the decoded slots, as a restart would load them
    // The write in progress. A crash decides at random which slots it has reached.
    std::optional<Write> running;
};

// A client that holds its host's leadership, as `muster run` does. It tracks its deadline on its
// own clock.
struct Runner {
    HolderId holder = 0;
    Term term = 0;
    ClusterId cluster = no_cluster;
    TimePoint end = TimePoint::min();
    bool told_to_end = false;
    bool ignores_release = false;  // ignores release requests and acts until its deadline
    Bytes name;
};

struct Host {
    Bytes name;
    Config config;
    muster::sim::Clock clock{1h};
    Disk disk;
    std::optional<Election> election;  // nullopt if the host is down
    bool paused = false;
    MemberHint seen;    // the latest gossip about this host
    unsigned life = 0;  // incremented at each start, to cancel the previous run's events
    std::vector<std::function<void()>> backlog;
    Moment tick_at = Moment::max();
    std::optional<Runner> runner;
    std::vector<Runner> orphans;  // their agent died; they act until their deadline
    Output out;
    std::uint64_t refused = 0;
};

struct WorldOptions {
    std::uint64_t seed = 1;
    Timing timing = standard_timing;
    bool gossip = false;  // hosts receive gossip hints
    double lies = 0;      // the share of hints with the wrong liveness
    bool runners = true;  // each leader has a Runner
};

class World {
public:
    explicit World(WorldOptions options);

    // ---- setup ----

    HostId add_host();
    // Gives each of `members` the record of a bootstrapped cluster, without starting it.
    void bootstrap(const std::vector<HostId>& members, std::uint8_t target);
    void boot(HostId id);

    // ---- faults ----

    // Kills the process. A write in progress reaches neither slot, the first (complete or torn), or
    // both.
    void crash(HostId id);
    void pause(HostId id);
    void resume(HostId id);
    void set_drift(HostId id, std::int64_t ppm);
    void wipe(HostId id);  // empties the data directory. REQUIRES: the host is down

    // ---- time ----

    Moment now() const { return now_; }
    void run_for(Duration span);
    // Schedules a call for that time, between two steps.
    void at(Moment moment, std::function<void()> what) { schedule(moment, std::move(what)); }
    // Runs the next event. Returns false if none is due before `end`.
    bool step(Moment end);
    // Passes an input to a host, as its process would, and executes the output.
    void input(HostId id, const std::function<void(Election&, TimePoint, Output&)>& give);

    // ---- accessors ----

    std::vector<Host>& hosts() { return hosts_; }
    const std::vector<Host>& hosts() const { return hosts_; }
    Host& operator[](HostId host) { return hosts_[host]; }
    bool up(HostId host) const { return hosts_[host].election.has_value(); }
    TimePoint local(HostId host) const { return hosts_[host].clock.local(TimePoint(now_)); }
    bool leads(HostId id) const;
    std::optional<HostId> leader() const;
    const HardState& on_disk(HostId host) const { return hosts_[host].disk.held; }
    Random& random() { return random_; }
    Network& network() { return network_; }
    const WorldOptions& options() const { return options_; }
    std::uint64_t messages() const { return messages_; }

    // Called immediately after each input of a host, and before each message is sent.
    std::function<void(HostId)> observe = [](HostId) {};
    std::function<void(HostId, const Message&)> sending = [](HostId, const Message&) {};
    std::function<void(HostId, const RequestDone&)> finished = [](HostId, const RequestDone&) {};
    std::function<void(HostId, const Event&)> event = [](HostId, const Event&) {};
    std::function<void(HostId, const Runner&)> holding = [](HostId, const Runner&) {};
    std::function<void(HostId, const Message&)> delivering = [](HostId, const Message&) {};

private:
    void schedule(Moment at, std::function<void()> what);
    // Schedules a call in the host's current run. It is deferred while the host is paused.
    void at_host(HostId id, Moment at, std::function<void()> what);
    void perform(HostId id);
    void transmit(HostId from, const Outgoing& outgoing);
    void start_write(HostId id);
    void end_write(HostId id, std::uint64_t ticket, bool failed);
    void arm(HostId id);
    void run_runner(HostId id);
    void gossip();
    void reread(HostId id);
    HostId find(const Outgoing& message) const;

    WorldOptions options_;
    Random random_;
    Moment now_{};
    std::uint64_t last_call_ = 0;
    unsigned at_once_ = 0;  // steps since time last advanced
    muster::sim::EventQueue queue_;
    std::map<std::uint64_t, std::function<void()>> calls_;  // by the `item` of their event
    std::vector<Host> hosts_;
    Network network_;
    muster::sim::Network links_{random_.split(), {}};
    std::uint64_t messages_ = 0;
    HolderId next_holder_ = 1;
};

}  // namespace muster::election::sim
