#include "agent/features/history/describe.h"

#include <catch2/catch.hpp>
#include <memory>
#include <utility>

#include "agent/core/cluster/tags/tags.h"
#include "agent/core/election/gossip_hints.h"
#include "agent/core/ring/member_set.h"

namespace muster::history {

namespace {

std::string muster_tag_change(const Bytes& before, const Bytes& after) {
    return describe_tag_change({{"muster", before}}, {{"muster", after}});
}

ring::SharedMembers ring_members(std::vector<ring::Member> members) {
    return std::make_shared<const ring::MemberSet>(ring::Placement(), std::move(members));
}

ring::Member ring_member(Bytes name, std::uint32_t weight = 1) {
    return {std::move(name), weight, "", false};
}

ChangeRecord ring_record(std::vector<ring::Member> before, std::vector<ring::Member> after) {
    const Change change = change_of(
        ring::Change{"default", ring_members(std::move(before)), ring_members(std::move(after))});
    ChangeRecord record;
    record.event = to_string(change.kind);
    record.subject = change.subject;
    record.others = change.others;
    return record;
}

}  // namespace

TEST_CASE("describe_tag_change: lists changed, new and removed tags") {
    const format::TextMap before{{"muster", "1"}, {"role", "web"}, {"same", "x"}, {"zone", "a"}};
    const format::TextMap after{{"muster", "1d"}, {"rack", ""}, {"role", "db"}, {"same", "x"}};
    CHECK(describe_tag_change(before, after) ==
          "was drained; changed tags: rack=\"\" (new), role=db (was web), zone removed");
    CHECK(describe_tag_change(before, before).empty());
}

TEST_CASE("describe_tag_change: hides the counter of service announcements") {
    const format::TextMap up{{"muster.svc", "01"}, {"svc.web", "80/up"}};
    CHECK(describe_tag_change({}, up) == "changed tags: svc.web=80/up (new)");
    CHECK(describe_tag_change(up, {}) == "changed tags: svc.web removed");
    CHECK(describe_tag_change(up, {{"muster.svc", "03"}, {"svc.web", "80/up"}}) ==
          "announced its services");
}

TEST_CASE("describe_metadata_change: empty metadata has no tags") {
    CHECK(describe_metadata_change("", *cluster::encode_tags({{"zone", "a"}})) ==
          "changed tags: zone=a (new)");
}

TEST_CASE("describe_tag_change: escapes keys and values") {
    CHECK(describe_tag_change({{"a\n", "\x1b"}, {"\x07", ""}}, {{"a\n", "\xff"}}) ==
          "changed tags: a\\x0a=\\xff (was \\x1b), \\x07 removed");
}

TEST_CASE("describe_tag_change: translates the muster tag") {
    election::CandidateTag tag{.candidate = true, .id = election::VoterId{7}, .expect = 3};
    const Bytes unbound = election::encode(tag);
    tag.cluster = election::ClusterId{9};
    const Bytes bound = election::encode(tag);
    tag.cluster = election::ClusterId{10};
    const Bytes moved = election::encode(tag);
    tag.id = election::VoterId{8};
    tag.expect = 5;
    tag.priority = 0;

    CHECK(muster_tag_change("1", "1d") == "was drained");
    CHECK(muster_tag_change(bound + "d", bound) == "is no longer drained");
    CHECK(muster_tag_change("1", bound) == "became a voter");
    CHECK(muster_tag_change(bound, "1d") == "was drained; is no longer a voter");
    CHECK(muster_tag_change(unbound, bound) == "joined a voter set");
    CHECK(muster_tag_change(bound, unbound) == "left its voter set");
    CHECK(muster_tag_change(bound, moved) == "moved to another voter set");
    CHECK(muster_tag_change(moved, election::encode(tag)) ==
          "has a new voter ID; changed --expect to 5 (was 3); changed its leader priority to 0 "
          "(was 100)");
    CHECK(muster_tag_change(bound, "2future") == "changed its internal muster tag");
    CHECK(describe_tag_change({}, {{"muster", "1"}}) == "now runs musterd");
    CHECK(describe_tag_change({{"muster", "1"}}, {}) == "no longer runs musterd");
}

TEST_CASE("describe_ring_change: names removed, added and updated members") {
    const ChangeRecord record =
        ring_record({ring_member("a"), ring_member("c"), ring_member("d"), ring_member("z")},
                    {ring_member("+b"), ring_member("c", 0), ring_member("d"), ring_member("e\n")});
    CHECK(describe_ring_change(record) ==
          "ring default: a, z removed; +b, e\\x0a added; c changed weight or zone");
    CHECK(describe_ring_change(ring_record({ring_member("web-5")}, {})) ==
          "ring default: web-5 removed");
    CHECK_THAT(
        to_json(ring_record({ring_member("a")}, {ring_member("b")})),
        Catch::EndsWith(R"("removed":["a"],"added":["b"],"updated":[],"omitted":0,"health":0})"));
}

TEST_CASE("describe_ring_change: bounds the number of names") {
    std::vector<ring::Member> many;
    for (char name = 'a'; name < 'a' + 20; ++name)
        many.push_back(ring_member(Bytes(1, name)));
    const ChangeRecord record = ring_record({ring_member("z")}, many);
    CHECK(record.others.size() == max_ring_diff_names + 1);
    CHECK(describe_ring_change(record) ==
          "ring default: z removed; a, b, c, d, e, f, g added; 13 more changes");
}

TEST_CASE("describe_ring_change: a change without names keeps its JSON keys") {
    const ChangeRecord record = ring_record({}, {});
    CHECK(describe_ring_change(record) == "ring default changed");
    CHECK_THAT(to_json(record), Catch::EndsWith(R"("before":"","after":"","health":0})"));
}

TEST_CASE("decode_ring_diff: ignores unknown and malformed entries") {
    CHECK(decode_ring_diff({"", "?x", "#", "#x"}) == RingDiff());
}

}  // namespace muster::history
