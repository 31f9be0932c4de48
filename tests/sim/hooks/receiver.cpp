#include "tests/sim/hooks/receiver.h"

#include <algorithm>

namespace muster::sim {

using history::Kind;

void Receiver::sample_links() {
    for (HostId a = 0; a < sim_.size(); ++a) {
        for (HostId b = a; b < sim_.size(); ++b) {
            const Network& network = sim_.network();
            if (sim_.running(a) && sim_.running(b) &&
                (a == b || (network.stream_open(a, b) && network.stream_open(b, a)))) {
                linked_since_.emplace(std::pair(a, b), sim_.now());
            } else {
                linked_since_.erase({a, b});
            }
        }
    }
}

bool Receiver::is_linked_since(HostId a, HostId b, TimePoint since) const {
    const auto found = linked_since_.find(std::minmax(a, b));
    return found != linked_since_.end() && found->second <= since && sim_.running(a) &&
           sim_.running(b);
}

void Receiver::begin_outage(const Hosts& members, const Hosts& observers) {
    for (const HostId member : members) {
        last_outage_[sim_.name(member)] = sim_.now();
        for (const HostId observer : observers)
            may_report_.emplace(observer, sim_.name(member));
    }
}

void Receiver::on_wiped(HostId host) {
    for (auto& [key, all] : calls_)
        for (Call& call : all)
            call.witnesses.erase(host);
}

bool Receiver::is_in_line(HostId host) const {
    return !has_voters_ || sim_.config(host).election->config.candidate;
}

bool Receiver::lists_alive(HostId observer, HostId host) const {
    return sim_.sees(observer, host, Status::Alive);
}

// Returns true if `host` can reach a host that knows of the call.
bool Receiver::could_know(const Call& earlier, HostId host, const history::Change& change) const {
    // A question that was sent before a repair may still time out after it.
    const TimePoint asked = std::max(sim_.now() - 3s, linked_since_.at({host, host}));
    // A host that catches up on an event has found the others, even if it still lists them as
    // failed. Gossip from the last moments of a split can arrive before that.
    const TimePoint received =
        sim_.now() - (sim_.local_time(host) - TimePoint(Duration(change.clock_ns)));
    const bool catches_up = change.kind == Kind::UserEvent && received > earlier.start + 3s;
    const auto is_reachable = [&](HostId other) {
        return (is_linked_since(host, other, asked) && lists_alive(host, other)) ||
               (catches_up && is_linked_since(host, other, received));
    };
    if (sim_.now() < earlier.end + message_time_) {
        return is_linked_since(host, earlier.host, earlier.start - 3s) &&
               is_reachable(earlier.host) && lists_alive(earlier.host, host);
    }
    return std::ranges::any_of(earlier.witnesses, is_reachable);
}

// Without voters, each side of a split acts until it has found the other again.
bool Receiver::is_false(const Call& call) const {
    const Bytes& name = call.change.subject;
    if ((call.change.kind != Kind::MemberFailed && call.change.kind != Kind::MemberLeave) ||
        may_report_.contains({call.host, name})) {
        return false;
    }
    for (HostId member = 0; member < sim_.size(); ++member)
        if (sim_.name(member) == name && sim_.running(member))
            return has_voters_ || lists_alive(call.host, member);
    return false;
}

void Receiver::on_call(HostId host, const std::string& hook, const history::Change& change,
                       Duration length) {
    sample_links();
    const bool is_user_event = change.kind == Kind::UserEvent;
    const Bytes& subject = is_user_event ? change.payload : change.subject;
    const std::string text = hook + " " + to_string(change.kind) + " " + subject;
    sim_.note(host, "calls " + text);
    std::deque<Call>& all = calls_[{hook, subject}];
    const auto is_repeated = [&](const Call& earlier) {
        return earlier.change.kind == change.kind && earlier.change.endpoint == change.endpoint &&
               (is_user_event || earlier.start >= last_outage_[subject]) &&
               could_know(earlier, host, change);
    };
    const auto same = std::ranges::find_last_if(
        all, [&](const Call& earlier) { return earlier.change.kind == change.kind; });
    // A join must come again if a leave or failure was still running after the last one began.
    const auto undoes_join = [&](const Call& other) {
        return other.change.kind != Kind::MemberJoin && other.end > same.front().start;
    };
    if (change.kind != Kind::Ring && !same.empty() && is_repeated(same.front()) &&
        (change.kind != Kind::MemberJoin || std::ranges::none_of(all, undoes_join)) &&
        replayed_.erase(subject) == 0) {
        add_fault("repeated", text + " on " + sim_.name(host));
    }
    Call& call = all.emplace_back(Call{host, change, sim_.now(), sim_.now() + length});
    if (is_false(call))
        add_fault("false", text + " on " + sim_.name(host));
    sim_.after(length + message_time_, [this, &call] {
        for (HostId other = 0; other < sim_.size(); ++other) {
            if (is_in_line(other) && is_linked_since(call.host, other, call.start) &&
                lists_alive(call.host, other)) {
                call.witnesses.insert(other);
            }
        }
    });
}

void Receiver::add_fault(const std::string& kind, const std::string& text) {
    faults_[kind] += text + " at " + std::to_string(sim_.elapsed() / 1s) + " s; ";
}

}  // namespace muster::sim
