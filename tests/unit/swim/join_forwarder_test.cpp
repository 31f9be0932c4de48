// Tests which joins are forwarded when many members join through one (docs/internals/detection.md,
// "Join forwarding").
#include <algorithm>
#include <map>
#include <numeric>

#include "tests/unit/swim/script.h"

using namespace muster;
using namespace muster::swim;
using namespace muster::swim::script;

namespace {

using Numbers = std::vector<unsigned>;

// Gossip has an interval but a fanout of 0, so every message sent is a forwarded join.
Config forwarding_config() {
    Config config = quiet();
    config.gossip_interval = 200ms;
    config.gossip_nodes = 0;
    return config;
}

// Members from `first` to `last` join, each knowing only itself.
void join_members(Script& s, unsigned first, unsigned last, BytesView meta = "meta") {
    for (unsigned i = first; i <= last; ++i) {
        const Bytes who = name(i);
        PushPullMessage remote;
        remote.join = true;
        remote.nodes = {{who, endpoint(i % 256).ip(), 7946, meta, 1, 0, vsn}};
        s.swim().receive_stream(s.now, {i, true}, endpoint(i % 256), remote, s.out);
    }
}

// Returns the members forwarded to each recipient since the last call.
std::map<unsigned, Numbers> forwarded_joins(Script& s) {
    std::map<unsigned, Numbers> told;
    for (const auto& [to, alive] : s.sent_of<Alive>()) {
        const auto whom = static_cast<unsigned>(std::stoul(std::string(alive.node.substr(1))));
        told[octet(to.ip().back())].push_back(whom);
    }
    return told;
}

Numbers from_to(unsigned first, unsigned last) {
    Numbers all(last + 1 - first);
    std::ranges::iota(all, first);
    return all;
}

}  // namespace

TEST_CASE("JoinForwarder: after a burst of joins, sends each member the later joins once") {
    Script s(forwarding_config());
    s.alive(200);
    join_members(s, 2, 20);
    s.pass(49ms);
    join_members(s, 21, 40);
    s.pass(49ms);
    CHECK(s.sent().empty());
    s.pass(20ms);
    auto told = forwarded_joins(s);
    CHECK(told.size() == 38);
    for (unsigned i = 2; i < 40; ++i)
        CHECK(told[i] == from_to(i + 1, 40));

    SECTION("joins that follow soon are also forwarded") {
        join_members(s, 41, 42);
        s.pass(1s);
        told = forwarded_joins(s);
        for (unsigned i = 2; i <= 40; ++i)
            CHECK(told[i] == Numbers{41, 42});
        CHECK(told[41] == Numbers{42});
    }
    SECTION("a later burst is not forwarded to the first") {
        s.pass(1s);
        join_members(s, 41, 50);
        s.pass(1s);
        CHECK(forwarded_joins(s).begin()->first == 41);
    }
    s.pass(1min);
    CHECK(s.sent().empty());
}

TEST_CASE("JoinForwarder: forwards only after a burst of ten members that know no peers") {
    Config config = forwarding_config();
    config.exchange_floods = GENERATE(true, false);
    const std::string tenth = GENERATE("joins", "joins late", "is known", "knows others", "pulls");
    CAPTURE(config.exchange_floods, tenth);
    Script s(config);
    join_members(s, 2, 10);
    PushPullMessage remote;
    remote.join = tenth != "pulls";
    remote.nodes = {{"n11", endpoint(11).ip(), 7946, "meta", 1, 0, vsn}};
    if (tenth == "knows others")
        remote.nodes.push_back({"n12", endpoint(12).ip(), 7946, "meta", 1, 0, vsn});
    if (tenth == "is known")
        s.alive(11);
    s.pass(tenth == "joins late" ? 1001ms : 1000ms);
    s.swim().receive_stream(s.now, {11, true}, endpoint(11), remote, s.out);
    s.pass(1min);
    CHECK(forwarded_joins(s).size() == (config.exchange_floods && tenth == "joins" ? 9 : 0));
}

TEST_CASE("JoinForwarder: forwards the state that is current at send time") {
    Config config = forwarding_config();
    config.accuse_first = false;
    Script s(config);
    join_members(s, 2, 11);
    s.dead(3, 1, 3);
    s.dead(4, 1, 2);
    s.suspect(5, 1, 2);
    s.alive(11, 2, "other");
    s.pass(100ms);
    const auto told = s.sent_of<Alive>();
    CHECK(told.size() == 7 * 6 / 2);
    for (const auto& [to, alive] : told) {
        for (const unsigned gone : {3U, 4U, 5U}) {
            CHECK(to != endpoint(gone));
            CHECK(alive.node != name(gone));
        }
        CHECK(alive.meta == (alive.node == "n11" ? "other" : "meta"));
        CHECK(alive.incarnation == (alive.node == "n11" ? 2 : 1));
    }
}

TEST_CASE("JoinForwarder: forwards nothing after a long pause") {
    Script s(forwarding_config());
    join_members(s, 2, 11);
    s.now += 1h;
    s.pass(1s);
    CHECK(forwarded_joins(s).empty());
}

TEST_CASE("JoinForwarder: limits the packet size, the send rate and the number of members") {
    Config config = forwarding_config();
    config.compression = false;
    config.packet_overhead = 45;
    Script s(config);
    join_members(s, 2, 300, Bytes(200, 'm'));
    std::size_t statements = 0;
    std::size_t largest = 0;
    std::size_t most_at_once = 0;
    for (int step = 0; step < 1'000; ++step) {
        s.pass(2ms);
        most_at_once = std::max(most_at_once, s.out.datagrams.size());
        for (const Datagram& datagram : s.out.datagrams)
            largest = std::max(largest, s.out.view(datagram).size());
        statements += s.sent().size();
    }
    CHECK(statements == 256 * 255 / 2);
    CHECK(most_at_once == 16);
    CHECK(largest + config.packet_overhead <= config.packet_budget);
}

TEST_CASE("JoinForwarder: batches joins that arrive slowly") {
    Script s(forwarding_config());
    std::size_t to_the_first = 0;
    for (unsigned i = 2; i < 200; ++i) {
        join_members(s, i, i);
        s.pass(300ms);
        to_the_first += forwarded_joins(s).count(2);
    }
    CHECK(to_the_first == 3);
    s.pass(1s);
    CHECK(forwarded_joins(s)[2] == from_to(14, 199));
}
