#include "agent/election/election.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "swim/base/assert.h"

namespace muster::election {

namespace {

constexpr std::size_t max_waiting = 64;
constexpr std::size_t max_addresses = 64;
constexpr Duration write_patience = std::chrono::seconds(10);
// Who has been silent for so long may have moved, and would never learn that we call it where it
// was: gossip knows better then.
constexpr Duration address_lasts = std::chrono::seconds(5);

State first_state(const Config& config, const Found& found, Random& random) {
    if (found.slot) {
        return found.slot->state;
    }
    State state;
    state.name = config.name;
    while (state.id == no_voter) {
        state.id = VoterId{random.next()};
    }
    return state;
}

// These neither change this voter's state nor depend on it: they never wait for its disk.
bool of_founding(const Body& body) {
    return std::holds_alternative<LockRequest>(body) || std::holds_alternative<LockAnswer>(body) ||
           std::holds_alternative<Founded>(body) || std::holds_alternative<FoundedAnswer>(body) ||
           std::holds_alternative<Cancel>(body) || std::holds_alternative<LockAsk>(body);
}

bool waits_for_no_disk(const Body& body) {
    return std::holds_alternative<AppendAnswer>(body) || std::holds_alternative<LeaderAsk>(body) ||
           std::holds_alternative<LeaderAnswer>(body);
}

void note_two_clusters(BytesView name, Output& out) {
    out.notices.push_back({Notice::Level::Error,
                           "two clusters of voters have met: " + Bytes(name) +
                               " belongs to another one (`muster leader reset` on the voters of "
                               "one of them)"});
}

// One message to the end of all terms would be the end of elections. Recoveries leap too, by 2^20.
// Who has no record yet is told of a cluster of any age.
bool leaps(const State& state, const Message& message) {
    constexpr Term longest = Term{1} << 32U;
    return state.record && greatest_term(message) > state.term + longest;
}

}  // namespace

const char* to_string(Event::Kind kind) {
    static constexpr const char* names[] = {"leader-acquired", "leader-lost", "new-leader",
                                            "quorum-lost", "quorum-regained"};
    return names[static_cast<std::size_t>(kind)];
}

void Output::clear() {
    messages.clear();
    write.reset();
    events.clear();
    announce.reset();
    release.clear();
    done.clear();
    notices.clear();
    refused = 0;
}

Election::Election(Config config, const Found& found, TimePoint start, Random random)
    : config_(std::move(config)),
      random_(random),
      ballot_(first_state(config_, found, random_), start),
      ledger_(found),
      campaign_(spread(), start) {
    if (config_.candidate) {
        return;
    }
    // Who is a voter stays one, whatever it is told now, with the priority that the others know.
    // Who was one is told nothing any more, and what it knows grows old.
    config_.candidate = state().is_bound();
    if (voter()) {
        config_.priority = state().record->voter(state().id)->priority;
    } else if (!config_.candidate) {
        ballot_.state.record.reset();
    }
}

void Election::start(TimePoint now, Output& out) {
    campaign_.stand_back(now, /*long_wait=*/false, random_);
    prefer(out);
    if (founder()) {
        cancel(now, out);  // undecided: its write was the decision
    } else if (state().lock) {
        founding_.repeat_after(now);
    }
    look_around(now);
    settle(now, out);
}

void Election::receive(TimePoint now, const Endpoint& from, BytesView bytes, Output& out) {
    catch_up(now, out);
    const Result<Message> message = decode_message(bytes);
    const bool is_credible = message && !leaps(state(), *message);
    if (!is_credible || !meant_for_us(*message)) {
        ++out.refused;
        if (is_credible) {
            note_stranger(now, *message, out);
        }
        return;
    }
    if (addresses_.size() < max_addresses || addresses_.count(message->head.from) != 0) {
        addresses_[message->head.from] = {from, now};
    }
    if (ledger_.busy() && !waits_for_no_disk(message->body)) {
        if (waiting_.size() == max_waiting) {
            waiting_.pop_front();
        }
        waiting_.push_back(*message);
        return;
    }
    dispatch(now, *message, out);
    settle(now, out);
}

void Election::dispatch(TimePoint now, const Message& message, Output& out) {
    if (ledger_.failed()) {
        ++out.refused;
        return;
    }
    std::visit([&](const auto& body) { handle(now, message, body, out); }, message.body);
}

bool Election::meant_for_us(const Message& message) const {
    const Head& head = message.head;
    if (of_our_attempt(message.body)) {
        return true;
    }
    if (head.to != state().id || head.from == state().id) {
        return false;
    }
    if (std::holds_alternative<LeaderAnswer>(message.body)) {
        return true;
    }
    if (!config_.candidate) {
        return false;
    }
    if (of_founding(message.body) || std::holds_alternative<LeaderAsk>(message.body)) {
        return true;
    }
    if (state().record) {
        return head.cluster == state().record->cluster;
    }
    if (state().lock) {
        return false;
    }
    // Without a record: a spare, that the leader of some cluster wants. Of two clusters that met,
    // the one that a person took this node out of may still have a leader, which misses a voter and
    // finds it here. With no other in sight it is taken back, as one that lost its disk.
    const auto* append = std::get_if<Append>(&message.body);
    return append != nullptr && append->record && append->record->cluster == head.cluster &&
           (!config_.cluster || *config_.cluster == head.cluster) &&
           (state().forsaken != head.cluster || !view_.sees_another(head.cluster));
}

// A recovery gives its voters new ids: who has its decision yet or not is known by the attempt.
bool Election::of_our_attempt(const Body& body) const {
    const auto known = [this](ClusterId attempt) {
        return attempt != no_cluster &&
               (attempt == state().decided || (state().lock && state().lock->attempt == attempt));
    };
    if (const auto* founded = std::get_if<Founded>(&body)) {
        return known(founded->attempt);
    }
    if (const auto* answer = std::get_if<FoundedAnswer>(&body)) {
        return known(answer->attempt);
    }
    const auto* ask = std::get_if<LockAsk>(&body);
    return ask != nullptr && known(ask->attempt);
}

// What a leader of another cluster, or its voters, say to us by mistake shows that there are two.
void Election::note_stranger(TimePoint now, const Message& message, Output& out) {
    const Head& head = message.head;
    if (head.to != state().id || !state().record || head.cluster == state().record->cluster ||
        head.cluster == no_cluster || of_founding(message.body)) {
        return;
    }
    greatest_foreign_term_ = std::max(greatest_foreign_term_, head.term);
    const bool leads = std::holds_alternative<Append>(message.body);
    if (knowledge_.seen(head.cluster, leads ? head.term : 0, leads ? head.from_name : "", now)) {
        note_two_clusters(head.from_name, out);
    }
}

// What the marks say: which clusters there are, and who leads the others.
void Election::note_marks(const Seen& member, Output& out) {
    const std::vector<ClusterId> found = knowledge_.marked(view_.clusters());
    const Mark& mark = member.mark;
    if (!state().record || !member.alive || !mark.candidate || mark.cluster == no_cluster ||
        mark.cluster == state().record->cluster) {
        return;
    }
    if (std::find(found.begin(), found.end(), mark.cluster) != found.end()) {
        note_two_clusters(member.name, out);
    }
    send({mark.id, member.name, LeaderAsk{++questions_}}, out);
}

void Election::stored(TimePoint now, std::uint64_t ticket, Output& out) {
    catch_up(now, out);
    if (!ledger_.stored(ticket)) {
        return;
    }
    const std::vector<Letter> due = std::exchange(gated_, {});
    for (const Letter& letter : due) {
        send(letter, out);
    }
    if (campaign_.phase() == Campaign::Phase::Standing) {
        ask_votes(now, out);
    }
    if (tenure_) {
        advance(now, out);
    }
    drain(now, out);
    settle(now, out);
}

void Election::store_failed(TimePoint now, std::uint64_t ticket, Output& out) {
    catch_up(now, out);
    if (!ledger_.fail(ticket)) {
        return;
    }
    gated_.clear();
    waiting_.clear();
    out.notices.push_back({Notice::Level::Error,
                           "the election state could not be written: this node does not vote or "
                           "lead until musterd is restarted (is its disk failing?)"});
    campaign_.stand_back(now, /*long_wait=*/true, random_);
    if (tenure_) {
        step_down(now, "its election state could not be written", out);
    }
}

// What waited for the disk, until one of them needs it again.
void Election::drain(TimePoint now, Output& out) {
    while (!waiting_.empty() && ledger_.holds(ballot_.state)) {
        const Message next = std::move(waiting_.front());
        waiting_.pop_front();
        if (meant_for_us(next)) {
            dispatch(now, next, out);
        }
    }
}

void Election::settle(TimePoint now, Output& out) {
    if (resetting_ && !tenure_ && !ledger_.busy()) {
        forget_cluster(now);
    }
    if (config_.candidate && !ledger_.busy() && !ledger_.failed() &&
        !ledger_.holds(ballot_.state)) {
        out.write = ledger_.write(ballot_.state);
        writing_since_ = now;
    }
}

// A lease that has run out stays so, however late it is noticed and whatever answers come now.
void Election::catch_up(TimePoint now, Output& out) {
    std::erase_if(addresses_,
                  [now](const auto& each) { return now - each.second.heard > address_lasts; });
    if (tenure_ && tenure_->acquired && now >= lease_end()) {
        step_down(now, "its lease ran out: no majority answered in time", out);
    }
    // Its commit may take longer than a lease, where disks are slow or many wait.
    if (is_leader(now) && !once_.empty()) {
        handover_.keep(now, lease_end());
    }
}

void Election::tick(TimePoint now, Output& out) {
    catch_up(now, out);
    if (tenure_ && !tenure_->acquired && now >= acquisition_due()) {
        step_down(now, "no majority accepted it", out);
    }
    // It could change nothing any more, and what waits here to lead would wait in vain.
    if (tenure_ && ledger_.busy() && now - writing_since_ >= write_patience) {
        out.notices.push_back({Notice::Level::Error,
                               "the election state has not been written for 10 s: this node does "
                               "not vote or lead until it is (does its disk hang?)"});
        step_down(now, "its disk does not answer", out);
    }
    if (is_leader(now) && handover_.deserted(now)) {
        give_up(now, {}, out);
    }
    if (tenure_ && handover_.giving_up() && !handover_.anybody(now)) {
        finish_giving_up(now, out);
    }
    if (tenure_ && now >= renewal_due()) {
        renew(now, out);
    }
    if (tenure_) {
        consider_changes(now, out);
        consider_successor(now, out);
    }
    if (!ledger_.busy() && !ledger_.failed()) {
        tick_founding(now, out);
    }
    if (!tenure_ && !ledger_.busy() && !ledger_.failed() && now >= campaign_.due(ballot_)) {
        attempt(now, out);
    }
    settle(now, out);
}

TimePoint Election::next_deadline() const {
    if (ledger_.failed()) {
        return never;
    }
    if (!tenure_) {
        if (ledger_.busy()) {
            return never;
        }
        TimePoint next = std::min(campaign_.due(ballot_), founding_.repeat_at());
        if (founder()) {
            next = std::min(next, founding_.give_up_at());
        }
        return state().lock || state().record ? next : std::min(next, founding_.due());
    }
    TimePoint next = std::min(renewal_due(), tenure_->acquired ? lease_end() : acquisition_due());
    if (handover_.giving_up()) {
        next = std::min(next, handover_.ends());
    }
    return next;
}

// ---- hints ----

void Election::saw(TimePoint now, const Seen& member, Output& out) {
    catch_up(now, out);
    if (!view_.saw(member)) {
        return;
    }
    note_marks(member, out);
    look_around(now);
}

// That a person has made a voter leave is not forgotten: a spare may still take its place.
void Election::gone(TimePoint now, BytesView name, bool forced_out, Output& out) {
    const Seen* known = view_.find(name);
    if (forced_out && known != nullptr && state().record && state().record->voter_named(name)) {
        Seen last = *known;
        last.alive = false;
        last.forced_out = true;
        return saw(now, last, out);
    }
    catch_up(now, out);
    // One that was lost, not taken away: with the last of them gone, each part that is cut off
    // would name a leader of its own (F20).
    if (known != nullptr && !known->leaving && !forced_out && view_.is_last_candidate(name)) {
        return;
    }
    if (view_.gone(name)) {
        note_marks({}, out);
        look_around(now);
    }
}

void Election::joined(TimePoint now, Output& out) {
    catch_up(now, out);
    joined_ = true;
    look_around(now);
}

// ---- sending ----

void Election::send(const Letter& letter, Output& out) {
    Message message;
    message.head.cluster = state().record ? state().record->cluster : no_cluster;
    message.head.from = state().id;
    message.head.from_name = config_.name;
    message.head.to = letter.to;
    message.head.term = state().term;
    message.body = letter.body;
    Outgoing outgoing{letter.to, letter.to_name, {}, encode(message)};
    const auto known = addresses_.find(letter.to);
    if (known != addresses_.end()) {
        outgoing.address = known->second.endpoint;
    }
    out.messages.push_back(std::move(outgoing));
}

// Sends what tells of this voter's state: when that state is on the disk.
void Election::post(const Letter& letter, Output& out) {
    if (ledger_.holds(ballot_.state)) {
        send(letter, out);
    } else {
        gated_.push_back(letter);
    }
}

void Election::reply(const Message& to, Body body, Output& out) {
    post({to.head.from, to.head.from_name, std::move(body)}, out);
}

void Election::report(Event::Kind kind, Term term, BytesView leader, Output& out) const {
    const ClusterId cluster = state().record ? state().record->cluster : no_cluster;
    out.events.push_back({kind, cluster, term, Bytes(leader)});
}

// This node as a voter: what it answers, and whom it follows.

void Election::handle(TimePoint now, const Message& from, const PreVote& body, Output& out) {
    if (voting()) {
        reply(from, ballot_.pre_vote(now, body), out);
    }
}

void Election::handle(TimePoint now, const Message& from, const Vote& body, Output& out) {
    if (!voting()) {
        return;
    }
    const Term before = state().term;
    const VoteAnswer answer = ballot_.vote(now, from.head.from, from.head.term, body);
    term_rose(now, before, out);
    if (answer.granted) {
        campaign_.stand_back(now, /*long_wait=*/true, random_);
    }
    reply(from, answer, out);
}

void Election::handle(TimePoint now, const Message& from, const Append& body, Output& out) {
    const bool impostor =
        from.head.term == state().term && (tenure_ || (ballot_.promise().term == from.head.term &&
                                                       ballot_.promise().leader != from.head.from));
    if (!voting() || impostor) {
        ++out.refused;
        return;
    }
    const Term before = state().term;
    const Key key_before = state().key();
    const Promise& promise = ballot_.promise();
    const bool is_new = promise.term != from.head.term || body.seq > promise.seq;
    AppendAnswer answer = ballot_.append(now, from.head.from, from.head.term, body);
    term_rose(now, before, out);
    if (state().key() != key_before) {
        prefer(out);
    }
    if (from.head.term == state().term && is_new) {
        heard_leader(now, from, body, out);
    }
    answer.wants = wants_;
    answer.departing = departing_;
    answer.wall = wall_;
    reply(from, answer, out);
}

void Election::heard_leader(TimePoint now, const Message& from, const Append& body, Output& out) {
    const bool another = heard_.term != from.head.term;
    if (another || campaign_.phase() != Campaign::Phase::Waiting) {
        campaign_.stand_back(now, /*long_wait=*/false, random_);
    }
    if (another) {
        heard_ = {from.head.term, from.head.from, from.head.from_name, now, false, {}};
    }
    heard_.at = now;
    heard_.answering = body.answering;
    note_quorum(/*there=*/true, out);
    committed_ = std::max(committed_, body.committed);
    if (!heard_.acquired && body.committed.term == from.head.term) {
        heard_.acquired = true;
        report(Event::Kind::NewLeader, heard_.term, heard_.name, out);
    }
}

void Election::handle(TimePoint now, const Message& from, const Release& /*body*/,
                      Output& /*out*/) {
    ballot_.release(now, from.head.from, from.head.term);
}

// The leader of our term hands over to us. A copy that comes a term later finds a greater one, and
// does nothing (F14).
void Election::handle(TimePoint now, const Message& from, const TransferNow& /*body*/,
                      Output& out) {
    const Promise& promise = ballot_.promise();
    const bool from_leader = from.head.term == state().term && promise.term == from.head.term &&
                             promise.leader == from.head.from;
    if (!voting() || !from_leader || tenure_ || !Campaign::eligible(state()) ||
        !ballot_.past_wait(now)) {
        ++out.refused;
        return;
    }
    ballot_.release(now, from.head.from, from.head.term);
    if (!ballot_.free(now)) {
        return;
    }
    campaign_.begin_transfer(now, from.head.term, random_);
    ballot_.stand(from.head.term + 1);
}

// Whoever was candidate or leader of a lower term is neither any more.
void Election::term_rose(TimePoint now, Term before, Output& out) {
    if (state().term == before) {
        return;
    }
    if (tenure_) {
        step_down(now, "a higher term began", out);
    }
    if (campaign_.phase() != Campaign::Phase::Waiting) {
        campaign_.stand_back(now, /*long_wait=*/true, random_);
    }
}

// This node as a candidate: pre-vote, vote, and what refusals teach.

using Phase = Campaign::Phase;

void Election::attempt(TimePoint now, Output& out) {
    if (campaign_.phase() != Phase::Waiting && !campaign_.heard_majority(*state().record)) {
        note_quorum(/*there=*/false, out);
    }
    campaign_.begin(now, state(), random_);
    if (campaign_.count(state().id, /*granted=*/true, *state().record)) {
        return stand(now, out);
    }
    for (const Voter& voter : state().record->electorate()) {
        if (voter.id != state().id) {
            Letter letter{voter.id, voter.name, PreVote{state().term + 1, state().key()}};
            post(letter, out);
        }
    }
}

void Election::handle(TimePoint now, const Message& from, const PreVoteAnswer& body, Output& out) {
    if (campaign_.phase() != Phase::PreVoting || body.asked != state().term + 1) {
        ++out.refused;
        return;
    }
    const bool elected = campaign_.count(from.head.from, body.granted, *state().record);
    if (campaign_.heard_majority(*state().record)) {
        note_quorum(/*there=*/true, out);
    }
    if (elected) {
        stand(now, out);
    } else if (!body.granted) {
        refused(now, from, body.record, out);
    }
}

// A majority would vote for us. Our own vote is first: it is stored before anyone is asked.
void Election::stand(TimePoint now, Output& /*out*/) {
    if (!ballot_.free(now) || !Campaign::eligible(state())) {
        return;
    }
    ballot_.stand(state().term + 1);
    campaign_.stand();
}

void Election::ask_votes(TimePoint now, Output& out) {
    campaign_.stood(state().id);
    if (campaign_.count(state().id, /*granted=*/true, *state().record)) {
        return lead(now, out);
    }
    const Vote vote{state().key(), campaign_.transfer_of()};
    for (const Voter& voter : state().record->electorate()) {
        if (voter.id != state().id) {
            post({voter.id, voter.name, vote}, out);
        }
    }
}

void Election::handle(TimePoint now, const Message& from, const VoteAnswer& body, Output& out) {
    if (campaign_.phase() != Phase::Voting || body.asked != state().term) {
        ++out.refused;
        return;
    }
    if (campaign_.count(from.head.from, body.granted, *state().record)) {
        return lead(now, out);
    }
    if (!body.granted) {
        refused(now, from, body.record, out);
    }
}

// A refusal may know more than we do: a greater record, or a higher term.
void Election::refused(TimePoint now, const Message& from, const std::optional<Record>& record,
                       Output& out) {
    const Term before = state().term;
    const bool learnt = record && ballot_.learn(*record);
    ballot_.adopt(now, from.head.term);
    term_rose(now, before, out);
    if (learnt) {
        prefer(out);
        campaign_.stand_back(now, /*long_wait=*/false, random_);
    }
}

void Election::note_quorum(bool there, Output& out) {
    if (there != quorum_there_) {
        quorum_there_ = there;
        report(there ? Event::Kind::QuorumRegained : Event::Kind::QuorumLost, state().term, "",
               out);
    }
}

// The preferred voter goes first, by a spread.
void Election::prefer(Output& /*out*/) {
    if (!state().record) {
        return;
    }
    const Voter* self = state().record->voter(state().id);
    campaign_.prefer_others(
        self != nullptr &&
        std::any_of(state().record->voters.begin(), state().record->voters.end(),
                    [self](const Voter& other) { return other.priority > self->priority; }));
}

// This node as the leader: its first record, its renewals, and its end.

using std::chrono::milliseconds;

namespace {

constexpr Duration spare_renewal = std::chrono::seconds(2);

}  // namespace

// Nothing of an older term is ever committed by counting: the first act is a record of its own
// term, with the same contents (F4, F5).
void Election::lead(TimePoint now, Output& out) {
    campaign_.stand_back(now, /*long_wait=*/false, random_);
    tenure_.emplace(state().term, now);
    handover_.begin_term();
    spares_asked_ = TimePoint::min();
    Record record = *state().record;
    record.key = {state().term, record.key.index + 1};
    propose(now, std::move(record), out);
}

void Election::propose(TimePoint /*now*/, Record record, Output& out) {
    MUSTER_ASSERT(!ledger_.busy() && fits(record));
    State& mine = ballot_.state;
    mine.longest_promise_ms = std::max(mine.longest_promise_ms, record.asked_promise_ms());
    mine.record = std::move(record);
    prefer(out);
}

TimePoint Election::renewal_due() const {
    if (tenure_->last_round() == TimePoint::min()) {
        return never;  // its first record is being stored
    }
    return tenure_->last_round() + renewal(state().record->counted_lease_ms());
}

// Who was elected and is not accepted by then gives way.
TimePoint Election::acquisition_due() const {
    return tenure_->began() + 3 * milliseconds(state().record->asked_promise_ms());
}

// Each round is the leader's promise to itself as well (F7): in its next life, or in a later term,
// it does not vote while a command of this one may still be running.
void Election::renew(TimePoint now, Output& out) {
    const Record& record = *state().record;
    const std::uint64_t seq = tenure_->begin_round(now, record);
    ballot_.promise_self(now + milliseconds(record.asked_promise_ms()));
    if (ledger_.stored().longest_promise_ms >= record.asked_promise_ms()) {
        tenure_->promised_self();
    }
    for (const Voter& voter : record.electorate()) {
        if (voter.id != state().id) {
            ask(now, voter, seq, out);
        }
    }
    if (courted_ && !record.counts(courted_->id)) {
        ask(now, *courted_, seq, out);
    }
    if (spares_asked_ == TimePoint::min() || now - spares_asked_ >= spare_renewal) {
        spares_asked_ = now;
        for (const Voter& spare : spares(standing())) {
            if (!courted_ || courted_->id != spare.id) {
                ask(now, spare, seq, out);
            }
        }
    }
}

void Election::ask(TimePoint now, const Voter& peer, std::uint64_t seq, Output& out) {
    const Record& record = *state().record;
    Append append;
    append.seq = seq;
    append.promise_ms = record.asked_promise_ms();
    append.key = record.key;
    const Tenure::Peer* known = tenure_->peer(peer.id);
    if (known == nullptr || known->key != record.key) {
        append.record = record;
    }
    append.committed = tenure_->committed;
    append.answering = tenure_->answering(record, state().id, now);
    tenure_->asked(peer.id, now);
    send({peer.id, peer.name, std::move(append)}, out);
}

void Election::handle(TimePoint now, const Message& from, const AppendAnswer& body, Output& out) {
    if (!tenure_) {
        ++out.refused;
        return;
    }
    if (from.head.term > tenure_->term() && state().record->counts(from.head.from)) {
        return step_down(now, "a voter is in a higher term", out);
    }
    if (from.head.term == tenure_->term()) {
        tenure_->answered(now, from.head.from, body);
        advance(now, out);
    }
}

// What follows from an answer, or from a write of our own that was stored.
void Election::advance(TimePoint now, Output& out) {
    if (tenure_->last_round() == TimePoint::min()) {
        if (!ledger_.holds(ballot_.state)) {
            return;
        }
        renew(now, out);
    }
    const Record& record = *state().record;
    if (tenure_->committed != record.key &&
        tenure_->accepted(record, state().id, ledger_.stored().key())) {
        tenure_->committed = record.key;
        committed_ = record.key;
    }
    if (!tenure_->acquired && tenure_->committed.term == tenure_->term() && now < lease_end()) {
        tenure_->acquired = true;
        heard_ = {tenure_->term(), state().id, config_.name, now, true, {}};
        note_quorum(/*there=*/true, out);
        report(Event::Kind::LeaderAcquired, tenure_->term(), config_.name, out);
        report(Event::Kind::NewLeader, tenure_->term(), config_.name, out);
        out.announce = Announcement{record.cluster, tenure_->term(), config_.name};
    }
    consider_changes(now, out);
}

TimePoint Election::lease_end() const {
    return tenure_ ? tenure_->lease_end(*state().record, state().id) : TimePoint::min();
}

bool Election::is_leader(TimePoint now) const {
    return tenure_ && tenure_->acquired && !handover_.giving_up() && !ledger_.failed() &&
           now < lease_end();
}

void Election::step_down(TimePoint now, const char* why, Output& out) {
    const Term term = tenure_->term();
    const bool led = tenure_->acquired;
    heard_.at = now;
    heard_.answering = tenure_->answering(*state().record, state().id, now);
    tenure_.reset();
    campaign_.stand_back(now, /*long_wait=*/false, random_);
    if (const auto& departure = handover_.departure(); departure && departure->request) {
        RequestDone done;
        done.request = *departure->request;
        out.done.push_back(std::move(done));
    }
    handover_.end_term();
    fail_requests(out);
    if (led) {
        report(Event::Kind::LeaderLost, term, config_.name, out);
        out.notices.push_back({Notice::Level::Info, "no longer the leader of term " +
                                                        std::to_string(term) + ": " + why});
    }
}

// ---- giving up ----

std::optional<std::uint32_t> Election::hold(TimePoint now, HolderId holder, BytesView name,
                                            Output& out) {
    catch_up(now, out);
    if (!is_leader(now) || !handover_.hold(holder, name, lease_end())) {
        return std::nullopt;
    }
    return static_cast<std::uint32_t>(std::chrono::floor<milliseconds>(lease_end() - now).count());
}

void Election::released(TimePoint now, HolderId holder, Output& out) {
    catch_up(now, out);
    handover_.released(holder);
    if (tenure_ && handover_.giving_up() && !handover_.anybody(now)) {
        finish_giving_up(now, out);
    }
    settle(now, out);
}

std::string Election::give_up(TimePoint now, const Departure& departure, Output& out) {
    catch_up(now, out);
    if (!tenure_) {
        return "this node does not lead";
    }
    if (handover_.giving_up()) {
        return "leadership is already being given up";
    }
    handover_.give_up(departure);
    out.release = handover_.holders();
    if (!handover_.anybody(now)) {
        finish_giving_up(now, out);
    }
    settle(now, out);
    return "";
}

// Nobody acts any more: the voters may be told. The other order starts a second command while the
// first still has most of its lease (F13).
void Election::finish_giving_up(TimePoint now, Output& out) {
    const Record record = *state().record;
    const Departure departure = *handover_.departure();
    const Tenure::Peer* target = tenure_->peer(departure.target);
    const bool fit =
        target != nullptr && target->ready && target->key == record.key &&
        tenure_->hears(departure.target, now, 2 * renewal(record.counted_lease_ms())) &&
        record.voter(departure.target) != nullptr;
    for (const Voter& voter : record.electorate()) {
        if (voter.id != state().id) {
            send({voter.id, voter.name, Release{}}, out);
        }
    }
    if (fit) {
        send({departure.target, record.voter(departure.target)->name, TransferNow{}}, out);
    }
    const Duration promise = milliseconds(record.asked_promise_ms());
    ballot_.release(now, state().id, tenure_->term());
    campaign_.hold_off(now + std::max(departure.hold_off, 2 * (promise + spread())));
    step_down(now, "it was given up", out);
}

}  // namespace muster::election
