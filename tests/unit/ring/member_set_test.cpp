#include "agent/core/ring/member_set.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace muster::ring;

namespace {

Member named(Bytes name, std::uint32_t weight = 1) {
    return {.name = std::move(name), .weight = weight, .zone = {}, .bad_weight = false};
}

}  // namespace

TEST_CASE("MemberSet: sorts members bytewise by name and removes duplicates") {
    const MemberSet set(
        {}, {named("b"), named("\xff"), named("a", 3), named("B"), named("a", 7), named("")});
    REQUIRE(set.members().size() == 5);
    CHECK(set.members()[0].name.empty());
    CHECK(set.members()[1].name == "B");
    CHECK(set.members()[2] == named("a", 7));
    CHECK(set.members()[3].name == "b");
    CHECK(set.members()[4].name == "\xff");
    CHECK(set.total_weight() == 11);
    CHECK(set.find("b") == 3);
    CHECK(set.find("c") == no_rank);
    CHECK(set.find("\xff\xff") == no_rank);
}

TEST_CASE("MemberSet: excludes a member with an oversized name or zone") {
    Member long_zone = named("zone");
    long_zone.zone = Bytes(max_text_size + 1, 'z');
    Member longest = named(Bytes(max_text_size, 'n'));
    longest.zone = Bytes(max_text_size, 'z');
    const MemberSet set({}, {named(Bytes(max_text_size + 1, 'n')), long_zone, longest});
    REQUIRE(set.members().size() == 1);
    CHECK(set.members().front() == longest);
}

TEST_CASE("member_of: reads the weight and zone from the configured tags") {
    const cluster::Tags tags{
        {"weight", "5"}, {"zone", "a"}, {"w", "7"}, {"rack", "r1"}, {"x", "many"}};
    CHECK(member_of("n", tags, {}, false) == Member{"n", 5, "a", false});
    CHECK(member_of("n", tags, {.weight = "w", .zone = "rack"}, false) ==
          Member{"n", 7, "r1", false});
    CHECK(member_of("n", tags, {.weight = "x", .zone = "none"}, false) == Member{"n", 1, "", true});
    CHECK(member_of("n", {}, {}, false) == Member{"n", 1, "", false});
}

TEST_CASE("member_of: a drained member has weight 0, and an invalid weight is still flagged") {
    CHECK(member_of("n", {{"weight", "5"}}, {}, /*drained=*/true) == Member{"n", 0, "", false});
    CHECK(member_of("n", {{"weight", "-5"}}, {}, /*drained=*/true) == Member{"n", 0, "", true});
}

TEST_CASE("fingerprint_text: returns 16 hexadecimal digits") {
    CHECK(fingerprint_text(0) == "0000000000000000");
    CHECK(fingerprint_text(0x0123456789ABCDEF) == "0123456789abcdef");
    CHECK(fingerprint_text(~std::uint64_t{0}) == "ffffffffffffffff");
}
