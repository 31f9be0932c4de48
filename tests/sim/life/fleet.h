// Fleet plays the operator of one cluster: it installs, configures and removes hosts as the manual
// says. All hosts have default settings. It never runs `muster join`.
#pragma once

#include "agent/features/hosts/driver/host_driver.h"
#include "tests/sim/sim.h"

namespace muster::sim {

// All fleets with SharedKey have the same key, as if one template had provisioned them.
enum class Credentials : std::uint8_t { Invitations, SharedKey, None };

class Fleet {
public:
    // Forms a cluster. The first `voters` hosts vote. `sim` needs disks and an election.
    Fleet(Sim& sim, Credentials credentials, std::size_t size, std::size_t voters = 0);

    // Makes a stopped host belong to the cluster. An invitation needs a running member.
    void install(HostId host);
    // Removes a host, and evicts it if it was invited. Its agent then exits on the proof.
    void remove(HostId host);
    void rename(HostId host);  // REQUIRES: it is stopped
    void wipe(HostId host);    // keeps the configuration and the identity; REQUIRES: it is stopped
    void stop(HostId host, bool is_clean);
    // Does nothing unless the hosts were invited.
    void change_key(HostId via, const Bytes& evicted = {});
    // Changes what `join` resolves to. Invited hosts have no `join`.
    void set_seeds(Hosts seeds);

    const Hosts& hosts() const { return hosts_; }
    const Hosts& seeds() const { return seeds_; }
    Hosts running() const;
    // Returns a running host that does not list another as live, or an empty string.
    std::string split() const;
    // Returns true if all running hosts name the same leader, which has all candidates as voters.
    bool has_leader() const;
    // Makes the hosts that may have missed the last election ask the voters. An agent does so every
    // 10 s, whereas a node by itself asks only once after the leader's announcement.
    void look_up_leader();
    // Runs until the running hosts are one cluster, and returns how long that took. Fails the test
    // after `bound`.
    Duration reunite(Duration bound);

private:
    void invite(HostId host);
    const hosts::List& list_at(HostId host) const;
    swim::Key new_key() { return hosts::derive_host_key(admin_key_, "key", ++keys_); }

    Sim& sim_;
    const Credentials credentials_;
    const HostId blank_;  // never runs, so its disk is empty
    const swim::Key admin_key_;
    std::uint64_t keys_ = 0;
    Hosts hosts_;
    Hosts seeds_;
};

Options life_options();
// Lets `time` pass. Most of it is skipped, by moving all clocks forward in steps.
void pass_time(Sim& sim, Duration time);

}  // namespace muster::sim
