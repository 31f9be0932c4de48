// `muster history` and `muster members --at` against a fake agent.
#include <mutex>

#include "agent/core/cluster/tags/tags.h"
#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace muster::cli;
using Catch::Matchers::Contains;
using Catch::Matchers::StartsWith;

namespace {

// A journal that retains a range of user events. Each is named after its number.
struct FakeJournal {
    std::uint64_t oldest = 1;
    std::uint64_t newest = 0;
    std::uint64_t page = 1000;

    history::Page read(std::uint64_t wanted) const {
        history::Page page_of;
        page_of.oldest = oldest;
        page_of.newest = newest;
        std::uint64_t seq = std::max(wanted, oldest);
        for (; seq <= newest && page_of.changes.size() < page; ++seq) {
            history::Change change;
            change.seq = seq;
            change.kind = history::Kind::UserEvent;
            change.subject = "e" + std::to_string(seq);
            page_of.changes.push_back(change);
        }
        page_of.next = seq;
        page_of.more = seq <= newest;
        return page_of;
    }
};

// Records the queries on the server's thread. Read them after the command has returned.
struct QueryRecorder {
    explicit QueryRecorder(Agent& agent) {
        agent.backend.on_history = [this](const history::Query& query) {
            const std::lock_guard lock(mutex);
            queries.push_back(query);
            return answer ? answer(query) : journal.read(query.from);
        };
        agent.backend.on_members_at = [this](const history::PointInTime& moment) {
            const std::lock_guard lock(mutex);
            moments.push_back(moment);
            return view;
        };
    }
    std::vector<std::uint64_t> froms() {
        const std::lock_guard lock(mutex);
        std::vector<std::uint64_t> all;
        all.reserve(queries.size());
        for (const history::Query& query : queries)
            all.push_back(query.from);
        return all;
    }

    FakeJournal journal;
    std::function<Result<history::Page>(const history::Query&)> answer;
    Result<history::PastSnapshot> view = history::PastSnapshot{};
    std::mutex mutex;
    std::vector<history::Query> queries;
    std::vector<history::PointInTime> moments;
};

const std::string header = "SEQ     TIME                      EVENT            DESCRIPTION\n";

std::string line(std::uint64_t seq) {
    const std::string number = std::to_string(seq);
    return number + std::string(8 - number.size(), ' ') +
           "1970-01-01T00:00:00.000Z  user             event e" + number + " (0 bytes)\n";
}

// Runs a command whose output is closed at the given write.
Outcome until_write(const Agent& agent, int writes, const std::vector<std::string>& arguments) {
    RecordingTerminal terminal;
    terminal.fails_at = writes;
    const std::string path = agent.config.path;
    const ExitStatus status = run(arguments, {.muster_api = path.c_str()}, terminal);
    return {status, terminal.output, terminal.errors};
}

}  // namespace

TEST_CASE("history: prints all pages in order under one header") {
    Agent agent;
    QueryRecorder recorder(agent);
    recorder.journal = {.oldest = 1, .newest = 5, .page = 2};
    agent.start();
    const Outcome all = muster_at(agent, {"history"});
    CHECK(all.status == ExitStatus::Done);
    CHECK(all.output == header + line(1) + line(2) + line(3) + line(4) + line(5));
    CHECK(recorder.froms() == std::vector<std::uint64_t>{0, 3, 5});
}

TEST_CASE("history: an empty history is not an error") {
    Agent agent;
    const QueryRecorder recorder(agent);
    agent.start();
    const Outcome none = muster_at(agent, {"history"});
    CHECK(none.status == ExitStatus::Done);
    CHECK(none.output.empty());
    CHECK(none.errors.empty());
    // The name may be mistyped, so there is a hint.
    const Outcome nobody = muster_at(agent, {"history", "--member", "n9"});
    CHECK(nobody.status == ExitStatus::Done);
    CHECK(nobody.output.empty());
    CHECK(nobody.errors == "muster: no history for member 'n9' (see muster members)\n");
    CHECK(muster_at(agent, {"history", "--member", "n9", "--since", "1m"}).errors ==
          "muster: no history for member 'n9' in this range\n");
}

TEST_CASE("history: the flags reach the journal query") {
    Agent agent;
    QueryRecorder recorder(agent);
    recorder.journal = {.oldest = 1, .newest = 7, .page = 2};
    agent.start();
    CHECK(muster_at(agent, {"history", "--member", "n1", "--from", "4"}).output ==
          header + line(4) + line(5) + line(6) + line(7));
    CHECK(recorder.froms() == std::vector<std::uint64_t>{4, 6});
    for (const history::Query& query : recorder.queries) {
        CHECK(query.member == "n1");
        CHECK_FALSE(query.since_ns);
    }
    recorder.queries.clear();
    CHECK(muster_at(agent, {"history", "--since", "10m"}).status == ExitStatus::Done);
    REQUIRE(recorder.queries.size() == 4);
    REQUIRE(recorder.queries[0].since_ns);
    const std::int64_t now = std::chrono::duration_cast<std::chrono::nanoseconds>(
                                 std::chrono::system_clock::now().time_since_epoch())
                                 .count();
    CHECK(*recorder.queries[0].since_ns <= now - 600'000'000'000);
    CHECK(recorder.queries[0].member.empty());
    // Later pages continue by number.
    CHECK_FALSE(recorder.queries[1].since_ns);
    CHECK(recorder.queries[1].from == 3);
}

TEST_CASE("history: --until stops at the first page that passes the time") {
    Agent agent;
    QueryRecorder recorder(agent);
    recorder.journal = {.oldest = 1, .newest = 9, .page = 2};
    recorder.answer = [&](const history::Query& query) {
        history::Page page = recorder.journal.read(query.from);
        for (history::Change& change : page.changes)
            change.wall_ns = change.seq > 3 ? 61'000'000'000 : 0;
        return page;
    };
    agent.start();
    CHECK(muster_at(agent, {"history", "--until", "1970-01-01 00:01Z"}).output ==
          header + line(1) + line(2) + line(3));
    CHECK(recorder.froms() == std::vector<std::uint64_t>{0, 3});
}

TEST_CASE("history: reports trimmed changes once, where they are missing") {
    Agent agent;
    QueryRecorder recorder(agent);
    recorder.journal = {.oldest = 10, .newest = 11, .page = 1000};
    agent.start();
    CHECK(muster_at(agent, {"history", "--from", "3"}).output ==
          header + "(changes 3 to 9 are no longer in the journal)\n" + line(10) + line(11));
    CHECK_THAT(muster_at(agent, {"history", "--from", "9", "--format", "json"}).output,
               StartsWith("{\"gap\":{\"from\":9,\"to\":9}}\n{\"seq\":10,"));
    CHECK(muster_at(agent, {"history", "--from", "10"}).output == header + line(10) + line(11));
    // Without --from, nothing is missing.
    CHECK(muster_at(agent, {"history"}).output == header + line(10) + line(11));
}

TEST_CASE("history --follow: prints each change once, in order, under one header") {
    Agent agent;
    QueryRecorder recorder(agent);
    recorder.journal = {.oldest = 1, .newest = 2, .page = 1000};
    recorder.answer = [&](const history::Query& query) -> Result<history::Page> {
        // Each query adds a change, which is published before it is stored.
        if (recorder.queries.size() > 1)
            ++recorder.journal.newest;
        agent.later([&agent] {
            agent.backend.publish(cluster::IncomingEvent{.ltime = 1, .name = "e", .payload = {}});
        });
        return recorder.journal.read(query.from);
    };
    agent.start();
    const Outcome followed = until_write(agent, 3, {"history", "--follow"});
    CHECK(followed.status == ExitStatus::Error);  // its terminal was closed
    CHECK(followed.output == header + line(1) + line(2) + line(3) + line(4));
    CHECK(recorder.froms() == std::vector<std::uint64_t>{0, 3, 4});
}

TEST_CASE("history --follow: polls even without a stream record") {
    Agent agent;
    QueryRecorder recorder(agent);
    recorder.journal = {.oldest = 1, .newest = 0, .page = 1000};
    recorder.answer = [&](const history::Query& query) -> Result<history::Page> {
        if (recorder.queries.size() > 1)
            ++recorder.journal.newest;
        return recorder.journal.read(query.from);
    };
    agent.start();
    CHECK(until_write(agent, 2, {"history", "--follow"}).output == header + line(1));
}

TEST_CASE("history --follow: reports changes that were trimmed meanwhile") {
    Agent agent;
    QueryRecorder recorder(agent);
    recorder.journal = {.oldest = 1, .newest = 2, .page = 1000};
    recorder.answer = [&](const history::Query& query) -> Result<history::Page> {
        if (recorder.queries.size() > 1)
            recorder.journal = {.oldest = 8, .newest = 8, .page = 1000};
        return recorder.journal.read(query.from);
    };
    agent.start();
    CHECK(until_write(agent, 2, {"history", "--follow"}).output ==
          header + line(1) + line(2) + "(changes 3 to 7 are no longer in the journal)\n" + line(8));
}

TEST_CASE("history --follow: exits with the agent's error") {
    Agent agent;
    QueryRecorder recorder(agent);
    recorder.journal = {.oldest = 1, .newest = 1, .page = 1000};
    recorder.answer = [&](const history::Query& query) -> Result<history::Page> {
        if (recorder.queries.size() > 1)
            return Error{"cannot read journal.db: disk I/O error"};
        return recorder.journal.read(query.from);
    };
    agent.start();
    const Outcome outcome = muster_at(agent, {"history", "--follow"});
    CHECK(outcome.status == ExitStatus::Error);
    CHECK(outcome.output == header + line(1));
    CHECK(outcome.errors ==
          "muster: the history cannot be read: cannot read journal.db: disk I/O error\n");
}

TEST_CASE("members --at: shows a past member list as text and JSON") {
    Agent agent;
    QueryRecorder recorder(agent);
    history::PastSnapshot past;
    past.seq = 9;
    past.members["n7"].endpoint = *Endpoint::parse("10.0.0.7:7946", 0);
    past.members["n7"].state = history::MemberState::Suspect;
    past.members["n8"].state = history::MemberState::Failed;
    past.members["n8"].endpoint = *Endpoint::parse("10.0.0.8:7946", 0);
    past.members["n8"].tags = *cluster::encode_tags({{"role", "web"}});
    recorder.view = past;
    agent.start();
    const Outcome text = muster_at(agent, {"members", "--at", "9"});
    CHECK(text.status == ExitStatus::Done);
    CHECK_THAT(text.output, StartsWith("NAME") && Contains("n7") && Contains("suspect") &&
                                Contains("failed") && Contains("role=web") && !Contains("n1"));
    const Outcome json = muster_at(agent, {"members", "--at", "1970-01-01 00:01", "--format=json"});
    CHECK_THAT(json.output, Contains("\"name\":\"n7\"") && Contains("\"status\":\"suspect\"") &&
                                Contains("\"name\":\"n8\"") && Contains("\"index\":9"));
    REQUIRE(recorder.moments.size() == 2);
    CHECK(recorder.moments[0].seq == 9U);
    CHECK_FALSE(recorder.moments[1].seq);
    CHECK(recorder.moments[1].wall_ns == 60'000'000'000);
    CHECK_THAT(muster_at(agent, {"members", "--at", "9", "--status", "ALIVE, left"}).output,
               Contains("n7") && !Contains("n8"));
    CHECK_THAT(muster_at(agent, {"members", "--at", "9", "--tag", "role=w.b"}).output,
               Contains("n8") && !Contains("n7"));
    CHECK_THAT(muster_at(agent, {"members", "--at", "9", "--name", "n*"}).errors,
               Contains("write .* for any text"));
}

TEST_CASE("members --at, ring show --at: say if the agent was starting") {
    const bool is_starting = GENERATE(false, true);
    Agent agent;
    QueryRecorder recorder(agent);
    recorder.view->is_starting = is_starting;
    agent.start();
    CHECK(muster_at(agent, {"members", "--at", "9"}).errors.contains("was starting") ==
          is_starting);
    CHECK(muster_at(agent, {"ring", "show", "--at", "9"}).output.contains("was starting") ==
          is_starting);
    for (const Outcome& json : {muster_at(agent, {"members", "--at", "9", "--json"}),
                                muster_at(agent, {"ring", "show", "--at", "9", "--json"})}) {
        CHECK(json.status == ExitStatus::Done);
        CHECK(json.output.contains(is_starting ? R"("starting":true)" : "starting") == is_starting);
    }
}

TEST_CASE("members --at: an invalid or trimmed time is an error") {
    Agent agent;
    QueryRecorder recorder(agent);
    recorder.view->unavailable_reason =
        "change 1 is before what is kept: the oldest view is that after change 5";
    agent.start();
    const Outcome odd = muster_at(agent, {"members", "--at", "earlier"});
    CHECK(odd.status == ExitStatus::Usage);
    CHECK_THAT(odd.errors,
               StartsWith("muster: --at: ") && Contains("'earlier'") && Contains("number"));
    CHECK(recorder.moments.empty());
    const Outcome old = muster_at(agent, {"members", "--at", "1"});
    CHECK(old.status == ExitStatus::Error);
    CHECK(old.errors ==
          "muster: change 1 is before what is kept: the oldest view is that after change 5\n");
    CHECK(old.output.empty());
}

TEST_CASE("history, members --at: invalid command lines are usage errors") {
    const Agent agent;
    const auto arguments = GENERATE(values<std::vector<std::string>>({
        {"history", "n1"},
        {"history", "--from", "x"},
        {"history", "--from", "-1"},
        {"history", "--since", "earlier"},
        {"history", "--since", "-1s"},
        {"history", "--at", "3"},
        {"members", "--at"},
        {"members", "--at", "3", "--watch"},
        {"history", "--since", "12"},
        {"history", "--since", "1h", "--until", "2h"},
        {"history", "--until", "1h", "--follow"},
    }));
    CAPTURE(arguments);
    CHECK(muster_at(agent, arguments).status == ExitStatus::Usage);
}
