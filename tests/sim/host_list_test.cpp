// The host list's encryption and ranking, and a single node against a peer that lies.
#include "agent/features/hosts/box.h"
#include "agent/features/hosts/driver/host_driver.h"
#include "swim/wire/digest.h"
#include "swim/wire/stream_reader.h"
#include "tests/sim/sim.h"
#include "tests/support/keys.h"

namespace muster::hosts {
namespace {

using namespace std::chrono_literals;
using Catch::Matchers::Contains;

swim::Key long_key(char fill) {
    return test::key_of(fill, swim::max_key_size);
}

swim::Key key_of_host(const char* name) {
    return derive_host_key(long_key('!'), name, 1);
}

List list_of(const Contents& contents) {
    return *open_list(*seal_list(contents, long_key('!')), key_of_host("n1"));
}

List first_list() {
    return list_of({.key = long_key('a'),
                    .list_key = long_key('A'),
                    .counters = {{"n1", 1}, {"n2", 1}, {"n3", 1}, {"n4", 1}}});
}

List changed(const std::vector<List>& lists, const Bytes& evicted, char key) {
    return list_of(
        with_new_key(lists, evicted, long_key(key), long_key(static_cast<char>(key - 32))));
}

TEST_CASE("Identity: it survives a round trip and a paste, and no truncation is accepted") {
    const Identity identity{"n2", long_key('h'), {*Endpoint::parse("[fd00::1]:7946", 0)}};
    const std::string line = write_identity(identity);
    const Result<Identity> read =
        read_identity("\xef\xbb\xbf " + line.substr(0, 40) + "\r\n" + line.substr(40) + "\r\n");
    REQUIRE(read);
    CHECK((read->name == "n2" && read->host_key == identity.host_key &&
           read->seeds == identity.seeds));
    for (std::size_t size = 1; size < line.size(); ++size)
        CHECK_THAT(read_identity(line.substr(0, size)).error().text, Contains("truncated"));
    CHECK(read_identity("Welcome\n'" + line + "'\n"));
    CHECK_THAT(read_identity(line + "\n" + line).error().text, Contains("several"));
    std::string edited = line;
    edited[30] = edited[30] == 'A' ? 'B' : 'A';
    CHECK_FALSE(read_identity(edited));
    CHECK_THAT(read_identity(long_key('h').base64()).error().text, Contains("not an identity"));
}

TEST_CASE("Host list: only listed hosts open it, and a name invited again has another key") {
    const List evicted = changed({first_list()}, "n3", 'b');
    CHECK(open_list(evicted.sealed, key_of_host("n2")));
    CHECK_FALSE(open_list(evicted.sealed, key_of_host("n3")));
    CHECK(!evicted.sealed.contains("n2"));
    const List again = list_of(with_host(evicted.contents, "n3", long_key('C')));
    CHECK_FALSE(open_list(again.sealed, key_of_host("n3")));
    CHECK(open_list(again.sealed, derive_host_key(long_key('!'), "n3", 3)));
}

TEST_CASE("Host list: it proves an eviction only to the identity that was evicted") {
    const List evicted = changed({first_list()}, "n3", 'b');
    const List again = list_of(with_host(evicted.contents, "n3", long_key('C')));
    const swim::Key readmitted = derive_host_key(long_key('!'), "n3", 3);
    CHECK(find_eviction_proof(first_list().sealed, key_of_host("n3")).empty());
    for (const List& list : {evicted, again, changed({again}, "n4", 'd')}) {
        const Bytes proof = find_eviction_proof(list.sealed, key_of_host("n3"));
        CHECK(is_eviction_proof(proof, key_of_host("n3")));
        CHECK_FALSE(has_envelope_for(list.sealed, key_of_host("n3")));
        for (const swim::Key& other : {key_of_host("n2"), readmitted}) {
            CHECK(find_eviction_proof(list.sealed, other).empty());
            CHECK_FALSE(is_eviction_proof(proof, other));
        }
    }
    CHECK_FALSE(is_eviction_proof("", key_of_host("n3")));
    // Another admin key cannot prove it, even with the same contents.
    const Bytes foreign = *seal_list(evicted.contents, long_key('?'));
    CHECK(find_eviction_proof(foreign, key_of_host("n3")).empty());
}

TEST_CASE("Host list: proofs take no room from hosts, and the latest eviction gets what is left") {
    Contents contents = changed({first_list()}, "n2", 'b').contents;
    while (contents.listed_count() < max_listed)
        contents.counters["host-" + std::to_string(contents.counters.size())] = 1;
    const List full = list_of(contents);
    CHECK(full.contents.listed_count() == max_listed);
    CHECK(find_eviction_proof(full.sealed, key_of_host("n2")).empty());
    const List evicted = changed({full}, "n4", 'c');
    CHECK_FALSE(find_eviction_proof(evicted.sealed, key_of_host("n4")).empty());
}

TEST_CASE("Host list: a change to any byte is noticed, also in another host's envelope") {
    const Bytes sealed = first_list().sealed;
    for (std::size_t i = 0; i < sealed.size(); ++i) {
        Bytes edited = sealed;
        edited[i] = static_cast<char>(edited[i] ^ 1);
        CHECK_FALSE(open_list(edited, key_of_host("n1")));
        CHECK_FALSE(open_list(sealed.substr(0, i), key_of_host("n1")));
    }
}

TEST_CASE("Host list: a listed host cannot write contents for another") {
    const List list = first_list();
    Contents forged = list.contents;
    forged.key = long_key('x');
    const Bytes plain = encode_contents(forged);
    const Bytes envelopes = list.sealed.substr(0, list.sealed.size() - plain.size() - box_overhead);
    const auto seal = [&](const Bytes& contents) {
        return envelopes + Box(forged.list_key, "contents").seal(envelopes, contents);
    };
    CHECK(open_list(seal(encode_contents(list.contents)), key_of_host("n1")));
    CHECK_FALSE(open_list(seal(plain), key_of_host("n1")));
}

TEST_CASE("Host list: it is limited to 256 hosts") {
    Contents contents = first_list().contents;
    while (contents.listed_count() < max_listed) {
        contents =
            with_host(contents, "host-" + std::to_string(contents.counters.size()), long_key('B'));
    }
    CHECK(list_of(contents).contents.listed_count() == max_listed);
    CHECK_FALSE(seal_list(with_host(contents, "one more", long_key('B')), long_key('!')));
}

TEST_CASE("Host list: a list that lacks an eviction never wins, and a merge has both") {
    const List one = changed({first_list()}, "n3", 'b');
    const List other = changed({changed({first_list()}, "n4", 'c')}, "n2", 'd');
    CHECK(supersedes(one, first_list()));
    CHECK_FALSE(supersedes(first_list(), one));
    CHECK_FALSE(supersedes(other, one));
    CHECK_FALSE(supersedes(one, other));
    const List merged = changed({one, other}, "", 'e');
    CHECK((supersedes(merged, one) && supersedes(merged, other)));
    CHECK(merged.contents.listed_count() == 1);
}

TEST_CASE("Host list: an invitation does not bring back a key that has lost") {
    const List one = changed({first_list()}, "", 'b');
    const List other = changed({first_list()}, "", 'c');
    const bool does_one_win = supersedes(one, other);
    CHECK(supersedes(other, one) != does_one_win);
    const List invited =
        list_of(with_host((does_one_win ? other : one).contents, "n5", long_key('D')));
    CHECK_FALSE(supersedes(invited, does_one_win ? one : other));
}

TEST_CASE("StreamReader: an unsealed message bypasses the keys, within its limit") {
    swim::Seal seal;
    seal.set_keys(test::ring_of("a"));
    for (const std::size_t size : {swim::max_unsealed_request, swim::max_unsealed_request + 1}) {
        Bytes stream;
        seal.seal_stream(swim::encode_unsealed(Bytes(size, 'x')), {}, stream);
        swim::StreamReader reader(swim::StreamReader::From::Dialer);
        const bool is_done = reader.feed(seal, stream) == swim::StreamReader::Progress::Done;
        CHECK(is_done == (size == swim::max_unsealed_request));
        if (is_done)
            CHECK(std::get<swim::Unsealed>(reader.message()).payload == Bytes(size, 'x'));
    }
}

// The node n1, whose only peer is the test.
class LoneNode {
public:
    explicit LoneNode(const List& stored) {
        NodeConfig config;
        config.swim.name = "n1";
        config.swim.advertise = *Endpoint::parse("10.0.0.1:7946", 0);
        config.identity = Identity{"n1", key_of_host("n1"), {peer_}};
        config.host_list = stored.sealed;
        node_.emplace(config);
        perform(node_->start(now_));
    }

    void wait(Duration time) {
        const TimePoint end = now_ + time;
        while (node_->next_deadline() <= end) {
            now_ = std::max(now_, node_->next_deadline());
            perform(node_->tick(now_));
        }
        now_ = end;
    }
    // Makes the node ask again.
    void prompt() {
        wait(1s);
        perform(node_->call(now_, &HostDriver::on_undecryptable, peer_));
    }
    Bytes status(const List& list, Duration countdown) const {
        return seal_status({"n2", countdown}, list.contents.list_key, challenge_);
    }
    void respond(const List& list, const Bytes& status) {
        const Bytes payload = encode_response({list.sealed, status});
        perform(node_->receive_stream(now_, stream_, peer_, swim::Unsealed{payload}));
    }
    // Returns the first letter of each key, the one for sending first.
    const std::string& keys() const { return keys_; }

private:
    void perform(const Effects& effects) {
        if (effects.keys)
            keys_ = test::order(*effects.keys);
        for (const swim::StreamOpen& open : effects.wire.opens) {
            stream_ = open.id;
            challenge_ =
                decode_request(BytesView(open.bytes).substr(swim::sealed_stream_header))->challenge;
        }
    }

    const Endpoint peer_ = *Endpoint::parse("10.0.0.2:7946", 0);
    std::optional<Node> node_;
    TimePoint now_{1h};
    swim::StreamId stream_;
    Bytes challenge_;
    std::string keys_;
};

TEST_CASE("HostDriver: it follows the countdown in the status") {
    LoneNode node(first_list());
    const List next = changed({first_list()}, "n3", 'b');
    node.respond(next, node.status(next, 6s));
    CHECK(node.keys() == "ab");
    node.wait(4s);
    CHECK(node.keys() == "ba");
    node.wait(2s);
    CHECK(node.keys() == "b");
}

TEST_CASE("HostDriver: a list without a fresh status of its own is not adopted") {
    LoneNode node(first_list());
    const List next = changed({first_list()}, "n3", 'b');
    const Bytes recorded = node.status(next, 6s);
    node.respond(next, node.status(first_list(), 6s));
    node.prompt();
    node.respond(next, recorded);
    CHECK(node.keys() == "a");
}

TEST_CASE("HostDriver: an old list does not bring back its key") {
    LoneNode node(changed({first_list()}, "n3", 'b'));
    node.respond(first_list(), node.status(first_list(), 6s));
    CHECK(node.keys() == "b");
}

TEST_CASE(
    "HostDriver: a delayed response does not prolong the old key, and a prompt one corrects it") {
    LoneNode node(first_list());
    const List next = changed({first_list()}, "n3", 'b');
    const Bytes status = node.status(next, 1500ms);
    node.wait(1600ms);
    node.respond(next, status);
    CHECK(node.keys() == "b");
    node.prompt();
    node.respond(next, node.status(next, 3s));
    CHECK(node.keys() == "ab");
}

TEST_CASE("HostDriver: a merge does not bring back a key that an evicted host knows") {
    const List ours = changed({first_list()}, "n3", 'b');
    const List theirs = changed({changed({first_list()}, "n4", 'c')}, "", 'd');
    const List merged = changed({ours, theirs}, "", 'e');
    REQUIRE(merged.contents.previous_key == long_key('d'));
    LoneNode node(ours);
    node.respond(merged, node.status(merged, 6s));
    CHECK(node.keys() == "e");
}

}  // namespace
}  // namespace muster::hosts
