// What `muster top` shows of what is known, and what keys change of it.
#include <catch2/catch.hpp>
#include <chrono>

#include "cli/commands/top/map.h"
#include "cli/commands/top/render.h"
#include "cli/commands/top/rows.h"

using namespace muster;
using namespace muster::cli;
using Catch::Matchers::Contains;
using Catch::Matchers::StartsWith;

namespace {

constexpr std::int64_t second = 1'000'000'000;
constexpr std::int64_t now = 1'800'000'000 * second;  // 2027-01-15 08:00:00

api::MemberInfo member(const char* name, const char* status, const char* role) {
    api::MemberInfo made;
    made.name = name;
    made.endpoint = *Endpoint::parse("10.0.0." + std::string(name).substr(1), 7946);
    made.status = status;
    made.tags = {{"role", role}, {"muster", "1"}};
    made.since_ns = now - 90 * second;
    return made;
}

history::ChangeRecord change(std::uint64_t seq, const char* event, const char* of,
                             std::int64_t ago) {
    history::ChangeRecord made;
    made.seq = seq;
    made.wall_ns = now - ago * second;
    made.event = event;
    made.subject = of;
    made.from = "alive";
    made.to = "failed";
    made.cause = "accused";
    made.by = "n2";
    return made;
}

cluster::NamedCoordinate place(const char* name, double x) {
    cluster::Coordinate coordinate;
    coordinate.vec[0] = x;
    return {name, coordinate};
}

// n1 answers; n3 has failed, n4 is suspected.
Model facts() {
    Model made;
    made.last_reply_ns = now;
    made.members.members = {member("n1", "alive", "db"), member("n2", "alive", "web"),
                            member("n3", "failed", "web"), member("n4", "alive", "web")};
    made.members.members[0].self = true;
    made.members.members[3].suspect = true;
    made.coordinates = {"n1", {place("n1", 0), place("n2", 0.004), place("n3", 0.002)}};
    made.history.append(change(1, "member-failed", "n3", 90'000));  // more than a day ago
    made.history.append(change(2, "member-failed", "n3", 200));
    made.history.append(change(3, "member-failed", "n3", 90));
    made.history.append(change(4, "member-suspect", "n4", 3));
    return made;
}

std::vector<std::string> names(const Model& known, const UiState& view) {
    std::vector<std::string> all;
    for (const MemberRow& row : member_rows(known, view, now))
        all.push_back(row.member->name);
    return all;
}

void type(UiState& view, std::string bytes) {
    while (const auto press = take_key_press(bytes))
        view.handle_key(*press);
}

std::string drawn(const Model& known, UiState& view, Size size = {}) {
    const Frame all = render_frame(known, view, size, now);
    CHECK(all.size() == size.lines);
    return frame_to_text(all, false);
}

using Names = std::vector<std::string>;

}  // namespace

TEST_CASE("at 80 by 24 there is all that a person looks for") {
    Model known = facts();
    api::LeaderReply& leader = known.leader.emplace();
    leader.mode = "quorum";
    leader.leader = "n2";
    leader.term = 7;
    leader.age_ms = 200;
    leader.needed = 2;
    leader.reachable = 3;
    leader.voters.resize(3);
    api::RingReply& ring = known.ring.emplace();
    ring.fingerprint = "9f0c00000000dddd";
    ring.pending = api::ReadPending{"aa", 8 * second};
    ring.moving = 0.3333;
    ring.leaving = {"n3"};
    UiState view;
    CHECK_THAT(
        drawn(known, view),
        StartsWith("n1 sees 4 members: 2 alive, 1 suspect, 1 failed\n"
                   "Leader     n2, term 7, heard 0.2 s ago; 3 of 3 voters reachable, 2 needed\n"
                   "Ring       9f0c00000000, changes in 8 s: 33.3 % of the keys move; out: n3\n"
                   "Suspected  n4 by n2 for 3 s\n"
                   "\n"
                   "NAME      STATUS v      RTT    FAILED     FOR  ADDRESS        TAGS\n"
                   "n3        failed     2.0 ms         2   1 min  10.0.0.3:7946  role=web\n"
                   "n4        suspect         -         0     3 s  10.0.0.4:7946  role=web\n"
                   "n1        alive           -         0   1 min  10.0.0.1:7946  role=db\n"
                   "n2        alive      4.0 ms         0   1 min  10.0.0.2:7946  role=web\n") &&
            Contains(
                "Newest changes\n07:59:57 member-suspect n4 alive -> failed (accused by n2)\n") &&
            Contains("\nq quit  s sort"));
}

TEST_CASE("an agent that does not answer is told of, with the time since when") {
    Model known = facts();
    known.last_error = "no agent answers at \x1b[2J";
    UiState view;
    CHECK_THAT(drawn(known, view),
               StartsWith("No answer since 08:00:00 UTC, trying again: no agent answers at "
                          "\\x1b[2J\n") &&
                   Contains("n2        alive"));
}

TEST_CASE("members are sorted by each column, both ways") {
    const Model known = facts();
    UiState view;
    CHECK(names(known, view) == Names{"n3", "n4", "n1", "n2"});
    type(view, "s");
    CHECK(names(known, view) == Names{"n1", "n2", "n3", "n4"});
    type(view, "r");
    CHECK(names(known, view) == Names{"n4", "n3", "n2", "n1"});
    type(view, "s");  // by round trip: who has none comes last
    CHECK(names(known, view) == Names{"n3", "n2", "n1", "n4"});
    type(view, "s");  // by failures
    CHECK(names(known, view).front() == "n3");
    type(view, "s");  // what changed last
    CHECK(names(known, view).front() == "n4");
    type(view, "ss");
    CHECK(view.order == SortOrder::Status);
}

TEST_CASE("addresses are sorted as numbers") {
    Model known;
    known.members.members = {member("n9", "alive", ""), member("n200", "alive", ""),
                             member("n10", "alive", "")};
    UiState view;
    view.order = SortOrder::Address;
    CHECK(names(known, view) == Names{"n9", "n10", "n200"});
}

TEST_CASE("all words of a filter are in a name, an address, a status or a tag") {
    const auto [filter, wanted] = GENERATE(table<std::string, Names>({
        {"ROLE=web", {"n3", "n4", "n2"}},
        {"role=web alive", {"n2"}},
        {"10.0.0.1:", {"n1"}},
        {"suspect", {"n4"}},
        {"muster", {}},
        {"  ", {"n3", "n4", "n1", "n2"}},
    }));
    UiState view;
    type(view, "/" + filter + "\r");
    CHECK(names(facts(), view) == wanted);
}

TEST_CASE("while a filter is written its letters are no commands, and Escape ends it") {
    UiState view;
    type(view, "/qmx\x7f");
    CHECK(view.editing_filter);
    CHECK(view.filter == "qm");
    CHECK_THAT(drawn(facts(), view), Contains("Find: qm_") && Contains("0 members of 4 with"));
    type(view, "\x1b");
    CHECK_FALSE(view.editing_filter);
    CHECK(view.filter.empty());
    CHECK(view.handle_key({Key::Text, "q"}) == UiState::Action::Quit);
}

TEST_CASE("more members than there are lines are scrolled, no farther than they go") {
    Model known;
    for (int i = 1; i <= 100; ++i)
        known.members.members.push_back(member(("n" + std::to_string(i)).c_str(), "alive", "x"));
    UiState view;
    CHECK_THAT(drawn(known, view), Contains("\n1 to 12 of 100 members\n"));
    type(view, "\x1b[6~\x1b[B");
    CHECK_THAT(drawn(known, view), Contains("\n14 to 25 of 100 members\n"));
    type(view, "\x1b[F");
    CHECK_THAT(drawn(known, view), Contains("\n89 to 100 of 100 members\n"));
    type(view, "\x1b[A");
    CHECK_THAT(drawn(known, view), Contains("\n88 to 99 of 100 members\n"));
    type(view, "\x1b[H");
    CHECK(view.first_row == 0);
}

TEST_CASE("a picture fits any window") {
    Model known = facts();
    known.members.members[1].name = std::string(300, 'x');
    const std::size_t columns = GENERATE(1U, 20U, 80U, 300U);
    const std::size_t lines = GENERATE(1U, 5U, 24U, 100U);
    UiState view;
    for (const char* const keys : {"", "m", "?"}) {
        type(view, keys);
        const Frame all = render_frame(known, view, {columns, lines}, now);
        CHECK(all.size() == lines);
        for (const Line& line : all) {
            if (!line.empty())
                CHECK(line.back().column + line.back().text.size() <= columns);
        }
    }
}

TEST_CASE("no name and no tag drives the terminal") {
    Model known = facts();
    api::MemberInfo& evil = known.members.members[3];
    evil.name = "\x1b]0;x\x07\r\n";
    evil.tags = {{"\x1b[31m",
                  "\x9b"
                  "2J\xe2\x80\xaex\xe2\x80\xac"}};
    known.history.append(change(5, "member-suspect", evil.name.c_str(), 1));
    known.leader.emplace().leader = "\x1b[2m";
    api::RingReply& ring = known.ring.emplace();
    ring.fingerprint = "\x1b[3m";
    ring.pending.emplace();
    ring.joining = {"\x1b[4m"};
    UiState view;
    for (const char* const keys : {"", "m", "?"}) {
        type(view, keys);
        const std::string text = drawn(known, view);
        for (const char c : text)
            CHECK((c == '\n' || (octet(c) >= ' ' && octet(c) < 0x7f)));
    }
}

TEST_CASE("the map has members where they are, and says who could not be placed") {
    Model known = facts();
    UiState view;
    const Frame map = render_map(known, member_rows(known, view, now), {41, 4});
    const std::string text = frame_to_text(map, false);
    CHECK_THAT(text, Contains("@ n1") && Contains("x n3") && Contains("n2 o\n"));
    CHECK(map[1].front().column == 0);  // n1, at one end
    CHECK(map[1].front().text == "@");
    CHECK(map[1].back().column == 40);  // n2, at the other: its name stands before it
    const std::string legend =
        frame_to_text(render_map(known, member_rows(known, view, now), {200, 4}), false);
    CHECK_THAT(legend, Contains("4.0 ms wide, 1 not placed yet"));
}

TEST_CASE("members at one place are counted, and the one who concerns most is named") {
    Model known = facts();
    known.coordinates.all = {place("n1", 0), place("n2", 0), place("n3", 0), place("n4", 0.1)};
    UiState view;
    CHECK_THAT(frame_to_text(render_map(known, member_rows(known, view, now), {60, 4}), false),
               Contains("3 n3 +2"));
}
