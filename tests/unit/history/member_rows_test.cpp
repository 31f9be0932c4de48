#include "agent/features/history/member_rows.h"

#include <catch2/catch.hpp>

#include "agent/features/history/unreached_members.h"

namespace muster::history {
namespace {

Change seen_at(Kind kind, MemberState to, const char* ip, const char* name = "n1") {
    Change change;
    change.kind = kind;
    change.subject = name;
    change.to = to;
    change.endpoint = *Endpoint::parse(ip, 1);
    return change;
}

MemberEntry recorded_as(MemberState state) {
    return *entry_after(nullptr, seen_at(Kind::MemberJoin, state, "10.0.0.1"));
}

// `taken` is the address of another live member.
std::string rows_text(MemberState recorded, const Change& change, const char* taken = "10.0.0.9") {
    const auto is_in_use = [&](const Endpoint& address) { return address.ip_text() == taken; };
    const MemberEntry before = recorded_as(recorded);
    std::string text;
    for (const Change& row : member_rows(&before, change, is_in_use)) {
        CHECK(row.from == recorded);
        recorded = row.to;
        text += to_string(row.kind) + (" " + row.endpoint.ip_text() + ";");
    }
    return text;
}

TEST_CASE("member_rows: a live member leaves its old address and joins at the new one") {
    const Kind kind = GENERATE(Kind::MemberJoin, Kind::MemberUpdate);
    CHECK(rows_text(GENERATE(MemberState::Alive, MemberState::Suspect),
                    seen_at(kind, MemberState::Alive, "10.0.0.2")) ==
          "member-leave 10.0.0.1;member-join 10.0.0.2;member-update 10.0.0.2;");
}

TEST_CASE("member_rows: other joins get no extra rows") {
    Change join = seen_at(Kind::MemberJoin, MemberState::Alive, "10.0.0.1");
    CHECK(rows_text(MemberState::Alive, join).empty());
    join.tags = "other tags";
    CHECK(rows_text(MemberState::Alive, join) == "member-update 10.0.0.1;");
    CHECK(rows_text(MemberState::Failed, join) == "member-join 10.0.0.1;");
}

TEST_CASE("member_rows: a failed member leaves its old address, unless a live member has that") {
    const Change join = seen_at(Kind::MemberJoin, MemberState::Alive, "10.0.0.2");
    CHECK(rows_text(MemberState::Failed, join) == "member-leave 10.0.0.1;member-join 10.0.0.2;");
    CHECK(rows_text(MemberState::Failed, join, "10.0.0.1") == "member-join 10.0.0.2;");
    CHECK(rows_text(MemberState::Left, join) == "member-join 10.0.0.2;");
}

TEST_CASE("member_rows: only a live member leaves before it is removed") {
    const Change reap = seen_at(Kind::MemberReap, MemberState::None, "10.0.0.1");
    CHECK(rows_text(MemberState::Alive, reap) == "member-leave 10.0.0.1;member-reap 10.0.0.1;");
    CHECK(rows_text(MemberState::Failed, reap) == "member-reap 10.0.0.1;");
    CHECK(member_rows(nullptr, reap, {}).empty());
}

TEST_CASE("UnreachedMembers: infers a failure only for a live member without any news") {
    const MemberEntry alive = recorded_as(MemberState::Alive);
    const MemberEntry failed = recorded_as(MemberState::Failed);
    UnreachedMembers unreached(
        {{"lost", alive}, {"reported", alive}, {"forgotten", alive}, {"earlier", failed}});
    unreached.observe(seen_at(Kind::MemberFailed, MemberState::Failed, "10.0.0.1", "reported"));
    const MemberSnapshot current{{"lost", failed}, {"reported", failed}, {"earlier", failed}};
    const std::vector<Change> failures = unreached.failures(current);
    REQUIRE(failures.size() == 1);
    CHECK(failures[0].subject == "lost");
    unreached.clear();
    CHECK(unreached.failures(current).empty());
}

TEST_CASE("UnreachedMembers: waits for news of each live member, or for this agent's leave") {
    UnreachedMembers unreached({{"n1", recorded_as(MemberState::Alive)},
                                {"n2", recorded_as(MemberState::Suspect)},
                                {"n3", recorded_as(MemberState::Failed)}});
    unreached.observe(seen_at(Kind::Start, MemberState::None, "10.0.0.1", "self"));
    unreached.observe(seen_at(Kind::MemberLeave, MemberState::Left, "10.0.0.1", "n1"));
    unreached.observe(seen_at(Kind::UserEvent, MemberState::None, "10.0.0.1", "n2"));
    CHECK_FALSE(unreached.empty());
    unreached.observe(GENERATE(seen_at(Kind::MemberJoin, MemberState::Alive, "10.0.0.1", "n2"),
                               seen_at(Kind::MemberLeave, MemberState::Left, "10.0.0.1", "self")));
    CHECK(unreached.empty());
}

}  // namespace
}  // namespace muster::history
