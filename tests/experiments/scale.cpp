#include "tests/experiments/scale.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <numeric>

#include "tests/experiments/cluster.h"
#include "tests/experiments/views.h"

namespace muster::experiments {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t usual_members = 1000;
constexpr unsigned losses[] = {0, 10, 30};  // percent of all datagrams
constexpr std::size_t events = 10;
constexpr Duration patience = 20min;  // a phase that takes longer has failed

// A restarted member may still be reported as failed until its return has propagated.
constexpr Duration recently = 1min;

// One cluster and its measurements.
class Course {
public:
    // If `disks` is set, a restarted member restores its snapshot.
    Course(std::uint64_t seed, std::size_t members, double loss, bool disks)
        : world_(options(seed, loss, disks)), views_(members), booted_(members) {
        world_.watch([&](sim::HostId host, const Effects& effects) { hear(host, effects); });
        for (sim::HostId host = 0; host < members; ++host) {
            world_.add();
            ids_.emplace(world_.name(host), host);
        }
        for (sim::HostId host = 1; host < members; ++host)
            world_.set_seeds(host, {0});
    }

    // Starts all members within a second, with the first as their seed. Then sends ten events.
    void begin(std::uint64_t seed) {
        for (sim::HostId host = 0; host < world_.size(); ++host) {
            boot(host);
            world_.run_for(Duration(1s) / world_.size());
        }
        measure("boot");
        world_.run_for(1min);
        tell(seed);
    }

    void go_on(std::uint64_t seed) {
        const sim::Hosts quarter = draw(world_, world_.size() / 4, seed);
        sim::Hosts all(world_.size());
        std::ranges::iota(all, 0);
        churn(seed);
        measure("churn");
        each(quarter, &Course::kill);
        measure("quarter");
        each(quarter, &Course::boot);
        measure("back");
        world_.run_for(1min);
        each(all, &Course::kill);
        each(all, &Course::boot);
        measure("restart");
    }

    // Starts all members with an instance that is up, and then takes all instances down at once.
    void fail_checks() {
        cluster::ServiceTag web{.name = {"web"}, .port = 8080, .up = true};
        for (sim::HostId host = 0; host < world_.size(); ++host) {
            world_.config(host).services = {{web}};
            boot(host);
            world_.run_for(Duration(1s) / world_.size());
        }
        measure("boot");
        world_.run_for(recently);
        const TimePoint begin = world_.now();
        updates_ = 0;
        web.up = false;
        for (sim::HostId host = 0; host < world_.size(); ++host)
            world_.set_services(host, {{web}});
        const std::size_t pairs = world_.size() * world_.size();
        for (const auto& [name, count] : {std::pair{"99", pairs * 99 / 100}, {"all", pairs}}) {
            const std::size_t wanted = count;
            world_.run_until([&] { return updates_ >= wanted; }, patience);
            measures_[name].push_back(seconds(world_.now() - begin));
        }
        note("checks", begin);
        world_.run_for(recently);  // a suspicion may still time out
    }

    Measures measures() && {
        measures_["wrong"].push_back(wrong_);
        return std::move(measures_);
    }

private:
    static sim::Options options(std::uint64_t seed, double loss, bool disks) {
        sim::Options options = options_of({}, seed);
        options.node.has_seeds = true;
        // Keep the ring empty. It does not affect detection and would use a quarter of the memory.
        ring::RingConfig nobodys;
        nobodys.filter = {{"ring", "nobody's"}};
        options.node.rings = {nobodys};
        options.disks = disks;
        options.link.loss = loss;
        return options;
    }

    void each(const sim::Hosts& hosts, void (Course::*act)(sim::HostId)) {
        for (const sim::HostId host : hosts)
            (this->*act)(host);
    }
    void boot(sim::HostId host) {
        views_.set_runs(host, true);
        booted_[host] = world_.now();
        world_.boot(host);
    }
    void kill(sim::HostId host) {
        world_.kill(host);
        views_.set_runs(host, false);
    }

    // Measures the time until every view contains exactly the running members.
    void measure(const char* what) {
        const TimePoint begin = world_.now();
        world_.run_until([&] { return views_.agree(); }, patience);
        measures_[what].push_back(seconds(world_.now() - begin));
        note(what, begin);
    }
    void note(const char* what, TimePoint begin) const {
        std::fprintf(stderr, "%zu members, %.0f s after their start: %s, %.3g s\n", world_.size(),
                     seconds(world_.elapsed()), what, seconds(world_.now() - begin));
    }

    // Measures how long each event takes to reach a given share of the members. A member that
    // misses an event gets it by push/pull minutes later. The next event does not wait for that.
    void tell(std::uint64_t seed) {
        std::vector<TimePoint> begins;
        for (std::uint64_t i = 0; i < events; ++i) {
            begins.push_back(world_.now());
            world_.user_event(draw(world_, 1, seed + i).front(), std::to_string(i), "");
            world_.run_for(5s);
        }
        world_.run_until(
            [&] {
                return std::ranges::all_of(
                    heard_, [&](const auto& each) { return each.size() == world_.size(); });
            },
            patience);
        for (std::size_t i = 0; i < events; ++i) {
            heard_[i].resize(world_.size(), begins[i] + patience);
            for (const auto& [name, share] :
                 {std::pair{"half", 0.5}, {"99", 0.99}, {"99.99", 0.9999}}) {
                const auto count = std::ceil(share * static_cast<double>(world_.size()));
                measures_[name].push_back(
                    seconds(heard_[i][static_cast<std::size_t>(count) - 1] - begins[i]));
            }
        }
        note("events", begins.front());
    }

    // For two minutes, kills members at a rate of half the cluster per day. Each restarts after ten
    // seconds.
    void churn(std::uint64_t seed) {
        const std::size_t count = std::max<std::size_t>(1, world_.size() / (24 * 60));
        for (const sim::HostId host : draw(world_, count, seed + 1)) {
            kill(host);
            world_.run_for(10s);
            boot(host);
            world_.run_for(Duration(2min) / count - 10s);
        }
    }

    void hear(sim::HostId host, const Effects& effects) {
        for (const cluster::IncomingEvent& event : effects.user_events)
            heard_[std::stoul(event.name)].push_back(world_.now());
        for (const MemberEvent& event : effects.events) {
            const sim::HostId subject = ids_.find(event.name)->second;
            updates_ += event.kind == MemberEvent::Kind::Update ? 1 : 0;
            views_.report(host, subject, event.to == cluster::Status::Alive);
            if (event.kind == MemberEvent::Kind::Failed && views_.runs(subject) &&
                world_.now() - booted_[subject] > recently) {
                ++wrong_;
            }
        }
    }

    sim::World world_;
    Views views_;
    std::map<Bytes, sim::HostId, std::less<>> ids_;
    std::vector<TimePoint> booted_;
    std::array<std::vector<TimePoint>, events> heard_;  // arrival times of each event, in order
    std::size_t updates_ = 0;                           // member-update events on all members
    double wrong_ = 0;
    Measures measures_;
};

enum class Part : std::uint8_t { Whole, Bootstrap, Checks };

std::vector<Run> runs_of(const Extent& extent, Part part) {
    const std::size_t members = extent.members.value_or(usual_members);
    std::vector<Run> runs;
    for (const unsigned loss : losses) {
        const std::string row = std::to_string(loss) + " % lost";
        for (std::uint64_t i = 0; extent.wants(row) && i < extent.repeats; ++i) {
            const std::uint64_t seed = extent.first_seed + i;
            runs.push_back({row, seed, std::to_string(members) + " members", [=] {
                                Course course(seed, members, loss / 100.0,
                                              /*disks=*/part == Part::Whole);
                                if (part == Part::Checks)
                                    course.fail_checks();
                                else
                                    course.begin(seed);
                                if (part == Part::Whole)
                                    course.go_on(seed);
                                return std::move(course).measures();
                            }});
        }
    }
    return runs;
}

}  // namespace

std::vector<Run> scale_runs(const Extent& extent) {
    return runs_of(extent, Part::Whole);
}

std::vector<Run> bootstrap_runs(const Extent& extent) {
    return runs_of(extent, Part::Bootstrap);
}

std::vector<Run> checks_runs(const Extent& extent) {
    return runs_of(extent, Part::Checks);
}

}  // namespace muster::experiments
