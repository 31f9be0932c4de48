// User events across a change of identity (docs/internals/events.md, "A new identity").
#include "agent/features/hosts/driver/host_driver.h"
#include "swim/wire/msgpack.h"
#include "tests/sim/voters.h"
#include "tests/support/keys.h"

namespace muster::sim {
namespace {

using Payloads = std::vector<Bytes>;

Options with_identities() {
    Options options = musterds();
    options.disks = true;
    options.node.cluster.rejoin_after_leave = true;
    return options;
}

// The admin of one cluster. `letter` selects the admin key and the first gossip key.
class Founder {
public:
    Founder(Sim& sim, char letter) : Founder(sim, letter, sim.add()) {}
    Founder(Sim& sim, char letter, HostId host) : id(host), sim_(sim), key_(letter) {
        init(letter);
    }

    // Does what `muster init --force` and a restart do.
    void init(char admin_letter) {
        admin_letter_ = admin_letter;
        contents_ = {.key = key_of(key_), .list_key = list_key(), .counters = {{sim_.name(id), 1}}};
        sim_.config(id).identity = {sim_.name(id), host_key(id), {}};
        sim_.config(id).host_list = *hosts::seal_list(*contents_, admin_key());
        sim_.restart(id);
        sim_.run_for(2s);
    }
    // Gives the host an identity for its next start. By default, this host is the inviter.
    void invite(HostId host, std::optional<HostId> inviter = std::nullopt) {
        const HostId seed = inviter.value_or(id);
        publish(hosts::with_host(*contents_, sim_.name(host), list_key()));
        sim_.config(host).identity = {sim_.name(host), host_key(host), {sim_.endpoint(seed)}};
        sim_.set_seeds(host, {seed});
    }
    HostId enrol(HostId host) {
        invite(host);
        start(host);
        return host;
    }
    // Returns as soon as the host has joined.
    void start(HostId host) {
        sim_.restart(host);
        REQUIRE(sim_.run_until([&] { return sim_.sees(host, id, Status::Alive); }, 30s));
    }
    // The host's agent keeps running, as a compromised one would.
    void evict(HostId host) {
        sim_.ignore_eviction(host);
        const hosts::List list = *sim_.node(id).feature<HostDriver>().list();
        publish(hosts::with_new_key({&list, 1}, sim_.name(host), key_of(++key_), list_key()));
        sim_.run_for(1min);
    }

    const HostId id;

private:
    static swim::Key key_of(char letter) { return test::key_of(letter, swim::max_key_size); }
    swim::Key admin_key() const {
        return hosts::derive_host_key(key_of(admin_letter_), "admin", 1);
    }
    swim::Key list_key() { return hosts::derive_host_key(admin_key(), "list", ++lists_); }
    swim::Key host_key(HostId host) const {
        return hosts::derive_host_key(admin_key(), sim_.name(host),
                                      contents_->counter(sim_.name(host)));
    }
    void publish(const hosts::Contents& contents) {
        contents_ = contents;
        REQUIRE(sim_.publish_host_list(id, *hosts::seal_list(contents, admin_key())));
        sim_.run_for(2s);
    }

    Sim& sim_;
    char key_;
    char admin_letter_ = 0;
    std::uint64_t lists_ = 0;
    std::optional<hosts::Contents> contents_;
};

void set_key(Sim& sim, HostId host, char letter) {
    sim.set_keys(host, *swim::read_keyring(test::key_of(letter, swim::max_key_size).base64()));
}

// Starts a host that has no identity, but the first gossip key of the cluster `letter`.
HostId start_with_keyring(Sim& sim, char letter, const Hosts& seeds = {}) {
    const HostId host = sim.add();
    set_key(sim, host, letter);
    sim.set_seeds(host, seeds);
    sim.boot(host);
    sim.run_for(10s);
    return host;
}

void deploy(Sim& sim, HostId host, BytesView payload) {
    REQUIRE(sim.user_event(host, "deploy", payload));
    sim.run_for(3s);
}

// Raises the host's event clock by more than the event buffer covers.
void race_ahead(Sim& sim, HostId host) {
    for (int i = 0; i < 700; ++i) {
        REQUIRE(sim.user_event(host, "tick", ""));
        sim.run_for(100ms);
    }
}

// Records over 1,000 changes that are not user events, on the host and its live peers.
void keep_busy(Sim& sim, HostId host) {
    for (int i = 0; i < 1050; ++i) {
        REQUIRE(sim.set_tags(host, {{"turn", std::to_string(i)}}));
        sim.run_for(100ms);
    }
}

// Leaves the snapshot as version 0.5.10 does once it has restarted with a busy history: it has
// forgotten its former events. REQUIRES: the host is stopped.
void forget_former_events(Sim& sim, HostId host) {
    Bytes& state = sim.stored_snapshot(host).former_events;
    swim::Scratch scratch;
    swim::MsgpackReader in(state, scratch);
    Bytes older;
    for (int fingerprint = 0; fingerprint < 2; ++fingerprint) {
        BytesView bytes;
        in.read_string(bytes);
        swim::write_string(bytes, older);
    }
    REQUIRE(!in.failed());
    swim::write_bool(false, older);  // withholds_events
    swim::write_array(0, older);
    state = older;
}

// Returns the payloads of the deploy events that the host has delivered in all of its runs.
Payloads deployed(const Sim& sim, HostId host) {
    Payloads payloads;
    for (const cluster::IncomingEvent& event : sim.host(host).journal.user_events())
        if (event.name == "deploy")
            payloads.push_back(event.payload);
    return payloads;
}

TEST_CASE("Former events: a host neither brings events into its new cluster nor loses any") {
    const std::string former = GENERATE("cluster", "alone", "evicted");
    const bool is_far_ahead = GENERATE(false, true);
    CAPTURE(former, is_far_ahead);
    Sim sim{GENERATE(from_range(seeds(2))), with_identities()};
    Founder first(sim, 'a');
    const HostId second = first.enrol(sim.add());
    const HostId host = sim.add();
    deploy(sim, first.id, "earlier");
    if (former == "cluster")
        Founder(sim, 'p').enrol(host);
    else if (former == "alone")
        sim.boot(host);
    else
        first.evict(first.enrol(host));
    sim.run_for(5s);
    if (is_far_ahead)
        race_ahead(sim, host);
    deploy(sim, host, "former");
    sim.kill(host);

    first.enrol(host);
    deploy(sim, second, "joined");  // before this sender can have seen the host's clock
    CHECK(sim.node(host).stats().missed_events == 0);
    for (const char* payload : {"restarted", "restarted again"}) {
        sim.run_for(2min);
        first.start(host);
        deploy(sim, host, payload);
    }
    sim.run_for(repair);
    for (const HostId member : {first.id, second}) {
        CHECK(deployed(sim, member) ==
              Payloads{"earlier", "joined", "restarted", "restarted again"});
        CHECK(sim.host(member).journal.user_events().size() == 4);
        CHECK(sim.node(member).stats().missed_events == 0);
    }
    CHECK(deployed(sim, host) == Payloads{"former", "joined", "restarted", "restarted again"});
    CHECK(sim.host(host).journal.user_events().back().ltime == 4);
}

TEST_CASE("Former events: a moved host skips earlier events, also if a former peer moved first") {
    Sim sim{GENERATE(from_range(seeds(3))), with_identities()};
    Founder first(sim, 'a');
    first.enrol(sim.add());  // a lone host keeps its gossip for the first member that joins
    Founder former(sim, 'p');
    const HostId host = former.enrol(sim.add());
    deploy(sim, former.id, "same");
    sim.kill(host);
    sim.kill(former.id);
    for (const char* payload : {"one", "two", "three"})
        deploy(sim, first.id, payload);
    first.invite(host);
    first.enrol(former.id);
    sim.run_for(10s);
    first.start(host);
    sim.run_for(repair);
    CHECK(deployed(sim, host) == Payloads{"same"});
    CHECK(deployed(sim, former.id) == Payloads{"same"});
    CHECK(deployed(sim, first.id) == Payloads{"one", "two", "three"});
}

TEST_CASE("Former events: a new event is delivered and offered although it equals a former one") {
    Sim sim{GENERATE(from_range(seeds(2))), with_identities()};
    Founder first(sim, 'a');
    const HostId absent = first.enrol(sim.add());
    const HostId host = sim.add();
    sim.boot(host);
    deploy(sim, host, "same");
    sim.kill(host);
    sim.kill(absent);
    first.enrol(host);
    deploy(sim, first.id, "same");
    CHECK(deployed(sim, host) == Payloads{"same", "same"});
    sim.kill(first.id);
    sim.restart(host);
    sim.boot(absent);
    sim.join(absent, {host});
    sim.run_for(repair);
    CHECK(deployed(sim, host) == Payloads{"same", "same"});
    CHECK(deployed(sim, absent) == Payloads{"same"});
}

TEST_CASE("Former events: the rules outlast restarts before the new cluster is reached") {
    Sim sim{GENERATE(from_range(seeds(2))), with_identities()};
    Founder first(sim, 'a');
    const HostId second = first.enrol(sim.add());
    Founder former(sim, 'p');
    const HostId host = former.enrol(sim.add());
    set_key(sim, host, 'p');
    deploy(sim, former.id, "former");
    for (const char* payload : {"one", "two", "three", "four"})
        deploy(sim, first.id, payload);
    first.invite(host);
    sim.partition({first.id, second}, {former.id, host});
    for (const Duration uptime : {Duration(1ms), Duration(20s)}) {
        sim.restart(host);
        sim.run_for(uptime);
    }
    sim.restart(host);
    sim.run_for(10s);
    deploy(sim, former.id, "late");  // the host still has the former cluster's key
    sim.heal();
    sim.run_for(2min);
    deploy(sim, first.id, "joined");
    first.start(host);
    sim.run_for(repair);
    CHECK(deployed(sim, first.id) == Payloads{"one", "two", "three", "four", "joined"});
    CHECK(deployed(sim, host) == Payloads{"former", "late", "joined"});
}

TEST_CASE("Former events: a host that is enrolled again in its own cluster catches up once") {
    const bool is_evicted = GENERATE(false, true);
    Sim sim{GENERATE(from_range(seeds(3))), with_identities()};
    Founder first(sim, 'a');
    const HostId host = first.enrol(sim.add());
    deploy(sim, first.id, "seen");
    sim.kill(host);
    deploy(sim, first.id, "missed");
    const HostId newcomer = first.enrol(sim.add());
    deploy(sim, newcomer, "also missed");
    if (is_evicted)
        first.evict(host);
    else
        first.init('b');
    first.enrol(host);
    sim.run_for(repair);
    first.start(host);
    deploy(sim, host, "new");
    sim.run_for(repair);
    CHECK(deployed(sim, first.id) == Payloads{"seen", "missed", "also missed", "new"});
    CHECK_THAT(deployed(sim, host), Catch::Matchers::UnorderedEquals(deployed(sim, first.id)));
}

TEST_CASE(
    "Former events: a host catches up in its own cluster although it never knew its inviter") {
    const bool is_evicted = GENERATE(false, true);
    Sim sim{GENERATE(from_range(seeds(3))), with_identities()};
    Founder first(sim, 'a');
    const HostId host = first.enrol(sim.add());
    deploy(sim, first.id, "seen");
    sim.kill(host);
    deploy(sim, first.id, "missed");
    if (is_evicted)
        first.evict(host);
    else
        first.init('b');
    const HostId inviter = first.enrol(sim.add());
    sim.run_for(1min);
    first.invite(host, inviter);
    first.start(host);
    sim.run_for(repair);
    CHECK(deployed(sim, host) == Payloads{"seen", "missed"});
    CHECK(deployed(sim, first.id) == Payloads{"seen", "missed"});
}

TEST_CASE("Former votes: a host that is enrolled again in its own cluster keeps its votes") {
    const std::string how = GENERATE("new admin key", "readmission", "late readmission");
    CAPTURE(how);
    Sim sim{GENERATE(from_range(seeds(2))), with_identities()};
    Founder first(sim, 'a');
    const HostId voter = sim.add();
    sim.config(voter).election->config.candidate = true;
    sim.config(voter).election->config.expect = 1;
    first.enrol(voter);
    REQUIRE(sim.run_until([&] { return sim.leader(voter).self; }, 1min));
    const election::HardState before = sim.node(voter).election()->stored_state();
    sim.kill(voter);
    how == "new admin key" ? first.init('b') : first.evict(voter);
    HostId inviter = first.id;
    if (how == "late readmission") {  // neither the key nor the inviter is known to the voter
        first.evict(first.enrol(sim.add()));
        inviter = first.enrol(sim.add());
    }
    first.invite(voter, inviter);
    first.start(voter);
    REQUIRE(sim.run_until([&] { return sim.leader(voter).self; }, 1min));
    const election::HardState after = sim.node(voter).election()->stored_state();
    CHECK(after.id == before.id);
    CHECK(after.record->cluster == before.record->cluster);
}

TEST_CASE("Former votes: without its list, a voter votes only if its inviter was a member") {
    const bool was_member = GENERATE(true, false);
    CAPTURE(was_member);
    Sim sim{GENERATE(from_range(seeds(2))), with_identities()};
    const Hosts voters{sim.add(), sim.add(), sim.add()};
    for (const HostId voter : voters) {
        sim.config(voter).election->config.candidate = true;
        sim.config(voter).election->config.expect = 3;
    }
    Founder first(sim, 'a', voters[0]);
    const HostId host = first.enrol(voters[1]);
    const HostId peer = first.enrol(voters[2]);
    sim.run_for(1min);
    REQUIRE(sim.leader(host).leader);
    Founder other(sim, 'p');
    first.init('b');
    sim.run_for(1min);
    (was_member ? first : other).invite(host);
    sim.kill(first.id);
    sim.kill(other.id);
    set_key(sim, host, 'a');
    sim.restart(host);
    sim.run_for(2min);
    REQUIRE(sim.sees(host, peer, Status::Alive));
    CHECK(sim.leader(host).leader.has_value() == was_member);
    CHECK(sim.leader(peer).leader.has_value() == was_member);
}

TEST_CASE("Former events: a first host gets the event of a second host that has just moved") {
    Sim sim{GENERATE(from_range(seeds(3))), with_identities()};
    Founder first(sim, 'a');
    const HostId host = sim.add();
    sim.boot(host);
    sim.run_for(5s);
    sim.kill(host);
    sim.move(host);
    sim.block(host, first.id, Traffic::Datagrams);
    first.enrol(host);
    REQUIRE(sim.user_event(host, "deploy", "early"));
    for (int i = 0; i < 8; ++i) {  // push/pulls overtake the gossip
        sim.run_for(500ms);
        sim.join(host, {first.id});
    }
    sim.heal();
    sim.run_for(repair);
    CHECK(deployed(sim, first.id) == Payloads{"early"});
}

TEST_CASE("Former events: a rebuilt first host that a moving peer finds runs no old event") {
    const bool joins_itself = GENERATE(false, true);
    CAPTURE(joins_itself);
    Sim sim{GENERATE(from_range(seeds(3))), with_identities()};
    const HostId first = start_with_keyring(sim, 'a');
    const HostId peer = start_with_keyring(sim, 'a', {first});
    deploy(sim, peer, "old");
    sim.kill(first);
    sim.kill(peer);
    sim.copy_disk(sim.add(), first);
    sim.clear_journal(first);
    sim.boot(first);
    if (joins_itself)
        sim.join_endpoints(first, {sim.add_address(first)});
    sim.run_for(5s);
    sim.move(peer);
    sim.boot(peer);
    sim.run_for(10s);
    deploy(sim, peer, "new");
    sim.run_for(repair);
    CHECK(deployed(sim, first) == Payloads{"new"});
}

TEST_CASE("Former events: a host with a shared keyring catches up only in its own cluster") {
    const std::string former = GENERATE("same cluster", "other cluster", "alone");
    const char key = former == "same cluster" ? 'a' : GENERATE('a', 'p');
    const bool gets_new_key = key == 'p' && GENERATE(false, true);
    CAPTURE(former, key, gets_new_key);
    Sim sim{GENERATE(from_range(seeds(2))), with_identities()};
    const HostId founder = start_with_keyring(sim, 'a');
    start_with_keyring(sim, 'a', {founder});
    Hosts peers;
    if (former != "alone")
        peers.push_back(former == "same cluster" ? founder : start_with_keyring(sim, key));
    const HostId host = start_with_keyring(sim, key, peers);
    race_ahead(sim, host);
    sim.kill(host);
    if (former == "other cluster")
        sim.kill(peers.front());  // or the host would merge two clusters that have the same key
    if (gets_new_key)
        set_key(sim, host, 'a');
    deploy(sim, founder, "missed");
    Founder first(sim, 'a', founder);
    const HostId inviter = first.enrol(sim.add());
    sim.run_for(1min);
    first.invite(host, inviter);
    first.start(host);
    deploy(sim, inviter, "joined");
    sim.run_for(repair);
    CHECK_THAT(deployed(sim, host),
               Catch::Matchers::UnorderedEquals(
                   former == "same cluster" ? Payloads{"missed", "joined"} : Payloads{"joined"}));
    CHECK(deployed(sim, founder) == Payloads{"missed", "joined"});
    CHECK(sim.node(founder).stats().missed_events == 0);
}

TEST_CASE("Former events: a new member skips earlier events although its seed has no host list") {
    Sim sim{GENERATE(from_range(seeds(3))), with_identities()};
    const HostId founder = start_with_keyring(sim, 'a');
    const HostId host = start_with_keyring(sim, 'a', {founder});
    const HostId other = start_with_keyring(sim, 'a', {founder});
    deploy(sim, founder, "earlier");
    Founder first(sim, 'a', founder);
    first.invite(host);
    sim.kill(founder);
    sim.restart(host);
    sim.run_for(10s);
    REQUIRE(!sim.node(host).feature<HostDriver>().list());
    const HostId newcomer = start_with_keyring(sim, 'a', {host});
    deploy(sim, other, "joined");
    sim.run_for(repair);
    CHECK(deployed(sim, newcomer) == Payloads{"joined"});
    CHECK(deployed(sim, host) == Payloads{"earlier", "joined"});
}

TEST_CASE("Former events: a member that returns gets the events of a host without a host list") {
    Sim sim{GENERATE(from_range(seeds(3))), with_identities()};
    const HostId founder = start_with_keyring(sim, 'a');
    const HostId host = start_with_keyring(sim, 'a', {founder});
    const HostId other = start_with_keyring(sim, 'a', {founder});
    Founder first(sim, 'a', founder);
    first.invite(host);
    sim.kill(founder);
    sim.kill(other);
    sim.restart(host);
    sim.run_for(15s);
    deploy(sim, host, "missed");
    sim.restart(host);  // empties its gossip queue
    sim.run_for(15s);
    sim.boot(other);
    sim.run_for(repair);
    REQUIRE(!sim.node(host).feature<HostDriver>().list());
    CHECK(deployed(sim, other) == Payloads{"missed"});
    CHECK(deployed(sim, host) == Payloads{"missed"});
}

TEST_CASE("Former events: an event under the new identity outlasts a restart without a network") {
    const bool is_same_cluster = GENERATE(false, true);
    Sim sim{GENERATE(from_range(seeds(3))), with_identities()};
    Founder first(sim, 'a');
    Founder other(sim, 'p');
    const HostId host = (is_same_cluster ? first : other).enrol(sim.add());
    sim.run_for(5s);
    sim.kill(host);
    first.init('b');
    first.invite(host);
    sim.partition({first.id, other.id}, {host});
    sim.restart(host);
    sim.run_for(15s);
    deploy(sim, host, "offline");
    sim.restart(host);
    sim.run_for(15s);
    sim.heal();
    sim.run_for(2min);
    first.start(host);
    sim.run_for(repair);
    CHECK(deployed(sim, host) == Payloads{"offline"});
    CHECK(deployed(sim, first.id) == (is_same_cluster ? Payloads{"offline"} : Payloads{}));
}

TEST_CASE("Former events: a restart with the same identity offers the events that peers missed") {
    Sim sim{GENERATE(from_range(seeds(3))), with_identities()};
    Founder first(sim, 'a');
    const HostId host = first.enrol(sim.add());
    sim.run_for(5s);
    sim.kill(first.id);
    sim.run_for(1min);
    deploy(sim, host, "missed");
    if (GENERATE(false, true))
        keep_busy(sim, host);
    for (int i = 0; i < 2; ++i) {
        sim.restart(host);
        sim.run_for(30s);
    }
    sim.boot(first.id);
    sim.run_for(repair);
    CHECK(deployed(sim, first.id) == Payloads{"missed"});
    CHECK(deployed(sim, host) == Payloads{"missed"});
}

TEST_CASE("Former events: neither a busy history nor an upgrade brings them back") {
    const bool is_evicted = GENERATE(false, true);
    const bool is_upgraded = GENERATE(false, true);
    CAPTURE(is_evicted, is_upgraded);
    Sim sim{GENERATE(from_range(seeds(1))), with_identities()};
    Founder first(sim, 'a');
    const HostId host = sim.add();
    if (is_evicted)
        first.evict(first.enrol(host));
    else
        Founder(sim, 'p').enrol(host);
    for (const char* payload : {"one", "two"})
        deploy(sim, host, payload);
    sim.kill(host);
    // The evicted host's Lamport times are then within the cluster's range, so it saves them as
    // seen.
    for (int i = 0; i < 3; ++i)
        REQUIRE(sim.user_event(first.id, "tick", ""));
    first.enrol(host);
    sim.run_for(1min);
    keep_busy(sim, host);
    sim.kill(first.id);
    deploy(sim, host, "missed");
    sim.kill(host);
    if (is_upgraded)
        forget_former_events(sim, host);
    sim.boot(host);
    keep_busy(sim, host);
    sim.restart(host);
    sim.boot(first.id);
    sim.run_for(repair);
    CHECK(deployed(sim, first.id) == Payloads{"missed"});
}

}  // namespace
}  // namespace muster::sim
