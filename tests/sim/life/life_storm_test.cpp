// A storm of a cluster's life: what days and operators do to 2 to 10 hosts with default settings.
//
// After each episode, the running hosts must be one cluster with a leader. A second cluster runs
// beside it, with the same shared key if there is one, and the two must never merge
// (docs/internals/addresses.md, "Who joins whom"). Both then send user events, which EventAudit
// follows.
#include <algorithm>

#include "swim/base/lookup.h"
#include "tests/sim/life/event_audit.h"
#include "tests/sim/life/fleet.h"
#include "tests/sim/life/workload.h"
#include "tests/sim/voters.h"

namespace muster::sim {
namespace {

constexpr Duration start_bound = 5s;
constexpr Duration heal_bound = 15s;
// Applies where only the others can find a host, in turn with all that are gone.
constexpr Duration search_bound = 1min;
// Applies where only another lookup of the seeds has the address.
constexpr Duration lookup_bound = 6min;

class LifeStorm {
public:
    LifeStorm(std::uint64_t seed, Credentials credentials)
        : random_(seed), credentials_(credentials), sim_(seed, life_options()) {
        sim_.watch([this](HostId host, const Effects& effects) {
            for (const MemberEvent& event : effects.events)
                if (event.kind == MemberEvent::Kind::Join)
                    check_belongs(host, event.name);
        });
    }

    void run() {
        calm_down();
        for (int round = 0; round < 5; ++round)
            play(any_episode());
    }

    // Enrols each kind of used host, between other episodes. REQUIRES: the hosts are invited.
    void run_with_used_hosts() {
        std::vector<Episode> episodes = {{"enrol a lone host", &LifeStorm::enrol_lone_host},
                                         {"take over", &LifeStorm::take_over},
                                         {"readmit", &LifeStorm::readmit},
                                         any_episode(),
                                         any_episode()};
        random_.shuffle(episodes);
        calm_down();
        for (const Episode& episode : episodes)
            play(episode);
    }

private:
    using Episode = std::pair<const char*, void (LifeStorm::*)()>;

    Episode any_episode() {
        const Episode episodes[] = {
            {"shut down", &LifeStorm::shut_down},     {"cut", &LifeStorm::cut},
            {"rebuild", &LifeStorm::rebuild},         {"rebuild seeds", &LifeStorm::rebuild_seeds},
            {"rename", &LifeStorm::rename},           {"readdress", &LifeStorm::readdress},
            {"edit seeds", &LifeStorm::edit_seeds},   {"island", &LifeStorm::add_island},
            {"replace all", &LifeStorm::replace_all}, {"give away", &LifeStorm::give_away}};
        return episodes[random_.below(std::size(episodes))];
    }

    void play(const Episode& episode) {
        story_ += std::string("; ") + episode.first;
        INFO(story_);
        sim_.note(0, episode.first);
        (this->*episode.second)();
        calm_down();
    }

    // ---- episodes ----

    void shut_down() {
        const Hosts away = some(own_.hosts(), own_.hosts().size());
        for (const HostId host : away)
            own_.stop(host, coin());
        if (!own_.running().empty() && coin())
            own_.change_key(own_.running().front());
        pass_time(sim_, absence());
        // The others restart meanwhile, so that the returning hosts meet each other first.
        const Hosts restarted = coin() ? own_.running() : Hosts();
        for (const HostId host : restarted)
            sim_.stop_for_restart(host);
        for (const Hosts& group : {away, restarted}) {
            for (const HostId host : group) {
                sim_.run_for(random_.below(Duration(4s)));
                sim_.boot(host);
            }
        }
        own_.reunite(away.size() > 1 || !restarted.empty() ? heal_bound : bound_for(away.front()));
    }

    void cut() {
        const Hosts side = some(own_.hosts(), own_.hosts().size() - 1);
        Hosts rest = own_.hosts();
        std::erase_if(rest, [&](HostId host) { return std::ranges::contains(side, host); });
        sim_.partition(side, rest);
        if (coin())
            own_.change_key(side.front());
        pass_time(sim_, absence());
        sim_.heal();
        own_.reunite(heal_bound);
    }

    void rebuild() {
        const HostId host = one(own_.hosts());
        own_.stop(host, coin());
        wipe(host);
        pass_time(sim_, absence());
        sim_.boot(host);
        own_.reunite(search_bound);
    }

    // Without credentials, several new names that have met look like another cluster.
    void rebuild_seeds() {
        Hosts old = without_voters(own_.seeds());
        old.resize(
            std::min({old.size(), own_.hosts().size() - 1, std::size_t{is_open() ? 1U : 3U}}));
        for (const HostId host : old) {
            own_.stop(host, coin());
            wipe(host);
            own_.rename(host);
        }
        pass_time(sim_, absence());
        for (const HostId host : old)
            sim_.boot(host);
        own_.reunite(search_bound);
    }

    void rename() {
        for (const HostId host : some(without_voters(own_.hosts()), 1)) {
            own_.stop(host, coin());
            own_.rename(host);
            sim_.boot(host);
            own_.reunite(search_bound);
        }
    }

    void readdress() {
        const HostId host = one(own_.hosts());
        own_.stop(host, coin());
        sim_.move(host);
        own_.set_seeds(own_.seeds());
        if (coin())
            own_.change_key(own_.running().front());
        pass_time(sim_, absence());
        sim_.boot(host);
        own_.reunite(is_only_seed(host) ? lookup_bound : heal_bound);
    }

    void edit_seeds() {
        own_.set_seeds(some(own_.hosts(), 3));
        for (const HostId host : Hosts(own_.hosts())) {
            if (coin())
                own_.stop(host, /*is_clean=*/true);
            else
                sim_.stop_for_restart(host);
            sim_.run_for(2s);
            sim_.boot(host);
            sim_.run_for(3s);
        }
        own_.reunite(search_bound);
    }

    // Discovery first lists only the new hosts.
    void add_island() {
        if (credentials_ == Credentials::Invitations || own_.hosts().size() > 8)
            return;
        const Hosts island{sim_.add(), sim_.add()};
        for (const HostId host : island) {
            own_.install(host);
            sim_.set_seeds(host, island);
            sim_.boot(host);
        }
        sim_.run_for(20s);
        own_.set_seeds(own_.seeds());
        own_.reunite(lookup_bound);
    }

    // An evicted host may keep running.
    void replace_all() {
        for (const HostId old : without_voters(own_.hosts())) {
            const HostId added = sim_.add();
            own_.install(added);
            sim_.boot(added);
            own_.reunite(heal_bound);
            if (credentials_ != Credentials::Invitations || coin())
                own_.stop(old, coin());
            sim_.ignore_eviction(old);
            own_.remove(old);
            replace_seed(old);
            sim_.run_for(10s);
            if (sim_.running(old)) {
                sim_.restart(old);
                sim_.run_for(10s);
                for (const HostId host : own_.hosts())
                    REQUIRE_FALSE(sim_.sees(host, old, Status::Alive));
                sim_.kill(old);
            }
        }
    }

    // The other cluster gets a host, or only its address. Its former cluster may keep it as a seed.
    void give_away() {
        if (own_.hosts().size() < 3)
            return;
        for (HostId host : some(without_voters(own_.hosts()), 1)) {
            const HostId former = host;
            const bool is_clean = coin();
            own_.stop(host, is_clean);
            own_.remove(host);
            pass_time(sim_, absence());
            if (coin())
                sim_.move_to_address_of(host = sim_.add(), former);
            else if (!is_clean || coin())
                wipe(host);
            // Without an identity or a label, the operator must remove the settings and the
            // journal.
            if (credentials_ != Credentials::Invitations) {
                sim_.config(host).kv.clear();
                sim_.clear_journal(host);
            }
            // Until it has joined there, it looks like a rebuilt host.
            sim_.partition(own_.hosts(), {host});
            other_.install(host);
            sim_.boot(host);
            other_.reunite(heal_bound);
            sim_.heal();
            pass_time(sim_, absence());
            replace_seed(former);
        }
    }

    void enrol_lone_host() {
        const HostId host = sim_.add();
        sim_.boot(host);
        send_outside(host, /*races_ahead=*/rarely());
        enrol_used(host);
    }

    // The host comes from the other cluster, where it has also received events.
    void take_over() {
        const HostId host = sim_.add();
        other_.install(host);
        sim_.boot(host);
        other_.reunite(heal_bound);
        events_.exchange(other_);
        sim_.ignore_eviction(host);
        other_.remove(host);
        send_outside(host, /*races_ahead=*/rarely());
        enrol_used(host);
    }

    // Both sides send events during an eviction. The host catches up on the cluster's, unless its
    // own clock is far ahead.
    void readmit() {
        if (without_voters(own_.hosts()).empty())
            enrol_lone_host();
        const HostId host = one(without_voters(own_.hosts()));
        sim_.ignore_eviction(host);
        own_.remove(host);
        sim_.run_for(1min);
        const std::vector<Bytes> missed = events_.exchange(own_);
        send_outside(host, /*races_ahead=*/false);
        enrol_used(host, /*is_readmitted=*/true);
        events_.await(host, missed);
        if (rarely()) {
            own_.remove(host);
            send_outside(host, /*races_ahead=*/true);
            enrol_used(host, /*is_readmitted=*/true);
        }
    }

    // ---- steps ----

    void wipe(HostId host) {
        own_.wipe(host);
        events_.forget_deliveries(host);
    }

    // Sends events on a host that is in neither cluster. With `races_ahead`, they raise its clock
    // by more than the event buffer covers.
    void send_outside(HostId host, bool races_ahead) {
        const std::uint64_t count = races_ahead ? 700 : 5 + random_.below(std::uint64_t{40});
        for (std::uint64_t i = 0; i < count; ++i) {
            events_.send(host);
            sim_.run_for(100ms);
        }
    }

    // The host keeps its data directory. It later restarts, which restores its journal's events.
    void enrol_used(HostId host, bool is_readmitted = false) {
        own_.stop(host, coin());
        pass_time(sim_, absence());
        own_.install(host);
        if (!is_readmitted)
            events_.forbid_earlier_events(host);
        sim_.boot(host);
        own_.reunite(search_bound);
        events_.exchange(own_);
        sim_.run_for(random_.below(Duration(1min)));
        sim_.stop_for_restart(host);
        sim_.boot(host);
        own_.reunite(heal_bound);
    }

    // ---- choices ----

    bool coin() { return random_.below(std::uint64_t{2}) == 0; }
    bool rarely() { return random_.below(std::uint64_t{4}) == 0; }
    Duration absence() {
        const Duration lengths[] = {1min, 20min, 14h, 60h, 24h * 60};
        return lengths[random_.below(std::size(lengths))];
    }
    HostId one(const Hosts& hosts) { return hosts[random_.below(hosts.size())]; }
    // Returns 1 to `limit` of the hosts, if there are any.
    Hosts some(Hosts hosts, std::size_t limit) {
        random_.shuffle(hosts);
        hosts.resize(std::min<std::size_t>(hosts.size(), 1 + random_.below(limit)));
        return hosts;
    }
    // Replacing a voter takes commands, which the election's storms cover.
    Hosts without_voters(Hosts hosts) {
        std::erase_if(hosts,
                      [this](HostId host) { return sim_.config(host).election->config.candidate; });
        return hosts;
    }
    bool is_open() const { return credentials_ == Credentials::None; }
    bool is_only_seed(HostId host) const { return own_.seeds() == Hosts{host}; }
    Duration bound_for(HostId host) const { return is_only_seed(host) ? heal_bound : start_bound; }

    // A change of `join` takes a restart.
    void replace_seed(HostId old) {
        if (!std::ranges::contains(own_.seeds(), old))
            return;
        Hosts seeds = but(own_.seeds(), old);
        if (!std::ranges::contains(seeds, own_.hosts().back()))
            seeds.push_back(own_.hosts().back());
        own_.set_seeds(seeds);
        for (const HostId host : own_.hosts()) {
            sim_.stop_for_restart(host);
            sim_.boot(host);
            sim_.run_for(1s);
        }
    }

    // ---- the invariant ----

    // A host that has moved may still list its former members as gone, but never as joining.
    void check_belongs(HostId observer, const Bytes& name) {
        for (const Fleet* fleet : {&own_, &other_}) {
            const Fleet& foreign = fleet == &own_ ? other_ : own_;
            const auto has_name = [&](HostId host) { return sim_.name(host) == name; };
            if (std::ranges::contains(fleet->hosts(), observer) &&
                std::ranges::any_of(foreign.hosts(), has_name)) {
                FAIL(sim_.name(observer)
                     << " was joined by " << name << " at " << sim_.elapsed() / 1s << " s");
            }
        }
    }

    void calm_down() {
        sim_.run_for(30s);
        for (Fleet* fleet : {&own_, &other_}) {
            REQUIRE(fleet->running() == fleet->hosts());
            fleet->reunite({});
            REQUIRE(sim_.run_until([&] { return fleet->has_leader(); }, 2min));
            sim_.run_for(1s);
            for (const HostId host : fleet->hosts())
                REQUIRE(sim_.node(host).stats().alive <= fleet->hosts().size());
        }
        own_work_.step();
        other_work_.step();
        events_.exchange(own_);
        events_.exchange(other_);
    }

    Random random_;
    const Credentials credentials_;
    const std::size_t size_ = 2 + random_.below(std::uint64_t{coin() ? 3U : 9U});
    const std::size_t voters_ = size_ >= 3 && coin() ? 3 : 0;
    std::string story_ = std::to_string(size_) + " hosts, " + std::to_string(voters_) +
                         " voters, " +
                         enum_name(credentials_, {"invited", "shared key", "no credentials"});
    Sim sim_;
    Fleet own_{sim_, credentials_, size_, voters_};
    Fleet other_{sim_, credentials_, 2};
    LifeWorkload own_work_{sim_, own_, "own", voters_ > 0};
    LifeWorkload other_work_{sim_, other_, "other", /*has_voters=*/false};
    EventAudit events_{sim_, {&own_, &other_}, credentials_};
};

TEST_CASE("Life: hosts that belong together find each other, and two clusters stay apart") {
    const std::uint64_t seed = GENERATE(from_range(seeds(12)));
    DYNAMIC_SECTION("seed " << seed) {
        LifeStorm(seed, static_cast<Credentials>(seed % 3)).run();
    }
}

TEST_CASE("Life: enrolled hosts get their cluster's user events once, and bring no others") {
    const std::uint64_t seed = GENERATE(from_range(seeds(4)));
    DYNAMIC_SECTION("seed " << seed) {
        LifeStorm(seed, Credentials::Invitations).run_with_used_hosts();
    }
}

}  // namespace
}  // namespace muster::sim
