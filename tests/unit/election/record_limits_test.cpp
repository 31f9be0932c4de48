// The limits on the size of the record and of names.
#include "agent/core/election/short_name.h"
#include "swim/wire/msgpack.h"
#include "tests/unit/election/test_cluster.h"

using namespace muster;
using namespace muster::election;
using namespace muster::election::test;

namespace {

// Adds an extension that makes the encoded record exactly `size` bytes long.
void fill_record(Record& record, std::size_t size) {
    record.extension = "\xa1z";
    record.extension_entries = 1;
    Bytes bytes;
    encode(record, bytes);
    swim::write_string(Bytes(size - bytes.size() - 3, 'x'), record.extension);
}

void restart_with_record_size(TestCluster& fixture, std::size_t size) {
    for (const char* name : {"A", "B", "C"}) {
        HardState state = fixture.on_disk(name);
        state.term = 127;  // the next term and the next index each need one more byte
        state.record->key = {127, 127};
        fill_record(*state.record, size);
        fixture.put(name, state);
        fixture.start(name);
    }
}

}  // namespace

TEST_CASE("Election: a new leader rewrites a record that an older version filled to the limit") {
    TestCluster fixture;
    fixture.bootstrap({"A", "B", "C"});
    restart_with_record_size(fixture, max_record_size);
    fixture.run({"A"}, 3s);
    CHECK(fixture.leads("A"));
    CHECK(fixture.on_disk("B").key() == Key{128, 128});
    CHECK_FALSE(fits(*fixture.on_disk("B").record));
}

TEST_CASE("Election: --once keys leave room for a voter change next to an extension") {
    TestCluster fixture;
    fixture.bootstrap({"A", "B", "C"});
    restart_with_record_size(fixture, max_extended_size);
    fixture.run({"A"}, 3s);
    fixture.apply_input("A", [](Election& election, TimePoint now, Output& out) {
        CHECK(election.use_once(now, 1, OnceKey{1, 100}, out));
    });
    REQUIRE(fixture.host("A").done.size() == 1);
    CHECK_THAT(fixture.host("A").done[0].error, Catch::Contains("too large"));
}

TEST_CASE("Election: a member whose name is longer than a voter's can ask who leads") {
    TestCluster fixture;
    fixture.bootstrap({"A", "B", "C"});
    const std::string name(max_name + 1, 'w');
    fixture.host(name).config.candidate = false;
    fixture.start(name);
    fixture.exchange_tags();
    fixture.run({"A"}, 3s);
    fixture.withhold("LeaderResponse");
    fixture.apply_input(name, [](Election& election, TimePoint now, Output& out) {
        (void)election.query_leader(now, QueryScope::All, out);
    });
    fixture.settle();
    for (SentMessage mail : std::exchange(fixture.withheld, {})) {
        CHECK(mail.to == short_name(name));
        mail.to = name;
        fixture.deliver(mail);
    }
    CHECK(fixture.at(name).confirmed().leader == "A");
}

TEST_CASE("Election: a LeaderResponse about nine voters with the longest names fits in a message") {
    std::vector<std::string> names;
    for (char letter = 'A'; names.size() < max_voters; ++letter)
        names.emplace_back(max_name, letter);
    TestCluster fixture;
    fixture.bootstrap(names);
    fixture.host("worker").config.candidate = false;
    fixture.start("worker");
    fixture.exchange_tags();
    fixture.run({names[0]}, 3s);
    fixture.apply_input("worker", [](Election& election, TimePoint now, Output& out) {
        (void)election.query_leader(now, QueryScope::All, out);
    });
    fixture.settle();
    CHECK(fixture.at("worker").confirmed().leader == names[0]);
}

TEST_CASE("short_name: it keeps long names apart and does not split a character") {
    CHECK(short_name(Bytes(64, 'a')) == Bytes(64, 'a'));
    CHECK(short_name(Bytes(65, 'a')).size() == max_name);
    CHECK(short_name(Bytes(65, 'a')) != short_name(Bytes(66, 'a')));
    CHECK(shortened_prefix(short_name(Bytes(46, 'a') + "\xc3\xa9" + Bytes(40, 'a'))) ==
          Bytes(46, 'a'));
}
