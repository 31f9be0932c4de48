// World is a discrete-event simulator that runs many complete nodes on a virtual clock and network.
// Time jumps from one event to the next, so minutes of cluster time take milliseconds.
//
// It is pure and deterministic: the same seed and sequence of calls produce the same transcript(),
// byte for byte. Datagrams and streams travel as bytes through the real Seal and decoders. Nodes
// are ticked only at the deadlines that they request.
//
// World contains no expectations. Scenarios, invariants and reports are built on its accessors,
// taps and filters. `musterd rehearse` and tests/sim both use it.
//
// Thread safety: not thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/node/node.h"
#include "agent/features/data/values.h"
#include "agent/sim/convergence.h"
#include "agent/sim/host.h"
#include "agent/sim/network.h"
#include "agent/sim/options.h"
#include "agent/sim/streams.h"
#include "agent/sim/transcript.h"
#include "swim/base/assert.h"

namespace muster::sim {

class World {
public:
    explicit World(Options options);
    ~World();
    World(const World&) = delete;
    World& operator=(const World&) = delete;

    // ---- hosts and processes ----

    // Adds a host named "n<id>" with its own address. Does not start its process.
    HostId add();
    std::size_t size() const { return hosts_.size(); }
    NodeConfig& config(HostId host) { return at(host).config; }  // used by the host's next process
    // Starts the host's process, which exits at once if it has stored proof of its eviction.
    // REQUIRES: it has no process.
    void boot(HostId id);
    void kill(HostId id);
    // Kills the process, if any, and starts a new one. It restores the snapshot if Options::disks
    // is set.
    void restart(HostId id);
    // Ends the process as SIGUSR1 does. Its final snapshot is kept for the next boot() even without
    // Options::disks, so a large cluster needs no memory for the others. REQUIRES: it is running.
    void stop_for_restart(HostId id);
    // Makes the host's processes keep running after its eviction, as a compromised agent may.
    void ignore_eviction(HostId host) { at(host).ignores_eviction = true; }
    void pause(HostId id);
    void resume(HostId id);
    // Holds back the host's incoming and outgoing messages while its timers keep running. This is
    // the anomaly of the Lifeguard paper.
    void clog(HostId id);
    void unclog(HostId id);
    // Sets the time that the host needs for each datagram or piece of a stream. Zero is instant.
    void set_work(HostId id, Duration work);
    // Replaces the snapshot of host `to` with that of host `from`. Does not copy election state.
    void copy_disk(HostId from, HostId to);
    // Deletes the user events that the host's next process would restore.
    void clear_journal(HostId host) { at(host).journal = {}; }
    // Returns the snapshot that the host's next process will load. REQUIRES: it is stopped.
    Snapshot& stored_snapshot(HostId id);
    void set_socket_buffer(HostId host, std::size_t bytes) { at(host).socket_buffer = bytes; }
    // Crashes the machine. Writes that are not yet durable may be lost.
    void crash(HostId id);
    // Suspends and resumes the machine. Its clock keeps running, and datagrams sent to it are lost.
    // REQUIRES: the process is running for suspend(), and the host is suspended for wake_up().
    void suspend(HostId id);
    void wake_up(HostId id);
    void set_drift(HostId id, DriftPpb drift);  // see agent/sim/clock.h
    void leap(HostId id, Duration by);          // moves the host's clock forward
    void step_wall(HostId id, Duration by);  // moves the wall clock either way, but not before 1970
    void set_disk(HostId id, const DiskHealth& health);
    // Replaces the election state, as reverting or wiping a disk does. REQUIRES: it has no process.
    void replace_records(HostId id, Disk::Records records);
    const Disk& disk(HostId host) const { return at(host).disk; }
    // Submits a disk write. The node is notified when it completes. REQUIRES: the process is
    // running.
    void store(HostId id, DiskWrite&& record);
    // Moves the host to a new address, or to the address of `former`, which loses it. A running
    // node is not told of a move(). REQUIRES: for move_to_address_of(), neither host has a process.
    void move(HostId id);
    void move_to_address_of(HostId id, HostId former);
    // Adds another address that routes to the host. The node does not know about it.
    Endpoint add_address(HostId host) { return endpoint_of(new_address(host)); }
    // Makes such an address route to another host, as a load balancer does.
    void reroute(const Endpoint& address, HostId host);
    // These two take effect at once, also for a running process.
    void set_keys(HostId id, const swim::Keyring& keyring);
    void set_verify(HostId id, swim::Verify verify);
    // Sets the seeds that the resolver returns to the host.
    void set_seeds(HostId id, const Hosts& seeds);
    void add_seed(HostId host, const Endpoint& seed) { at(host).seeds.push_back(seed); }

    // ---- requests to a node; REQUIRES: its process is running ----

    RequestId join(HostId id, const Hosts& peers);
    RequestId join_endpoints(HostId id, const std::vector<Endpoint>& peers);
    RequestId leave(HostId id, LeaveKind kind = LeaveKind::Requested);
    RequestId force_leave(HostId id, BytesView name, bool prune);
    // Returns nullopt if the node rejects the request.
    std::optional<RequestId> member_request(HostId id, const MemberRequest& request);
    // Returns nullopt if the node rejects the tags.
    std::optional<RequestId> set_tags(HostId host, const cluster::Tags& tags);
    void set_services(HostId host, const std::vector<services::Offer>& instances);
    void set_advertise(HostId id, const Endpoint& endpoint);
    // Drains the node for `time`. Duration::max() drains it indefinitely, and nullopt ends the
    // drain.
    void drain(HostId host, std::optional<Duration> time);
    // Stores the values in config(), for later processes, and then publishes them.
    Result<void> set_data(HostId host, const data::Values& values);
    // See HostDriver. REQUIRES: the host has an identity.
    // Gives one of the host's features an input, as Node::call() does.
    template <class Method, class... Arguments>
    void call(HostId host, Method method, const Arguments&... arguments) {
        input(at(host),
              [&](Node& node, TimePoint now) { return node.call(now, method, arguments...); });
    }
    // Shows `watcher` the features' effects of every input. It must not give a node input.
    void watch_features(std::function<void(HostId, const FeatureEffects&)> watcher) {
        feature_watcher_ = std::move(watcher);
    }
    Result<void> publish_host_list(HostId host, const Bytes& list);
    void refresh_hosts(HostId host);
    // Returns the error of the last request that a node has rejected.
    const std::string& last_rejection() const { return last_rejection_; }
    // These three return nullopt if the node rejects the request. Results are passed to the watch()
    // callbacks and recorded in the Host.
    std::optional<RequestId> user_event(HostId host, BytesView name, BytesView payload,
                                        bool coalesce = false);
    std::optional<RequestId> query(HostId host, const cluster::QueryRequest& request);
    std::optional<RequestId> change_keys(HostId host, cluster::KeyAction action, BytesView key);
    RequestId leader_request(HostId id, const election::Request& request);
    const election::Reply* leader_reply(
        RequestId request) const;  // null while the request is pending
    // The reply is passed to the watch() callbacks, possibly before this call returns. The caller
    // therefore chooses the request's number.
    void lock_request(HostId id, RequestId number, const locks::Request& request);
    // Simulates an application that responds to queries. It returns nullopt to send no response.
    using Responder = std::function<std::optional<Bytes>(HostId, const cluster::IncomingQuery&)>;
    void respond_with(Responder responder) { responder_ = std::move(responder); }
    // Returns the result of a request, or null while it is pending.
    const RequestDone* outcome(RequestId request) const;
    // Delivers input at once, bypassing the network. inject() takes an opened packet, and arrive()
    // takes a sealed datagram.
    void inject(HostId id, const Endpoint& source, BytesView packet);
    void arrive(HostId id, const Endpoint& source, BytesView datagram);
    // The same for a request on a stream. The response is discarded.
    void inject_stream(HostId id, const Endpoint& source, const swim::StreamMessage& request);

    // ---- network ----

    Network& network() { return network_; }
    using Tap = std::function<void(const SentDatagram&)>;
    using Filter = std::function<bool(const SentDatagram&)>;  // returns true to drop the datagram
    // Alternates between blocked for `shut` and unblocked for `open`. Ends unblocked after
    // `length`.
    struct Flip {
        Duration shut{}, open{}, length{};
    };
    void flip_link(HostId from, HostId to, Flip flip);
    void flip_host(HostId host, bool in, bool out, Flip flip);
    void tap(Tap tap) { taps_.push_back(std::move(tap)); }
    // Replaces the current filter. An empty filter drops nothing.
    void filter(Filter filter) { filter_ = std::move(filter); }

    // ---- time ----

    TimePoint now() const { return now_; }
    Duration elapsed() const { return now_.time_since_epoch(); }
    // Return what the host's monotonic clock and its wall clock show now.
    TimePoint local_time(HostId host) const { return at(host).clock.local(now_); }
    Duration wall_time(HostId host) const { return elapsed() + at(host).wall_error; }
    void run_for(Duration time);
    // Runs until `condition` holds, for at most `bound`. Evaluates it first and after every event.
    // Returns whether it holds.
    bool run_until(const std::function<bool()>& condition, Duration bound);
    void after(Duration delay, std::function<void()> call);
    // Called with the effects of every input to a node.
    using Watch = std::function<void(HostId, const Effects&)>;
    void watch(Watch watch) { watches_.push_back(std::move(watch)); }

    // ---- inspection ----

    ProcessState process(HostId host) const { return at(host).process; }
    bool running(HostId host) const { return process(host) == ProcessState::Running; }
    RunId run_id(HostId host) const { return at(host).run_id; }
    const Bytes& name(HostId host) const { return at(host).config.swim.name; }
    Endpoint endpoint(HostId host) const { return endpoint_of(at(host).address); }
    const Node& node(HostId host) const;
    const Host& host(HostId host) const { return at(host); }
    const std::vector<ObservedEvent>& events(HostId host) const { return at(host).events; }
    const TrafficCounters& traffic(HostId host) const { return at(host).traffic; }
    TrafficCounters total_traffic() const;
    election::LeaderStatus leader(HostId host) const;  // the node's current leader status

    Seen sees(HostId observer, HostId subject) const;
    bool sees(HostId observer, HostId subject, cluster::Status status) const;
    // Returns whether all other running nodes report `subject` with this status.
    bool all_see(HostId subject, cluster::Status status) const;
    // Returns whether the views of all running nodes are correct (agent/sim/convergence.h).
    bool converged() const;
    // Describes one incorrect view. Returns an empty string if the cluster has converged.
    std::string divergence() const;
    // Increases whenever a node's view changes or a process pauses, resumes or exits.
    std::uint64_t version() const { return version_; }
    std::uint64_t steps() const { return steps_; }  // number of events handled so far

    const Transcript& transcript() const { return transcript_; }
    // Adds a line to the transcript, such as the action of a simulated client.
    void note(HostId host, std::string_view text) { transcript_.line(now_, host, text); }
    std::uint64_t seed() const { return options_.seed; }

private:
    Host& at(HostId host);
    const Host& at(HostId host) const;
    static Endpoint endpoint_of(std::uint32_t address);
    std::optional<HostId> owner_of(const Endpoint& endpoint) const;
    std::uint32_t new_address(HostId owner);

    bool step(TimePoint limit);
    void dispatch(const Event& event);
    void deliver(std::uint64_t number);
    void handle_parcel(Host& host, std::uint64_t number);
    void work(Host& host);
    void read_waiting(Host& host);
    void advance_stream(const Event& event);
    void advance_disk(const Event& event);
    void notify_stored(Host& host, const Disk::Completion& completion);
    void write_election(Host& host, const election::Write& write);
    void observe_election(Host& host, Effects& effects);
    void await_disk(Host& host, Disk::Due due);
    void flip(const std::function<void(bool shut)>& set, Flip flip, TimePoint end);
    void end_process(Host& host, ProcessState state);

    // The only way into a node. Invokes `call` at the host's local time and performs its effects.
    template <class Call>
    void input(Host& host, Call&& call) {
        MUSTER_ASSERT(host.process == ProcessState::Running);
        const TimePoint now = host.clock.local(now_);
        host.node->set_wall(now, elapsed() + host.wall_error);
        Effects effects = call(*host.node, now);
        finish_input(host, std::move(effects));
    }
    void finish_input(Host& host, Effects&& effects);
    void perform(Host& host, Effects& effects);
    void send(Host& host, const Endpoint& target, BytesView packet);
    void dial(Host& host, swim::StreamOpen&& request);
    void reseal(Host& host) const;
    void save_host_list(const Host& writer);
    void perform(const Host& receiver, const cluster::KeyRequest& request);
    void perform(const Host& receiver, const cluster::IncomingQuery& query);
    template <class Method, class... Arguments>
    std::optional<RequestId> submit(HostId id, std::string_view description, Method method,
                                    const Arguments&... arguments);
    void schedule_input(const Host& host, Duration delay,
                        std::function<Effects(Host&, TimePoint)> call);
    std::optional<BytesView> open_datagram(Host& host, const Endpoint& source, BytesView datagram);
    void observe(Host& host, Effects& effects);
    void rearm(Host& host);
    std::uint64_t take_parcel();
    void drop_parcel(std::uint64_t parcel);

    Options options_;
    Random random_;
    Random nonces_, wall_errors_;
    Random disk_random_;
    TimePoint now_{};
    EventQueue queue_;
    Network network_;
    Streams streams_;
    Transcript transcript_;
    std::string last_rejection_;

    std::deque<Host> hosts_;
    std::vector<RunId> run_ids_;                 // indexed by host; 0 if it has no process
    std::vector<std::optional<HostId>> owners_;  // indexed by address
    std::vector<Parcel> parcels_;
    std::vector<std::uint64_t> free_parcels_;
    Bytes sealed_;  // buffer for the datagram being sent
    std::map<std::uint64_t, std::function<void()>> calls_;
    std::uint64_t last_call_ = 0;
    RequestId last_request_ = 0;
    std::map<RequestId, std::optional<RequestDone>> requests_;
    std::map<RequestId, std::optional<election::Reply>> leader_replies_;

    std::vector<Tap> taps_;
    Filter filter_;
    Responder responder_;
    std::vector<Watch> watches_;
    std::uint64_t version_ = 0;
    std::uint64_t steps_ = 0;
    std::size_t same_time_wakes_ = 0;  // catches a node whose deadline never advances
    mutable Convergence convergence_;
    std::function<void(HostId, const FeatureEffects&)> feature_watcher_;
};

}  // namespace muster::sim
