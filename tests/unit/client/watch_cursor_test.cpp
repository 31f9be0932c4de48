#include "agent/frontends/api/client/watch_cursor.h"

#include <catch2/catch.hpp>

using namespace muster;
using api::WatchCursor;

namespace {

api::WatchRecord change(std::uint64_t seq) {
    api::WatchRecord record;
    record.change.emplace().seq = seq;
    return record;
}

api::WatchReply begin(const std::string& journal, std::uint64_t from, std::uint64_t oldest = 1) {
    return {.journal = journal, .from = from, .oldest = oldest, .newest = from};
}

}  // namespace

TEST_CASE("WatchCursor: resumes after its change") {
    WatchCursor progress = *WatchCursor::after("j1:17");
    CHECK(progress.next == 18);
    CHECK(progress.cursor() == "j1:17");
    CHECK_FALSE(progress.on_started(begin("j1", 18)));
    CHECK(progress.on_record(change(18)));
    CHECK(progress.cursor() == "j1:18");
}

TEST_CASE("WatchCursor: an empty cursor starts at the agent's position") {
    WatchCursor progress = *WatchCursor::after("");
    CHECK_FALSE(progress.next);
    CHECK(progress.cursor().empty());
    CHECK_FALSE(progress.on_started(begin("j1", 8)));
    CHECK(progress.cursor() == "j1:7");
}

TEST_CASE("WatchCursor: a bare number applies to any journal") {
    WatchCursor progress = *WatchCursor::after("17");
    CHECK_FALSE(progress.on_started(begin("j1", 18)));
    CHECK(progress.cursor() == "j1:17");
}

TEST_CASE("WatchCursor: 0 starts at the oldest retained change without a gap") {
    WatchCursor progress = *WatchCursor::after("0");
    CHECK(progress.next == 0);
    CHECK_FALSE(progress.on_started(begin("j1", 31, 31)));
    CHECK(progress.cursor() == "j1:30");
    CHECK(WatchCursor::after("j1:0")->next == 1);  // it knows the journal but has seen no change
}

TEST_CASE("WatchCursor: rejects malformed text") {
    for (const char* text : {"x", "j1:", "j1:x", "17 ", "-1", "j1:99999999999999999999"}) {
        INFO(text);
        CHECK_FALSE(WatchCursor::after(text));
    }
}

TEST_CASE("WatchCursor: a repeated change is delivered once") {
    WatchCursor progress = *WatchCursor::after("j1:17");
    CHECK_FALSE(progress.on_started(begin("j1", 18)));
    CHECK(progress.on_record(change(18)));
    CHECK_FALSE(progress.on_record(change(18)));
    CHECK(progress.on_record(change(19)));
}

TEST_CASE("WatchCursor: reports trimmed changes as a gap and resumes after it") {
    WatchCursor progress = *WatchCursor::after("j1:17");
    CHECK(progress.on_record({.change = {}, .gap = api::WatchRecord::Gap{18, 30}}));
    CHECK(progress.next == 31);
}

TEST_CASE("WatchCursor: a progress record moves it forward, never back") {
    WatchCursor progress = *WatchCursor::after("j1:17");
    CHECK_FALSE(progress.on_record({.change = {}, .gap = {}, .next = 274}));
    CHECK(progress.cursor() == "j1:273");
    CHECK_FALSE(progress.on_record({.change = {}, .gap = {}, .next = 20}));
    CHECK(progress.cursor() == "j1:273");
}

TEST_CASE("WatchCursor: a new journal gives an open-ended gap, then its oldest change") {
    WatchCursor progress = *WatchCursor::after("j1:17");
    CHECK(progress.on_started(begin("j2", 5, 3)) == 18);
    CHECK(progress.next == 3);
    CHECK_FALSE(progress.on_started(begin("j2", 3, 3)));
}

TEST_CASE("WatchCursor: follows a truncated journal back to its end") {
    WatchCursor progress = *WatchCursor::after("j1:17");
    CHECK_FALSE(progress.on_started(begin("j1", 12)));
    CHECK(progress.on_record(change(12)));
}
