#include "agent/platform/net/name_lookup.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace std::string_literals;

namespace {

Bytes two_bytes(std::size_t number) {
    return {static_cast<char>(number / 256), static_cast<char>(number % 256)};
}

// Returns a record for the name in the question.
Bytes dns_record(std::size_t type, const Bytes& data) {
    return "\xc0\x0c"s + two_bytes(type) + "\0\1\0\0\0\5"s + two_bytes(data.size()) + data;
}

Bytes srv_record(std::size_t priority, std::size_t port, const Bytes& target) {
    return dns_record(33, two_bytes(priority) + two_bytes(1) + two_bytes(port) + target);
}

// The question is _g._tcp.test, and "test" is at offset 20.
Bytes dns_response(const std::vector<Bytes>& answers) {
    Bytes bytes = "\0\0\x81\x80\0\1"s + two_bytes(answers.size()) + "\0\0\0\0"s +
                  "\2_g\4_tcp\4test\0\0\x21\0\1"s;
    for (const Bytes& answer : answers)
        bytes += answer;
    return bytes;
}

}  // namespace

TEST_CASE("parse_srv_response: returns the usable targets in order of priority") {
    const auto records = net::parse_srv_response(dns_response(
        {dns_record(5, "\1x\0"s), srv_record(20, 8002, "\3two\xc0\x14"), srv_record(0, 1, "\0"s),
         srv_record(0, 0, "\1z\0"s), srv_record(10, 8001, "\3one\0"s)}));
    REQUIRE(records);
    REQUIRE(records->size() == 2);
    CHECK(records->front().target == "one");
    CHECK(records->front().port == 8001);
    CHECK(records->back().target == "two.test");
}

TEST_CASE("parse_srv_response: limits the number of targets") {
    const auto records =
        net::parse_srv_response(dns_response(std::vector(100, srv_record(0, 1, "\1x\0"s))));
    REQUIRE(records);
    CHECK(records->size() == net::max_srv_records);
}

TEST_CASE("parse_srv_response: rejects a truncated response and a bad pointer") {
    const Bytes whole = dns_response({srv_record(0, 1, "\3one\0"s)});
    for (std::size_t size = 0; size < whole.size(); ++size)
        CHECK_FALSE(net::parse_srv_response(whole.substr(0, size)));
    CHECK_FALSE(net::parse_srv_response(dns_response({srv_record(0, 1, "\xc0\xff")})));
}
