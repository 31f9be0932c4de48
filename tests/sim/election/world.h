// A simulator for the election alone. Clocks drift, disks are slow, torn or lost, and the network
// drops, duplicates, delays and partitions. It runs in virtual time from one seed.
//
// It only executes Election's output. Every message passes through the codec, and every state
// through the two slots. After each step it calls `observe`, which checks the invariants.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/election/election.h"
#include "swim/base/random.h"

namespace muster::election::sim {

using namespace std::chrono_literals;

using HostId = std::size_t;
// True time, which no host can read.
using Moment = Duration;

// A clock with its own rate, which can change while it runs.
class DriftingClock {
public:
    TimePoint at(Moment now) const {
        return local_ + Duration((now - since_).count() / million * (million + ppm_) +
                                 (now - since_).count() % million * (million + ppm_) / million);
    }
    // Returns the earliest true time at which the clock reads at least `local`.
    Moment when(TimePoint local) const;
    void set_rate(Moment now, std::int64_t ppm);
    void jump(Duration by) { local_ += by; }

private:
    static constexpr std::int64_t million = 1000000;
    Moment since_{};
    TimePoint local_ = TimePoint{} + std::chrono::hours(1);
    std::int64_t ppm_ = 0;
};

struct Network {
    double loss = 0;
    double duplication = 0;
    Duration delay_min = 200us;
    Duration delay_spread = 1ms;
    std::set<std::pair<HostId, HostId>> blocked;  // from, to
    std::map<std::pair<HostId, HostId>, Moment> clogged;
};

struct Disk {
    Bytes slots[2];
    Duration latency = 2ms;
    bool failing = false;
    HardState held;  // the decoded slots, as a restart would load them
    // The write in progress. A crash decides at random which slots it has reached.
    std::optional<Write> running;
    Bytes acknowledged;  // the last slot whose ticket was reported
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
    DriftingClock clock;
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
    TimePoint local(HostId host) const { return hosts_[host].clock.at(now_); }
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
    struct Due {
        Moment at;
        std::uint64_t order;
        bool operator<(const Due& other) const {
            return std::tie(at, order) < std::tie(other.at, other.order);
        }
    };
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
    std::uint64_t order_ = 0;
    unsigned at_once_ = 0;  // steps since time last advanced
    std::map<Due, std::function<void()>> queue_;
    std::vector<Host> hosts_;
    Network network_;
    std::uint64_t messages_ = 0;
    HolderId next_holder_ = 1;
};

}  // namespace muster::election::sim
