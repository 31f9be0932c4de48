#include "agent/features/services/picker.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <deque>
#include <set>

#include "agent/core/ring/rendezvous.h"
#include "swim/base/hash.h"

using namespace muster;
using namespace muster::services;
using namespace std::chrono_literals;

namespace {

// A member with a one-letter name and an instance of "web".
struct Backend {
    const char* member;
    const char* value = "80/up";
    bool suspect = false;
    const char* zone = "";
};

std::shared_ptr<const Catalog> catalog_with(const std::vector<Backend>& backends) {
    std::deque<Bytes> tags;
    std::vector<Host> hosts;
    for (const Backend& each : backends) {
        tags.push_back(*cluster::encode_tags({{"svc.web", each.value}, {"zone", each.zone}}));
        hosts.push_back({each.member, *Endpoint::parse("10.0.0.1", 1), tags.back(),
                         cluster::Status::Alive, each.suspect});
    }
    return std::make_shared<const Catalog>(hosts);
}

Picker picker_with(const std::vector<Backend>& backends, const Bytes& self = "self") {
    const auto distance = [](const Bytes& member) -> std::optional<Duration> {
        return member == "a" ? std::nullopt : std::optional(member == "b" ? 9ms : 1ms);
    };
    Picker picker(self, distance, 1);
    picker.set_catalog(catalog_with(backends));
    return picker;
}

// Returns the members that `times` picks choose.
std::string picks(Picker& picker, Pick request, int times = 1) {
    request.service = "web";
    std::string members;
    for (int i = 0; i < times; ++i)
        for (const Catalog::Ref instance : picker.pick(request).instances)
            members += picker.catalog().member(instance);
    return members;
}

std::string sorted(std::string text) {
    std::ranges::sort(text);
    return text;
}

}  // namespace

TEST_CASE("Picker: round robin follows the weights, and interleaves") {
    Picker picker =
        picker_with({{"a", "80/up/5"}, {"b"}, {"c"}, {"d", "80/down"}, {"e", "1/up/0"}});
    for (int round = 0; round < 3; ++round) {
        const std::string members = picks(picker, {}, 7);
        CHECK(sorted(members) == "aaaaabc");
        CHECK(!members.contains("aaa"));
    }
    CHECK(sorted(picks(picker, {.count = 9})) == "abc");
    CHECK(picker.pick({.service = "db"}).instances.empty());
}

TEST_CASE("Picker: round robin continues across catalogs, and agents start at different places") {
    const std::vector<Backend> backends{{"a"}, {"b"}, {"c"}};
    Picker picker = picker_with(backends);
    std::string members;
    for (int i = 0; i < 6; ++i) {
        members += picks(picker, {});
        picker.set_catalog(catalog_with(backends));
    }
    CHECK(sorted(members) == "aabbcc");

    std::set<std::string> firsts;
    for (int agent = 0; agent < 20; ++agent) {
        Picker other = picker_with(backends, "n" + std::to_string(agent));
        firsts.insert(picks(other, {}));
    }
    CHECK(firsts.size() == 3);
}

TEST_CASE("Picker: an instance that keeps returning is neither starved nor flooded") {
    Picker picker = picker_with({});
    for (int i = 0; i < 200; ++i) {
        picker.set_catalog(catalog_with({{"a"}, {"b"}, {"c"}}));
        int waited = 0;
        while (picks(picker, {}) != "c")
            REQUIRE(++waited < 5);
        picker.set_catalog(catalog_with({{"a"}, {"b"}}));
        picks(picker, {});
    }
}

TEST_CASE("Picker: random picks are in proportion to the weights") {
    Picker picker = picker_with({{"a", "80/up/3"}, {"b"}});
    const std::string members = picks(picker, {.strategy = Strategy::Random}, 4000);
    CHECK(std::ranges::count(members, 'a') == Approx(3000).margin(120));
}

TEST_CASE("Picker: nearest puts this host first and unknown distances last") {
    Picker picker = picker_with({{"a"}, {"b"}, {"c"}, {"d"}}, "d");
    CHECK(picks(picker, {.strategy = Strategy::Nearest, .count = 4}) == "dcba");
}

TEST_CASE("Picker: suspects are skipped unless they are the majority, or the pick has a key") {
    Picker picker = picker_with({{"a"}, {"b", "80/up", true}});
    CHECK(picks(picker, {.count = 2}) == "a");
    CHECK(picks(picker, {.strategy = Strategy::Key, .count = 2}).size() == 2);
    picker.set_catalog(catalog_with({{"a"}, {"b", "80/up", true}, {"c", "80/up", true}}));
    CHECK(sorted(picks(picker, {.count = 3})) == "abc");
}

TEST_CASE("Picker: a key follows the ring's rendezvous function on every agent") {
    const std::vector<Backend> backends{
        {"a", "80/up/2", false, "x"}, {"b"}, {"c", "1/up", false, "x"}};
    const ring::MemberSet set({ring::Algorithm::Rendezvous, 0},
                              {{"a/", 2, ""}, {"b/", 1, ""}, {"c/", 1, ""}});
    Picker one = picker_with(backends, "n1");
    Picker other = picker_with(backends, "n2");
    for (int i = 0; i < 50; ++i) {
        const std::string key = "key" + std::to_string(i);
        std::string expected;
        for (const std::uint32_t rank : ring::rendezvous_order(set, xxh3_64(key)))
            expected += set.members()[rank].name.front();
        Pick request{.strategy = Strategy::Key, .key = key};
        CHECK(picks(one, request) == expected.substr(0, 1));
        request.count = 3;
        CHECK(picks(other, request) == expected);
        request.filter.tags = {{"zone", "x"}};
        std::erase(expected, 'b');
        CHECK(picks(other, request) == expected);
    }
}

TEST_CASE("Picker: a repeated filter follows the catalog") {
    Picker picker = picker_with({{"a", "80/up", false, "x"}, {"b"}});
    const Pick in_zone{.filter = {.tags = {{"zone", "x"}}}};
    CHECK(picks(picker, in_zone, 2) == "aa");
    picker.set_catalog(catalog_with({{"a"}, {"b", "80/up", false, "x"}}));
    CHECK(picks(picker, in_zone, 2) == "bb");
    CHECK(picks(picker, {.filter = {.tags = {{"zone", ""}}}}) == "a");
}
