#include "swim/member_table.h"

#include <catch2/catch.hpp>
#include <cstring>
#include <functional>
#include <map>
#include <set>
#include <vector>

using namespace muster;
using namespace muster::swim;
using namespace std::chrono_literals;

namespace {

Endpoint endpoint(unsigned i) {
    const char ip[4] = {10, 0, static_cast<char>(i >> 8U), static_cast<char>(i)};
    return *Endpoint::from_bytes({ip, 4}, 7946);
}

}  // namespace

TEST_CASE("MemberTable: matches a plain map under random operations") {
    const auto seed = GENERATE(range(1U, 25U));
    CAPTURE(seed);
    Random random(seed);
    MemberTable table;
    struct Plain {
        State state;
        TimePoint since;
    };
    std::map<Bytes, Plain> plain;
    TimePoint now{};
    for (int step = 0; step < 400; ++step) {
        now += 1s;
        const Bytes name = "n" + std::to_string(random.below(std::uint64_t{20}));
        Member* member = table.find(name);
        CHECK((member != nullptr) == (plain.count(name) == 1));
        if (member == nullptr) {
            table.insert(name, endpoint(1), random);
            plain[name] = {State::Dead, TimePoint{}};
        } else if (random.chance(0.9)) {
            const auto state = static_cast<State>(random.below(std::uint64_t{4}));
            table.set_state(*member, state, now);
            if (state == State::Suspect) {
                const Duration length = random.below(Duration(1min));
                member->suspicion =
                    std::make_unique<Suspicion>(now, Suspicion::Limits{0, length, length}, "x");
                member->suspicion->notify_at = now + random.below(length + 1s);
                member->suspicion->is_local = random.chance(0.5);
                table.update_deadlines(*member);
            }
            plain[name] = {state, now};
        } else {
            for (const Bytes& reaped : table.reap(now - 30s, "n0"))
                CHECK(plain.erase(reaped) == 1);
            for (const auto& [left, record] : plain) {
                const bool gone = record.state == State::Dead || record.state == State::Left;
                CHECK_FALSE((gone && record.since < now - 30s && left != "n0"));
            }
        }
        // Read the deadlines after each step, so that check() verifies the cached values.
        CHECK((table.deadlines().expiry == never) == table.suspects().empty());
        table.check();
        CHECK(table.size() == plain.size());
    }
}

TEST_CASE("MemberTable: choose returns distinct members that satisfy the predicate") {
    Random random(1);
    MemberTable table;
    for (unsigned i = 0; i < 12; ++i) {
        Member& member = table.insert("n" + std::to_string(i), endpoint(i), random);
        table.set_state(member, i % 3 == 0 ? State::Alive : State::Left, TimePoint{});
    }
    std::vector<Member*> chosen;
    const auto alive = [](const Member& member) { return member.state == State::Alive; };
    std::map<Bytes, int> how_often;
    for (int i = 0; i < 1000; ++i) {
        table.choose(2, random, alive, chosen);
        REQUIRE(chosen.size() == 2);
        CHECK(chosen[0] != chosen[1]);
        for (const Member* member : chosen) {
            CHECK(member->state == State::Alive);
            ++how_often[member->name];
        }
    }
    CHECK(how_often.size() == 4);
    for (const auto& [name, times] : how_often) {
        INFO(name);
        CHECK(times > 350);
    }
    table.choose(10, random, alive, chosen);
    CHECK(std::set<Member*>(chosen.begin(), chosen.end()).size() == 4);
}

TEST_CASE("MemberTable: find_by_address prefers live members to dead ones") {
    Random random(1);
    MemberTable table;
    const auto add = [&](BytesView name, const Endpoint& at, State state) {
        table.set_state(table.insert(name, at, random), state, TimePoint{});
    };
    const auto resident = [&](const Endpoint& peer) {
        const Member* const found = table.find_by_address(peer, "self");
        return found == nullptr ? Bytes() : found->name;
    };
    add("self", endpoint(1), State::Alive);
    CHECK(resident(endpoint(2)).empty());
    CHECK(resident(endpoint(1).with_port(40000)).empty());
    // Add several, so that the result does not depend on the table's random order.
    for (int i = 0; i < 8; ++i)
        add("dead" + std::to_string(i), endpoint(2), i % 2 == 0 ? State::Dead : State::Left);
    CHECK(resident(endpoint(2)).starts_with("dead"));
    CHECK(resident(endpoint(2).with_port(40000)).empty());
    add("living", endpoint(2), State::Suspect);
    CHECK(resident(endpoint(2)) == "living");
    CHECK(resident(endpoint(2).mapped().with_port(40000)) == "living");
    add("other", endpoint(2).with_port(7947), State::Alive);
    CHECK(resident(endpoint(2).with_port(40000)).empty());
    CHECK(resident(endpoint(2).with_port(7947)) == "other");
}

// The standard library's hash (MurmurHash64A) is invertible, so a peer can choose names that all
// collide. A table that grew until it had no collisions would grow without bound.
TEST_CASE("MemberTable: colliding name hashes do not cause unbounded growth") {
    constexpr std::uint64_t multiplier = 0xC6A4A7935BD1E995U;
    constexpr std::uint64_t inverse = 0x5F7A0EA7E59B19BDU;
    static_assert(multiplier * inverse == 1);
    constexpr std::uint64_t seed = 0xC70F6907U;
    const auto mixed = [](std::uint64_t word) { return word ^ word >> 47U; };
    Random random(1);
    MemberTable table;
    std::vector<Bytes> names;
    for (std::uint64_t i = 0; i < 10'000; ++i) {
        const std::uint64_t begin = (seed ^ 16 * multiplier) ^ mixed(i * multiplier) * multiplier;
        const std::uint64_t end = mixed(begin) * inverse;
        Bytes name(16, '\0');
        std::memcpy(name.data(), &i, sizeof(i));
        std::memcpy(name.data() + sizeof(i), &end, sizeof(end));
        REQUIRE(std::hash<BytesView>()(name) ==
                std::hash<BytesView>()(names.empty() ? name : names[0]));
        table.insert(name, endpoint(1), random);
        names.push_back(std::move(name));
    }
    for (const Bytes& name : names)
        REQUIRE(table.find(name) != nullptr);
    table.check();
    table.reap(TimePoint{} + 1s, names[0]);
    CHECK(table.size() == 1);
    table.check();
}
