#include "agent/core/cluster/queries/outgoing_queries.h"

#include <catch2/catch.hpp>

#include "tests/unit/cluster/support.h"

using namespace muster;
using namespace muster::cluster;
using namespace muster::cluster::test;

using Judged = OutgoingQueries::Verdict;

namespace {

OutgoingQuery query(LamportTime ltime, std::uint32_t id, Duration until, bool acks = true) {
    return {ltime, id, Purpose::Client, 7, acks, at(until), 3};
}

Judged take(OutgoingQueries& open, Duration when, LamportTime ltime, std::uint32_t id,
            BytesView from, std::uint32_t flags = 0) {
    return open.match(at(when), {flags, from, id, ltime, BytesView()}).verdict;
}

}  // namespace

TEST_CASE("OutgoingQueries: matches responses by time and ID, once per member") {
    OutgoingQueries open(8);
    open.add(query(5, 50, 10s));
    open.add(query(6, 60, 10s, /*acks=*/false));
    CHECK(take(open, 1s, 5, 50, "a") == Judged::Accepted);
    CHECK(take(open, 1s, 5, 50, "a") == Judged::Duplicate);
    CHECK(take(open, 1s, 5, 50, "b") == Judged::Accepted);
    CHECK(take(open, 1s, 5, 50, "a", response_is_ack) == Judged::Accepted);
    CHECK(take(open, 1s, 5, 50, "a", response_is_ack) == Judged::Duplicate);
    CHECK(take(open, 1s, 5, 51, "c") == Judged::Mismatch);
    CHECK(take(open, 1s, 4, 50, "c") == Judged::Unknown);
    CHECK(take(open, 1s, 6, 60, "a", response_is_ack) == Judged::UnrequestedAck);
    CHECK(take(open, 1s, 6, 60, "a") == Judged::Accepted);
    CHECK(open.match(at(1s), {0, "d", 50, 5, BytesView()}).query->request == 7);
}

TEST_CASE("OutgoingQueries: a query expires at its deadline and accepts no later response") {
    OutgoingQueries open(8);
    open.add(query(5, 50, 10s));
    open.add(query(6, 60, 4s));
    CHECK(open.next_deadline() == at(4s));
    CHECK(take(open, 4s, 6, 60, "a") == Judged::Unknown);
    CHECK(take(open, 10s - 1ns, 5, 50, "a") == Judged::Accepted);
    CHECK(open.expire(at(4s - 1ns)).empty());
    const auto ended = open.expire(at(4s));
    REQUIRE(ended.size() == 1);
    CHECK(ended[0].ltime == 6);
    open.close(5);
    open.close(5);
    CHECK(open.next_deadline() == never);
    CHECK(open.size() == 0);
}

TEST_CASE("OutgoingQueries: bounds the number of responders per query") {
    OutgoingQueries open(1);
    CHECK_FALSE(open.full());
    open.add(query(5, 50, 10s));
    CHECK(open.full());
    std::size_t counted = 0;
    for (int i = 0; i < 10000; ++i)
        counted += take(open, 1s, 5, 50, std::to_string(i)) == Judged::Accepted ? 1U : 0U;
    CHECK(counted == 70);
    CHECK(take(open, 1s, 5, 50, "one more") == Judged::TooMany);
}
