// Who is told of whom when many join through one member (docs/internals/detection.md, "Join
// forwarding").
#include <map>
#include <numeric>

#include "tests/unit/swim/script.h"

using namespace muster;
using namespace muster::swim;
using namespace muster::swim::script;

namespace {

using Numbers = std::vector<unsigned>;

// Gossip has its interval, and nobody to go to: all that is sent are introductions.
Config introducing() {
    Config config = quiet();
    config.gossip_interval = 200ms;
    config.gossip_nodes = 0;
    return config;
}

// Members from `first` to `last` join, each knowing only itself.
void come(Script& s, unsigned first, unsigned last, BytesView meta = "meta") {
    for (unsigned i = first; i <= last; ++i) {
        const Bytes who = name(i);
        PushPullMessage remote;
        remote.join = true;
        remote.nodes = {{who, endpoint(i % 256).ip(), 7946, meta, 1, 0, vsn}};
        s.swim().receive_stream(s.now, {i, true}, endpoint(i % 256), remote, s.out);
    }
}

// Of whom each was told since the last call.
std::map<unsigned, Numbers> introduced(Script& s) {
    std::map<unsigned, Numbers> told;
    for (const auto& [to, alive] : s.sent_of<Alive>()) {
        const auto whom = static_cast<unsigned>(std::stoul(std::string(alive.node.substr(1))));
        told[octet(to.ip().back())].push_back(whom);
    }
    return told;
}

Numbers from_to(unsigned first, unsigned last) {
    Numbers all(last + 1 - first);
    std::iota(all.begin(), all.end(), first);
    return all;
}

}  // namespace

TEST_CASE("when newcomers stop coming each is told, once, of those who came after it") {
    Script s(introducing());
    s.alive(200);
    come(s, 2, 20);
    s.pass(49ms);
    come(s, 21, 40);
    s.pass(49ms);
    CHECK(s.sent().empty());
    s.pass(20ms);
    auto told = introduced(s);
    CHECK(told.size() == 38);
    for (unsigned i = 2; i < 40; ++i)
        CHECK(told[i] == from_to(i + 1, 40));

    SECTION("and of those who come soon after that") {
        come(s, 41, 42);
        s.pass(1s);
        told = introduced(s);
        for (unsigned i = 2; i <= 40; ++i)
            CHECK(told[i] == Numbers{41, 42});
        CHECK(told[41] == Numbers{42});
    }
    SECTION("but not of another crowd") {
        s.pass(1s);
        come(s, 41, 50);
        s.pass(1s);
        CHECK(introduced(s).begin()->first == 41);
    }
    s.pass(1min);
    CHECK(s.sent().empty());
}

TEST_CASE("nobody is introduced where gossip will do, or to who does not need it") {
    Config config = introducing();
    config.exchange_floods = GENERATE(true, false);
    const std::string tenth = GENERATE("joins", "joins late", "is known", "knows others", "pulls");
    CAPTURE(config.exchange_floods, tenth);
    Script s(config);
    come(s, 2, 10);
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
    CHECK(introduced(s).size() == (config.exchange_floods && tenth == "joins" ? 9 : 0));
}

TEST_CASE("an introduction says what is true when it leaves") {
    Config config = introducing();
    config.accuse_first = false;
    Script s(config);
    come(s, 2, 11);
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

TEST_CASE("who has slept introduces nobody") {
    Script s(introducing());
    come(s, 2, 11);
    s.now += 1h;
    s.pass(1s);
    CHECK(introduced(s).empty());
}

TEST_CASE("introductions keep to a packet's budget, to a pace, and to the first of a crowd") {
    Config config = introducing();
    config.compression = false;
    config.packet_overhead = 45;
    Script s(config);
    come(s, 2, 300, Bytes(200, 'm'));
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

TEST_CASE("newcomers who trickle in do not each cost a packet to all") {
    Script s(introducing());
    std::size_t to_the_first = 0;
    for (unsigned i = 2; i < 200; ++i) {
        come(s, i, i);
        s.pass(300ms);
        to_the_first += introduced(s).count(2);
    }
    CHECK(to_the_first == 3);
    s.pass(1s);
    CHECK(introduced(s)[2] == from_to(14, 199));
}
