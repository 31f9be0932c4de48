// Applies alive, suspect and dead updates to the member table, refutes updates about this node, and
// merges the tables of peers (docs/protocol/memberlist.md sections 7 and 9.4).
//
// The checks run in the same order as in memberlist. swim/precedence.h decides which update wins.
// Every change is queued for broadcast and reported as a WireEvent with its cause. The only timers
// are the suspicion deadlines.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "swim/address_change.h"
#include "swim/address_change_retries.h"
#include "swim/awareness.h"
#include "swim/base/random.h"
#include "swim/config.h"
#include "swim/member_table.h"
#include "swim/output.h"
#include "swim/sender.h"
#include "swim/wire/message.h"

namespace muster::swim {

// How an update arrived. This determines the reported cause, but not how the table changes.
struct Origin {
    enum class Kind : std::uint8_t {
        Gossip,    // in a packet
        Exchange,  // in `peer`'s table
        OwnProbe,  // our own probe failed
        Timeout,   // a suspicion expired here
    };
    Kind kind = Kind::Gossip;
    BytesView peer;
};

// Replaces `message` with an alive message built from the member's entry.
void encode_alive(const Member& member, Bytes& message);

class Membership {
public:
    Membership(const Config& config, MemberTable& table, Sender& sender, Awareness& awareness,
               Random& random);

    // Broadcasts an alive message for this node with the next incarnation. Call at startup, and
    // after `meta` or `endpoint` changes. A nonzero ticket is reported when the broadcast finishes.
    void announce(TimePoint now, const Endpoint& endpoint, BytesView meta, std::uint64_t ticket,
                  Output& out);
    // Adds this node to the table without announcing it. Peers learn of it only after announce(),
    // revive() or depart(). `endpoint` is the previous run's address and `local_endpoint` is the
    // current one.
    void begin(TimePoint now, const Endpoint& endpoint, const Endpoint& here, BytesView meta,
               Output& out);
    // Broadcasts that this node is alive at its old address, with a higher incarnation.
    void revive(TimePoint now, std::uint64_t ticket, Output& out);
    // Broadcasts that this node has left. Afterwards, alive messages about it are ignored and dead
    // messages are not refuted.
    void leave(TimePoint now, std::uint64_t ticket, Output& out);
    // Broadcasts a leave for the old address, so that peers will accept the new one. The node keeps
    // running, and announce() makes it alive again.
    void depart(TimePoint now, std::uint64_t ticket, Output& out);
    // Broadcasts this node's alive message again, with the same incarnation.
    void repeat(Output& out);
    // Also sends the update that was just broadcast directly to every live member, if the cluster
    // is small.
    void tell_all(Output& out);
    // Sends the leave directly to every live member, unless the cluster is very large. Call just
    // before exiting. REQUIRES: leaving()
    void say_goodbye(Output& out);
    // Sets the address at which this node is reachable, regardless of the advertised one.
    void set_here(const Endpoint& here);
    // Sets this node's old address. Updates that list our name there are treated as stale instead
    // of as a name conflict. With nullopt, they are a conflict.
    void set_former(std::optional<Endpoint> former) { former_ = former; }

    void alive(TimePoint now, const Alive& alive, Origin origin, Output& out);
    void suspect(TimePoint now, const Suspect& suspect, Origin origin, Output& out);
    void dead(TimePoint now, const Dead& dead, Origin origin, Output& out);

    // Checks the protocol versions in both tables (section 3.13). Returns an error that names the
    // incompatible member and version, or nullopt if there is none.
    std::optional<std::string> incompatible(const PushPull& remote) const;
    // Reads this node's entry in a compatible table. Records a PeerReport if there is an old
    // address. Otherwise adopts the peer's form of our address. Call before merge().
    void hear_about_self(const PushPull& remote, BytesView peer);
    // Merges all or part of a compatible table.
    void merge(TimePoint now, std::span<const NodeState> nodes, BytesView peer, Output& out);

    // Marks all other members as unverified. Call after a pause longer than
    // gossip_to_the_dead_time. A member may have left during the pause and been reaped by all
    // peers, and we must not reintroduce it. It is verified again when a peer reports it alive or
    // it acks a probe.
    void doubt_all();
    // Records that a packet arrived from another member.
    void heard_others(TimePoint now) { heard_others_ = now; }
    // Declares members dead whose suspicion has expired. An unconfirmed suspicion lasts up to twice
    // as long while packets still arrive, because a node that loses most of its packets suspects
    // all healthy members.
    void expire_suspicions(TimePoint now, Output& out);
    TimePoint next_suspicion_deadline() const;

    Member& self();
    const Member& self() const;
    // Returns the address for replies to this node. During an address change it differs from the
    // advertised one.
    const Endpoint& here() const { return here_; }
    const std::optional<Endpoint>& former() const { return former_; }
    bool silent() const { return silent_; }
    bool leaving() const { return leaving_; }
    // Sends one step of an address change directly to a single peer.
    void tell(TimePoint now, const Stragglers::Statement& statement, Output& out);
    // This node's state at a peer, taken from the peer's table or from its suspect or dead message.
    // Recorded only if there is an old address.
    struct Heard {
        HeldAs held = HeldAs::Unknown;
        std::uint32_t incarnation = 0;
        Bytes peer;  // empty if unknown
    };
    std::optional<Heard> take_heard() { return std::exchange(heard_, std::nullopt); }
    // Returns and resets the number of updates rejected for an oversized name or metadata.
    std::uint64_t take_refused() { return std::exchange(refused_, 0); }

    std::uint64_t refutations() const { return refutations_; }

private:
    void take_form(const Endpoint& held);
    bool hear_straggler(HeldAs held, std::uint32_t accused, BytesView accuser);
    void apply_alive(TimePoint now, Member& member, const Alive& alive, const Endpoint& endpoint,
                     Cause cause, Output& out);
    std::uint32_t raise();
    void refute(std::uint32_t accused, Output& out);
    void correct(std::uint32_t accused, BytesView accuser, Output& out);
    void remind(const Member& member, Output& out);
    void tell_of_its_end(const Member& member, Output& out);
    void broadcast_alive(const Member& member, std::uint64_t ticket, Output& out);
    void broadcast_dead(const Dead& dead, std::uint64_t ticket, Output& out);
    void tell_each(std::size_t most, Output& out);
    void declare_dead(TimePoint now, Member& member, const Dead& dead, Cause cause, Output& out);
    bool may_move(const Member& member, TimePoint now) const;
    void resize();

    const Config& config_;
    MemberTable& table_;
    Sender& sender_;
    Awareness& awareness_;
    Random& random_;
    Member* self_ = nullptr;
    std::uint32_t incarnation_ = 0;
    bool leaving_ = false;
    bool silent_ = false;
    Endpoint here_;
    bool has_taken_form_ = false;
    std::optional<Endpoint> former_;
    std::uint32_t arrived_ = 0;  // lower incarnations belong to the old address
    std::optional<Heard> heard_;
    std::uint64_t refutations_ = 0;
    std::uint64_t refused_ = 0;
    TimePoint heard_others_{};
    Bytes message_;  // encoding buffer
};

}  // namespace muster::swim
