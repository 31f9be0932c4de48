#include "agent/sim/run_stats.h"

#include <algorithm>

namespace muster::sim {

namespace {

using cluster::Status;

// Returns the nearest-rank percentile. REQUIRES: `sorted` is sorted and not empty.
Duration quantile(const std::vector<Duration>& sorted, std::size_t percent) {
    const std::size_t rank = (sorted.size() * percent + 99) / 100;
    return sorted[std::max<std::size_t>(rank, 1) - 1];
}

}  // namespace

Distribution distribution_of(std::vector<Duration> durations) {
    if (durations.empty())
        return {};
    std::ranges::sort(durations);
    return {.count = durations.size(),
            .first = durations.front(),
            .median = quantile(durations, 50),
            .p99 = quantile(durations, 99),
            .last = durations.back()};
}

RunStats::RunStats(World& world, Duration grace)
    : world_(world),
      grace_(grace),
      subjects_(world.size()),
      reported_(world.size() * world.size()) {
    for (HostId host = 0; host < world.size(); ++host)
        ids_.emplace(world.name(host), host);
    begin();
    world_.watch([this](HostId host, const Effects& effects) { on_effects(host, effects); });
}

void RunStats::begin() {
    begin_ = world_.now();
    traffic_at_begin_.clear();
    for (HostId host = 0; host < world_.size(); ++host)
        traffic_at_begin_.push_back(world_.traffic(host));
    for (Subject& subject : subjects_)
        subject.total_absence = {};
    first_.clear();
    detections_.clear();
    false_positives_ = late_ = impaired_reports_ = missed_ = 0;
}

// ---- faults ----

void RunStats::record_absence(HostId subject) {
    subjects_[subject].absence = ++last_absence_;
    subjects_[subject].since = world_.now();
}

void RunStats::record_return(HostId subject) {
    missed_ += unreported(subject);
    subjects_[subject].total_absence = absence_time(subject);
    subjects_[subject].absence = 0;
    subjects_[subject].returned_at = world_.now();
    subjects_[subject].has_returned = true;
}

void RunStats::record_partition(const Hosts& a, const Hosts& b) {
    partition_ = ++last_absence_;
    partitioned_since_ = world_.now();
    for (const HostId host : a)
        subjects_[host].side = 1;
    for (const HostId host : b)
        subjects_[host].side = 2;
}

void RunStats::record_heal() {
    for (HostId host = 0; host < subjects_.size(); ++host)
        missed_ += subjects_[host].absence == 0 ? unreported(host) : 0;
    partition_ = 0;
    for (Subject& subject : subjects_) {
        if (subject.side != 0) {
            subject.returned_at = world_.now();
            subject.has_returned = true;
        }
        subject.side = 0;
    }
}

void RunStats::set_impaired(HostId subject, bool is_impaired) {
    subjects_[subject].impaired = is_impaired;
    if (!is_impaired) {
        subjects_[subject].returned_at = world_.now();
        subjects_[subject].has_returned = true;
    }
}

// ---- reports ----

void RunStats::on_effects(HostId observer, const Effects& effects) {
    for (const MemberEvent& event : effects.events) {
        const bool departs = event.to == Status::Failed || event.to == Status::Left;
        if (is_present(event.from) && departs) {
            const auto subject = ids_.find(event.name);
            if (subject != ids_.end() && subject->second != observer)
                classify(observer, subject->second);
        }
    }
}

void RunStats::classify(HostId observer, HostId subject) {
    const Subject& state = subjects_[subject];
    if (state.absence != 0)
        detected(observer, subject, state.absence, state.since);
    else if (partitioned(observer, subject))
        detected(observer, subject, partition_, partitioned_since_);
    else if (state.impaired)
        ++impaired_reports_;
    else if (state.has_returned && world_.now() - state.returned_at <= grace_)
        ++late_;
    else
        ++false_positives_;
}

void RunStats::detected(HostId observer, HostId subject, std::uint32_t absence, TimePoint since) {
    std::uint32_t& reported = reported_[observer * subjects_.size() + subject];
    if (reported == absence)
        return;
    reported = absence;
    detections_.push_back(world_.now() - since);
    first_.try_emplace({absence, subject}, detections_.back());
}

bool RunStats::partitioned(HostId observer, HostId subject) const {
    const std::uint8_t ours = subjects_[observer].side;
    const std::uint8_t theirs = subjects_[subject].side;
    return ours != 0 && theirs != 0 && ours != theirs;
}

bool RunStats::is_absent_for(HostId observer, HostId subject) const {
    return subjects_[subject].absence != 0 || partitioned(observer, subject);
}

// ---- results ----

std::uint64_t RunStats::unreported(HostId subject) const {
    std::uint64_t total = 0;
    for (HostId observer = 0; observer < subjects_.size(); ++observer) {
        if (observer != subject && world_.running(observer) && is_absent_for(observer, subject) &&
            is_present(world_.sees(observer, subject).status)) {
            ++total;
        }
    }
    return total;
}

std::uint64_t RunStats::unreported() const {
    std::uint64_t total = missed_;
    for (HostId subject = 0; subject < subjects_.size(); ++subject)
        total += unreported(subject);
    return total;
}

Distribution RunStats::first_detections() const {
    std::vector<Duration> durations;
    durations.reserve(first_.size());
    for (const auto& [absence, duration] : first_)
        durations.push_back(duration);
    return distribution_of(std::move(durations));
}

Duration RunStats::absence_time(HostId subject) const {
    const Subject& state = subjects_[subject];
    return state.total_absence +
           (state.absence != 0 ? world_.now() - std::max(state.since, begin_) : Duration::zero());
}

TrafficRates RunStats::traffic() const {
    TrafficRates rates;
    const Duration measured = world_.now() - begin_;
    Duration total_uptime{};
    for (HostId host = 0; host < traffic_at_begin_.size(); ++host)
        total_uptime += measured - absence_time(host);
    if (total_uptime <= Duration::zero())
        return rates;
    const auto per_second = [](std::uint64_t amount, Duration time) {
        return static_cast<double>(amount) / std::chrono::duration<double>(time).count();
    };
    for (HostId host = 0; host < traffic_at_begin_.size(); ++host) {
        const Duration uptime = measured - absence_time(host);
        const auto add = [&](Rate& rate, std::uint64_t amount) {
            rate.mean += per_second(amount, total_uptime);
            rate.max = uptime > Duration::zero() ? std::max(rate.max, per_second(amount, uptime))
                                                 : rate.max;
        };
        const TrafficCounters& now = world_.traffic(host);
        const TrafficCounters& then = traffic_at_begin_[host];
        add(rates.packets, now.datagrams_sent - then.datagrams_sent);
        add(rates.bytes, now.bytes_sent - then.bytes_sent);
        add(rates.stream_bytes, now.stream_bytes_sent - then.stream_bytes_sent);
    }
    return rates;
}

}  // namespace muster::sim
