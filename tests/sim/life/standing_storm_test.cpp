// A storm of evictions, rebuilds, clean stops and power cuts among 3 to 8 invited hosts. A host
// that its cluster does not count must have no role, key or lock, and every other host must come
// back.
#include <algorithm>

#include "tests/sim/life/fleet.h"
#include "tests/sim/life/standing.h"
#include "tests/sim/voters.h"

namespace muster::sim {
namespace {

class StandingStorm {
public:
    explicit StandingStorm(std::uint64_t seed) : random_(seed), sim_(seed, life_options()) {
        sim_.watch([this](HostId, const Effects& effects) {
            for (const locks::Reply& reply : effects.lock_replies)
                claims_[reply.request] = reply.state;
        });
    }

    void run() {
        using Episode = std::pair<const char*, void (StandingStorm::*)()>;
        const Episode episodes[] = {{"evict", &StandingStorm::evict},
                                    {"readmit", &StandingStorm::readmit},
                                    {"rebuild", &StandingStorm::rebuild},
                                    {"enrol a former voter", &StandingStorm::enrol_former_voter},
                                    {"shut down", &StandingStorm::shut_down},
                                    {"cut the power", &StandingStorm::cut_power}};
        std::string story =
            std::to_string(size_) + " hosts, " + std::to_string(voters_) + " voters";
        calm_down();
        for (int round = 0; round < 8; ++round) {
            const Episode& episode = episodes[random_.below(std::size(episodes))];
            story += std::string("; ") + episode.first;
            INFO(story);
            (this->*episode.second)();
            calm_down();
        }
    }

private:
    // The host is running, stopped or powered off at the time.
    void evict() {
        if (fleet_.hosts().size() <= 3)
            return;
        const HostId host = any_non_voter();
        const bool is_down = coin();
        if (is_down)
            fleet_.stop(host, coin());
        fleet_.remove(host);
        evicted_.push_back(host);
        if (is_down)
            sim_.boot(host);
    }

    void readmit() {
        if (evicted_.empty())
            return;
        fleet_.install(evicted_.back());
        sim_.boot(evicted_.back());
        evicted_.pop_back();
    }

    void rebuild() {
        if (fleet_.hosts().size() <= 3)
            return;
        const HostId host = any_non_voter();
        sim_.kill(host);
        sim_.run_for(random_.below(Duration(30s)));
        fleet_.wipe(host);
        sim_.move(host);
        sim_.config(host).identity->seeds = {sim_.endpoint(fleet_.hosts().front())};
        sim_.boot(host);
        const auto is_counted = [&] {
            return std::ranges::any_of(but(fleet_.hosts(), host), [&](HostId peer) {
                return sim_.sees(peer, host).endpoint == sim_.endpoint(host);
            });
        };
        const auto acts = [&] { return owns_keys(sim_, host) || claims_role(sim_, host); };
        // A twin of a member that the others still take for alive may lose their vote.
        REQUIRE(
            sim_.run_until([&] { return is_counted() || acts() || !sim_.running(host); }, repair));
        REQUIRE((is_counted() || !acts()));
        if (!sim_.running(host)) {
            sim_.run_for(2min);
            sim_.boot(host);
        }
    }

    void enrol_former_voter() {
        const HostId host = Fleet(sim_, Credentials::Invitations, 1, 1).hosts().front();
        REQUIRE(sim_.run_until([&] { return claims_role(sim_, host); }, 1min));
        fleet_.stop(host, coin());
        sim_.config(host).election->config.candidate = false;
        sim_.config(host).election->config.expect = 0;
        fleet_.install(host);
        sim_.boot(host);
    }

    void shut_down() {
        Hosts away;
        for (const HostId host : fleet_.hosts())
            if (coin())
                away.push_back(host);
        for (const HostId host : away)
            fleet_.stop(host, /*is_clean=*/true);
        boot_later(away);
    }

    // Evicted hosts get their power back too.
    void cut_power() {
        Hosts all = fleet_.hosts();
        for (const HostId host : all)
            sim_.kill(host);
        all.append_range(evicted_);
        for (const HostId host : all)
            sim_.stored_snapshot(host).has_rebooted = true;
        boot_later(all);
    }

    void boot_later(Hosts hosts) {
        sim_.run_for(random_.below(Duration(2min)));
        random_.shuffle(hosts);
        for (const HostId host : hosts) {
            sim_.run_for(random_.below(Duration(15s)));
            sim_.boot(host);
        }
    }

    void calm_down() {
        fleet_.reunite(repair);
        sim_.run_for(1min);
        REQUIRE(fleet_.running() == fleet_.hosts());
        for (const HostId host : evicted_)
            REQUIRE_FALSE(sim_.running(host));
        std::size_t leaders = 0;
        for (const HostId host : fleet_.hosts()) {
            REQUIRE(sim_.node(host).rings().find("default")->in_use()->members().size() ==
                    fleet_.hosts().size());
            leaders += one_if(claims_role(sim_, host));
        }
        REQUIRE(leaders == 1);
        REQUIRE(count_grants() == (voters_ > 0 ? 1 : 0));
    }

    // Every host claims the same new job.
    std::size_t count_grants() {
        const Bytes name = "job" + std::to_string(last_id_);
        const auto wall = static_cast<std::uint64_t>(sim_.elapsed() / 1s);
        std::size_t grants = 0;
        for (const HostId host : fleet_.hosts()) {
            const RequestId id = ++last_id_;
            sim_.lock_request(
                host, id,
                locks::ClaimJob{name, id, wall - wall % locks::max_period_s, locks::max_period_s});
            REQUIRE(sim_.run_until([&] { return claims_.contains(id); }, 10s));
            grants += one_if(claims_.at(id) == locks::State::Claimed);
        }
        return grants;
    }

    bool coin() { return random_.chance(0.5); }
    // The first three hosts stay, because they may be the voters.
    HostId any_non_voter() { return fleet_.hosts()[3 + random_.below(fleet_.hosts().size() - 3)]; }

    Random random_;
    const std::size_t size_ = 3 + random_.below(std::size_t{6});
    const std::size_t voters_ = coin() ? 3 : 0;
    Sim sim_;
    Fleet fleet_{sim_, Credentials::Invitations, size_, voters_};
    Hosts evicted_;
    std::map<RequestId, locks::State> claims_;
    RequestId last_id_ = 0;
};

TEST_CASE("Life: only the hosts that their cluster counts have a role, keys or locks") {
    const std::uint64_t seed = GENERATE(from_range(seeds(8)));
    DYNAMIC_SECTION("seed " << seed) {
        StandingStorm(seed).run();
    }
}

}  // namespace
}  // namespace muster::sim
