#include "swim/sweep.h"

#include <algorithm>
#include <utility>

#include "swim/formulas.h"

namespace muster::swim {

namespace {

// A sample keeps the sweeps that packet loss causes cheap in a large cluster.
constexpr std::size_t samples_per_round = 5;
constexpr unsigned rounds_per_phase = 3;
constexpr std::size_t pings_per_batch = 100;  // batches are probe_timeout apart
constexpr std::size_t stream_sample_size = 3;

}  // namespace

Sweep::Sweep(const Config& config, MemberTable& table, Membership& membership, Pinger& pinger,
             PushPull& push_pull, Awareness& awareness, Random& random)
    : config_(config),
      table_(table),
      membership_(membership),
      pinger_(pinger),
      push_pull_(push_pull),
      awareness_(awareness),
      random_(random) {}

bool Sweep::is_outage_apparent() const {
    const std::size_t absent = table_.suspects().size() + table_.size() - table_.live();
    return !table_.suspects().empty() && absent >= 2 && 4 * absent > table_.size();
}

void Sweep::start(TimePoint now) {
    if (!config_.sweep || phase_ != Phase::Idle || now < next_start_ || table_.live() <= 1)
        return;
    ++count_;
    phase_ = Phase::Sampling;
    verdict_at_ = now;
    next_start_ = now + membership_.suspicion_limits().min / 2;
    next_batch_ = now;
    waiting_ = choose_targets(samples_per_round);
}

// Members that have just failed count too, because the same cut may have caused that.
std::vector<Bytes> Sweep::choose_targets(std::size_t count) {
    const auto is_peer = [&](const Member& member) {
        return member.state != State::Left && member.name != config_.name;
    };
    std::vector<const Member*> peers;
    for (const auto& member : table_.entries())
        if (is_peer(*member))
            peers.push_back(member.get());
    random_.shuffle(peers);
    std::vector<Bytes> names;
    for (std::size_t i = 0; i < std::min(count, peers.size()); ++i)
        names.push_back(peers[i]->name);
    return names;
}

Connectivity Sweep::tally() const {
    return classify(1 + answered_.size(), silent_.size());
}

// Returns true if enough members have answered. A sample must show that with a margin.
bool Sweep::is_settled() const {
    if (phase_ == Phase::Sampling)
        return 3 * acks_ >= 2 * (pings_sent_ + waiting_.size());
    return !is_cut_off(tally());
}

// Returns true if the members that have answered the polling have missed no ping.
bool Sweep::are_answers_clean() const {
    return rounds_ == 0 && std::ranges::none_of(answered_, [this](const Bytes& name) {
               return missed_.contains(name);
           });
}

std::optional<Connectivity> Sweep::finding() const {
    if (phase_ == Phase::Idle)
        return std::nullopt;
    return phase_ == Phase::Suspecting ? tally() : Connectivity::Checking;
}

bool Sweep::ack(TimePoint now, std::uint32_t sequence, Output& out) {
    const auto ping = pings_.extract(sequence);
    if (ping.empty())
        return false;
    ++acks_;
    acked_.insert(ping.mapped());
    answered_.insert(silent_.extract(ping.mapped()));
    if (phase_ == Phase::Suspecting) {
        if (Member* const member = table_.find(ping.mapped())) {
            membership_.note_answer(now, *member, out);
            // A silent member knows what this node has missed, including what it must refute.
            if (!std::exchange(has_caught_up_, true))
                push_pull_.catch_up_with(now, member->endpoint);
        }
    } else if (pinger_.loss_rate().is_high()) {
        stop();  // this node is not isolated, and the silence of the others would prove nothing
    } else if (is_settled()) {
        if (rounds_ == 0)
            awareness_.reset();
        has_found_outage_ = phase_ == Phase::Polling && are_answers_clean() && is_outage_apparent();
        stop();
    }
    return true;
}

// A member that answers only over TCP shows that UDP is blocked or very lossy here.
bool Sweep::stream_ack(TimePoint now, StreamId id, Output& out) {
    if (!std::ranges::contains(streams_, id))
        return false;
    if (phase_ == Phase::Polling)
        abandon(now, out);
    return true;
}

void Sweep::tick(TimePoint now, Output& out) {
    if (now < next_batch_)
        return;
    if (waiting_.empty())
        end_round(now, out);
    if (phase_ == Phase::Suspecting && is_cut_off(tally()) && now >= verdict_at_)
        fail_silent_members(now, out);
    if (phase_ != Phase::Idle)
        send_batch(now, out);
}

// After a repair the sweep finishes its round, so that every reachable member can answer.
void Sweep::end_round(TimePoint now, Output& out) {
    std::erase_if(silent_, [&](const Bytes& name) {
        const Member* member = table_.find(name);
        if (member == nullptr || member->state == State::Left)
            return true;
        // It has acked a probe or refuted.
        return phase_ == Phase::Suspecting && !member->silent && answered_.insert(name).second;
    });
    if (is_settled())
        return abandon(now, out);
    const bool is_last = ++rounds_ == rounds_per_phase;
    if (phase_ == Phase::Sampling && is_last)
        start_polling(now, out);
    else if (phase_ == Phase::Polling && is_last)
        start_suspecting(now, out);
    if (phase_ == Phase::Sampling) {
        waiting_ = choose_targets(samples_per_round);
        return;
    }
    pings_.clear();
    waiting_.assign_range(silent_);
    if (phase_ == Phase::Polling)
        waiting_.append_range(answered_);
    random_.shuffle(waiting_);
}

void Sweep::start_polling(TimePoint now, Output& out) {
    for (const auto& [sequence, name] : pings_) {
        missed_.insert(name);
        const Member* member = table_.find(name);
        if (streams_.size() < stream_sample_size && member != nullptr &&
            pinger_.can_use_stream(member->versions)) {
            const TimePoint deadline = now + rounds_per_phase * config_.probe_timeout;
            streams_.push_back(
                pinger_.ping_stream(sequence, name, member->endpoint, /*have=*/{}, deadline, out));
        }
    }
    phase_ = Phase::Polling;
    rounds_ = 0;
    acks_ = 0;
    for (Bytes& name : choose_targets(table_.size()))
        silent_.insert(std::move(name));
}

void Sweep::start_suspecting(TimePoint now, Output& out) {
    // A cut is clean: a member answers every ping or none. Anything else is packet loss.
    if (4 * acks_ < 3 * rounds_per_phase * answered_.size())
        return stop();
    phase_ = Phase::Suspecting;
    // A member that has acked a ping during this sweep has been silent only since the polling.
    const auto has_acked = [this](const Bytes& name) {
        return acked_.contains(name) || table_.find(name)->last_heard.direct() > verdict_at_;
    };
    if (std::ranges::any_of(silent_, has_acked))
        verdict_at_ = now - rounds_per_phase * config_.probe_timeout;
    // The members that answer count as confirmations. If none does, the fault is most likely local,
    // so the node waits as long as for any unconfirmed suspicion. A node that was healthy until now
    // expects no confirmation from departed members.
    const Suspicion::Limits limits = membership_.suspicion_limits();
    const bool was_healthy =
        !pinger_.loss_rate().is_high() && 2 * awareness_.score() < config_.awareness_max;
    const unsigned expected =
        was_healthy ? expected_confirmations(config_, table_.live()) : limits.confirmations;
    verdict_at_ += answered_.empty() && expected > 0 ? limits.max : limits.min;
    for (const Bytes& name : silent_)
        membership_.mark_silent(now, *table_.find(name), out);
    // The cut explains the missing nacks, and the answers show that this node works.
    if (!answered_.empty())
        awareness_.reset();
}

void Sweep::send_batch(TimePoint now, Output& out) {
    for (std::size_t i = 0; i < pings_per_batch && !waiting_.empty(); ++i) {
        if (const Member* member = table_.find(waiting_.back())) {
            const std::uint32_t sequence = pinger_.next_sequence();
            pinger_.ping(now, sequence, member->name, member->endpoint, out);
            pings_.emplace(sequence, member->name);
            ++pings_sent_;
        }
        waiting_.pop_back();
    }
    next_batch_ = now + config_.probe_timeout;
}

void Sweep::fail_silent_members(TimePoint now, Output& out) {
    for (const Bytes& name : silent_)
        if (const Member* member = table_.find(name); member != nullptr && member->silent)
            membership_.fail_silent(now, *member, out);
    push_pull_.note_cut(now, 1 + answered_.size() + silent_.size());
    stop();
}

void Sweep::abandon(TimePoint now, Output& out) {
    for (const Bytes& name : silent_)
        if (Member* member = table_.find(name))
            membership_.unmark_silent(now, *member, out);
    stop();
}

void Sweep::stop() {
    phase_ = Phase::Idle;
    next_batch_ = never;
    answered_.clear();
    silent_.clear();
    acked_.clear();
    missed_.clear();
    waiting_ = {};
    pings_.clear();
    pings_sent_ = acks_ = 0;
    rounds_ = 0;
    streams_.clear();
    has_caught_up_ = false;
}

}  // namespace muster::swim
