// Host is the state of one simulated machine: its clock, disk and process, the contents of its
// socket buffers, and a record of what its node has emitted. World drives it.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "agent/core/node/node.h"
#include "agent/sim/clock.h"
#include "agent/sim/disk.h"
#include "agent/sim/event_queue.h"
#include "agent/sim/journal.h"
#include "agent/sim/streams.h"
#include "swim/wire/keyring.h"
#include "swim/wire/seal.h"

namespace muster::sim {

enum class ProcessState : std::uint8_t {
    None,  // not booted yet
    Running,
    Paused,  // stopped; the clock runs, and so does the kernel unless the host is asleep
    Killed,  // exited without leaving
    Left,    // exited after a graceful leave
};

// A datagram in flight.
struct Parcel {
    HostId from = 0;
    std::uint32_t to = 0;  // an address index, see World::endpoint_of()
    Endpoint source;
    Bytes bytes;
};

struct TrafficCounters {
    std::uint64_t datagrams_sent = 0, bytes_sent = 0;
    std::uint64_t datagrams_received = 0, bytes_received = 0;
    std::uint64_t streams_opened = 0, stream_bytes_sent = 0;
    std::uint64_t dropped_by_network = 0;  // outgoing: lost, blocked, filtered or too big
    std::uint64_t dropped_by_socket = 0;   // incoming: the buffer was full or the host was asleep
};

// A packet that a clogged host has yet to send.
struct UnsentPacket {
    Endpoint to;
    Bytes packet;
};

struct ObservedEvent {
    TimePoint at;
    MemberEvent event;
};

// The ticket of a disk write that the node does not wait for. Election tickets start at 1.
inline constexpr std::uint64_t no_ticket = 0;

// Returns the disk key of one of the two slots that hold the election state.
Bytes election_slot_key(std::size_t slot);
// Likewise for the annex.
Bytes annex_slot_key(std::size_t slot);

struct Host {
    // Persists the effects of one input, as the agent does. `now` is world time. Changes are
    // journaled at once. The snapshot is written at most once per `interval`, so a kill loses the
    // latest changes. A failed write is followed by a full snapshot.
    void persist(const Effects& effects, TimePoint now, Duration interval, Random& random);
    // Makes the first `written` unsynced deltas durable and discards the rest, as a crash does.
    void sync(std::size_t written);

    // Loads the election state from its two slots on the disk into `config`, for the next process.
    void load_election_state();
    // Returns whether both slots of an election write were stored, or nullopt if only the first
    // slot has completed.
    std::optional<bool> election_write_result(const Disk::Completion& completion);

    HostId id = 0;
    std::uint32_t address = 0;
    NodeConfig config;
    Clock clock;
    Duration wall_error{};  // how far the wall clock is ahead of world time
    swim::Keyring keys;
    swim::Verify verify;
    swim::Seal seal;                     // built from `keys` and `verify`
    std::uint64_t decrypt_failures = 0;  // datagrams that failed to decrypt
    bool ignores_eviction = false;       // see World::ignore_eviction()
    Disk disk;

    ProcessState process = ProcessState::None;
    RunId run_id = 0;          // of the current or most recent process
    std::optional<Node> node;  // kept after the process exits, for inspection
    std::uint64_t index = 0;   // the index of the node's view after its last input
    TimePoint wake = never;    // world time; Wake events for other times are stale

    Duration work{};  // processing time per datagram; zero if processing is instant
    bool working = false;
    bool asleep = false;   // the machine is suspended, and its kernel accepts nothing
    bool clogged = false;  // the process runs, but neither sends nor receives
    std::vector<UnsentPacket> unsent;
    std::vector<swim::StreamOpen> undialled;
    std::size_t socket_buffer = 0;
    std::size_t waiting_bytes = 0;
    std::deque<std::uint64_t> waiting;          // parcels in the socket buffer
    std::vector<Event> deferred_stream_events;  // held while the process is paused or clogged
    std::vector<Disk::Completion> deferred_completions;  // held while the process is paused
    TimePoint disk_due = never;                          // Disk events for other times are stale

    Snapshot snapshot;                    // the durable snapshot, if Options::disks is set
    std::vector<SnapshotDelta> unsynced;  // later deltas, still in the page cache
    bool snapshot_dirty = false;          // the node has changes that were not written
    bool needs_full_snapshot = false;     // the last write failed
    TimePoint snapshot_due{};             // earliest world time of the next write
    Journal journal;
    std::vector<Endpoint> seeds;      // what the resolver returns
    std::uint64_t resolve_count = 0;  // number of resolver requests
    TrafficCounters traffic;
    std::vector<ObservedEvent> events;
    std::vector<NameConflict> conflicts;
    std::vector<Notice> notices;
    std::vector<cluster::IncomingEvent> user_events;
    std::vector<cluster::QueryReply> query_answers;  // responses to this host's queries
    std::vector<cluster::KeyReport> key_reports;
    std::vector<election::Event> leadership;
    bool slot_failed = false;  // a part of the current election write has failed
};

}  // namespace muster::sim
