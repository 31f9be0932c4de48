// The fixture for leader election on whole nodes.
#pragma once

#include <algorithm>
#include <map>
#include <set>

#include "agent/core/election/election.h"
#include "tests/sim/sim.h"

namespace muster::sim {

inline Options musterds() {
    Options options = lan();
    options.node.election.emplace();
    return options;
}

// The first `voters` of `members` bootstrap the election, and the others do not vote. The `witness`
// votes but never leads.
class Election {
public:
    Election(Sim& sim, std::size_t members, std::size_t voters, std::optional<HostId> witness = {})
        : sim_(&sim) {
        for (std::size_t i = 0; i < members; ++i) {
            const HostId host = sim.add();
            if (i < voters) {
                sim.config(host).election->config.candidate = true;
                sim.config(host).election->config.expect = static_cast<std::uint8_t>(voters);
                sim.config(host).election->config.priority = host == witness ? 0 : 100;
                voters_.push_back(host);
            }
            if (i > 0)
                sim.set_seeds(host, {0});
            sim.boot(host);
        }
        sim.watch([this](HostId, const Effects& effects) {
            for (const election::Event& event : effects.leadership)
                if (event.kind == election::Event::Kind::LeaderAcquired)
                    leaders_[event.term].insert(event.leader);
        });
    }

    std::optional<HostId> leader() const {
        for (const HostId host : voters_)
            if (sim_->running(host) && view(host).self)
                return host;
        return std::nullopt;
    }
    election::LeaderStatus view(HostId host) const { return sim_->leader(host); }
    HostId elect() {
        REQUIRE(sim_->run_until([&] { return leader().has_value(); }, 60s));
        return *leader();
    }
    election::Reply ask(HostId host, const election::Request& wanted, Duration bound = 40s) {
        const RequestId request = sim_->leader_request(host, wanted);
        REQUIRE(sim_->run_until([&] { return sim_->leader_reply(request) != nullptr; }, bound));
        return *sim_->leader_reply(request);
    }
    // Checks that each term has at most one leader (docs/internals/election.md, I1).
    void check() const {
        for (const auto& [term, names] : leaders_) {
            INFO("term " << term);
            CHECK(names.size() == 1);
        }
    }
    std::size_t tenures() const { return leaders_.size(); }
    const Hosts& voters() const { return voters_; }

private:
    Sim* sim_;
    Hosts voters_;
    std::map<election::Term, std::set<Bytes>> leaders_;
};

inline Hosts but(const Hosts& hosts, HostId one) {
    Hosts rest;
    std::ranges::copy_if(hosts, std::back_inserter(rest),
                         [one](HostId host) { return host != one; });
    return rest;
}

}  // namespace muster::sim
