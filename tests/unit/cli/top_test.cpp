// The frames that `muster top` renders, and the effect of its keys.
#include <catch2/catch.hpp>
#include <chrono>
#include <sstream>

#include "agent/features/services/marks.h"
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
    made.status.text = status;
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

// n1 is the polled agent; n3 has failed, n4 is suspected.
Model sample_model() {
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

std::vector<std::string> names(const Model& model, const UiState& ui) {
    std::vector<std::string> all;
    for (const MemberRow& row : member_rows(model, ui, now))
        all.push_back(row.member->name);
    return all;
}

void type(UiState& ui, std::string bytes) {
    while (const auto press = take_key_press(bytes))
        ui.handle_key(*press);
}

std::string drawn(const Model& model, UiState& ui, Size size = {}) {
    const Frame all = render_frame(model, ui, size, now);
    CHECK(all.size() == size.lines);
    return frame_to_text(all, false);
}

// Renders a frame before each key, as the display does, and returns the final frame.
std::string drawn_after(const Model& model, UiState& ui, std::string bytes, Size size = {}) {
    while (const auto press = take_key_press(bytes)) {
        render_frame(model, ui, size, now);
        ui.handle_key(*press);
    }
    return drawn(model, ui, size);
}

// Returns the titles in the table's header, separated by single spaces.
std::string column_titles(const std::string& screen) {
    const std::size_t start = screen.find("\nNAME") + 1;
    std::istringstream header(screen.substr(start, screen.find('\n', start) - start));
    std::string titles;
    for (std::string word; header >> word;)
        if (word != "v")
            titles += (titles.empty() ? "" : " ") + word;
    return titles;
}

Model hundred_members() {
    Model model;
    for (int i = 100; i < 200; ++i)
        model.members.members.push_back(member(("n" + std::to_string(i)).c_str(), "alive", "x"));
    return model;
}

using Names = std::vector<std::string>;

}  // namespace

TEST_CASE("top: the whole display fits in 80 by 24") {
    Model model = sample_model();
    api::LeaderReply& leader = model.leader.emplace();
    leader.mode.text = "quorum";
    leader.leader = "n2";
    leader.term = 7;
    leader.age_ms = 200;
    leader.needed = 2;
    leader.reachable = 3;
    leader.voters.resize(3);
    api::RingReply& ring = model.ring.emplace();
    ring.fingerprint = "9f0c00000000dddd";
    ring.pending = "aa";
    ring.pending_in = std::chrono::seconds(8);
    ring.moving = 0.3333;
    ring.leaving = {"n3"};
    UiState ui;
    CHECK_THAT(
        drawn(model, ui),
        StartsWith("n1 sees 4 members: 2 alive, 1 suspect, 1 failed\n"
                   "Leader     n2, term 7, seen 0.2 s ago; 3 of 3 voters reachable, 2 needed\n"
                   "Ring       9f0c00000000, changes in 8 s: 33.3% of keys move; removing n3\n"
                   "Suspected  n4 for 3 s (reported by n2)\n"
                   "\n"
                   "NAME      STATUS v      RTT    FAILED     FOR  ADDRESS        TAGS\n"
                   "n3        failed          -         2   1 min  10.0.0.3:7946  role=web\n"
                   "n4        suspect         -         0     3 s  10.0.0.4:7946  role=web\n"
                   "n1        alive           -         0   1 min  10.0.0.1:7946  role=db\n"
                   "n2        alive      4.0 ms         0   1 min  10.0.0.2:7946  role=web\n") &&
            Contains("Newest changes\n07:59:57 n4 is suspected (reported by n2)\n") &&
            Contains("\nq quit  s sort"));
}

TEST_CASE("top: a change is described without the encoded muster tag") {
    Model model = sample_model();
    history::ChangeRecord drain = change(5, "member-update", "n2", 1);
    drain.cause = "updated";
    drain.by.clear();
    drain.tags_before = format::TextMap{{"muster", "1"}};
    drain.tags = {{"muster", "1d"}};
    model.history.append(drain);
    UiState ui;
    CHECK_THAT(drawn(model, ui), Contains("\n07:59:59 n2 was drained\n") && !Contains("muster="));
}

TEST_CASE("top: shows since when the agent has not replied") {
    Model model = sample_model();
    model.last_error = "no agent answers at \x1b[2J";
    UiState ui;
    CHECK_THAT(drawn(model, ui),
               StartsWith("No reply since 08:00:00 UTC, retrying: no agent answers at "
                          "\\x1b[2J\n") &&
                   Contains("n2        alive"));
}

TEST_CASE("top: sorts by each column in both directions") {
    Model model = sample_model();
    model.coordinates.all.push_back(place("n4", 0.003));
    UiState ui;
    CHECK(names(model, ui) == Names{"n3", "n4", "n1", "n2"});
    type(ui, "s");
    CHECK(names(model, ui) == Names{"n1", "n2", "n3", "n4"});
    type(ui, "r");
    CHECK(names(model, ui) == Names{"n4", "n3", "n2", "n1"});
    type(ui, "s");  // by round trip: members without one come last
    CHECK(names(model, ui) == Names{"n4", "n2", "n1", "n3"});
    type(ui, "s");  // by failures
    CHECK(names(model, ui).front() == "n3");
    type(ui, "s");  // by the newest change
    CHECK(names(model, ui).front() == "n4");
    type(ui, "ss");
    CHECK(ui.order == SortOrder::Status);
}

TEST_CASE("top: sorts addresses numerically") {
    Model model;
    model.members.members = {member("n9", "alive", ""), member("n200", "alive", ""),
                             member("n10", "alive", "")};
    UiState ui;
    ui.order = SortOrder::Address;
    CHECK(names(model, ui) == Names{"n9", "n10", "n200"});
}

TEST_CASE("top: each filter word must match the name, address, status or a tag") {
    const auto [filter, wanted] = GENERATE(table<std::string, Names>({
        {"ROLE=web", {"n3", "n4", "n2"}},
        {"role=web alive", {"n2"}},
        {"10.0.0.1:", {"n1"}},
        {"suspect", {"n4"}},
        {"muster", {}},
        {"  ", {"n3", "n4", "n1", "n2"}},
    }));
    UiState ui;
    type(ui, "/" + filter + "\r");
    CHECK(names(sample_model(), ui) == wanted);
}

TEST_CASE("top: keys edit the filter until Escape clears it") {
    UiState ui;
    type(ui, "/qmx\x7f");
    CHECK(ui.editing_filter);
    CHECK(ui.filter == "qm");
    CHECK_THAT(drawn(sample_model(), ui),
               Contains("Filter: qm_") && Contains("0 of 4 members matching"));
    type(ui, "\x1b");
    CHECK_FALSE(ui.editing_filter);
    CHECK(ui.filter.empty());
    CHECK(ui.handle_key({Key::Text, "q"}) == UiState::Action::Quit);
}

TEST_CASE("top: the table scrolls with the selection and stops at both ends") {
    const Model model = hundred_members();
    UiState ui;
    const auto check_after = [&](const char* keys, const std::string& range, const char* name) {
        CHECK_THAT(drawn_after(model, ui, keys), Contains("\n" + range + " of 100 members\n"));
        CHECK(ui.selected == name);
    };
    check_after("\x1b[A", "1 to 12", "n100");
    check_after("\x1b[6~\x1b[B", "13 to 24", "n113");
    check_after("\x1b[A\x1b[A", "12 to 23", "n111");
    check_after("\x1b[F\x1b[B", "89 to 100", "n199");
    check_after("\x1b[5~", "77 to 88", "n187");
    check_after("\x1b[B", "78 to 89", "n188");
    check_after("\x1b[H", "1 to 12", "n100");
}

TEST_CASE("top: the selection follows its member, but never scrolls the table by itself") {
    Model model = hundred_members();
    UiState ui;
    drawn_after(model, ui, "\x1b[B");
    model.members.members[50].status.text = "failed";  // now sorts first
    const Frame frame = render_frame(model, ui, {}, now);
    CHECK(ui.selected == "n101");
    CHECK(frame[7].front().style == Style::Plain);
    CHECK(frame[8].front() == TextSpan{0, "n101    ", Style::Selected});
    model.members.members[1].status.text = "left";  // now sorts last
    CHECK_THAT(drawn(model, ui), Contains("\n1 to 12 of 100 members\n"));
    CHECK(ui.selected == "n102");
}

TEST_CASE("top --once: no member is highlighted") {
    for (const Line& line : render_full_frame(sample_model(), 80, now))
        for (const TextSpan& span : line)
            CHECK(span.style != Style::Selected);
}

TEST_CASE("top: a narrow terminal hides the least useful columns first") {
    Model model = sample_model();
    model.members.members[1].name = "web-2.eu-west-1.example.internal";
    const auto [columns, titles] = GENERATE(table<std::size_t, std::string>({
        {120, "NAME STATUS RTT FAILED FOR ADDRESS TAGS"},
        {90, "NAME STATUS RTT FOR ADDRESS TAGS"},
        {80, "NAME STATUS RTT FOR ADDRESS"},
        {70, "NAME STATUS FOR ADDRESS"},
        {60, "NAME STATUS ADDRESS"},
    }));
    UiState ui;
    const std::string screen = drawn(model, ui, {columns, 24});
    CHECK(column_titles(screen) == titles);
    CHECK_THAT(screen, Contains("\nweb-2.eu-west-1.example.internal  alive"));
    ui.order = SortOrder::Failures;
    CHECK_THAT(column_titles(drawn(model, ui, {columns, 24})), Contains("FAILED"));
}

TEST_CASE("top: an address is whole in every terminal that has room for it") {
    const std::string address = GENERATE(as<std::string>(), "192.168.100.200:17946",
                                         "[2001:1db8:1111:2222:3333:4444:5555:6666]:17946");
    Model model = sample_model();
    api::MemberInfo& widest = model.members.members[2];
    widest.name = std::string(100, 'x');
    widest.endpoint = *Endpoint::parse(address, 0);
    widest.held_until_ns = now + 30 * second;
    widest.tags["muster"] = "1d";
    UiState ui;
    ui.order = GENERATE(SortOrder::Status, SortOrder::Failures);
    constexpr std::size_t name_and_status = 20;
    for (std::size_t columns = name_and_status + address.size(); columns <= 200; ++columns)
        CHECK_THAT(drawn(model, ui, {columns, 24}), Contains("  " + address));
    CHECK_THAT(frame_to_text(render_full_frame(model, 80, now), false), Contains(address));
}

TEST_CASE("top: Enter opens the selected member's explanation, and Escape closes it") {
    Model model = sample_model();
    model.explanation = {"n3", {"About another member."}, ""};
    UiState ui;
    CHECK_THAT(drawn_after(model, ui, "\x1b[B\r"),
               Contains("\nExplanation of n4\nWaiting for the agent...\n\nTags\nrole=web\n"));
    CHECK(ui.explained() == "n4");
    model.explanation = {"n4", {"n4 is suspected.", "It can still refute."}, ""};
    CHECK_THAT(drawn_after(model, ui, "sr"),
               Contains("\nExplanation of n4\nn4 is suspected.\nIt can still refute.\n"));
    model.members.members.pop_back();
    model.explanation = {"n4", {}, "no member 'n4'"};
    CHECK_THAT(drawn(model, ui), Contains("\nExplanation of n4\nNo explanation: no member 'n4'\n"));
    CHECK_THAT(drawn_after(model, ui, "\x1b"), Contains("\nNAME "));
    CHECK(ui.explained().empty());
}

TEST_CASE("top: Enter acts on the filtered list, and does nothing if that is empty") {
    UiState ui;
    drawn_after(sample_model(), ui, "/role=db\r\r");
    CHECK(ui.explained() == "n1");
    CHECK_THAT(drawn_after(sample_model(), ui, "/x\r\r"), Contains("0 of 4 members matching"));
    CHECK(ui.explained().empty());
}

TEST_CASE("top: a long explanation is wrapped and scrolls") {
    Model model = sample_model();
    model.explanation.member = "n3";
    for (int i = 1; i <= 15; ++i)
        model.explanation.sentences.push_back(std::string(78, 'x') + " end" + std::to_string(i));
    UiState ui;
    CHECK_THAT(drawn_after(model, ui, "\r"),
               Contains("\n1 to 17 of 33 lines\n") && Contains("x\nend1\n") && !Contains("end9"));
    CHECK_THAT(drawn_after(model, ui, "\x1b[B"), Contains("\n2 to 18 of 33 lines\n"));
    CHECK_THAT(drawn_after(model, ui, "\x1b[F"),
               Contains("\n17 to 33 of 33 lines\n") && Contains("\nend15\n"));
    CHECK_THAT(drawn_after(model, ui, "\r\r"), Contains("\n1 to 17 of 33 lines\n"));
}

TEST_CASE("top: a frame fits any window size") {
    Model model = sample_model();
    model.members.members[1].name = std::string(300, 'x');
    const std::size_t columns = GENERATE(1U, 20U, 80U, 300U);
    const std::size_t lines = GENERATE(1U, 5U, 24U, 100U);
    model.explanation = {"n3", {std::string(500, 'x')}, ""};
    UiState ui;
    for (const char* const keys : {"", "\r", "m", "?"}) {
        type(ui, keys);
        const Frame all = render_frame(model, ui, {columns, lines}, now);
        CHECK(all.size() == lines);
        for (const Line& line : all)
            if (!line.empty())
                CHECK(line.back().column + line.back().text.size() <= columns);
    }
}

TEST_CASE("top: names and tags cannot control the terminal") {
    Model model = sample_model();
    api::MemberInfo& evil = model.members.members[3];
    evil.name = "\x1b]0;x\x07\r\n";
    evil.tags = {{"\x1b[31m",
                  "\x9b"
                  "2J\xe2\x80\xaex\xe2\x80\xac"}};
    model.history.append(change(5, "member-suspect", evil.name.c_str(), 1));
    model.leader.emplace().leader = "\x1b[2m";
    api::RingReply& ring = model.ring.emplace();
    ring.fingerprint = "\x1b[3m";
    ring.pending.emplace();
    ring.joining = {"\x1b[4m"};
    model.explanation = {evil.name, {"\x1b[5m"}, GENERATE("", "\x1b[6m")};
    UiState ui;
    for (const char* const keys : {"", "\x1b[B", "\r", "m", "?"}) {
        type(ui, keys);
        const std::string text = drawn(model, ui);
        for (const char c : text)
            CHECK((c == '\n' || (octet(c) >= ' ' && octet(c) < 0x7f)));
    }
}

TEST_CASE("top: the map places members and counts those without coordinates") {
    Model model = sample_model();
    UiState ui;
    const Frame map = render_map(model, member_rows(model, ui, now), {41, 4});
    const std::string text = frame_to_text(map, false);
    CHECK_THAT(text, Contains("@ n1") && Contains("x n3") && Contains("n2 o\n"));
    CHECK(map[1].front().column == 0);  // n1, at one end
    CHECK(map[1].front().text == "@");
    CHECK(map[1].back().column == 40);  // n2, at the other: its name is to its left
    const std::string legend =
        frame_to_text(render_map(model, member_rows(model, ui, now), {200, 4}), false);
    CHECK_THAT(legend, Contains("4.0 ms wide, 1 without coordinates"));
}

TEST_CASE("top: the map groups members in one cell and names the most severe") {
    Model model = sample_model();
    model.coordinates.all = {place("n1", 0), place("n2", 0), place("n3", 0), place("n4", 0.1)};
    UiState ui;
    CHECK_THAT(frame_to_text(render_map(model, member_rows(model, ui, now), {60, 4}), false),
               Contains("3 n3 +2"));
}

TEST_CASE("top: shows the worst services and the oldest holders first, and keeps the members") {
    using std::chrono::seconds;
    Model model = sample_model();
    model.members.members[0].tags = {{"svc.api", "81/up"}, {"svc.web", "80/up"}};
    model.members.members[1].tags = {{"muster", "1d"}, {"svc.web", "80/up"}};
    model.members.members[2].tags = {{"svc.db", "5432/up"}};
    model.locks_polled_ns = now - 2 * second;
    model.locks.emplace().locks = {
        {.name = "a", .holders = {{.member = "n1", .age = seconds(1)}}},
        {.name = "b", .holders = {{.member = "n2", .age = seconds(40), .revoked = true}}},
        {.name = "c", .holders = {{.member = "n1", .kept = true, .age = seconds(5)}}}};
    UiState ui;
    CHECK_THAT(drawn(model, ui),
               Contains("Services   db 0/1 healthy; web 1/2 healthy, 1 drained; api 1/1 healthy\n"
                        "Locks      b: held by n2 for 42 s, revoked\n"
                        "           c: kept by n1 for 7 s; 1 more in muster locks\n"));
    for (std::size_t lines = 12; lines <= 24; ++lines)
        CHECK_THAT(drawn(model, ui, {80, lines}), Contains("10.0.0."));
}

TEST_CASE("top: a member with a failing instance is marked, sorted first and found") {
    Model model = sample_model();
    model.members.members[1].tags = {{"svc.db", "5432/down"}, {"svc.web", "80/up"}};
    UiState ui;
    CHECK_THAT(drawn(model, ui), Contains("\nn2        ! alive, db failing  "));
    CHECK(names(model, ui) == Names{"n3", "n4", "n2", "n1"});
    CHECK_THAT(frame_to_text(render_full_frame(model, 80, now), false),
               Contains("! alive, db failing"));
    ui.filter = "failing";
    CHECK(names(model, ui) == Names{"n2"});

    model.members.members[1].tags = {{"svc.db.a", "5432/down"}, {"svc.db.b", "5433/down"}};
    CHECK_THAT(drawn(model, ui), Contains("! alive, 2 failing"));
}

TEST_CASE("top: the mark of a failing instance remains beside a long name and address") {
    Model model = sample_model();
    api::MemberInfo& failing = model.members.members[1];
    failing.name = "database-primary-17.eu-west-1.production.example.net";
    failing.tags = {{"svc.a-service-with-a-long-name", "5432/down"}};
    UiState ui;
    CHECK_THAT(drawn(model, ui), Contains("! alive, 1 failing"));
    failing.endpoint = *Endpoint::parse("fd00:1111:2222:3333:4444:5555:6666:7777", 7946);
    CHECK_THAT(drawn(model, ui), Contains("! alive"));
}

TEST_CASE("top: drained instances and those of a failed member are not marked as failing") {
    const Bytes marks = "3f" + services::encode_mark(services::Mark::Drained, {"db", "a"});
    Model model = sample_model();
    model.members.members[0].tags = {{"muster", "1d"}, {"svc.web", "80/up"}};
    model.members.members[1].tags = {{"muster.svc", marks}, {"svc.db.a", "5432/down"}};
    model.members.members[2].tags = {{"svc.db", "5432/down"}};
    model.members.members[3].tags = {{"svc.db", "5432/up/0"}};
    UiState ui;
    CHECK_THAT(drawn(model, ui), !Contains("failing"));

    model.members.members[1].tags["svc.db.b"] = "5433/down";
    CHECK_THAT(drawn(model, ui), Contains("! alive, db.b failing"));
}

TEST_CASE("top: the help explains the mark of a failing instance, and fits in 80 by 24") {
    UiState ui;
    CHECK_THAT(drawn_after(sample_model(), ui, "?"),
               Contains("\n! failing  ") && Contains("muster ring status\n"));
}
