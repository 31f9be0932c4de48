#include "agent/core/cluster/queries/conflict_vote.h"

#include <catch2/catch.hpp>

#include "agent/core/cluster/wire/internal_messages.h"
#include "tests/unit/cluster/support.h"

using namespace muster;
using namespace muster::cluster;
using namespace muster::cluster::test;

namespace {

Bytes held_at(const Endpoint& where, Status status = Status::Alive) {
    Bytes payload;
    encode_conflict_response(MemberRecord{where.ip(), where.port(), "self", status, {}, {}},
                             payload);
    return payload;
}

Bytes unknown() {
    Bytes payload;
    encode_conflict_response(std::nullopt, payload);
    return payload;
}

}  // namespace

TEST_CASE("ConflictVote: keeping the name requires a majority of any responses") {
    using Row = std::tuple<int, int, int, bool>;
    // votes for this node, the other, unknown; lost
    const auto [ours, other, nobodys, lost] = GENERATE(table<int, int, int, bool>({
        Row{0, 0, 0, false},
        Row{1, 0, 0, false},
        Row{0, 1, 0, true},
        Row{0, 0, 1, true},
        Row{1, 1, 0, true},
        Row{2, 1, 0, false},
        Row{2, 1, 1, true},
        Row{3, 1, 1, false},
        Row{1, 2, 0, true},
    }));
    CAPTURE(ours, other, nobodys);
    ConflictVote vote{endpoint(1), endpoint(2)};
    for (int i = 0; i < ours; ++i)
        vote.add_response(held_at(i % 2 == 0 ? endpoint(1) : endpoint(1).mapped()));
    for (int i = 0; i < other; ++i)
        vote.add_response(held_at(endpoint(2)));
    for (int i = 0; i < nobodys; ++i)
        vote.add_response(unknown());
    CHECK(vote.lost() == lost);
    CHECK(vote.matching == static_cast<std::size_t>(ours));
}

TEST_CASE("ConflictVote: a different port is a vote against this node") {
    ConflictVote vote{endpoint(1), endpoint(2)};
    vote.add_response(held_at(endpoint(1).with_port(1)));
    CHECK(vote.lost());
}

TEST_CASE("ConflictVote: ignores malformed responses and failed or left records") {
    ConflictVote vote{endpoint(1), endpoint(2)};
    vote.add_response("");
    vote.add_response("\x06");
    vote.add_response("\x08\xc0");
    vote.add_response(held_at(endpoint(2), Status::Failed));
    vote.add_response(held_at(endpoint(2), Status::Left));
    CHECK(vote.responses == 0);
    CHECK_FALSE(vote.lost());
}
