#include "agent/sim/world.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include "agent/core/cluster/queries/key_change.h"
#include "agent/features/hosts/driver/former_events.h"
#include "agent/features/hosts/driver/host_driver.h"
#include "agent/features/locks/driver/lock_driver.h"
#include "agent/features/services/driver/publication.h"
#include "agent/sim/nonces.h"
#include "swim/base/byte_order.h"

namespace muster::sim {

namespace {

constexpr std::size_t max_same_time_wakes = 1000;  // per host, on average
// Wall clock errors and nonces have their own RNGs, so enabling encryption does not change the main
// random sequence.
constexpr std::uint64_t wall_salt = 0x77616C6C;
constexpr std::uint64_t nonce_salt = 0x6E6F6E6365;

constexpr std::uint16_t port = 7946;
constexpr std::uint32_t network_prefix = 10U << 24U;
// What Linux charges per datagram besides its payload.
constexpr std::size_t datagram_overhead = 768;

constexpr Duration keyring_write_time = std::chrono::milliseconds(5);

}  // namespace

World::World(Options options)
    : options_(std::move(options)),
      random_(options_.seed),
      nonces_(options_.seed ^ nonce_salt),
      wall_errors_(options_.seed ^ wall_salt),
      disk_random_(options_.seed ^ 0xD15CU),
      network_(random_.split(), options_.link),
      streams_(
          queue_, network_, random_.split(),
          [this](HostId host) -> swim::Seal& { return at(host).seal; },
          options_.node.swim.tcp_timeout),
      transcript_(options_.keep_text) {}

World::~World() = default;

// ---- hosts and processes ----

HostId World::add() {
    const auto id = static_cast<HostId>(hosts_.size());
    Host& host = hosts_.emplace_back();
    host.id = id;
    host.address = new_address(id);
    host.config = options_.node;
    host.config.swim.name = "n" + std::to_string(id);
    host.socket_buffer = options_.socket_buffer;
    host.keys = options_.keyring;
    host.verify = options_.verify;
    reseal(host);
    host.clock = Clock(std::chrono::hours(1) + random_.below(std::chrono::hours(1000)));
    host.wall_error = wall_errors_.below(options_.wall_error);
    run_ids_.push_back(0);
    return id;
}

void World::boot(HostId id) {
    Host& host = at(id);
    MUSTER_ASSERT(run_ids_[id] == 0);
    host.config.swim.advertise = endpoint_of(host.address);
    host.config.key_fingerprint =
        host.keys.empty() ? Bytes() : former_events_fingerprint(host.keys.keys().front());
    if (host.config.identity) {
        if (host.keys.empty())  // the agent uses a random key until it has a list
            (void)host.keys.install(host.config.identity->host_key);
        reseal(host);
    }
    host.config.swim.packet_overhead = host.seal.packet_overhead();
    host.config.has_credentials = !options_.label.empty() || host.seal.requires_encryption();
    host.config.has_seeds =
        !host.seeds.empty() || (host.config.identity && !host.config.identity->seeds.empty());
    host.config.seed_sources.clear();
    for (const Endpoint& seed : host.seeds)
        host.config.seed_sources.push_back(seed.to_string());
    host.config.saves_snapshots = options_.disks;
    host.config.seed = random_.next();
    if (host.config.election)
        host.load_election_state();
    host.node.reset();
    host.sync(host.unsynced.size());
    host.needs_full_snapshot = false;
    NodeConfig config = host.config;
    config.snapshot = options_.disks ? host.snapshot : std::exchange(host.snapshot, {});
    host.journal.load(config.snapshot);
    const bool is_evicted = was_evicted(config) && !host.ignores_eviction;
    host.node.emplace(std::move(config));
    if (is_evicted)
        return transcript_.line(now_, id, "does not boot, because it was evicted");
    host.process = ProcessState::Running;
    run_ids_[id] = ++host.run_id;
    transcript_.line(now_, id, "boots");
    input(host, [](Node& node, TimePoint now) { return node.start(now); });
}

void World::kill(HostId id) {
    transcript_.line(now_, id, "is killed");
    end_process(at(id), ProcessState::Killed);
}

void World::restart(HostId id) {
    if (run_ids_[id] != 0)
        kill(id);
    boot(id);
}

void World::stop_for_restart(HostId id) {
    Host& host = at(id);
    member_request(id, ReleaseHold{name(id)});
    host.unsynced.push_back(host.node->take_snapshot(local_time(id), /*full=*/true));
    kill(id);
}

void World::end_process(Host& host, ProcessState state) {
    MUSTER_ASSERT(run_ids_[host.id] != 0);
    host.process = state;
    host.wake = never;
    run_ids_[host.id] = 0;
    for (const std::uint64_t parcel : host.waiting)
        drop_parcel(parcel);
    host.waiting.clear();
    host.waiting_bytes = 0;
    host.working = false;
    host.deferred_stream_events.clear();
    host.clogged = false;
    host.unsent.clear();
    host.undialled.clear();
    host.deferred_completions.clear();
    host.disk_due = never;
    host.disk.abandon(disk_random_);
    if (host.asleep) {
        host.asleep = false;
        network_.set_asleep(host.id, /*asleep=*/false);
    }
    streams_.process_died(now_, host.id);
    ++version_;
}

void World::pause(HostId id) {
    Host& host = at(id);
    MUSTER_ASSERT(host.process == ProcessState::Running);
    transcript_.line(now_, id, "is stopped");
    host.process = ProcessState::Paused;
    host.working = false;
    ++version_;
}

// Handles pending input before timers, as the agent does.
void World::resume(HostId id) {
    Host& host = at(id);
    MUSTER_ASSERT(host.process == ProcessState::Paused);
    transcript_.line(now_, id, "goes on");
    host.process = ProcessState::Running;
    host.wake = never;
    ++version_;
    read_waiting(host);
    for (const Disk::Completion& completion : std::exchange(host.deferred_completions, {}))
        notify_stored(host, completion);
    rearm(host);
}

// Handles the input that queued up while the process was not reading: first datagrams, then stream
// events, with stream deadlines last.
void World::read_waiting(Host& host) {
    if (host.clogged)
        return;
    if (host.work == Duration::zero()) {
        while (!host.waiting.empty() && host.process == ProcessState::Running) {
            const std::uint64_t parcel = host.waiting.front();
            host.waiting.pop_front();
            handle_parcel(host, parcel);
        }
        host.waiting_bytes = 0;
    } else {
        work(host);
    }
    std::vector<Event> stopped = std::move(host.deferred_stream_events);
    host.deferred_stream_events.clear();
    std::ranges::stable_partition(stopped,
                                  [](const Event& event) { return !Streams::is_deadline(event); });
    for (const Event& event : stopped)
        advance_stream(event);
}

void World::set_work(HostId id, Duration work) {
    at(id).work = work;
}

void World::move(HostId id) {
    Host& host = at(id);
    if (run_ids_[id] != 0)
        streams_.address_lost(endpoint(id));
    owners_[host.address].reset();
    host.address = new_address(id);
}

void World::move_to_address_of(HostId id, HostId former) {
    Host& host = at(id);
    MUSTER_ASSERT(run_ids_[id] == 0 && run_ids_[former] == 0);
    owners_[host.address].reset();
    host.address = at(former).address;
    owners_[host.address] = id;
}

void World::reroute(const Endpoint& address, HostId host) {
    for (std::uint32_t index = 0; index < owners_.size(); ++index)
        if (endpoint_of(index) == address)
            owners_[index] = host;
}

void World::set_keys(HostId id, const swim::Keyring& keyring) {
    at(id).keys = keyring;
    reseal(at(id));
}

void World::set_verify(HostId id, swim::Verify verify) {
    at(id).verify = verify;
    reseal(at(id));
}

void World::reseal(Host& host) const {
    host.seal = swim::Seal(options_.label, host.verify);
    host.seal.set_keys(host.keys);
}

void World::set_seeds(HostId id, const Hosts& seeds) {
    Host& host = at(id);
    host.seeds.clear();
    for (const HostId seed : seeds)
        host.seeds.push_back(endpoint(seed));
}

// ---- requests ----

// Calls a request method of Node. Returns nullopt if the node rejects the request.
template <class Method, class... Arguments>
std::optional<RequestId> World::submit(HostId id, std::string_view description, Method method,
                                       const Arguments&... arguments) {
    const RequestId number = ++last_request_;
    requests_[number];
    bool accepted = false;
    transcript_.line(now_, id, description);
    input(at(id), [&](Node& node, TimePoint now) {
        Result<Effects> result = (node.*method)(now, number, arguments...);
        accepted = result.has_value();
        if (!accepted)
            last_rejection_ = result.error().text;
        return accepted ? *std::move(result) : Effects{};
    });
    if (!accepted) {
        requests_.erase(number);
        return std::nullopt;
    }
    return number;
}

RequestId World::join(HostId id, const Hosts& peers) {
    std::vector<Endpoint> endpoints;
    for (const HostId peer : peers)
        endpoints.push_back(endpoint(peer));
    return join_endpoints(id, endpoints);
}

RequestId World::join_endpoints(HostId id, const std::vector<Endpoint>& peers) {
    return *submit(id, "is told to join", &Node::join, peers, /*replay=*/false);
}

RequestId World::leave(HostId id, LeaveKind kind) {
    return *submit(id, "is told to leave", &Node::leave, kind);
}

std::optional<RequestId> World::member_request(HostId id, const MemberRequest& request) {
    return submit(id, "gets a member request", &Node::member_request, request);
}

RequestId World::force_leave(HostId id, BytesView name, bool prune) {
    return *submit(id, "is told to remove " + Bytes(name), &Node::member_request,
                   ForceLeave{Bytes(name), prune});
}

void World::set_advertise(HostId id, const Endpoint& endpoint) {
    transcript_.line(now_, id, "advertises " + endpoint.to_string());
    input(at(id), [&](Node& node, TimePoint now) { return node.set_advertise(now, endpoint); });
}

const RequestDone* World::outcome(RequestId request) const {
    const auto found = requests_.find(request);
    MUSTER_ASSERT(found != requests_.end());
    return found->second ? &*found->second : nullptr;
}

void World::inject(HostId id, const Endpoint& source, BytesView packet) {
    transcript_.datagram(now_, "injected", id, id, packet);
    input(at(id), [&](Node& node, TimePoint now) { return node.receive(now, source, packet); });
}

void World::inject_stream(HostId id, const Endpoint& source, const swim::StreamMessage& request) {
    transcript_.line(now_, id, "reads an injected stream");
    input(at(id), [&](Node& node, TimePoint now) {
        Effects effects = node.receive_stream(now, {.inbound = true}, source, request);
        effects.wire.replies.clear();
        return effects;
    });
}

// ---- time ----

void World::run_for(Duration time) {
    const TimePoint end = now_ + time;
    while (step(end)) {
    }
}

bool World::run_until(const std::function<bool()>& condition, Duration bound) {
    const TimePoint end = now_ + bound;
    bool holds = condition();
    while (!holds && step(end))
        holds = condition();
    return holds;
}

void World::after(Duration delay, std::function<void()> call) {
    calls_.emplace(++last_call_, std::move(call));
    queue_.push({.at = now_ + delay, .item = last_call_, .kind = Event::Kind::Call});
}

bool World::step(TimePoint limit) {
    if (queue_.empty() || queue_.next().at > limit) {
        now_ = limit;
        return false;
    }
    const Event event = queue_.pop();
    if (event.at > now_)
        same_time_wakes_ = 0;
    now_ = std::max(now_, event.at);
    ++steps_;
    dispatch(event);
    return true;
}

void World::dispatch(const Event& event) {
    switch (event.kind) {
        case Event::Kind::Datagram:
            deliver(event.item);
            return;
        case Event::Kind::Work:
            if (at(event.host).working && run_ids_[event.host] == event.item) {
                at(event.host).working = false;
                work(at(event.host));
            }
            return;
        case Event::Kind::Wake: {
            Host& host = at(event.host);
            if (host.process == ProcessState::Running && host.wake == event.at) {
                MUSTER_ASSERT(++same_time_wakes_ < max_same_time_wakes * hosts_.size());
                host.wake = never;
                input(host, [](Node& node, TimePoint now) { return node.tick(now); });
            }
            return;
        }
        case Event::Kind::Stream: {
            Host& host = at(event.host);
            const bool is_kernel_step = Streams::is_kernel_step(event);
            const bool is_read = !is_kernel_step && !Streams::is_deadline(event);
            if ((host.process == ProcessState::Paused && !is_kernel_step) ||
                (host.clogged && is_read)) {
                host.deferred_stream_events.push_back(event);
            } else if (is_read && host.work > Duration::zero() && !event.worked) {
                Event delayed = event;
                delayed.at = now_ + host.work;
                delayed.worked = true;
                queue_.push(delayed);
            } else {
                advance_stream(event);
            }
            return;
        }
        case Event::Kind::Seeds: {
            Host& host = at(event.host);
            if (host.process == ProcessState::Running && host.run_id == event.item) {
                input(host, [&](Node& node, TimePoint now) {
                    std::vector<Endpoint> seeds = host.seeds;
                    const auto& identity = host.config.identity;
                    if (identity && !node.feature<HostDriver>().knows_all_hosts())
                        seeds.append_range(identity->seeds);
                    return node.seeds_resolved(now, seeds);
                });
            }
            return;
        }
        case Event::Kind::Disk:
            advance_disk(event);
            return;
        case Event::Kind::Call: {
            const auto found = calls_.find(event.item);
            const std::function<void()> call = std::move(found->second);
            calls_.erase(found);
            call();
            return;
        }
    }
}

// Performs the effects of one input, then ends the process or re-arms its timer.
void World::finish_input(Host& host, Effects&& effects) {
    const bool left = effects.left;
    host.persist(effects, now_, options_.snapshot_interval, disk_random_);
    const bool name_lost = effects.name_lost;
    if (effects.keys)
        host.seal.set_keys(*effects.keys);
    if (effects.has_new_host_list)
        save_host_list(host);
    if (effects.is_evicted && !host.ignores_eviction) {
        after(Duration::zero(), [this, id = host.id, run = host.run_id] {
            if (running(id) && run_id(id) == run)
                leave(id, LeaveKind::Stop);
        });
    }
    perform(host, effects);
    const std::uint64_t index = host.node->index();
    if (index != host.index) {
        host.index = index;
        ++version_;
    }
    for (const cluster::KeyRequest& request : effects.key_requests)
        perform(host, request);
    for (const cluster::IncomingQuery& query : effects.queries)
        perform(host, query);
    host.node->recycle(std::move(effects));
    if (left || name_lost) {
        transcript_.line(now_, host.id, left ? "has left" : "has lost its name");
        end_process(host, left ? ProcessState::Left : ProcessState::Killed);
    } else {
        rearm(host);
    }
}

void World::rearm(Host& host) {
    const TimePoint deadline = host.clock.world(host.node->next_deadline());
    const TimePoint wake = deadline == never ? never : std::max(deadline, now_);
    if (wake != host.wake) {
        host.wake = wake;
        if (wake != never)
            queue_.push({.at = wake, .host = host.id, .kind = Event::Kind::Wake});
    }
}

// ---- elections ----

// Writes the slots in sequence, as ElectionFile does. Only the last write has the ticket.
void World::write_election(Host& host, const election::Write& write) {
    if (write.annex)
        store(host.id, {no_ticket, annex_slot_key(write.annex_slot), write.annex->bytes()});
    store(host.id, {no_ticket, election_slot_key(write.first), write.slot});
    store(host.id,
          {write.annex ? no_ticket : write.ticket, election_slot_key(1 - write.first), write.slot});
    if (write.annex)
        store(host.id, {write.ticket, annex_slot_key(1 - write.annex_slot), write.annex->bytes()});
}

RequestId World::leader_request(HostId id, const election::Request& request) {
    const RequestId number = ++last_request_;
    leader_replies_[number];
    transcript_.line(now_, id, "is asked about the leader");
    input(at(id),
          [&](Node& node, TimePoint now) { return node.leader_request(now, number, request); });
    return number;
}

const election::Reply* World::leader_reply(RequestId request) const {
    const auto found = leader_replies_.find(request);
    return found != leader_replies_.end() && found->second ? &*found->second : nullptr;
}

void World::lock_request(HostId id, RequestId number, const locks::Request& request) {
    input(at(id), [&](Node& node, TimePoint now) {
        return node.call(now, &LockDriver::submit, number, request);
    });
}

void World::observe_election(Host& host, Effects& effects) {
    for (const locks::Reply& reply : effects.lock_replies)
        transcript_.lock_reply(now_, host.id, reply);
    for (election::Reply& answer : effects.leader_replies) {
        const auto found = leader_replies_.find(answer.request);
        MUSTER_ASSERT(found != leader_replies_.end() && !found->second);
        found->second = std::move(answer);
    }
    for (const election::Event& event : effects.leadership) {
        transcript_.line(now_, host.id,
                         fmt::format("{} {} term {}", election::to_string(event.kind), event.leader,
                                     event.term));
        if (options_.keep_events)
            host.leadership.push_back(event);
    }
}

// ---- process faults ----

void World::clog(HostId id) {
    Host& host = at(id);
    MUSTER_ASSERT(host.process == ProcessState::Running);
    transcript_.line(now_, id, "is clogged");
    host.clogged = true;
    host.working = false;
}

void World::unclog(HostId id) {
    Host& host = at(id);
    if (!std::exchange(host.clogged, false))
        return;
    transcript_.line(now_, id, "is free again");
    for (const UnsentPacket& unsent : std::exchange(host.unsent, {}))
        send(host, unsent.to, unsent.packet);
    for (swim::StreamOpen& request : std::exchange(host.undialled, {}))
        dial(host, std::move(request));
    if (host.process == ProcessState::Running)
        read_waiting(host);
}

// ---- machine and clock faults ----

void World::crash(HostId id) {
    Host& host = at(id);
    transcript_.line(now_, id, "crashes");
    host.disk.crash(disk_random_);
    host.sync(disk_random_.below(host.unsynced.size() + 1));
    host.snapshot.has_rebooted = true;  // until the next run has saved a snapshot
    end_process(host, ProcessState::Killed);
}

void World::suspend(HostId id) {
    pause(id);
    transcript_.line(now_, id, "falls asleep");
    at(id).asleep = true;
    network_.set_asleep(id, /*asleep=*/true);
}

void World::wake_up(HostId id) {
    MUSTER_ASSERT(at(id).asleep);
    transcript_.line(now_, id, "wakes up");
    at(id).asleep = false;
    network_.set_asleep(id, /*asleep=*/false);
    resume(id);
}

void World::set_drift(HostId id, DriftPpb drift) {
    Host& host = at(id);
    transcript_.line(now_, id, "drifts by " + std::to_string(drift));
    host.clock.set_drift(now_, drift);
    if (host.process == ProcessState::Running)
        rearm(host);
}

void World::leap(HostId id, Duration by) {
    Host& host = at(id);
    transcript_.line(now_, id, "leaps by " + std::to_string(by.count()));
    host.clock.leap(now_, by);
    if (host.process == ProcessState::Running)
        rearm(host);
}

void World::step_wall(HostId id, Duration by) {
    transcript_.line(now_, id, "has its wall clock stepped by " + std::to_string(by.count()));
    Duration& error = at(id).wall_error;
    error = std::max(error + by, -elapsed());
}

// ---- disks ----

void World::copy_disk(HostId from, HostId to) {
    at(to).snapshot = at(from).snapshot;
    at(to).unsynced = at(from).unsynced;
}

Snapshot& World::stored_snapshot(HostId id) {
    Host& host = at(id);
    host.sync(host.unsynced.size());
    return host.snapshot;
}

void World::replace_records(HostId id, Disk::Records records) {
    MUSTER_ASSERT(run_ids_[id] == 0);
    transcript_.line(now_, id, "gets another disk");
    at(id).disk.replace(std::move(records));
}

void World::set_disk(HostId id, const DiskHealth& health) {
    Host& host = at(id);
    await_disk(host, host.disk.set_health(now_, health, disk_random_));
}

void World::store(HostId id, DiskWrite&& record) {
    Host& host = at(id);
    MUSTER_ASSERT(host.process == ProcessState::Running);
    transcript_.line(now_, id, "is to store " + std::to_string(record.ticket));
    await_disk(host, host.disk.write(now_, std::move(record), disk_random_));
}

void World::await_disk(Host& host, Disk::Due due) {
    if (due) {
        host.disk_due = *due;
        queue_.push({.at = *due, .host = host.id, .kind = Event::Kind::Disk});
    }
}

void World::advance_disk(const Event& event) {
    Host& host = at(event.host);
    if (host.disk_due != event.at)
        return;
    host.disk_due = never;
    const std::optional<Disk::Completion> completion = host.disk.advance(now_, disk_random_);
    if (!completion)
        return;
    await_disk(host, completion->next);
    if (host.process == ProcessState::Paused)
        host.deferred_completions.push_back(*completion);
    else
        notify_stored(host, *completion);
}

void World::notify_stored(Host& host, const Disk::Completion& completion) {
    transcript_.line(now_, host.id,
                     (completion.stored ? "has stored " : "could not store ") +
                         std::to_string(completion.ticket));
    const std::optional<bool> stored = host.config.election ? host.election_write_result(completion)
                                                            : std::optional(completion.stored);
    if (!stored)
        return;
    input(host, [&](Node& node, TimePoint now) {
        return *stored ? node.stored(now, completion.ticket)
                       : node.store_failed(now, completion.ticket);
    });
}

// ---- flapping links ----

void World::flip_link(HostId from, HostId to, Flip flip) {
    this->flip(
        [this, from, to](bool shut) {
            shut ? network_.block(from, to, Traffic::Both) : network_.unblock(from, to);
        },
        flip, now_ + flip.length);
}

void World::flip_host(HostId host, bool in, bool out, Flip flip) {
    this->flip(
        [this, host, in, out](bool shut) { network_.block_host(host, shut && in, shut && out); },
        flip, now_ + flip.length);
}

void World::flip(const std::function<void(bool shut)>& set, Flip flip, TimePoint end) {
    MUSTER_ASSERT(flip.shut > Duration::zero() && flip.open > Duration::zero());
    if (now_ >= end)
        return;
    set(/*shut=*/true);
    after(std::min(flip.shut, end - now_), [this, set, flip, end] {
        set(/*shut=*/false);
        after(flip.open, [this, set, flip, end] { this->flip(set, flip, end); });
    });
}

// ---- requests that a node can reject ----

std::optional<RequestId> World::set_tags(HostId host, const cluster::Tags& tags) {
    return submit(host, "is given tags", &Node::set_tags, tags);
}

void World::set_services(HostId host, const std::vector<services::Offer>& instances) {
    input(at(host), [&](Node& node, TimePoint now) {
        return node.call(now, &Publication::set_services, instances);
    });
}

void World::drain(HostId host, std::optional<Duration> time) {
    std::optional<TimePoint> until;
    if (time)
        until = *time == Duration::max() ? never : local_time(host) + *time;
    submit(host, time ? "is drained" : "is drained no longer", &Node::drain, until);
}

Result<void> World::set_data(HostId host, const data::Values& values) {
    const Result<Bytes> section = node(host).feature<Publication>().prepare_data(values);
    if (!section)
        return section.error();
    transcript_.line(now_, host, "writes data");
    config(host).data.saved = *section;
    input(at(host), [&](Node& node, TimePoint now) {
        return node.call(now, &Publication::set_data, *section);
    });
    return {};
}

std::optional<RequestId> World::user_event(HostId host, BytesView name, BytesView payload,
                                           bool coalesce) {
    return submit(host, "sends an event", &Node::user_event, name, payload, coalesce);
}

std::optional<RequestId> World::query(HostId host, const cluster::QueryRequest& request) {
    return submit(host, "asks a query", &Node::query, request);
}

std::optional<RequestId> World::change_keys(HostId host, cluster::KeyAction action, BytesView key) {
    return submit(host, "changes keys", &Node::keys, action, key);
}

// Schedules `call` as a separate input. Skips it if the process has exited or is paused by then.
void World::schedule_input(const Host& host, Duration delay,
                           std::function<Effects(Host&, TimePoint)> call) {
    after(delay, [this, id = host.id, life = host.run_id, call = std::move(call)] {
        Host& target = at(id);
        if (target.process == ProcessState::Running && target.run_id == life)
            input(target, [&](Node& /*node*/, TimePoint now) { return call(target, now); });
    });
}

// Applies a key change after a delay that simulates writing the keyring file.
void World::perform(const Host& receiver, const cluster::KeyRequest& request) {
    schedule_input(receiver, keyring_write_time, [request](Host& host, TimePoint now) {
        const cluster::KeyResult answer = cluster::change_keys(host.keys, request);
        host.seal.set_keys(host.keys);
        return host.node->respond_to_key_query(now, request.handle, answer);
    });
}

void World::save_host_list(const Host& writer) {
    const hosts::List list = *writer.node->feature<HostDriver>().list();
    schedule_input(writer, std::max(keyring_write_time, writer.disk.health().delay_mean),
                   [list](Host& host, TimePoint now) {
                       host.config.host_list = list.sealed;
                       return host.node->call(now, &HostDriver::on_saved, list.digest);
                   });
}

Result<void> World::publish_host_list(HostId host, const Bytes& list) {
    Result<void> result = node(host).feature<HostDriver>().check_list(list);
    if (result)
        call(host, &HostDriver::publish, list);
    return result;
}

void World::refresh_hosts(HostId host) {
    call(host, &HostDriver::refresh);
}

void World::perform(const Host& receiver, const cluster::IncomingQuery& query) {
    std::optional<Bytes> answer = responder_ ? responder_(receiver.id, query) : std::nullopt;
    if (!answer)
        return;
    schedule_input(receiver, Duration::zero(),
                   [handle = query.handle, answer = *std::move(answer)](Host& host, TimePoint now) {
                       Result<Effects> result = host.node->respond(now, handle, answer);
                       return result ? *std::move(result) : Effects{};
                   });
}

// ---- addresses: assigned in sequence from 10.0.0.1 ----

Endpoint World::endpoint_of(std::uint32_t address) {
    std::array<char, 4> ip{};
    store_big_endian(network_prefix + address + 1, ip.size(), ip.data());
    return *Endpoint::from_bytes(BytesView(ip.data(), ip.size()), port);
}

std::optional<HostId> World::owner_of(const Endpoint& endpoint) const {
    const BytesView ip = endpoint.ip();
    if (endpoint.port() != port || !endpoint.is_ipv4())
        return std::nullopt;
    const auto number = read_big_endian<std::uint32_t>(ip.substr(ip.size() - 4));
    const std::uint32_t address = number - network_prefix - 1;
    return address < owners_.size() ? owners_[address] : std::nullopt;
}

std::uint32_t World::new_address(HostId owner) {
    owners_.emplace_back(owner);
    return static_cast<std::uint32_t>(owners_.size() - 1);
}

// ---- receiving ----

void World::deliver(std::uint64_t number) {
    const Parcel& parcel = parcels_[number];
    const std::optional<HostId> owner = owners_[parcel.to];
    Host* host = owner ? &at(*owner) : nullptr;
    if (host == nullptr || run_ids_[host->id] == 0) {
        drop_parcel(number);
        return;
    }
    if (host->process == ProcessState::Running && host->work == Duration::zero() &&
        host->waiting.empty() && !host->clogged) {
        handle_parcel(*host, number);
        return;
    }
    const std::size_t cost = parcel.bytes.size() + datagram_overhead;
    if (host->asleep || host->waiting_bytes + cost > host->socket_buffer) {
        ++host->traffic.dropped_by_socket;
        drop_parcel(number);
        return;
    }
    host->waiting.push_back(number);
    host->waiting_bytes += cost;
    if (host->process == ProcessState::Running && !host->working && !host->clogged) {
        host->working = true;
        queue_.push({.at = now_ + host->work,
                     .item = host->run_id,
                     .host = host->id,
                     .kind = Event::Kind::Work});
    }
}

void World::work(Host& host) {
    if (host.waiting.empty() || host.process != ProcessState::Running || host.clogged)
        return;
    const std::uint64_t parcel = host.waiting.front();
    host.waiting.pop_front();
    host.waiting_bytes -= parcels_[parcel].bytes.size() + datagram_overhead;
    handle_parcel(host, parcel);
    if (!host.waiting.empty() && host.process == ProcessState::Running) {
        host.working = true;
        queue_.push({.at = now_ + host.work,
                     .item = host.run_id,
                     .host = host.id,
                     .kind = Event::Kind::Work});
    }
}

void World::handle_parcel(Host& host, std::uint64_t number) {
    // Move the parcel out of the pool, because sending a response can reallocate the pool.
    Parcel parcel = std::move(parcels_[number]);
    ++host.traffic.datagrams_received;
    host.traffic.bytes_received += parcel.bytes.size();
    if (const std::optional<BytesView> packet = open_datagram(host, parcel.source, parcel.bytes)) {
        transcript_.datagram(now_, "received", parcel.from, host.id, *packet);
        input(host,
              [&](Node& node, TimePoint now) { return node.receive(now, parcel.source, *packet); });
    }
    parcels_[number] = std::move(parcel);
    drop_parcel(number);
}

void World::arrive(HostId id, const Endpoint& source, BytesView datagram) {
    Host& host = at(id);
    if (const std::optional<BytesView> packet = open_datagram(host, source, datagram))
        inject(id, source, *packet);
}

std::optional<BytesView> World::open_datagram(Host& host, const Endpoint& source,
                                              BytesView datagram) {
    const swim::Opened opened = host.seal.open_packet(datagram);
    if (!opened.reject_reason)
        return opened.content;
    host.decrypt_failures += *opened.reject_reason == swim::RejectReason::Decrypt ? 1U : 0U;
    host.node->count_rejected(*opened.reject_reason);
    if (host.config.identity && *opened.reject_reason == swim::RejectReason::Decrypt) {
        input(host, [&](Node& node, TimePoint now) {
            return node.call(now, &HostDriver::on_undecryptable, source);
        });
    }
    return std::nullopt;
}

void World::advance_stream(const Event& event) {
    const StreamInput stream = streams_.advance(now_, event, run_ids_);
    if (stream.kind == StreamInput::Kind::Nothing)
        return;
    Host& host = at(stream.host);
    transcript_.line(now_, host.id, stream.error.empty() ? "reads a stream" : stream.error);
    input(host, [&](Node& node, TimePoint now) {
        switch (stream.kind) {
            case StreamInput::Kind::Message:
                return node.receive_stream(now, stream.id, stream.peer, *stream.message);
            case StreamInput::Kind::Refused:
                return node.stream_rejected(now, stream.id, *stream.fault);
            default:
                return node.stream_failed(now, stream.id, Error{stream.error});
        }
    });
}

// ---- sending and other effects ----

void World::perform(Host& host, Effects& effects) {
    for (const swim::Datagram& datagram : effects.wire.datagrams)
        if (host.clogged)
            host.unsent.push_back({datagram.to, Bytes(effects.wire.view(datagram))});
        else
            send(host, datagram.to, effects.wire.view(datagram));
    for (swim::StreamOpen& request : effects.wire.opens)
        if (host.clogged)
            host.undialled.push_back(std::move(request));
        else
            dial(host, std::move(request));
    for (swim::StreamReply& reply : effects.wire.replies) {
        transcript_.stream(now_, "answers", host.id, host.id, reply.bytes);
        host.traffic.stream_bytes_sent += reply.bytes.size();
        streams_.reply(now_, host.id, std::move(reply));
    }
    if (effects.resolve_seeds) {
        ++host.resolve_count;
        queue_.push({.at = now_ + options_.resolver_delay,
                     .item = host.run_id,
                     .host = host.id,
                     .kind = Event::Kind::Seeds});
    }
    if (effects.election_write)
        write_election(host, *effects.election_write);
    observe(host, effects);
}

void World::send(Host& host, const Endpoint& target, BytesView packet) {
    const std::optional<HostId> to = owner_of(target);
    host.seal.seal_packet(packet, nonce_for(host.seal, nonces_), sealed_);
    const SentDatagram sent{
        .at = now_, .from = host.id, .to = to, .packet = packet, .datagram = sealed_};
    ++host.traffic.datagrams_sent;
    host.traffic.bytes_sent += sealed_.size();
    for (const Tap& tap : taps_)
        tap(sent);
    if (!to || (filter_ && filter_(sent))) {
        ++host.traffic.dropped_by_network;
        transcript_.datagram(now_, to ? "filtered" : "to nobody", host.id, to.value_or(host.id),
                             packet);
        return;
    }
    const Fate fate = network_.datagram(host.id, *to, sealed_.size());
    // A cut drops the datagram at its receiver, so it has used the shared link.
    const std::optional<Duration> queued = network_.bottleneck().datagram(now_, sealed_.size());
    if (fate.verdict != Fate::Verdict::Arrives || !queued) {
        ++host.traffic.dropped_by_network;
        transcript_.datagram(now_, "lost", host.id, *to, packet);
        return;
    }
    transcript_.datagram(now_, "sent", host.id, *to, packet);
    for (unsigned i = 0; i < fate.copies; ++i) {
        const std::uint64_t number = take_parcel();
        Parcel& parcel = parcels_[number];
        parcel.from = host.id;
        parcel.to = at(*to).address;
        parcel.source = endpoint_of(host.address);
        parcel.bytes = sealed_;
        queue_.push({.at = now_ + *queued + fate.delay[i],
                     .item = number,
                     .host = *to,
                     .kind = Event::Kind::Datagram});
    }
}

void World::dial(Host& host, swim::StreamOpen&& request) {
    const std::optional<HostId> to = owner_of(request.to);
    std::optional<StreamEnd> target;
    if (to)
        target = StreamEnd{.host = *to, .run_id = 0, .endpoint = request.to};
    ++host.traffic.streams_opened;
    host.traffic.stream_bytes_sent += request.bytes.size();
    transcript_.stream(now_, "dials", host.id, to.value_or(host.id), request.bytes);
    const TimePoint deadline = host.clock.world(request.deadline);
    streams_.open(now_,
                  {.host = host.id, .run_id = host.run_id, .endpoint = endpoint_of(host.address)},
                  std::move(request), target, deadline);
}

void World::observe(Host& host, Effects& effects) {
    if (feature_watcher_)
        feature_watcher_(host.id, effects);
    for (MemberEvent& event : effects.events)
        transcript_.event(now_, host.id, event);
    for (const cluster::IncomingEvent& event : effects.user_events)
        transcript_.line(now_, host.id, "is told of event " + event.name);
    for (RequestDone& done : effects.done) {
        const auto found = requests_.find(done.request);
        MUSTER_ASSERT(found != requests_.end() && !found->second);
        found->second = done;
    }
    observe_election(host, effects);
    for (const Watch& watch : watches_)
        watch(host.id, effects);
    if (options_.keep_events) {
        for (MemberEvent& event : effects.events)
            host.events.push_back({now_, std::move(event)});
        const auto append = [](auto& from, auto& to) {
            std::ranges::move(from, std::back_inserter(to));
        };
        append(effects.conflicts, host.conflicts);
        append(effects.notices, host.notices);
        append(effects.user_events, host.user_events);
        append(effects.query_replies, host.query_answers);
        append(effects.key_reports, host.key_reports);
    }
}

// ---- the parcel pool, which reuses datagram buffers ----

std::uint64_t World::take_parcel() {
    if (free_parcels_.empty()) {
        parcels_.emplace_back();
        return parcels_.size() - 1;
    }
    const std::uint64_t number = free_parcels_.back();
    free_parcels_.pop_back();
    return number;
}

void World::drop_parcel(std::uint64_t parcel) {
    free_parcels_.push_back(parcel);
}

// ---- inspection ----

Host& World::at(HostId host) {
    MUSTER_ASSERT(host < hosts_.size());
    return hosts_[host];
}

const Host& World::at(HostId host) const {
    MUSTER_ASSERT(host < hosts_.size());
    return hosts_[host];
}

const Node& World::node(HostId host) const {
    MUSTER_ASSERT(at(host).node.has_value());
    return *at(host).node;
}

election::LeaderStatus World::leader(HostId host) const {
    return node(host).leader(at(host).clock.local(now_));
}

TrafficCounters World::total_traffic() const {
    TrafficCounters total;
    for (const Host& host : hosts_) {
        total.datagrams_sent += host.traffic.datagrams_sent;
        total.bytes_sent += host.traffic.bytes_sent;
        total.datagrams_received += host.traffic.datagrams_received;
        total.bytes_received += host.traffic.bytes_received;
        total.streams_opened += host.traffic.streams_opened;
        total.stream_bytes_sent += host.traffic.stream_bytes_sent;
        total.dropped_by_network += host.traffic.dropped_by_network;
        total.dropped_by_socket += host.traffic.dropped_by_socket;
    }
    return total;
}

Seen World::sees(HostId observer, HostId subject) const {
    const std::optional<MemberView> view = node(observer).member(name(subject));
    if (!view)
        return {};
    return {.status = view->status,
            .suspect = view->suspect,
            .incarnation = view->incarnation,
            .endpoint = view->endpoint};
}

bool World::sees(HostId observer, HostId subject, cluster::Status status) const {
    return sees(observer, subject).status == status;
}

bool World::all_see(HostId subject, cluster::Status status) const {
    return std::ranges::all_of(hosts_, [&](const Host& host) {
        return host.id == subject || host.process != ProcessState::Running ||
               sees(host.id, subject, status);
    });
}

bool World::converged() const {
    return convergence_.divergence(hosts_, version_).empty();
}

std::string World::divergence() const {
    return convergence_.divergence(hosts_, version_);
}

}  // namespace muster::sim
