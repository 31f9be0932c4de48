// Runs the input as a script for one voter: valid and malformed messages, time, completed and
// failed writes, gossip hints, operator requests, and restarts from its two slots. The stored state
// must never regress, and every sent message must decode.
//
// Each step is an action byte followed by its arguments. The script ends with the input.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/election/election.h"
#include "swim/base/assert.h"
#include "tests/fuzz/script.h"

using namespace muster;
using namespace muster::election;
using muster::fuzz::Script;

namespace {

// Uses a small set of ids, so that they often match.
VoterId id_of(BytesView name) {
    return VoterId{100U + octet(name.back())};
}

class Drive {
public:
    Drive() { start(); }

    void step(Script& script) {
        switch (script.byte() % 8) {
            case 0:
                return receive(Bytes(script.text()));
            case 1:
                return receive(message_type + Bytes(1, char{message_version}) +
                               Bytes(script.text()));
            case 2:
            case 3:
                return receive(encode(message(script)));
            case 4:
                return pass(std::chrono::milliseconds(script.byte() * script.byte()));
            case 5:
                return end_write(script.byte() % 16 != 0);
            case 6:
                return gossip(script);
            default:
                return script.byte() % 16 == 0 ? restart(script.byte() % 2 == 0) : request(script);
        }
    }

private:
    static Config config() {
        Config config;
        config.name = "n0";
        config.candidate = true;
        config.expect = 3;
        return config;
    }

    void start() {
        now_ += std::chrono::seconds(1);
        election_.emplace(config(), choose_slot(slots_[0], slots_[1], "n0"), now_,
                          Random(++lives_));
        floor_ = election_->state();
        // The stored state never regresses.
        if (stored_.id == floor_.id) {
            MUSTER_ASSERT(floor_.term >= stored_.term && floor_.key() >= stored_.key());
            MUSTER_ASSERT(floor_.longest_promise_ms >= stored_.longest_promise_ms);
            MUSTER_ASSERT(floor_.term > stored_.term || stored_.voted_for == no_voter ||
                          floor_.voted_for == stored_.voted_for);
        }
        give([&](Output& out) { election_->start(now_, out); });
    }
    void restart(bool torn) {
        if (write_ && torn)
            slots_[lives_ % 2] = write_->slot;
        write_.reset();
        start();
    }

    template <class Input>
    void give(Input input) {
        Output out;
        input(out);
        election_->check(now_);
        for (const Outgoing& message : out.messages) {
            MUSTER_ASSERT(message.bytes.size() <= max_message_size);
            MUSTER_ASSERT(decode_message(message.bytes).has_value());
        }
        if (out.write) {
            MUSTER_ASSERT(!write_);
            write_ = std::move(out.write);
        }
        const HardState& state = election_->state();
        // A reset gives the voter a new identity.
        if (state.id == floor_.id) {
            MUSTER_ASSERT(state.term >= floor_.term && state.key() >= floor_.key());
            MUSTER_ASSERT(state.longest_promise_ms >= floor_.longest_promise_ms);
        }
        floor_ = state;
        (void)election_->leader(now_);
    }

    void receive(const Bytes& bytes) {
        give([&](Output& out) { election_->receive(now_, Endpoint(), bytes, out); });
    }

    void pass(Duration time) {
        const TimePoint end = now_ + time;
        // The loop is bounded, because endless wake-ups would be a bug.
        for (int i = 0; election_->next_deadline() <= end; ++i) {
            MUSTER_ASSERT(i < 100000);
            now_ = std::max(now_, election_->next_deadline());
            give([&](Output& out) { election_->tick(now_, out); });
        }
        now_ = end;
    }

    void end_write(bool works) {
        if (!write_)
            return;
        const Write write = *std::exchange(write_, std::nullopt);
        if (works) {
            slots_[0] = slots_[1] = write.slot;
            stored_ = decode_slot(write.slot)->state;
        }
        give([&](Output& out) {
            works ? election_->stored(now_, write.ticket, out)
                  : election_->store_failed(now_, write.ticket, out);
        });
    }

    void gossip(Script& script) {
        const Bytes name = script.name();
        if (script.byte() % 4 == 0) {
            return give([&](Output& out) {
                election_->remove_member(now_, name, script.byte() % 2 == 0, out);
            });
        }
        const std::uint8_t how = script.byte();
        MemberHint seen;
        seen.name = name;
        seen.tag = name == "n0"
                       ? election_->candidate_tag()
                       : CandidateTag{true, id_of(name), cluster(script), 3, script.byte()};
        seen.alive = how % 2 != 0;
        seen.leaving = how % 8 == 2;
        seen.forced_out = how % 8 == 4;
        seen.drained = how % 8 == 5;
        give([&](Output& out) {
            election_->update_member(now_, seen, out);
            election_->set_joined(now_, out);
        });
    }

    void request(Script& script) {
        const std::uint8_t what = script.byte() % 10;
        const Bytes name = script.name();
        give([&](Output& out) {
            switch (what) {
                case 0:
                    return (void)election_->hold(now_, HolderId{script.byte()}, name, out);
                case 1:
                    return election_->released(now_, HolderId{script.byte()}, out);
                case 2:
                    return (void)election_->resign(now_, {++request_, id_of(name), {}}, out);
                case 3:
                    return (void)election_->change(
                        now_, ++request_, Change{Voter{name, id_of(name), script.byte()}, {}}, out);
                case 4:
                    return (void)election_->change(now_, ++request_, Change{{}, id_of(name)}, out);
                case 5:
                    return (void)election_->use_once(now_, ++request_,
                                                     {script.byte(), script.byte()}, out);
                case 6:
                    return (void)election_->recover(now_, {"n0", name}, out);
                case 7:
                    return (void)election_->reset(now_, script.byte() % 2 == 0, out);
                case 8:
                    return (void)election_->query_leader(now_, QueryScope::All, out);
                default:
                    election_->set_drained(script.byte() % 2 == 0);
                    return election_->set_departing(script.byte() % 2 == 0);
            }
        });
    }

    // ---- incoming messages ----

    ClusterId cluster(Script& script) const {
        const std::uint8_t which = script.byte() % 4;
        if (which < 2 && election_->state().record)
            return election_->state().record->cluster;
        return which == 2 ? ClusterId{77} : no_cluster;
    }

    Record record(Script& script) const {
        const HardState& state = election_->state();
        Record record = state.record.value_or(Record{});
        record.key = {state.term + script.byte() % 4, 1U + script.byte() % 8U};
        record.cluster = state.record ? record.cluster : ClusterId{77};
        record.target = 3;
        record.lease_ms = 800;
        record.voters = {{"n0", state.id, 100}};
        for (int i = script.byte() % 4; i > 0; --i) {
            const Bytes name = "n" + std::to_string(i);
            record.voters.push_back({name, id_of(name), script.byte()});
        }
        record.added.reset();
        record.removed.reset();
        return record;
    }

    Body body(Script& script) const {
        const HardState& state = election_->state();
        const ClusterId attempt =
            state.prepared ? state.prepared->attempt : ClusterId{script.byte()};
        const Term term = state.term + script.byte() % 3;
        const bool yes = script.byte() % 4 != 0;
        switch (script.byte() % 16) {
            case 0:
                return PreVote{term, state.key()};
            case 1:
                return PreVoteResponse{term, yes, 800, {}};
            case 2:
                return Vote{state.key(), yes ? 0 : term};
            case 3:
                return VoteResponse{term, yes, 800,
                                    yes ? std::nullopt : std::optional(record(script))};
            case 4:
            case 5: {
                const Record given = record(script);
                return Append{script.byte(),
                              818,
                              given.key,
                              given,
                              given.key,
                              {},
                              yes ? std::optional(std::vector<std::uint64_t>{term}) : std::nullopt};
            }
            case 6:
            case 7:
                return AppendResponse{
                    script.byte(), state.key(),
                    yes,           true,
                    !yes,          !yes,
                    1000,          yes ? std::optional(std::vector<Bytes>{"job"}) : std::nullopt};
            case 8:
                return yes ? Body(Release{}) : Body(TransferNow{});
            case 9:
                return BootstrapPrepare{attempt, !yes, record(script)};
            case 10:
                return BootstrapPrepareResponse{attempt, yes, term, {}, {}};
            case 11:
                return BootstrapCommit{attempt, record(script)};
            case 12:
                return yes ? Body(BootstrapCommitResponse{attempt}) : Body(Cancel{attempt});
            case 13:
                return BootstrapOutcomeRequest{attempt};
            case 14:
                return LeaderRequest{script.byte()};
            default:
                return LeaderResponse{script.byte(), id_of("n1"), term,   "n1",
                                      yes,           5,           {"n1"}, {"n1"}};
        }
    }

    Message message(Script& script) const {
        const Bytes from = script.name();
        const HardState& state = election_->state();
        return {{cluster(script), id_of(from), from, state.id, state.term + script.byte() % 3},
                body(script)};
    }

    TimePoint now_{std::chrono::hours(1)};
    std::optional<Election> election_;
    Bytes slots_[2] = {Bytes(slot_size, '\0'), Bytes(slot_size, '\0')};
    std::optional<Write> write_;
    HardState floor_;   // before the last input
    HardState stored_;  // as of the last successful write
    std::uint64_t lives_ = 0;
    RequestId request_ = 0;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    return fuzz::play<Drive>(bytes, size);
}
