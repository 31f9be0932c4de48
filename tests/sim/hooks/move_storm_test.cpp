// A storm of power cuts, after which 2 to 10 hosts boot one by one. Some have a new address, or the
// former address of another host. Hooks page a team and keep lists of the members by address.
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/hooks/hook_agents.h"
#include "tests/sim/life/fleet.h"

namespace muster::sim {
namespace {

// Follows a hook's calls. A departure removes an address only if that still has the member's name.
class AddressList {
public:
    void apply(const history::Change& change) {
        const std::string address = change.endpoint.plain().to_string();
        if (change.kind == history::Kind::MemberJoin)
            names_[address] = change.subject;
        else if (names_.contains(address) && names_.at(address) == change.subject)
            names_.erase(address);
    }
    const std::map<std::string, Bytes>& names() const { return names_; }

private:
    std::map<std::string, Bytes> names_;
};

class MoveStorm {
public:
    explicit MoveStorm(std::uint64_t seed) : random_(seed), sim_(seed, life_options()) {
        agents_.configure({hook("page", "member-failed", hooks::Spec::Only::Leader),
                           hook("pool", presence, hooks::Spec::Only::Leader),
                           hook("hosts", presence, hooks::Spec::Only::Always)});
        const std::size_t size = 2 + random_.below(std::uint64_t{coin() ? 3U : 9U});
        const std::size_t voters = size >= 4 && coin() ? 3 : 0;
        fleet_.emplace(sim_, coin() ? Credentials::Invitations : Credentials::SharedKey, size,
                       voters);
        sim_.run_for(30s);
    }

    // The first host to boot keeps its address, or the others might never find each other. It may
    // also have a battery, and keep running.
    void cut_power() {
        Hosts order = fleet_->hosts();
        random_.shuffle(order);
        const bool has_battery = random_.chance(0.3);
        for (const HostId host : order)
            if (host != order.front() || !has_battery)
                switch_off(host);
        sim_.run_for(20s + random_.below(Duration(40s)));
        std::optional<HostId> stays_off;
        if (order.size() > 2 && coin())
            stays_off = order.back();
        assign_addresses({order.begin() + 1, order.end()}, stays_off);
        for (const HostId host : order) {
            if (host != stays_off && !sim_.running(host)) {
                sim_.after(host == order.front() ? 0s : random_.below(Duration(20s)),
                           [this, host] { sim_.boot(host); });
            }
        }
        settle();
        if (stays_off) {
            if (!paged_.contains(sim_.name(*stays_off)))
                faults_.insert("no page for " + sim_.name(*stays_off));
            sim_.boot(*stays_off);
            settle();
        }
        paged_.clear();
    }

    // One host has no link while another gets a new address. It reports its peers as failed
    // meanwhile, so the pool, which two leaders would write, is not judged.
    void move_behind_cut() {
        Hosts order = fleet_->hosts();
        if (order.size() < 3)
            return;
        random_.shuffle(order);
        const HostId observer = order[0];
        const HostId mover = order[1];
        is_cut_ = true;
        sim_.cut_off(observer);
        sim_.run_for(random_.below(Duration(5s)));
        sim_.move(mover);
        sim_.set_advertise(mover, sim_.endpoint(mover));
        fleet_->set_seeds(fleet_->seeds());
        sim_.run_for(4s + random_.below(Duration(40s)));
        sim_.heal();
        fleet_->reunite(20s);
        settle();
    }

    const std::set<std::string>& faults() const { return faults_; }

private:
    static constexpr char presence[] = "member-join,member-leave,member-failed";

    static hooks::Spec hook(const char* name, const char* on, hooks::Spec::Only only) {
        hooks::Spec spec;
        spec.name = name;
        spec.on = *hooks::EventSet::parse(on);
        spec.only = only;
        return spec;
    }

    bool coin() { return random_.chance(0.5); }

    // World::crash() could also lose an old snapshot, while HookAgents would keep its journal.
    void switch_off(HostId host) {
        sim_.kill(host);
        sim_.stored_snapshot(host).has_rebooted = true;
    }

    void assign_addresses(const Hosts& hosts, std::optional<HostId> stays_off) {
        Hosts movers;
        Hosts holders;  // they never boot, and only keep the released addresses
        for (const HostId host : hosts) {
            if (random_.chance(0.3))
                continue;
            holders.push_back(sim_.add());
            sim_.move_to_address_of(holders.back(), host);
            sim_.move(host);
            movers.push_back(host);
        }
        random_.shuffle(holders);
        const bool reuses_addresses = coin();
        for (std::size_t i = 0; i < movers.size() && reuses_addresses; ++i)
            if (movers[i] != stays_off)
                sim_.move_to_address_of(movers[i], holders[i]);
        fleet_->set_seeds(fleet_->seeds());
    }

    bool run_hook(HostId caller, const std::string& name,
                  const std::vector<history::Change>& changes, Duration /*length*/) {
        for (const history::Change& change : changes) {
            check_call(caller, name, change);
            if (name == "page")
                paged_.insert(change.subject);
            else
                (name == "pool" ? pool_ : files_[caller]).apply(change);
        }
        return true;
    }

    void check_call(HostId caller, const std::string& name, const history::Change& change) {
        for (const HostId host : fleet_ ? fleet_->running() : Hosts()) {
            if (sim_.name(host) != change.subject)
                continue;
            if (name == "page" && sim_.sees(caller, host, Status::Alive))
                faults_.insert("a page for the running " + change.subject);
            if (change.kind == history::Kind::MemberLeave &&
                change.endpoint.plain() == sim_.endpoint(host)) {
                faults_.insert("a leave at the current address of " + change.subject);
            }
        }
    }

    void settle() {
        sim_.run_for(20s);
        fleet_->reunite(repair);
        for (int round = 0; round < 10; ++round) {
            fleet_->look_up_leader();
            sim_.run_for(10s);
        }
        std::map<std::string, Bytes> expected;
        for (const HostId host : fleet_->running())
            expected[sim_.endpoint(host).to_string()] = sim_.name(host);
        if (!is_cut_ && pool_.names() != expected)
            faults_.insert("a wrong pool");
        for (const HostId host : fleet_->running()) {
            if (files_[host].names() != expected)
                faults_.insert("a wrong list on " + sim_.name(host));
            if (!sim_.host(host).conflicts.empty())
                faults_.insert("a conflict on " + sim_.name(host));
        }
    }

    Random random_;
    Sim sim_;
    HookAgents agents_{sim_, std::bind_front(&MoveStorm::run_hook, this)};
    std::optional<Fleet> fleet_;

    bool is_cut_ = false;
    std::set<Bytes> paged_;  // since the last power cut
    AddressList pool_;
    std::map<HostId, AddressList> files_;
    std::set<std::string> faults_;
};

TEST_CASE("Move storm: new addresses after a power cut cause no false event and no wrong list") {
    const std::uint64_t seed = GENERATE(from_range(seeds(20)));
    MoveStorm storm(seed);
    storm.cut_power();
    storm.cut_power();
    storm.move_behind_cut();
    CAPTURE(storm.faults());
    CHECK(storm.faults().empty());
}

}  // namespace
}  // namespace muster::sim
