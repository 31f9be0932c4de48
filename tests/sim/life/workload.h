// LifeWorkload writes a setting and claims a job between the episodes of a cluster's life, and
// checks that all earlier ones are still there.
#pragma once

#include <map>

#include "tests/sim/life/fleet.h"
#include "tests/sim/settings.h"

namespace muster::sim {

class LifeWorkload {
public:
    // REQUIRES: `sim` does not run after this object is destroyed.
    LifeWorkload(Sim& sim, const Fleet& fleet, Bytes prefix, bool has_voters)
        : sim_(sim), fleet_(fleet), prefix_(std::move(prefix)), has_voters_(has_voters) {
        sim.watch([this](HostId, const Effects& effects) {
            for (const locks::Reply& reply : effects.lock_replies)
                replies_[reply.request] = reply.state;
        });
    }

    // REQUIRES: the fleet is one cluster with a leader.
    void step() {
        names_.push_back(prefix_ + std::to_string(names_.size()));
        REQUIRE(settings_.write(fleet_.hosts().front(), names_.back(), "set"));
        sim_.run_for(3s);
        for (const HostId host : fleet_.hosts()) {
            INFO("the settings of " << sim_.name(host));
            const kv::Map& map = settings_.driver(host).map();
            REQUIRE(sim_.run_until([&] { return map.find(names_.back()) != nullptr; }, 1min));
            for (const Bytes& name : names_)
                REQUIRE(settings_.get(host, name) == "set");
            REQUIRE(map.key_count() == names_.size());  // none has come from the other cluster
            sim_.config(host).kv = kv::encode_stored("", map);
        }
        for (const Bytes& name : has_voters_ ? names_ : std::vector<Bytes>())
            check_job(name);
    }

private:
    // A job can be claimed exactly once in each period.
    void check_job(const Bytes& name) {
        const HostId host = fleet_.hosts().front();
        const auto wall = static_cast<std::uint64_t>(sim_.wall_time(host) / 1s);
        const locks::ClaimJob claim{name, ++last_id_, wall - wall % locks::max_period_s,
                                    locks::max_period_s};
        locks::State state = locks::State::Unavailable;
        for (int attempt = 0; attempt < 10 && state == locks::State::Unavailable; ++attempt) {
            sim_.lock_request(host, ++last_id_, claim);
            REQUIRE(sim_.run_until([&] { return replies_.contains(last_id_); }, 5s));
            state = replies_.at(last_id_);
        }
        const bool is_new = claimed_.emplace(name, claim.start).second;
        INFO("the job " << name);
        REQUIRE(state == (is_new ? locks::State::Claimed : locks::State::Taken));
    }

    Sim& sim_;
    const Fleet& fleet_;
    const Bytes prefix_;
    const bool has_voters_;
    Settings settings_{sim_};
    std::vector<Bytes> names_;
    std::set<std::pair<Bytes, std::uint64_t>> claimed_;  // with the start of the period
    std::map<RequestId, locks::State> replies_;
    std::uint64_t last_id_ = 0;
};

}  // namespace muster::sim
