#include "cli/commands/keys/rotation_plan.h"

#include <catch2/catch.hpp>

#include <algorithm>

#include "agent/platform/format/escape.h"
#include "cli/commands/keys/fingerprint.h"
#include "tests/unit/api/vectors.h"

using namespace muster;
using namespace muster::cli;
using Catch::Matchers::Contains;
using Kind = NextStep::Kind;

namespace {

// Returns the key that a letter stands for.
Bytes key(char letter) {
    std::string text;
    format::append_base64(Bytes(32, letter), text);
    return text;
}

// Parses "n1 alive AB": the name, the status, and the keys with the primary key first. "-" means
// that the member did not report its keys.
MemberKeys parse_member(const std::string& text) {
    const std::size_t first = text.find(' '), second = text.find(' ', first + 1);
    MemberKeys member{
        .name = text.substr(0, first),
        .status = api::Keyword<api::MemberStatus>(text.substr(first + 1, second - first - 1)),
        .keys = std::nullopt};
    const std::string keys = text.substr(second + 1);
    if (keys == "-")
        return member;
    member.keys.emplace();
    for (const char letter : keys)
        member.keys->push_back(key(letter));
    return member;
}

std::vector<MemberKeys> cluster_of(const std::vector<std::string>& texts) {
    std::vector<MemberKeys> all;
    all.reserve(texts.size());
    for (const std::string& text : texts)
        all.push_back(parse_member(text));
    return all;
}

// Returns, for example, "use n1 n2".
std::string step_text(const NextStep& step) {
    std::string text = to_string(step.kind);
    for (const Bytes& name : step.members)
        text += " " + name;
    return text;
}

std::string next_of(const std::vector<std::string>& members, bool force) {
    return step_text(next_step({key('A'), key('B')}, cluster_of(members), force));
}

}  // namespace

TEST_CASE("next_step: follows from the members' keys") {
    using Members = std::vector<std::string>;
    const auto [members, step, forced] = GENERATE(table<Members, std::string, std::string>({
        {{"n1 alive A", "n2 alive A"}, "install n1 n2", "install n1 n2"},
        {{"n1 alive AB", "n2 alive A"}, "install n2", "install n2"},
        {{"n1 alive AB", "n2 alive AB"}, "use n1 n2", "use n1 n2"},
        {{"n1 alive BA", "n2 alive AB"}, "use n2", "use n2"},
        {{"n1 alive BA", "n2 alive BA"}, "remove n1 n2", "remove n1 n2"},
        {{"n1 alive B", "n2 alive BA"}, "remove n2", "remove n2"},
        {{"n1 alive B", "n2 alive B"}, "done", "done"},
        // Unrelated keys are ignored.
        {{"n1 alive AXB", "n2 alive BXA"}, "use n1", "use n1"},
        {{"n1 alive BX", "n2 alive XB"}, "use n2", "use n2"},
        // A member that left is ignored. A failed member is waited for.
        {{"n1 alive AB", "n2 left -"}, "use n1", "use n1"},
        {{"n1 alive BA", "n2 left -", "n3 none -"}, "remove n1", "remove n1"},
        {{"n1 alive A", "n2 failed -"}, "install n1", "install n1"},
        {{"n1 alive AB", "n2 failed -"}, "wait n2", "use n1"},
        {{"n1 alive BA", "n2 failed -"}, "wait n2", "remove n1"},
        {{"n1 alive BA", "n2 leaving -"}, "wait n2", "remove n1"},
        {{"n1 alive B", "n2 failed -"}, "wait n2", "done n2"},
        // If no member reported its keys, even force must wait.
        {{"n1 alive -", "n2 failed -"}, "wait n1 n2", "wait n1 n2"},
        // A silent live member may lack the key that the others are about to use.
        {{"n1 alive AB", "n2 alive -"}, "wait n2", "use n1"},
        {{"n1 alive BA", "n2 alive -", "n3 failed -"}, "wait n2 n3", "remove n1"},
        // A member returns late with its old keyring.
        {{"n1 alive BA", "n2 alive A"}, "install n2", "install n2"},
        {{"n1 alive B", "n2 alive AB"}, "use n2", "use n2"},
        {{"n1 alive B", "n2 alive A"}, "install n2", "install n2"},
    }));
    CAPTURE(members);
    CHECK(next_of(members, /*force=*/false) == step);
    CHECK(next_of(members, /*force=*/true) == forced);
}

// Checks the intermediate states of three members: no step leaves a required member without a key
// that another member may encrypt with.
TEST_CASE("next_step: no step partitions the members") {
    const std::vector<std::string> states{"alive A", "alive AB", "alive BA", "alive B",
                                          "alive -", "failed -", "left -"};
    const auto encrypts = [](const MemberKeys& member) { return member.keys->front(); };
    for (const std::string& first : states) {
        for (const std::string& second : states) {
            const auto held = cluster_of({"n1 " + first, "n2 " + second, "n3 alive AB"});
            const NextStep step = next_step({key('A'), key('B')}, held, /*force=*/false);
            CAPTURE(first, second, step_text(step));
            for (const MemberKeys& member : held) {
                if (!member.is_required() || (step.kind != Kind::Use && step.kind != Kind::Remove))
                    continue;
                REQUIRE(member.keys);
                CHECK(std::ranges::count(*member.keys, key('B')) == 1);
                if (step.kind == Kind::Remove)
                    CHECK(encrypts(member) == key('B'));
            }
        }
    }
}

TEST_CASE("begin_rotation: starts from the common primary key") {
    CHECK(*begin_rotation(cluster_of({"n1 alive A", "n2 alive A", "n3 failed -"})) == key('A'));
    CHECK(*begin_rotation(cluster_of({"n1 alive AX", "n2 alive A"})) == key('A'));
    CHECK_THAT(begin_rotation(cluster_of({"n1 alive A", "n2 alive BA"})).error().text,
               Contains("the members have different primary keys") &&
                   Contains(fingerprint(key('A')) + " (primary on 1)"));
    CHECK_THAT(begin_rotation(cluster_of({"n1 alive -"})).error().text,
               Contains("no member reported its keys"));
}

TEST_CASE("find_rotation: recognises a generated key at every step") {
    Bytes seed(32, 'x');
    const Bytes next = make_successor(key('A'), [&] {
        for (char& c : seed)
            if (++c != 0)
                break;
        return seed;
    });
    REQUIRE(follows(next, key('A')));
    CHECK_FALSE(follows(key('A'), next));
    const auto held = [&](std::vector<std::vector<Bytes>> members) {
        std::vector<MemberKeys> all;
        all.reserve(members.size());
        for (auto& keys : members) {
            all.push_back(
                {.name = "n", .status = api::MemberStatus::Alive, .keys = std::move(keys)});
        }
        return all;
    };
    const Bytes& old = key('A');
    for (const auto& state : {held({{old}, {old, next}}), held({{old, next}, {old, next}}),
                              held({{old, next}, {next, old}}), held({{next, old}, {next, old}}),
                              held({{next}, {next, old}}), held({{next, key('X')}, {old, next}})}) {
        const auto found = find_rotation(state, "");
        REQUIRE(found);
        REQUIRE(*found);
        CHECK((*found)->from == old);
        CHECK((*found)->to == next);
        CHECK_THAT(begin_rotation(state).error().text, Contains("complete it with --resume"));
    }
    const auto one = find_rotation(held({{next}, {next}}), "");
    REQUIRE(one);
    CHECK_FALSE(*one);
}

TEST_CASE("find_rotation: unrelated keys need --to") {
    const auto held = cluster_of({"n1 alive AB", "n2 alive BA"});
    CHECK_THAT(find_rotation(held, "").error().text,
               Contains("select it with --to FINGERPRINT") && Contains(fingerprint(key('B'))));
    const auto found = find_rotation(held, fingerprint(key('B')));
    REQUIRE(found);
    REQUIRE(*found);
    CHECK((*found)->from == key('A'));
    CHECK((*found)->to == key('B'));
    CHECK_THAT(find_rotation(held, "00000000").error().text, Contains("no member has a key with"));
    const auto three = cluster_of({"n1 alive ABC"});
    CHECK_THAT(find_rotation(three, "").error().text, Contains("remove those"));
    CHECK_THAT(find_rotation(three, fingerprint(key('B'))).error().text,
               Contains("more than two keys"));
    CHECK_THAT(find_rotation(cluster_of({"n1 alive -"}), "").error().text,
               Contains("no member reported its keys"));
}

TEST_CASE("member_keys: a member without a key list has not reported") {
    api::MembersReply members;
    members.members.resize(3);
    members.members[0].name = "n1";
    members.members[0].status.text = "alive";
    members.members[1].name = "n2";
    members.members[1].status.text = "failed";
    members.members[2].name = "n3";
    members.members[2].status.text = "left";
    api::KeysReply keys;
    keys.key_lists.emplace().push_back({"n1", {key('B'), key('A')}});
    keys.gone = {"n0"};
    const auto held = member_keys(members, keys, "");
    REQUIRE(held.size() == 4);
    CHECK(held[0].keys == std::vector<Bytes>{key('B'), key('A')});
    CHECK_FALSE(held[1].keys);
    CHECK(absent_members(held) == std::vector<Bytes>{"n3", "n0"});
    CHECK_FALSE(held[3].is_required());
}

TEST_CASE("member_keys: derives only what a Serf agent's counts imply") {
    const auto [counts, responses, used, step] =
        GENERATE(table<std::map<char, unsigned>, unsigned, char, std::string>({
            {{{'A', 2}}, 2, 0, "install n1 n2"},
            {{{'A', 2}, {'B', 1}}, 2, 0, "install n1 n2"},
            {{{'A', 2}, {'B', 2}}, 2, 0, "use n1 n2"},
            {{{'A', 2}, {'B', 2}}, 2, 'B', "remove n1 n2"},
            {{{'A', 1}, {'B', 2}}, 2, 'B', "remove n1 n2"},
            {{{'B', 2}}, 2, 'B', "done"},
            {{{'A', 1}, {'B', 1}}, 1, 'B', "wait n1 n2"},  // the silent member is unknown
        }));
    api::MembersReply members;
    for (const char* name : {"n1", "n2"}) {
        members.members.emplace_back();
        members.members.back().name = name;
        members.members.back().status.text = "alive";
    }
    api::KeysReply keys;
    keys.members = 2;
    keys.responses = responses;
    keys.keys.emplace();
    for (const auto& [letter, count] : counts)
        (*keys.keys)[key(letter)] = count;
    const auto held = member_keys(members, keys, used == 0 ? Bytes() : key(used));
    CHECK(step_text(next_step({key('A'), key('B')}, held, /*force=*/false)) == step);
}

TEST_CASE("begin_rotation: a Serf agent must have exactly one key") {
    const api::Value body = *api::parse_msgpack(api::captured("list_keys").server.at(1), {});
    const api::KeysReply keys = *api::commands::list_keys.decode_reply(body);
    const api::MembersReply members = *api::commands::members.decode_reply(
        *api::parse_msgpack(api::captured("members").server.at(1), {}));
    CHECK(*begin_rotation(member_keys(members, keys, "")) ==
          "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=");
    api::KeysReply two = keys;
    (*two.keys)[key('B')] = 3;
    CHECK_THAT(begin_rotation(member_keys(members, two, "")).error().text,
               Contains("a Serf agent does not report which of its 2 keys is primary"));
}

TEST_CASE("fingerprint: hashes the key's bytes") {
    // Computed with sha256sum.
    CHECK(fingerprint("AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=") == "630dcd29");
    CHECK(fingerprint("") == "?");
    CHECK(fingerprint("no key") == "?");
    CHECK(fingerprint(key('A')) != fingerprint(key('B')));
    CHECK_FALSE(follows(key('B'), key('A')));
    CHECK_FALSE(follows("no key", key('A')));
}

TEST_CASE("recently_left: names only the members that left within the time of a reboot") {
    constexpr Duration now = std::chrono::hours(1000);
    const auto member = [&](const char* name, api::MemberStatus status, int minutes_ago) {
        const Duration since = now - std::chrono::minutes(minutes_ago);
        return api::MemberInfo{.name = name, .status = status, .since_ns = since.count()};
    };
    const api::MembersReply list{
        .members = {member("rebooting", api::MemberStatus::Left, 14),
                    member("retired", api::MemberStatus::Left, 16),
                    member("joined", api::MemberStatus::Alive, 1),
                    {.name = "listed by Serf", .status = api::MemberStatus::Left}}};
    CHECK(recently_left(list, now) == std::vector<Bytes>{"rebooting"});
}
