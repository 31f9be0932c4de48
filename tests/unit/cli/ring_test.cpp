// `muster ring` and `muster drain`, against a fake agent.
#include <algorithm>

#include "agent/core/ring/status.h"
#include "agent/frontends/api/wire/value.h"
#include "agent/platform/format/escape.h"
#include "cli/line_reader.h"
#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace muster::cli;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using Catch::Matchers::StartsWith;

namespace {

void fill(Agent& agent, const std::vector<Bytes>& names) {
    for (const Bytes& name : names) {
        agent.backend.ring_views.update_member(TimePoint(1s), name, ring::Eligibility::Eligible, {},
                                               false);
    }
    std::vector<ring::Change> ring_changes;
    agent.backend.ring_views.tick(TimePoint(1s), ring_changes);
}

std::string fingerprint(const Agent& agent) {
    return ring::fingerprint_text(agent.backend.ring_views.all().front().in_use()->fingerprint());
}

std::size_t lines(const std::string& text) {
    return static_cast<std::size_t>(std::ranges::count(text, '\n'));
}

}  // namespace

TEST_CASE("ring owners: reads any number of keys from the arguments or standard input") {
    Agent agent;
    fill(agent, {"n1", "n2", "n3"});
    agent.start();
    const Outcome two = muster_at(agent, {"ring", "owners", "-n", "2", "a", "b"});
    CHECK(two.status == ExitStatus::Done);
    CHECK(lines(two.output) == 2);
    CHECK_THAT(two.output, StartsWith("a: n"));
    std::string input;
    for (int i = 0; i < 2500; ++i)
        input += "key " + std::to_string(i) + "\n";
    const Outcome many = muster_at(agent, {"ring", "owners", "-", "--format", "json"}, input);
    CHECK(many.status == ExitStatus::Done);
    CHECK(lines(many.output) == 2500);
    CHECK_THAT(many.output,
               StartsWith("{\"ring\":\"default\",\"fingerprint\":\"" + fingerprint(agent) +
                          "\",\"key\":\"key 0\",\"owners\":[\"n"));
    // Blank lines, and a last line without a newline.
    const Outcome odd = muster_at(agent, {"ring", "owners", "-"}, "\n \r\nb");
    CHECK(odd.output == muster_at(agent, {"ring", "owners", "b"}).output);
    CHECK(odd.errors.empty());
    CHECK_THAT(muster_at(agent, {"ring", "owners", ""}).output, StartsWith(": n"));
}

TEST_CASE("ring: a key without an owner exits 4, and an unknown ring is an error") {
    Agent agent;
    agent.start();
    const Outcome nobody = muster_at(agent, {"ring", "owners", "k"});
    CHECK(nobody.status == ExitStatus::No);
    CHECK(nobody.output == "k: no owner\n");
    const Outcome unknown = muster_at(agent, {"ring", "show", "--ring", "x"});
    CHECK(unknown.status == ExitStatus::Error);
    CHECK_THAT(unknown.errors, Contains("there is no ring 'x'"));
}

TEST_CASE("ring show: prints text and JSON, and escapes names") {
    Agent agent;
    fill(agent, {"n1", "n\x1b[2J"});
    agent.start();
    const Outcome text = muster_at(agent, {"ring", "show"});
    CHECK_THAT(text.output, StartsWith("ring default, vnodes, fingerprint " + fingerprint(agent)));
    CHECK_THAT(text.output, Contains("n\\x1b[2J") && Contains("%\n"));
    CHECK(!text.output.contains('\x1b'));
    const Outcome json = muster_at(agent, {"--format=json", "ring", "show"});
    CHECK_THAT(json.output, Contains("\"members\":[{\"name\":\"n\\u001b[2J\",\"weight\":1,") &&
                                Contains("\"pending\":null,\"pending_ms\":null,\"held_out\":[]"));
}

TEST_CASE("ring diff: shows what a change would move") {
    Agent agent;
    fill(agent, {"n1", "n2"});
    agent.start();
    const Outcome text = muster_at(agent, {"ring", "diff", "--without", "n2"});
    CHECK(text.status == ExitStatus::Done);
    CHECK_THAT(text.output, Contains("% of the keys would move\n") && Contains("n2    n1"));
    const Outcome json = muster_at(agent, {"ring", "diff", "--with", "n1:0", "--format=json"});
    CHECK_THAT(json.output, Contains("\"from\":\"n1\",\"to\":\"n2\",\"share\":0."));
    const Outcome none = muster_at(agent, {"ring", "diff", "--without", "n7"});
    CHECK(none.status == ExitStatus::Error);
    CHECK(none.errors == "muster: the ring has no member n7 (see `muster ring show`)\n");
}

TEST_CASE("ring diff, ring show: --at selects a past ring") {
    Agent agent;
    fill(agent, {"n1", "n2"});
    history::PastSnapshot past;
    past.members["n1"].state = history::MemberState::Alive;
    std::vector<history::PointInTime> asked;
    agent.backend.on_members_at = [&](const history::PointInTime& moment) {
        asked.push_back(moment);
        return past;
    };
    agent.start();
    const Outcome text = muster_at(agent, {"ring", "diff", "--at", "7"});
    CHECK(text.status == ExitStatus::Done);
    CHECK_THAT(text.output, Contains("% of the keys have moved\n") && Contains("n1    n2"));
    CHECK(muster_at(agent, {"ring", "diff", "--at", "1970-01-01T00:00:05Z"}).status ==
          ExitStatus::Done);
    REQUIRE(asked.size() == 2);
    CHECK(asked[0].seq == 7U);
    CHECK_FALSE(asked[1].seq);
    CHECK(asked[1].wall_ns == 5'000'000'000);
    const Outcome then = muster_at(agent, {"ring", "show", "--at", "7"});
    CHECK_THAT(then.output, Contains("\nn1    1       100.00%\n") && !Contains("since"));
    CHECK(asked.back().seq == 7U);
    const Outcome odd = muster_at(agent, {"ring", "diff", "--at", "earlier"});
    CHECK(odd.status == ExitStatus::Usage);
    CHECK_THAT(odd.errors, StartsWith("muster: --at: invalid time 'earlier'"));
}

TEST_CASE("ring status: the exit code says whether all agents agree") {
    Agent agent;
    fill(agent, {"n1"});
    agent.backend.table.clear();
    agent.backend.add("n1", "10.0.0.1:7946", {{"muster", "1"}});
    const auto [answers, status, words] = GENERATE(table<int, ExitStatus, const char*>({
        {1, ExitStatus::Done, "agree: n1\n"},
        {2, ExitStatus::No, "differs: n1 uses 0000000000000007\n"},
        {0, ExitStatus::No, "no response: n1\n"},
    }));
    agent.backend.on_query = [&agent, answers = answers](std::size_t query) {
        agent.later([&agent, answers, query] {
            ring::StatusResponse answer =
                ring::make_status_response(TimePoint(1s), agent.backend.ring_views, "", {});
            if (answers == 2)
                answer.rings["default"].in_use = 7;
            if (answers > 0) {
                agent.backend.answer(query, cluster::QueryReply::Kind::Response, "n1",
                                     ring::encode_status(answer, 1000));
            }
            agent.backend.answer(query, cluster::QueryReply::Kind::Done);
        });
    };
    agent.start();
    const Outcome waited = muster_at(agent, {"wait", "--ring-agreed", "--timeout", "1ms"});
    CHECK(waited.status == (status == ExitStatus::Done ? status : ExitStatus::NotReached));
    const Outcome other =
        muster_at(agent, {"wait", "--ring-agreed", "--ring", "nosuch", "--timeout", "1ms"});
    CHECK(other.status == ExitStatus::Error);
    CHECK_THAT(other.errors, Contains("there is no ring 'nosuch'"));
    const Outcome outcome = muster_at(agent, {"ring", "status"});
    CHECK(outcome.status == status);
    CHECK_THAT(outcome.output, Contains(words));
}

TEST_CASE("ring export: joins all pages into one object") {
    Agent agent;
    std::vector<Bytes> names;
    names.reserve(200);
    for (int i = 0; i < 200; ++i)
        names.push_back("m" + std::to_string(i));
    fill(agent, names);  // more points than one reply has
    agent.start();
    const Outcome whole = muster_at(agent, {"ring", "export"});
    CHECK(whole.status == ExitStatus::Done);
    CHECK(lines(whole.output) == 1);
    const auto value = api::parse_json(whole.output.substr(0, whole.output.size() - 1),
                                       {.values = 1U << 20U, .depth = 8});
    REQUIRE(value);
    CHECK(value->find("points")->list()->size() == 200 * 448);
    CHECK(value->find("members")->list()->size() == 200);
    CHECK(*value->find("fingerprint")->text() == fingerprint(agent));
}

TEST_CASE("drain: on, status and off") {
    Agent agent;
    agent.start();
    const Outcome before = muster_at(agent, {"drain", "status"});
    CHECK(before.status == ExitStatus::No);
    CHECK(before.output == "this host is not drained\n");
    const Outcome on = muster_at(agent, {"drain", "on"});
    CHECK(on.status == ExitStatus::Done);
    CHECK(on.output == "this host is drained until `muster drain off`\n");
    const Outcome timed = muster_at(agent, {"drain", "on", "--for", "90s", "--format", "json"});
    CHECK(timed.output == "{\"draining\":true,\"until\":\"1970-01-01T00:03:10.000Z\"}\n");
    CHECK(muster_at(agent, {"drain", "status"}).status == ExitStatus::Done);
    const Outcome off = muster_at(agent, {"drain", "off"});
    CHECK(off.status == ExitStatus::Done);
    CHECK(off.output == "this host is not drained\n");
}

TEST_CASE("ring, drain: invalid arguments are usage errors") {
    const Agent agent;
    const auto arguments = GENERATE(values<std::vector<std::string>>({
        {"ring"},
        {"ring", "owners"},
        {"ring", "owners", "-n", "0", "k"},
        {"ring", "owners", "-n", "x", "k"},
        {"ring", "diff"},
        {"ring", "diff", "--with", "n1"},
        {"ring", "diff", "--with", "n1:101"},
        {"ring", "diff", "--with", "n1:-1"},
        {"ring", "diff", "--with", ":1"},
        {"ring", "diff", "--with", "n1:1", "--without", "n2"},
        {"ring", "diff", "--at", "7", "--without", "n2"},
        {"ring", "diff", "--at", "7", "--with", "n2:1"},
        {"ring", "status", "--timeout", "soon"},
        {"drain"},
        {"drain", "on", "--for", ""},
        {"drain", "on", "--for", "0s"},
        {"drain", "on", "--for", "100000h"},
        {"drain", "on", "--for", "-1s"},
    }));
    CAPTURE(arguments);
    CHECK(muster_at(agent, arguments).status == ExitStatus::Usage);
}

TEST_CASE("ring owners: a list from Windows has the same owners, and arguments stay exact") {
    Agent agent;
    fill(agent, {"n1", "n2", "n3"});
    agent.start();
    const std::string clean = muster_at(agent, {"ring", "owners", "k", "l"}).output;
    CHECK(muster_at(agent, {"ring", "owners", "-"}, "\ufeffk\r\nl\r\n").output == clean);
    const std::string utf16("\xff\xfek\0\r\0\n\0l\0", 10);
    CHECK(muster_at(agent, {"ring", "owners", "-"}, utf16).output == clean);
    CHECK_THAT(muster_at(agent, {"ring", "owners", "k\r"}).output, StartsWith("k\\x0d: "));
}

TEST_CASE("ring owners: keeps white space around a key in a list, and warns") {
    Agent agent;
    fill(agent, {"n1"});
    agent.start();
    const Outcome spaced = muster_at(agent, {"ring", "owners", "-"}, "a\nb \n");
    CHECK(spaced.status == ExitStatus::Done);
    CHECK(spaced.output == "a: n1\nb : n1\n");
    CHECK_THAT(spaced.errors, Contains("line 2"));
    CHECK(muster_at(agent, {"ring", "owners", "-"}, "a b\r\n").errors.empty());
}

TEST_CASE("LineReader: the lines do not depend on how the input arrives") {
    using namespace std::string_literals;
    const std::vector<std::string> expected{"k", "",
                                            "\u0a00\u0a05"};  // in UTF-16, with the bytes of LF
    RecordingTerminal terminal;
    terminal.part_size = GENERATE(1U, 2U, 3U, 100U);
    terminal.input = GENERATE("k\n\n\u0a00\u0a05"s, "\ufeffk\r\n\r\n\u0a00\u0a05\r\n"s,
                              "\xff\xfek\0\n\0\n\0\0\n\5\n"s, "\xfe\xff\0k\0\n\0\n\n\0\n\5"s);
    LineReader reader(terminal);
    std::vector<std::string> all;
    for (auto part = reader.read(); part && !part->empty(); part = reader.read())
        all.append_range(*part);
    CHECK(all == expected);
}

TEST_CASE("LineReader: an endless line and invalid UTF-16 are errors") {
    RecordingTerminal terminal;
    terminal.input = GENERATE(std::string(2 * LineReader::max_line, 'k'), std::string("\xff\xfek"));
    CHECK_FALSE(LineReader(terminal).read());
}
