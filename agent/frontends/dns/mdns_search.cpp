#include "agent/frontends/dns/mdns_search.h"

namespace muster::dns {

namespace {

constexpr Duration first_query_interval = std::chrono::milliseconds(250);
constexpr Duration query_interval_per_member = std::chrono::seconds(10);
// Hosts and switches that start together get their links at different times, and Serf does not
// query when its link comes up. Queries are therefore more frequent at first.
constexpr Duration eager_search_period = std::chrono::minutes(10);
constexpr Duration eager_interval_per_member = std::chrono::seconds(1);
// Long enough for four queries after a restart.
constexpr Duration search_timeout = std::chrono::seconds(2);
// How long the first response waits for others, so that they share one join.
constexpr Duration gather_time = std::chrono::milliseconds(100);
constexpr Duration min_search_gap = std::chrono::seconds(1);

}  // namespace

void MdnsSearch::restart(TimePoint now) {
    interval_ = first_query_interval;
    query_at_ = now;
    eager_until_ = now + eager_search_period;
    if (found_.empty())
        report_at_ = never;
}

void MdnsSearch::hurry(TimePoint now) {
    query_at_ = std::min(query_at_, std::max(now, earliest_query_));
}

bool MdnsSearch::take_query(TimePoint now, std::size_t alive) {
    if (now < query_at_)
        return false;
    earliest_query_ = now + min_search_gap;
    query_at_ = now + interval_ - random_.below(interval_ / 4);
    const Duration per_member =
        now < eager_until_ ? eager_interval_per_member : query_interval_per_member;
    interval_ = std::min(2 * interval_, per_member * static_cast<Duration::rep>(alive));
    report_at_ = std::min(report_at_, now + search_timeout);
    return true;
}

// Every member receives a new agent's announcement. Their reports are spread out, so that most of
// them learn of the agent by gossip first and do not join it.
void MdnsSearch::add_peer(TimePoint now, const Endpoint& peer, std::size_t alive) {
    if (found_.empty()) {
        const Duration spread = random_.below(gather_time * static_cast<Duration::rep>(alive));
        report_at_ = std::max(now + gather_time + spread, earliest_report_);
    }
    if (found_.size() < max_peers)
        found_.insert(peer);
}

std::optional<std::vector<Endpoint>> MdnsSearch::take_report(TimePoint now) {
    if (now < report_at_)
        return std::nullopt;
    report_at_ = never;
    if (!found_.empty())
        earliest_report_ = now + min_search_gap;
    std::vector<Endpoint> peers(found_.begin(), found_.end());
    found_.clear();
    random_.shuffle(peers);
    return peers;
}

}  // namespace muster::dns
