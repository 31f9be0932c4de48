#include "tests/sim/life/fleet.h"

#include <algorithm>

#include "tests/sim/voters.h"
#include "tests/support/keys.h"

namespace muster::sim {

Fleet::Fleet(Sim& sim, Credentials credentials, std::size_t size, std::size_t voters)
    : sim_(sim),
      credentials_(credentials),
      blank_(sim.add()),
      admin_key_(test::key_of(static_cast<char>('A' + blank_), swim::max_key_size)) {
    for (std::size_t i = 0; i < size; ++i) {
        const HostId host = sim.add();
        sim.config(host).election->config.candidate = i < voters;
        sim.config(host).election->config.expect =
            static_cast<std::uint8_t>(i < voters ? voters : 0);
        install(host);
        sim.boot(host);
        sim.run_for(1s);
        if (i == 0 && credentials != Credentials::Invitations)
            seeds_ = {host};  // the first host itself has no `join`
    }
    reunite(1min);
}

const hosts::List& Fleet::list_at(HostId host) const {
    return *sim_.node(host).feature<HostDriver>().list();
}

void Fleet::invite(HostId host) {
    NodeConfig& config = sim_.config(host);
    const Bytes& name = sim_.name(host);
    config.cluster.rejoin_after_leave = true;
    config.identity = hosts::Identity{name, hosts::derive_host_key(admin_key_, name, 1)};
    if (hosts_.empty()) {
        config.host_list = *hosts::seal_list(
            {.key = new_key(), .list_key = new_key(), .counters = {{name, 1}}}, admin_key_);
        return;
    }
    const HostId via = running().front();
    const hosts::Contents contents = hosts::with_host(list_at(via).contents, name, new_key());
    // A readmitted host gets another key than it had before its eviction.
    config.identity->host_key = hosts::derive_host_key(admin_key_, name, contents.counter(name));
    REQUIRE(sim_.publish_host_list(via, *hosts::seal_list(contents, admin_key_)));
    for (const HostId member : running())
        if (config.identity->seeds.size() < hosts::max_identity_seeds)
            config.identity->seeds.push_back(sim_.endpoint(member));
    sim_.run_for(2s);
}

void Fleet::install(HostId host) {
    swim::Keyring keys;
    if (credentials_ == Credentials::SharedKey)
        (void)keys.install(test::key_of('k', swim::max_key_size));
    else if (credentials_ == Credentials::Invitations)
        invite(host);
    sim_.set_keys(host, keys);
    sim_.set_seeds(host, seeds_);
    hosts_.push_back(host);
}

void Fleet::remove(HostId host) {
    std::erase(hosts_, host);
    if (credentials_ == Credentials::Invitations)
        change_key(running().front(), sim_.name(host));
}

void Fleet::rename(HostId host) {
    remove(host);
    sim_.config(host).swim.name += "r";
    install(host);
}

void Fleet::wipe(HostId host) {
    sim_.copy_disk(blank_, host);
    sim_.clear_journal(host);
    sim_.replace_records(host, {});
    sim_.config(host).host_list.clear();
    sim_.config(host).kv.clear();
}

void Fleet::stop(HostId host, bool is_clean) {
    if (!is_clean)
        return sim_.kill(host);
    sim_.leave(host, LeaveKind::Stop);
    REQUIRE(sim_.run_until([&] { return !sim_.running(host); }, 1min));
}

void Fleet::change_key(HostId via, const Bytes& evicted) {
    if (credentials_ != Credentials::Invitations)
        return;
    const swim::Key key = new_key();
    const hosts::Contents contents =
        hosts::with_new_key({&list_at(via), 1}, evicted, key, new_key());
    REQUIRE(sim_.publish_host_list(via, *hosts::seal_list(contents, admin_key_)));
    sim_.run_for(hosts::countdown_length + 2s);
}

void Fleet::set_seeds(Hosts seeds) {
    if (credentials_ != Credentials::Invitations)
        seeds_ = std::move(seeds);
    for (const HostId host : hosts_)
        sim_.set_seeds(host, seeds_);
}

Hosts Fleet::running() const {
    Hosts up = hosts_;
    std::erase_if(up, [this](HostId host) { return !sim_.running(host); });
    return up;
}

// A member that is held out counts as found. Other tests check how long a hold lasts.
std::string Fleet::split() const {
    const Hosts up = running();
    for (const HostId observer : up) {
        for (const HostId host : up) {
            const auto seen = sim_.node(observer).member(sim_.name(host));
            if (!seen || (seen->status != Status::Alive && !seen->held_until) ||
                seen->endpoint.plain() != sim_.endpoint(host)) {
                return sim_.name(observer) + " lacks " + sim_.name(host);
            }
        }
    }
    return {};
}

bool Fleet::has_leader() const {
    const Hosts up = running();
    return std::ranges::any_of(up, [&](HostId leader) {
        return std::ranges::all_of(up, [&](HostId host) {
            const auto named = sim_.leader(host).presumed();
            const auto voters = sim_.leader(leader).voters;
            const auto is_host = [&](const auto& voter) {
                return voter.id == sim_.node(host).election()->stored_state().id;
            };
            if (sim_.config(host).election->config.candidate &&
                std::ranges::none_of(voters, is_host)) {
                return false;
            }
            return named && named->name == sim_.name(leader) && sim_.leader(leader).self;
        });
    });
}

void Fleet::look_up_leader() {
    for (const HostId host : running()) {
        const election::LeaderStatus status = sim_.leader(host);
        if (!status.presumed() || (!has_leader() && !status.leader))
            (void)sim_.leader_request(host, election::QueryLeader{});
    }
}

Duration Fleet::reunite(Duration bound) {
    const TimePoint start = sim_.now();
    while (!split().empty() && sim_.now() < start + bound)
        sim_.run_for(100ms);
    INFO(split() << " after " << bound / 1s << " s, at " << sim_.elapsed() / 1s << " s");
    REQUIRE(split().empty());
    return sim_.now() - start;
}

Options life_options() {
    Options options = musterds();
    options.disks = true;
    options.keep_events = false;
    return options;
}

void pass_time(Sim& sim, Duration time) {
    constexpr int steps = 12;
    constexpr Duration simulated = 1min;
    sim.run_for(std::min(time, simulated));
    for (int step = 0; step < steps && time > simulated; ++step) {
        for (HostId host = 0; host < sim.size(); ++host) {
            sim.leap(host, (time - simulated) / steps);
            sim.step_wall(host, (time - simulated) / steps);
        }
        // The last leap has made every timer due, which must not count as a quick repair.
        sim.run_for(step + 1 < steps ? 1s : 20s);
    }
}

}  // namespace muster::sim
