// A storm of delays of up to 600 ms, full uplinks, and partial and one-way cuts. Every host stays
// reachable through some other, so none may fail, and all features must keep working.
#include "tests/sim/availability/routing_checker.h"
#include "tests/sim/data_writer.h"
#include "tests/sim/networks/site.h"
#include "tests/sim/settings.h"

namespace muster::sim {
namespace {

class NetworkStorm {
public:
    explicit NetworkStorm(std::uint64_t seed)
        : random_(seed), site_(seed, size_, size_ >= 3 ? 3 : 1) {}

    void run() {
        for (int round = 0; round < 4; ++round) {
            const HostId host = any_host();
            draw_delays();
            sim_.run_for(20s);
            // A host that was just congested probes less often, and so finds a cut later.
            for (HostId each = 0; each < size_; ++each)
                REQUIRE(sim_.run_until([&] { return sim_.health(each) == 0; }, 2min));
            LockClient& holder = site_.hold(host, "lock" + std::to_string(round));
            const bool is_cut = size_ >= 3 && random_.chance(0.5);
            CAPTURE(size_, round, host, is_cut);
            is_cut ? cut_from_one(host)
                   : site_.set_uplink(host, 1s + random_.below(Duration(500ms)));
            REQUIRE(settings_.write(host, "round", std::to_string(round)));
            sim_.run_for(60s);
            CHECK(settings_.agree());
            CHECK((is_cut || holder.holds()));
            REQUIRE(sim_.count(Status::Failed) == 0);
            holder.release();
            sim_.heal();
        }
        writer_.stop();
        sim_.settle(repair);
        CHECK_THAT(routing_.violation(), Catch::Equals(""));
        CAPTURE(site_.checker.broken());
        CHECK(site_.checker.broken().empty());
    }

private:
    HostId any_host() { return static_cast<HostId>(random_.below(size_)); }

    void draw_delays() {
        const Duration longest = random_.chance(0.7) ? 600ms : 20ms;  // of a round trip
        for (HostId a = 0; a < size_; ++a) {
            for (HostId b = 0; b < a; ++b) {
                const Duration delay = random_.below(longest) / 2;
                site_.set_delay(a, b, delay);
                site_.set_delay(b, a, delay);
            }
        }
    }

    void cut_from_one(HostId host) {
        const auto other = static_cast<HostId>((host + 1 + random_.below(size_ - 1)) % size_);
        random_.chance(0.5) ? site_.cut(host, other) : sim_.block(host, other);
    }

    Random random_;
    const std::size_t size_ = 2 + random_.below(std::uint64_t{9});
    Site site_;
    Sim& sim_ = site_.sim;
    RoutingChecker routing_{sim_};
    DataWriter writer_{sim_};
    Settings settings_{sim_};
};

TEST_CASE("Network storm: slow and cut links cost no member, lock, route or setting") {
    const std::uint64_t seed = GENERATE(from_range(seeds(10)));
    DYNAMIC_SECTION("seed " << seed) {
        NetworkStorm(seed).run();
    }
}

}  // namespace
}  // namespace muster::sim
