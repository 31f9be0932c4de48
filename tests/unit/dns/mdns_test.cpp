#include "agent/frontends/dns/mdns.h"

#include <catch2/catch.hpp>

#include "agent/frontends/dns/mdns_search.h"

using namespace muster;
using namespace muster::dns;
using namespace std::literals;

namespace {

// Serf's response in tests/vectors/rpc.json.
constexpr BytesView serf_response =
    "\0\0\x84\0\0\0\0\4\0\0\0\0"
    "\12_serf_prod\4_tcp\5local\0\0\14\0\1\0\0\0\x78\0\11\6node-m\xc0\x0c"
    "\xc0\x2d\0\x21\0\1\0\0\0\x78\0\12\0\12\0\1\x1f\x0a\2vm\0"
    "\xc0\x48\0\1\0\1\0\0\0\x78\0\4\x7f\0\x32\7"
    "\xc0\x2d\0\x10\0\1\0\0\0\x78\0\x14\x13Serf 'prod' cluster"sv;

Endpoint gossip_at(std::string_view text) {
    return *Endpoint::parse(text, 7946);
}

std::vector<Type> record_types(const Bytes& message) {
    std::vector<Type> types;
    for (const dns::Record& record : parse_records(message))
        types.push_back(record.type);
    return types;
}

// Runs a search in which no peer responds, and returns the number of queries.
int count_queries(MdnsSearch& search, Duration until, std::size_t alive) {
    int queries = 0;
    for (TimePoint now; (now = search.next_deadline()) < TimePoint() + until;) {
        queries += search.take_query(now, alive) ? 1 : 0;
        search.take_report(now);
    }
    return queries;
}

}  // namespace

TEST_CASE("MdnsService: reads Serf's response, but no truncated copy of it") {
    const MdnsService service("prod", "n1");
    CHECK(service.read_peer(serf_response) == gossip_at("127.0.50.7"));
    for (std::size_t size = 0; size < serf_response.size(); ++size)
        CHECK_FALSE(service.read_peer(serf_response.substr(0, size)));
}

TEST_CASE("MdnsService: ignores a withdrawn record and the address of another name") {
    const auto [offset, byte] = GENERATE(table<std::size_t, char>({{63, '\0'}, {77, '\x0c'}}));
    Bytes changed(serf_response);
    changed[offset] = byte;
    CHECK(parse_records(changed).size() == 4);
    CHECK_FALSE(MdnsService("prod", "n1").read_peer(changed));
}

TEST_CASE("MdnsService: ignores other clusters") {
    const MdnsService other(GENERATE("Prod", "pro", "prod2", "prod.eu"), "n1");
    CHECK_FALSE(other.read_peer(serf_response));
    CHECK_FALSE(other.read_query(MdnsService("prod", "n2").query()));
}

TEST_CASE("MdnsService: only a response has the TXT record that makes Serf join") {
    const MdnsService service(std::string(57, 'c'), GENERATE("n1"s, "a.b \\\0"s, Bytes(128, 'n')));
    const Endpoint self = gossip_at(GENERATE("10.0.0.1:1", "::ffff:10.0.0.1", "fd00::1"));
    const Type address = self.is_ipv4() ? Type::A : Type::Aaaa;
    const Bytes response = service.response(service.read_query(service.query()).value(), self);
    CHECK(record_types(response) == std::vector{Type::Ptr, Type::Srv, address, Type::Txt});
    CHECK(record_types(service.announcement(self)) == std::vector{Type::Ptr, Type::Srv, address});
    CHECK(service.read_peer(response) == self.plain());
    CHECK(service.read_peer(service.announcement(self)) == self.plain());
}

TEST_CASE("MdnsService: ignores addresses that cannot be joined") {
    const MdnsService service("prod", "n1");
    for (const char* text : {"0.0.0.0", "::", "10.0.0.1:0", "224.0.0.1", "ff02::1", "fe80::1"})
        CHECK_FALSE(service.read_peer(service.announcement(gossip_at(text))));
}

TEST_CASE("check_mdns_cluster: accepts only what fits in a DNS name") {
    CHECK(check_mdns_cluster("Web_1.eu-west").has_value());
    for (const std::string& name : {""s, "a b"s, "a."s, "a..b"s, "a\\"s, "a\0"s, Bytes(58, 'a')})
        CHECK_FALSE(check_mdns_cluster(name).has_value());
}

TEST_CASE("MdnsSearch: reports silence only after four queries") {
    MdnsSearch search(Random(1));
    search.restart({});
    CHECK(count_queries(search, 2s, 1) == 4);
    CHECK(search.take_report(TimePoint() + 2s).value().empty());
}

TEST_CASE("MdnsSearch: a cluster's total query rate does not depend on its size") {
    const int alive = GENERATE(1, 3, 100);
    MdnsSearch search(Random(1));
    search.restart({});
    count_queries(search, 1h, static_cast<std::size_t>(alive));
    const int per_hour = alive * count_queries(search, 11h, static_cast<std::size_t>(alive)) / 10;
    CHECK(per_hour >= 360);
    CHECK(per_hour <= 480);
}

TEST_CASE("MdnsSearch: queries are frequent for ten minutes after each restart") {
    MdnsSearch search(Random(1));
    for (const Duration start : {0h, 1h}) {
        search.restart(TimePoint() + start);
        CHECK(count_queries(search, start + 10min, 2) >= 300);
        CHECK(count_queries(search, start + 20min, 2) < 50);
    }
}

TEST_CASE("MdnsSearch: a flood causes at most one bounded report per second") {
    MdnsSearch search(Random(1));
    int reports = 0;
    for (std::uint16_t i = 1; i <= 10'000; ++i) {
        const TimePoint now = TimePoint() + i * 500us;
        search.add_peer(now, gossip_at("10.0.0.1").with_port(i), 1);
        if (const auto peers = search.take_report(now)) {
            ++reports;
            CHECK(peers->size() <= MdnsSearch::max_peers);
        }
    }
    CHECK(reports == 5);
}
