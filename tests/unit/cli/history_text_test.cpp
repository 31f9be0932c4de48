#include <catch2/catch.hpp>

#include "agent/features/history/ring_diff.h"
#include "agent/frontends/api/protocol/history.h"
#include "cli/commands/history.h"

using namespace muster;
using namespace muster::cli;
using Catch::Matchers::Contains;

namespace {

history::ChangeRecord change(const char* event, Bytes subject) {
    history::ChangeRecord change;
    change.seq = 7;
    change.wall_ns = 120'000'000;
    change.event = event;
    change.subject = std::move(subject);
    return change;
}

history::ChangeRecord of_member(const char* event, const char* from, const char* to) {
    history::ChangeRecord it = change(event, "n1");
    it.from = from;
    it.to = to;
    it.incarnation = 3;
    it.addr = "10.0.0.1";
    it.port = 7946;
    it.cause = "accused";
    it.health = 2;
    it.tags = {{"role", "web"}};
    return it;
}

constexpr char json_at[] = R"({"seq":7,"time":"1970-01-01T00:00:00.120Z","event":")";

std::string change_json(const history::ChangeRecord& record) {
    return history::to_json(record) + '\n';
}

// Returns true if `line` is one line without terminal control characters.
bool is_harmless(const std::string& line) {
    return line.find_first_of("\x1b\x07\r\t") == std::string::npos &&
           line.find('\n') == line.size() - 1;
}

}  // namespace

TEST_CASE("change text: a failure names its cause and its reporters") {
    history::ChangeRecord failed = of_member("member-failed", "suspect", "failed");
    failed.cause = "timed-out";
    CHECK(change_text(failed) ==
          "7       1970-01-01T00:00:00.120Z  member-failed    n1 failed (suspicion timed out)\n");
    failed.by = "n2";
    CHECK(change_description(failed) == "n1 failed (suspicion timed out, reported by n2)");
    failed.cause = "accused";
    failed.others = {"n3"};
    CHECK(change_description(failed) == "n1 failed (reported by n2, confirmed by n3)");
    failed.others = {"n3", "n4"};
    CHECK(change_description(failed) == "n1 failed (reported by n2, confirmed by n3, n4)");
    CHECK(change_json(failed) ==
          json_at + std::string(
                        "member-failed\",\"member\":\"n1\",\"from\":\"suspect\",\"to\":\"failed\","
                        "\"incarnation\":3,\"addr\":\"10.0.0.1\",\"port\":7946,\"tags\":{"
                        "\"role\":\"web\"},\"cause\":{\"kind\":\"accused\",\"by\":\"n2\","
                        "\"others\":[\"n3\",\"n4\"]},\"health\":2}\n"));
}

TEST_CASE("change text: each member event has its own phrase") {
    const auto [event, from, cause, expected] =
        GENERATE(table<const char*, const char*, const char*, std::string>({
            {"member-join", "none", "alive", "n1 joined"},
            {"member-join", "left", "alive", "n1 rejoined (previous status: left)"},
            {"member-leave", "alive", "left", "n1 left"},
            {"member-leave", "failed", "left", "n1 left (previous status: failed)"},
            {"member-failed", "alive", "restart", "n1 failed (noticed after this agent restarted)"},
            {"member-suspect", "alive", "probe-failed", "n1 is suspected (probe failed)"},
            {"member-cleared", "suspect", "refuted", "n1 is no longer suspected (refuted)"},
            {"member-reap", "left", "reaped", "n1 was removed from the member list"},
            {"member-moved", "failed", "new-cause", "n1 failed -> alive (new-cause)"},
        }));
    history::ChangeRecord record = of_member(event, from, "alive");
    record.cause = cause;
    CHECK(change_description(record) == expected);
}

TEST_CASE("change text: the encoded muster tag is never shown") {
    history::ChangeRecord update = of_member("member-update", "alive", "alive");
    update.cause = "updated";
    update.tags_before = format::TextMap{{"muster", "1"}};
    update.tags = {{"muster", "1d"}};
    CHECK(change_description(update) == "n1 was drained");
    update.tags = {{"muster", "1v8396061422e5fc99c0000000000000000n1p100"}};
    CHECK(change_description(update) == "n1 became a voter");
}

TEST_CASE("change text: an update names the tags that changed") {
    history::ChangeRecord update = of_member("member-update", "alive", "alive");
    update.cause = "updated";
    CHECK(change_description(update) == "n1 was updated (address 10.0.0.1:7946)");
    update.tags_before = format::TextMap{{"role", "db"}};
    CHECK(change_description(update) == "n1 changed tags: role=web (was db)");
    history::ChangeRecord join = update;
    join.event = "member-join";
    join.from = "left";
    CHECK(change_description(join) ==
          "n1 rejoined (previous status: left) and changed tags: role=web (was db)");
    update.cause = "accused";
    update.tags_before = format::TextMap{{"dc", "e"}, {"role", "db"}};
    CHECK_THAT(change_description(update), Contains("dc removed") && Contains("role=web (was db)"));
    CHECK_THAT(change_json(update), Contains("\"tags\":{\"role\":\"web\"},\"tags_before\":{"
                                             "\"dc\":\"e\",\"role\":\"db\"},\"cause\":{\"kind\":"
                                             "\"accused\",\"others\":[]}"));
}

TEST_CASE("change text: each other kind has its own phrase and JSON fields") {
    SECTION("a start") {
        history::ChangeRecord start = change("start", "n1");
        start.payload = "0.9";
        CHECK(change_description(start) == "n1 started (version 0.9)");
        CHECK(change_json(start) ==
              json_at +
                  std::string("start\",\"member\":\"n1\",\"version\":\"0.9\",\"health\":0}\n"));
    }
    SECTION("a conflict") {
        history::ChangeRecord conflict = change("conflict", "n1");
        conflict.addr = "10.0.0.9";
        conflict.port = 7946;
        CHECK(change_description(conflict) == "the name n1 is also claimed by 10.0.0.9:7946");
        CHECK(change_json(conflict) ==
              json_at + std::string("conflict\",\"member\":\"n1\",\"other\":\"10.0.0.9:7946\","
                                    "\"health\":0}\n"));
        conflict.addr = "fd00::9";
        CHECK(change_description(conflict) == "the name n1 is also claimed by [fd00::9]:7946");
        CHECK_THAT(change_json(conflict), Contains("\"other\":\"[fd00::9]:7946\""));
    }
    SECTION("a user event") {
        history::ChangeRecord event = change("user", "deploy");
        event.number = 12;
        event.payload = "now!";
        CHECK(change_description(event) == "event deploy (4 bytes)");
        CHECK(change_json(event) ==
              json_at + std::string("user\",\"name\":\"deploy\",\"payload\":\"now!\",\"ltime\":12,"
                                    "\"health\":0}\n"));
        event.payload = "";
        CHECK(change_description(event) == "event deploy (0 bytes)");
        CHECK_THAT(change_json(event), Contains("\"payload\":null"));
    }
    SECTION("an outage that continues after a restart") {
        history::ChangeRecord lost = change("quorum-lost", "");
        lost.cause = "restart";
        CHECK_THAT(change_description(lost), Contains("still cannot reach"));
        CHECK_THAT(change_json(lost), Contains("\"reason\":\"restart\""));
    }
    SECTION("a leader event") {
        const auto [kind, expected] = GENERATE(table<const char*, std::string>({
            {"leader-acquired", "this agent acquired the leader's lease"},
            {"leader-lost", "n2 is no longer leader"},
            {"new-leader", "n2 became leader"},
            {"quorum-lost", "this agent cannot reach a majority of the voters"},
            {"quorum-regained", "this agent can reach a majority of the voters again"},
        }));
        history::ChangeRecord leader = change(kind, "n2");
        leader.number = 5;
        CHECK(change_description(leader) == expected + " (term 5)");
        CHECK(change_json(leader) ==
              std::string(json_at) + kind + "\",\"leader\":\"n2\",\"term\":5,\"health\":0}\n");
        leader.subject.clear();
        CHECK_THAT(change_description(leader), Contains("(term 5)"));
    }
    SECTION("a ring") {
        history::ChangeRecord ring = change("ring-changed", "default");
        ring.fingerprint = "0000000000000022";
        ring.fingerprint_before = "0000000000000011";
        CHECK(change_description(ring) == "ring default changed");
        ring.others = history::encode_ring_diff({.removed = {"web-5"}, .added = {}, .updated = {}});
        CHECK(change_description(ring) == "ring default: web-5 removed");
        CHECK(change_json(ring) ==
              json_at + std::string("ring-changed\",\"ring\":\"default\",\"before\":"
                                    "\"0000000000000011\",\"after\":\"0000000000000022\","
                                    "\"removed\":[\"web-5\"],\"added\":[],\"updated\":[],"
                                    "\"omitted\":0,\"health\":0}\n"));
    }
    SECTION("a gap") {
        history::ChangeRecord gap = change("gap", "");
        gap.number = 41;
        CHECK(change_description(gap) == "41 changes could not be written to the journal");
        CHECK(change_json(gap) == json_at + std::string("gap\",\"lost\":41,\"health\":0}\n"));
        gap.subject = "page";
        CHECK(change_description(gap) == "hook page missed 41 events: its queue was full");
        gap.number = 0;
        CHECK(change_description(gap) ==
              "hook page may have missed events: stored data was lost or restored");
    }
    SECTION("an unknown kind") {
        history::ChangeRecord later = change("member", "n1");
        later.payload = "p";
        CHECK(change_description(later) == "member n1 p");
    }
}

TEST_CASE("change text: names cannot control the terminal or end the line") {
    const Bytes odd("\x1b[2J\n\xff", 6);
    history::ChangeRecord member = of_member("member-failed", "alive", "failed");
    member.subject = odd;
    member.cause = odd;
    member.by = odd;
    member.others = {odd};
    member.tags_before = format::TextMap{{odd, "old"}};
    member.tags = {{odd, odd}};
    const std::string shown = R"(\x1b[2J\x0a\xff)";
    CHECK(change_description(member) ==
          shown + " failed (" + shown + ", reported by " + shown + ", confirmed by " + shown +
              ") and changed tags: " + shown + "=" + shown + " (was old)");
    for (const char* const event : {"start", "conflict", "user", "new-leader", "ring-changed",
                                    "gap", "member-odd\x1b", "odd\n"}) {
        history::ChangeRecord it = change(event, odd);
        it.from = odd;
        it.to = odd;
        it.addr = odd;
        it.payload = odd;
        it.fingerprint = odd;
        it.fingerprint_before = odd;
        CAPTURE(event);
        CHECK(is_harmless(change_text(it)));
        CHECK(is_harmless(change_json(it)));
    }
}

TEST_CASE("change text: JSON has invalid UTF-8 in base64") {
    const Bytes odd("\xff\0n", 3);
    CHECK_THAT(change_json(change("start", odd)), Contains("\"member_base64\":\"/wBu\""));
    history::ChangeRecord event = change("user", odd);
    event.payload = odd;
    CHECK_THAT(change_json(event),
               Contains("\"name_base64\":\"/wBu\"") && Contains("\"payload_base64\":\"/wBu\""));
    history::ChangeRecord member = of_member("member-join", "none", "alive");
    member.tags = {{"k", odd}};
    member.by = odd;
    CHECK_THAT(change_json(member), Contains("\"tags_base64\":{\"aw==\":\"/wBu\"}") &&
                                        Contains("\"by_base64\":\"/wBu\""));
}

TEST_CASE("change text: a gap names the missing range") {
    CHECK(gap_text(3, 9) == "(changes 3 to 9 are no longer in the journal)\n");
    CHECK(gap_text(3, std::nullopt) ==
          "(changes 3 and later are lost: the journal was replaced)\n");
    CHECK(api::gap_json(3, 9) == R"({"gap":{"from":3,"to":9}})"
                                 "\n");
}

TEST_CASE("change text: reachability events give both counts") {
    history::ChangeRecord missing = change("members-missing", "");
    missing.number = 3;
    missing.number_before = 10;
    CHECK(change_description(missing) == "3 of 10 known members are reachable");
    CHECK(change_json(missing) ==
          json_at + std::string("members-missing\",\"alive\":3,\"known\":10,\"health\":0}\n"));
    missing.event = "members-back";
    CHECK(change_description(missing) == "3 of 10 known members are reachable");
}
