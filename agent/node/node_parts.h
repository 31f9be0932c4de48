// The node's inside: its parts, and the glue between them. For the node's own sources alone:
// node.cpp (inputs), node_glue.cpp (what one part answers goes to the other), node_ring.cpp (rings
// and drain), node_questions.cpp (of other musterds), node_memory.cpp, node_view.cpp (of our
// agent).
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "agent/cluster/cluster.h"
#include "agent/cluster/coordinates/coordinates.h"
#include "agent/cluster/muster_tag.h"
#include "agent/node/election_driver.h"
#include "agent/node/internal_responder.h"
#include "agent/node/joins.h"
#include "agent/node/local_metadata.h"
#include "agent/node/node.h"
#include "agent/node/node_rename.h"
#include "agent/node/reconnects.h"
#include "agent/node/rejoin.h"
#include "agent/node/snapshot_tracker.h"
#include "agent/ring/rings.h"
#include "swim/swim.h"

namespace muster {

// Tickets of broadcasts: the Serf layer counts up from 1, swim has the top bit, the node the next
// ones.
inline constexpr std::uint64_t leave_ticket = std::uint64_t{1} << 62U;
inline constexpr std::uint64_t update_ticket_base = std::uint64_t{1} << 61U;
// The delays of the answers between agents take nothing from the chance of the rest.
inline constexpr std::uint64_t answer_salt = 0x72696E67;

// Glue, and no rule: hands what one part answers to the other until both are quiet.
struct Node::Parts final : swim::LocalState {
    explicit Parts(NodeConfig given)
        : config(std::move(given)),
          random(config.seed),
          swim(with_former_life(config), *this, random.split()),
          cluster(cluster_config(config), config.swim.name, config.has_seeds, random.split()),
          coordinates(config.swim.name, random.split()),
          election(config.election, config.swim.name, swim, cluster, election_random()),
          tags(tags_at_start(config.tags, config.memory.live_tags, election.longest_mark())),
          draining(config.memory.drained_until),
          owed(Random(config.seed ^ answer_salt)),
          joins(swim, cluster),
          rejoin(swim),
          renamed(swim, cluster),
          retries(swim, cluster),
          remembering(config.remembers) {}

    void append_user_state(bool join, Bytes& out) const override {
        cluster.user_state(out, join ? std::optional(last_input) : std::nullopt);
    }
    void append_ack_payload(Bytes& out) const override { coordinates.append_payload(out); }

    // An update of our tags whose sending is waited for.
    struct Update {
        std::uint64_t ticket = 0;
        RequestId request = 0;
        TimePoint deadline{};
    };

    static cluster::Config cluster_config(const NodeConfig& config);
    // Chance is left alone where there is no election.
    Random election_random() { return config.election ? random.split() : Random(config.seed); }
    bool refresh_mark(TimePoint now, Effects& effects);
    void leave_when_free(TimePoint now);
    Effects take();
    // The end of an input that the Serf layer may have refused.
    Result<Effects> finish(TimePoint now, std::optional<Error> refused);
    void settle(TimePoint now, Effects& effects);
    void hand_up(TimePoint now, Effects& effects);
    void hand_down(TimePoint now, Effects& effects);
    void report_again(TimePoint now, BytesView name);
    void count(const MemberEvent& event);
    void finished(TimePoint now, std::uint64_t ticket, Effects& effects);
    std::optional<Error> too_many_events() const;
    void measure(Effects& effects);
    void exchanged(TimePoint now, const swim::ExchangeResult& result, Effects& effects);
    void expire_updates(TimePoint now, Effects& effects);
    // Tells the others our tags, with the mark; `request` is done when they were. Who leaves tells
    // nobody: what was changed is for its next life.
    void announce(TimePoint now, std::optional<RequestId> request, const Bytes& meta,
                  Effects& effects);
    // node_ring.cpp
    // What the others are told of us, if our own tags are these.
    Result<Bytes> meta_of(const cluster::Tags& own) const;
    // It knows of somebody to join. Also when nobody has answered at first: the address book tries
    // on.
    bool looks_for_others() const { return config.has_seeds || rejoin.was_begun(); }
    void put_into_rings(TimePoint now, BytesView name);
    void turn_rings(TimePoint now, Effects& effects);
    void tick_drain(TimePoint now, Effects& effects);
    // node_questions.cpp
    void keep_questions(TimePoint now);
    void answer_questions(TimePoint now);
    Bytes ring_answer(TimePoint now, BytesView asked) const;
    Bytes trace_answer(TimePoint now, const OwedAnswers::Due& due) const;
    // node_memory.cpp
    static swim::Config with_former_life(const NodeConfig& config);
    void recall_life(TimePoint now, Effects& effects);
    Remembering::Own own_memory() const;
    MemoryChange take_memory(bool whole);

    NodeConfig config;
    Random random;
    swim::Swim swim;
    cluster::Cluster cluster;
    cluster::Coordinates coordinates;
    NodeElection election;
    cluster::Tags tags;
    Bytes mark{cluster::plain_mark};  // of us as a candidate, as announced
    Draining draining;
    std::optional<ring::Rings> rings;  // from the start on
    OwedAnswers owed;
    cluster::Output up;  // what the Serf layer wants done
    Joins joins;
    Rejoin rejoin;
    Renamed renamed;
    Retries retries;
    Remembering remembering;
    bool left = false;  // or about to leave
    bool looks_for_nobody = false;
    // Members of the cluster that an earlier life left: remembered until this one meets anybody,
    // and until then that leave holds over further restarts.
    std::vector<cluster::Remembered> left_behind;
    bool has_met = false;  // another member, and exchanged state with it, whoever began
    std::optional<swim::StreamId> announces_after;  // with its state: that this is a new life
    bool first_join_over = false;
    bool told_rings_of_join = false;
    TimePoint last_input;
    std::optional<RequestId> leave_request;  // waits until nobody acts by our leadership
    std::vector<Update> updates;
    std::uint64_t last_update = update_ticket_base;
    std::vector<Effects> spare;
    std::uint64_t message_faults[swim::fault_count] = {};
    // As NodeStats has them.
    std::uint64_t changes[member_event_kinds] = {};
    std::uint64_t returned = 0;
    std::uint64_t flapped = 0;
    std::map<Bytes, TimePoint, std::less<>> returned_at;  // last; until they have left
    std::uint64_t exchanges = 0, exchanges_failed = 0;
    std::set<Bytes, std::less<>> failed_here;  // and not only in an earlier life of ours
};

}  // namespace muster
