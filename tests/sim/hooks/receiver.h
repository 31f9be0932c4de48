// Receiver is the server that the storm's hooks call. It judges the calls by what has really
// happened to hosts and links, and never looks into a scheduler. It allows only the exceptions in
// docs/hooks.md, "Guarantees".
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/features/history/change.h"
#include "tests/sim/sim.h"

namespace muster::sim {

class Receiver {
public:
    struct Call {
        HostId host = 0;
        history::Change change;
        TimePoint start;
        TimePoint end;
        std::set<HostId> witnesses = {};  // the hosts that could learn of it, and keep their disks
    };

    Receiver(Sim& sim, bool has_voters) : sim_(sim), has_voters_(has_voters) {}

    // ---- what really happens ----

    // Call whenever a process or the network has changed.
    void sample_links();
    // From now on, `observers` may report `members` as gone, and then as back, once more.
    void begin_outage(const Hosts& members, const Hosts& observers);
    void end_outages() {
        may_report_.clear();
        replayed_.clear();
    }
    // After a replay, the hook may get the latest event about `member` once more.
    void on_replay(const Bytes& member) { replayed_.insert(member); }
    void on_wiped(HostId host);
    void set_message_time(Duration time) { message_time_ = time; }

    // ---- what hooks report ----

    void on_call(HostId host, const std::string& hook, const history::Change& change,
                 Duration length);
    // `subject` is a member, a ring or the payload of a user event.
    const std::deque<Call>& calls(const std::string& hook, const Bytes& subject) {
        return calls_[{hook, subject}];
    }

    // `kind` is "lost", "repeated", "false" or "wrong".
    void add_fault(const std::string& kind, const std::string& text);
    const std::map<std::string, std::string>& faults() const { return faults_; }  // by kind

    bool is_in_line(HostId host) const;

private:
    bool is_linked_since(HostId a, HostId b, TimePoint since) const;
    bool lists_alive(HostId observer, HostId host) const;
    bool could_know(const Call& earlier, HostId host, const history::Change& change) const;
    bool is_false(const Call& call) const;

    Sim& sim_;
    const bool has_voters_;
    Duration message_time_ = 100ms;  // how long it takes one host to tell another
    std::map<std::pair<HostId, HostId>, TimePoint> linked_since_;
    std::map<Bytes, TimePoint> last_outage_;
    std::set<std::pair<HostId, Bytes>> may_report_;
    std::set<Bytes> replayed_;
    std::map<std::pair<std::string, Bytes>, std::deque<Call>> calls_;
    std::map<std::string, std::string> faults_;
};

}  // namespace muster::sim
