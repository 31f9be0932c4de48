// TestCluster runs real Election objects, and lets the test control every message, write and timer.
// Messages pass through the codec. Only the contents of the two slots survive a restart.
//
//     TestCluster fixture;
//     fixture.bootstrap({"A", "B", "C"});
//     fixture.run({"A"}, 2s);  // only A's timers run, so it is elected
//     fixture.cut("A", "B");
//     CHECK(fixture.leads("A"));
#pragma once

#include <algorithm>
#include <catch2/catch.hpp>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "agent/core/election/election.h"
#include "tests/support/voter_file.h"

namespace muster::election::test {

using namespace std::chrono_literals;

inline MemberHint seen_of(const std::string& name, const CandidateTag& mark) {
    MemberHint seen;
    seen.name = name;
    seen.tag = mark;
    return seen;
}

struct SentMessage {
    std::string from;
    std::string to;
    Bytes bytes;
    Message message() const { return *decode_message(bytes); }
};

struct TestVoter {
    Config config;
    std::optional<Election> election;
    VoterFile file;
    std::optional<Write> write;
    bool slow_disk = false;  // writes wait for end_write()
    std::int64_t ppm = 0;    // clock drift
    std::vector<Event> events;
    std::vector<RequestDone> done;
    std::vector<Notice> notices;
    std::vector<HolderId> to_release;
    std::uint64_t refused = 0;
};

class TestCluster {
public:
    explicit TestCluster(Timing timing = standard_timing) : timing_(timing) {}

    TestVoter& host(const std::string& name, std::uint8_t expect = 0) {
        TestVoter& host = hosts_[name];
        if (host.config.name.empty()) {
            host.config.name = name;
            host.config.candidate = true;
            host.config.timing = timing_;
            host.config.expect = expect;
        }
        return host;
    }

    // Starts the voters with the same record, as if they had bootstrapped a cluster.
    void bootstrap(const std::vector<std::string>& names) {
        Record record = bootstrap_record(ClusterId{77}, names.size(), timing_);
        for (const std::string& name : names)
            record.voters.push_back({name, VoterId{100 + names_++}, host(name).config.priority});
        for (const Voter& voter : record.voters) {
            host(voter.name).file = VoterFile::bootstrapped(record, voter);
            start(voter.name);
        }
    }
    void put(const std::string& name, const HardState& state) {
        host(name).file = VoterFile(state);
    }
    void start(const std::string& name) {
        TestVoter& at = host(name);
        at.write.reset();
        at.election.emplace(at.config, at.file.load(name), local(name), Random(++seed_));
        Output out;
        at.election->start(local(name), out);
        take(name, out);
    }
    void crash(const std::string& name) { host(name).election.reset(); }
    void wipe(const std::string& name) {
        crash(name);
        host(name).file = {};
        start(name);
    }
    // Delivers every candidate tag to every running voter.
    void exchange_tags() {
        for (auto& [observer, unused] : hosts_) {
            for (auto& [name, at] : hosts_)
                if (at.election)
                    see(observer, seen_of(name, at.election->candidate_tag()));
        }
    }
    void see(const std::string& observer, const MemberHint& seen) {
        apply_input(observer, [&](Election& election, TimePoint now, Output& out) {
            election.update_member(now, seen, out);
            election.set_joined(now, out);
        });
    }

    // ---- the network ----

    void cut(const std::string& a, const std::string& b) {
        cut_.insert({a, b});
        cut_.insert({b, a});
    }
    void cut_one_way(const std::string& from, const std::string& to) { cut_.insert({from, to}); }
    void isolate(const std::string& name) {
        for (const auto& [other, unused] : hosts_)
            cut(name, other);
    }
    void heal() { cut_.clear(); }
    // Withholds messages of this kind from now on, for the test to deliver.
    void withhold(const char* kind) { withheld_kinds_.insert(kind); }
    void stop_withholding() { withheld_kinds_.clear(); }
    std::vector<SentMessage> withheld;
    void deliver(const SentMessage& mail) {
        apply_input(mail.to, [&](Election& election, TimePoint now, Output& out) {
            election.receive(now, Endpoint(), mail.bytes, out);
        });
        settle();
    }
    void settle() {
        while (!mail_.empty()) {
            const SentMessage next = mail_.front();
            mail_.pop_front();
            apply_input(next.to, [&](Election& election, TimePoint now, Output& out) {
                election.receive(now, Endpoint(), next.bytes, out);
            });
        }
    }

    // ---- time and disks ----

    // Advances time in small steps, and runs the timers of only the given voters.
    void run(const std::set<std::string>& timers, Duration span) {
        const Duration end = now_ + span;
        while (now_ < end) {
            now_ += std::min(Duration(1ms), end - now_);
            for (const std::string& name : timers) {
                if (up(name) && at(name).next_deadline() <= local(name)) {
                    apply_input(name, [](Election& election, TimePoint now, Output& out) {
                        election.tick(now, out);
                    });
                    settle();
                }
            }
        }
    }
    void pass(Duration span) { now_ += span; }  // runs no timers
    void end_write(const std::string& name, bool works = true) {
        const Write write = *std::exchange(host(name).write, std::nullopt);
        if (works)
            host(name).file.apply(write);
        apply_input(name, [&](Election& election, TimePoint now, Output& out) {
            works ? election.stored(now, write.ticket, out)
                  : election.store_failed(now, write.ticket, out);
        });
        settle();
    }

    template <class Input>
    void apply_input(const std::string& name, Input input) {
        if (!up(name))
            return;
        Output out;
        input(at(name), local(name), out);
        take(name, out);
    }

    // ---- accessors ----

    bool up(const std::string& name) { return host(name).election.has_value(); }
    Election& at(const std::string& name) { return *host(name).election; }
    bool leads(const std::string& name) { return up(name) && at(name).is_leader(local(name)); }
    Term term(const std::string& name) { return at(name).state().term; }
    TimePoint local(const std::string& name) {
        return TimePoint{} + 1h + now_ + now_ * host(name).ppm / 1000000;
    }
    Duration now() const { return now_; }
    HardState on_disk(const std::string& name) { return host(name).file.state(name); }
    std::map<std::string, TestVoter>& hosts() { return hosts_; }

private:
    void take(const std::string& name, Output& out) {
        TestVoter& from = host(name);
        from.election->check(local(name));
        from.refused += out.refused;
        from.events.append_range(out.events);
        from.done.append_range(out.done);
        from.notices.append_range(out.notices);
        from.to_release.append_range(out.release);
        for (const Outgoing& message : out.messages) {
            const SentMessage mail{name, message.to_name, message.bytes};
            if (withheld_kinds_.contains(to_string(mail.message().body)))
                withheld.push_back(mail);
            else if (!cut_.contains({mail.from, mail.to}) && mail.from != mail.to)
                mail_.push_back(mail);
        }
        if (out.write) {
            REQUIRE(!from.write);
            from.write = std::move(out.write);
            if (!from.slow_disk)
                end_write(name);
        }
    }

    Timing timing_;
    std::map<std::string, TestVoter> hosts_;
    std::deque<SentMessage> mail_;
    std::set<std::pair<std::string, std::string>> cut_;
    std::set<std::string> withheld_kinds_;
    Duration now_{};
    std::uint64_t names_ = 0;
    std::uint64_t seed_ = 0;
};

}  // namespace muster::election::test
