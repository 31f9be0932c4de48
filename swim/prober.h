// Finding out who is silent: our own probes, and pings by name for the layer above
// (docs/protocol/memberlist.md sections 8.2 and 8.3; SWIM 2002 section 3.1; Lifeguard sections III
// and IV).
//
//     ping -> (probe_timeout) -> indirect pings by relays, and a stream ping -> (interval) ->
//     suspicion
//
// Whom, and when: by slots (swim/probe_schedule.h); without them by the order of the list, one
// after the other, and of the ticks that come while a probe runs at most one is kept. What a relay
// does for others is swim/indirect_probes.h; answering is swim/swim.h.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "swim/awareness.h"
#include "swim/config.h"
#include "swim/membership.h"
#include "swim/output.h"
#include "swim/probe_counts.h"
#include "swim/probe_schedule.h"
#include "swim/sender.h"
#include "swim/sequence_numbers.h"
#include "swim/suspect_notifier.h"

namespace muster::swim {

class Prober {
public:
    Prober(const Config& config, MemberTable& table, Membership& membership, Sender& sender,
           Awareness& awareness, Accuser& accuser, Random& random, Counters& counters);

    void start(TimePoint now);
    // From now on wall time since 1970 = our clock's + ahead. Unknown before: no slots.
    void set_wall(Duration ahead) { slots_.set_wall(ahead); }

    // Two members at least have not answered our probes, and none has since: it may be us.
    bool hears_nobody() const { return unanswered_.size() >= 2; }

    // An ack or nack that may be for us. True if it was for one of our pings.
    bool ack(TimePoint now, const Ack& ack, Output& out);
    void nack(const Nack& nack);
    // The answer to our stream ping, or its end without one. True if the stream was ours.
    bool stream_ack(TimePoint now, StreamId id, std::uint32_t sequence, Output& out);
    bool stream_failed(StreamId id);

    // Sends a ping that only a member of this name answers, to where it was last. Its end is a
    // PingResult.
    void ping_by_name(TimePoint now, BytesView name, const Endpoint& endpoint, Output& out);

    // We were not looking: what is in flight ends without a verdict, and nobody is accused before
    // `until`.
    void forgive(TimePoint until);
    // A probe has come to a verdict since it last forgave.
    bool has_verdict() const { return has_verdict_; }

    // After every input: whose slots are ours may have changed.
    void review(TimePoint now);
    void tick(TimePoint now, Output& out);
    TimePoint next_deadline() const;

    const ProbeCounts& counts() const { return counts_; }

private:
    struct Probe {
        std::uint32_t sequence = 0;
        Bytes name;
        Endpoint endpoint;
        std::uint32_t incarnation = 0;
        Versions versions;
        TimePoint sent{};
        TimePoint relays_at{};  // patience() after sent
        TimePoint expires{};    // the rest of the interval after that, scaled by our health
        bool relayed = false;
        unsigned asked = 0;  // relays that promised a nack
        unsigned nacks = 0;
        std::optional<StreamId> stream;
    };
    struct NamedPing {
        std::uint32_t sequence = 0;
        Bytes name;
        Endpoint endpoint;
        TimePoint expires{};
    };

    using Probes = std::vector<Probe>;

    void take_turn(TimePoint now, Output& out);
    void turn_list(TimePoint now);
    Member* next_target(TimePoint now);
    Duration patience(const Member& target) const;
    void begin(TimePoint now, Member* target, Output& out);
    void ask_relays(Probe& probe, Output& out);
    void ping_stream(Probe& probe, Output& out);
    void note_answer(TimePoint now, const Probe& probe, bool streamed);
    Probes::iterator probe_of(StreamId id);
    void succeed(TimePoint now, Probes::iterator probe, Output& out);
    void fail(TimePoint now, Probes::iterator probe, Output& out);
    void accuse(TimePoint now, Member& member, std::uint32_t incarnation, Output& out);
    void encode_ping(std::uint32_t sequence, BytesView node);
    void follow_up(TimePoint now, Output& out);

    const Config& config_;
    MemberTable& table_;
    Membership& membership_;
    Sender& sender_;
    Awareness& awareness_;
    Accuser& accuser_;
    Random& random_;
    Counters& counters_;

    TimePoint next_tick_ = never;
    bool tick_kept_ = false;
    std::size_t index_ = 0;  // in the probe order
    Slots slots_;
    bool in_slots_ = false;  // the next tick is a slot's
    Duration slowest_{};     // round trip of late; zero: none yet
    Probes probes_;          // in flight: with slots two may overlap
    Bytes spare_name_;       // a probe's that has ended: its memory is the next one's
    std::vector<NamedPing> named_;
    TimePoint forgiving_until_{};
    std::vector<Bytes> unanswered_;  // members, of late: see hears_nobody()
    bool has_verdict_ = true;
    ProbeCounts counts_;
    Bytes message_;   // being encoded
    Bytes message2_;  // its companion in a compound
    std::vector<Member*> chosen_;
};

}  // namespace muster::swim
