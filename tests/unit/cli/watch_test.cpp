// `muster watch`, against a fake agent, with shell commands.
#include <atomic>
#include <cstdlib>
#include <fstream>
#include <mutex>

#include "agent/frontends/api/protocol/history.h"
#include "cli/commands/history.h"
#include "cli/commands/watch/cursor.h"
#include "tests/support/temp_dir.h"
#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace muster::cli;
using Catch::Matchers::Contains;
using Catch::Matchers::StartsWith;

namespace {

using Lines = std::vector<std::string>;

// A journal, read and written on the server's thread.
struct Journal {
    explicit Journal(Agent& an_agent) : agent(an_agent) {
        agent.backend.sections = {{"agent", {{"name", "n1"}}}, {"tags", {{"role", "web"}}}};
        agent.backend.on_history = [this](const history::Query& question) {
            ++questions;
            if (on_read)
                on_read(question);
            return read(question);
        };
    }
    Result<history::Page> read(const history::Query& question) const {
        history::Page page;
        page.journal = id;
        page.oldest = page.oldest_under_id = oldest;
        page.newest = newest;
        std::uint64_t seq = std::min(std::max(question.from, oldest), newest + 1);
        for (; seq <= newest && page.changes.size() < question.limit; ++seq) {
            history::Change change;
            change.seq = seq;
            change.kind = seq == start ? history::Kind::Start : history::Kind::UserEvent;
            change.subject = "e" + std::to_string(seq);
            page.changes.push_back(change);
        }
        page.more = seq <= newest;
        page.next = page.more ? seq : std::max(question.from, newest + 1);
        return page;
    }

    Agent& agent;
    std::string id = "j1";
    std::uint64_t oldest = 1;
    std::uint64_t newest = 0;
    std::uint64_t start = 0;
    int questions = 0;
    std::function<void(const history::Query&)> on_read;
};

std::string line(std::uint64_t seq) {
    history::Change change;
    change.seq = seq;
    change.kind = history::Kind::UserEvent;
    change.subject = "e" + std::to_string(seq);
    return change_text(history::record_of(change));
}

std::string lines(std::uint64_t from, std::uint64_t to) {
    std::string text;
    for (std::uint64_t seq = from; seq <= to; ++seq)
        text += line(seq);
    return text;
}

// Runs until the terminal fails at the given write, because a watch does not exit by itself.
Outcome until_write(const Agent& agent, int writes, const Lines& arguments) {
    RecordingTerminal terminal;
    terminal.fails_at = writes;
    const std::string path = agent.config.path;
    const ExitStatus status = run(arguments, {.muster_api = path.c_str()}, terminal);
    return {status, terminal.output, terminal.errors};
}

Lines lines_of(const std::string& path) {
    Lines all;
    std::ifstream file(path);
    for (std::string each; std::getline(file, each);)
        all.push_back(each);
    return all;
}

// Returns a command that appends the shell expansion of `what` to `record`, and fails for the
// change numbered `fails_at`.
Lines recording_command(const std::string& record, const std::string& what,
                        const std::string& fails_at) {
    return {"--", "/bin/sh", "-c",
            "printf '%s\\n' \"" + what + "\" >> " + record + "; test $MUSTER_SEQ != " + fails_at};
}

Lines operator+(Lines a, const Lines& b) {
    a.append_range(b);
    return a;
}

}  // namespace

TEST_CASE("watch: prints all pages from --from, and then new events") {
    Agent agent;
    Journal journal(agent);
    journal.newest = 200;
    journal.on_read = [&](const history::Query& question) {
        if (question.from == 201 && journal.newest == 200)
            journal.newest = 201;
        if (question.from > 150)
            agent.later([&] { agent.backend.publish_written(journal.newest = 202); });
    };
    agent.start();
    const Outcome watched = until_write(agent, 202, {"watch", "--from", "1"});
    CHECK(watched.status == ExitStatus::Error);  // its terminal was closed
    CHECK(watched.output == lines(1, 202));
    CHECK(watched.errors.empty());
}

TEST_CASE("watch: prints a gap as its own line") {
    Agent agent;
    Journal journal(agent);
    journal.oldest = 13;
    journal.newest = 13;
    agent.start();
    CHECK_THAT(until_write(agent, 2, {"watch", "--from", "7", "--format", "json"}).output,
               StartsWith("{\"gap\":{\"from\":7,\"to\":12}}\n{\"seq\":13,"));
    CHECK(until_write(agent, 2, {"watch", "--from", "7"}).output ==
          "(changes 7 to 12 are no longer in the journal)\n" + line(13));
}

TEST_CASE("watch: resumes after an agent restart without missing or repeating events") {
    Agent agent;
    Journal journal(agent);
    journal.newest = 3;
    std::atomic<bool> restarted = false;
    journal.on_read = [&](const history::Query&) {
        if (journal.questions == 2) {  // the page after the reply
            agent.later([&] {
                agent.restart();
                restarted = true;
                journal.newest = 6;
            });
        }
    };
    agent.start();
    const Outcome watched = until_write(agent, 6, {"watch", "--from", "1"});
    CHECK(restarted);
    CHECK(watched.output == lines(1, 6));
    CHECK_THAT(watched.errors, Contains("has closed the connection; retrying\n") &&
                                   Contains("muster: resuming at change "));
}

TEST_CASE("watch: fails if no agent is running at the start") {
    const Agent agent;
    const Outcome watched = until_write(agent, 1, {"watch"});
    CHECK(watched.status == ExitStatus::Error);
    CHECK_THAT(watched.errors, Contains("no agent answers at") && !Contains("retrying"));
}

TEST_CASE("watch: an existing cursor overrides --from") {
    Agent agent;
    Journal journal(agent);
    journal.newest = 9;
    agent.start();
    const TempDir folder;
    const Lines asked{"watch", "--cursor", folder / "c", "--from", "4"};
    // An event that could not be printed does not advance the cursor.
    CHECK(until_write(agent, 3, asked).output == lines(4, 6));
    CHECK(**read_cursor(folder / "c") == Cursor{.journal = "j1", .seq = 5});
    CHECK(until_write(agent, 4, asked).output == lines(6, 9));
}

TEST_CASE("watch: saves the cursor before the first event") {
    Agent agent;
    Journal journal(agent);
    journal.newest = 9;
    agent.start();
    const TempDir folder;
    journal.on_read = [&](const history::Query&) {
        agent.later([&] { agent.backend.publish_written(journal.newest = 10); });
    };
    CHECK(until_write(agent, 1, {"watch", "--cursor", folder / "c"}).output == line(10));
    CHECK(**read_cursor(folder / "c") == Cursor{.journal = "j1", .seq = 9});
}

TEST_CASE("watch: a cursor from another journal gives a gap, then the oldest change") {
    Agent agent;
    Journal journal(agent);
    journal.id = "j2";
    journal.oldest = 2;
    journal.newest = 3;
    agent.start();
    const TempDir folder;
    REQUIRE(write_cursor(folder / "c", {.journal = "j1", .seq = 2}));
    const Outcome watched =
        until_write(agent, 3, {"watch", "--format=json", "--cursor", folder / "c"});
    CHECK_THAT(watched.output, StartsWith("{\"gap\":{\"from\":3,\"to\":null}}\n{\"seq\":2,") &&
                                   Contains("\"seq\":3"));
    CHECK_THAT(watched.errors, Contains("the agent has a new journal"));
    CHECK(**read_cursor(folder / "c") == Cursor{.journal = "j2", .seq = 2});
}

TEST_CASE("watch: a cursor beyond the journal's end gives a warning and starts at the end") {
    Agent agent;
    Journal journal(agent);
    journal.newest = 5;
    agent.start();
    const TempDir folder;
    REQUIRE(write_cursor(folder / "c", {.journal = "j1", .seq = 8}));
    journal.on_read = [&](const history::Query&) {
        agent.later([&] { agent.backend.publish_written(journal.newest = 6); });
    };
    const Outcome watched = until_write(agent, 1, {"watch", "--cursor", folder / "c"});
    CHECK(watched.output == line(6));
    CHECK_THAT(watched.errors,
               StartsWith("muster: the journal ends at change 5, before this watch's position"));
}

TEST_CASE("watch: an invalid or unwritable cursor fails before the command runs") {
    Agent agent;
    Journal journal(agent);
    journal.newest = 1;
    agent.start();
    const TempDir folder;
    std::ofstream(folder / "c") << "hello\n";
    const Outcome odd = muster_at(agent, {"watch", "--cursor", folder / "c"});
    CHECK(odd.status == ExitStatus::Error);
    CHECK_THAT(odd.errors, Contains("is not a cursor file"));
    const Outcome unwritable =
        muster_at(agent, Lines{"watch", "--from=1", "--cursor", folder / "no/c"} +
                             recording_command(folder / "record", "$MUSTER_SEQ", "0"));
    CHECK(unwritable.status == ExitStatus::Error);
    CHECK_THAT(unwritable.errors, Contains("cannot write the cursor"));
    CHECK(lines_of(folder / "record").empty());
}

TEST_CASE("watch: runs the command with a hook's variables for each event, until it fails") {
    ::setenv("MUSTER_SECRET", "s", 1);  // NOLINT(concurrency-mt-unsafe): before any thread
    ::setenv("OUR_OWN", "kept", 1);     // NOLINT(concurrency-mt-unsafe)
    Agent agent;
    Journal journal(agent);
    journal.newest = 50;
    agent.start();
    const TempDir folder;
    const std::string note =
        "$MUSTER_KEY $MUSTER_EVENT $MUSTER_USER_EVENT $MUSTER_ATTEMPT $SERF_EVENT $SERF_SELF_NAME "
        "$SERF_SELF_ROLE $MUSTER_HOOK $MUSTER_QUORUM $OUR_OWN${MUSTER_SECRET-}";
    const Lines asked = Lines{"watch", "--cursor", folder / "deploy", "--from=1", "--retries=0"} +
                        recording_command(folder / "record", note, "45");
    const Outcome watched = muster_at(agent, asked);
    CHECK(watched.status == ExitStatus::Error);
    CHECK(watched.output.empty());
    CHECK(watched.errors ==
          "muster: /bin/sh failed for change 45 (exit code 1) after 1 attempt; exiting (the watch "
          "retries this change when it is restarted; see also --on-failure)\n");
    const Lines record = lines_of(folder / "record");
    REQUIRE(record.size() == 45);
    for (std::size_t i = 0; i < record.size(); ++i) {
        const std::string seq = std::to_string(i + 1);
        std::string expected = "j1:deploy:";
        expected.append(seq).append(" user e").append(seq).append(
            " 1 user n1 web deploy none kept");
        CHECK(record[i] == expected);
    }
    CHECK(**read_cursor(folder / "deploy") == Cursor{.journal = "j1", .seq = 44});
    // The next start retries that event with the same key.
    CHECK(muster_at(agent, asked).status == ExitStatus::Error);
    CHECK(lines_of(folder / "record").size() == 46);
    CHECK_THAT(lines_of(folder / "record").back(), StartsWith("j1:deploy:45 user e45 1 "));
}

TEST_CASE("watch: MUSTER_QUORUM does not count a suspected voter without a leader") {
    const bool is_suspect = GENERATE(false, true);
    Agent agent;
    Journal journal(agent);
    journal.newest = 1;
    election::LeaderStatus& view = agent.backend.leader_view;
    view.mode = election::Mode::Quorum;
    view.needed = view.reachable = 2;
    view.voters = {{"n1", true}, {"n2", true}};
    for (auto& member : agent.backend.table)
        member.suspect = is_suspect && member.name == "n2";
    agent.start();
    const TempDir folder;
    (void)muster_at(agent, Lines{"watch", "--from=1", "--retries=0"} +
                               recording_command(folder / "record", "$MUSTER_QUORUM", "1"));
    CHECK(lines_of(folder / "record") == Lines{is_suspect ? "no" : "yes"});
}

TEST_CASE("watch: retries a failed command with the same key") {
    Agent agent;
    Journal journal(agent);
    journal.newest = 3;
    agent.start();
    const TempDir folder;
    const Outcome watched = muster_at(
        agent,
        Lines{"watch", "--cursor", folder / "c", "--name", "page", "--from=2", "--retries=1"} +
            recording_command(folder / "record", "$MUSTER_KEY $MUSTER_ATTEMPT", "2"));
    CHECK(watched.status == ExitStatus::Error);
    CHECK_THAT(watched.errors, Contains("(exit code 1); retrying in ") && !Contains("retry 1 of") &&
                                   Contains("(exit code 1) after 2 attempts; exiting"));
    CHECK(lines_of(folder / "record") == Lines{"j1:page:2 1", "j1:page:2 2"});
    CHECK((*read_cursor(folder / "c"))->seq == 1);
}

TEST_CASE("watch: counts the retries of an event that it will skip") {
    Agent agent;
    Journal journal(agent);
    journal.newest = 1;
    agent.start();
    const TempDir folder;
    // The command removes the cursor's folder, which makes the watch exit after this event.
    std::filesystem::create_directory(folder / "state");
    const Outcome watched = muster_at(agent, {"watch", "--cursor", folder / "state/c", "--from=1",
                                              "--retries=1", "--on-failure=skip", "--", "/bin/sh",
                                              "-c", "rm -rf " + folder / "state" + "; false"});
    CHECK_THAT(watched.errors,
               Contains("s (retry 1 of 1)\n") && Contains("after 2 attempts; skipping it"));
}

TEST_CASE("watch: --on-failure skip continues after the last retry") {
    Agent agent;
    Journal journal(agent);
    journal.newest = 3;
    agent.start();
    const TempDir folder;
    // The command removes the cursor's folder at the last event, which makes the watch exit.
    const std::string away = "echo $MUSTER_SEQ >> " + folder / "record" +
                             "; test $MUSTER_SEQ != 3 || rm -r " + folder / "state" +
                             "; test $MUSTER_SEQ != 2";
    std::filesystem::create_directory(folder / "state");
    const Outcome watched =
        muster_at(agent, {"watch", "--cursor", folder / "state/c", "--from=1", "--retries=0",
                          "--on-failure=skip", "--", "/bin/sh", "-c", away});
    CHECK(watched.status == ExitStatus::Error);
    CHECK_THAT(watched.errors, Contains("for change 2 (exit code 1) after 1 attempt; skipping "
                                        "it\nmuster: cannot write the cursor "));
    CHECK(lines_of(folder / "record") == Lines{"1", "2", "3"});
}

TEST_CASE("watch: the command gets the member list and a distinct key for a gap") {
    Agent agent;
    Journal journal(agent);
    journal.oldest = 13;
    journal.newest = 13;
    agent.start();
    const TempDir folder;
    const Outcome watched = muster_at(
        agent,
        Lines{"watch", "--from=7", "--retries=0", "--on=user,gap"} +
            recording_command(
                folder / "record",
                "$MUSTER_KEY $MUSTER_EVENT ${MUSTER_LOST-} $(cut -f1,3 | tr '\\t\\n' '  ')", "13"));
    CHECK(watched.status == ExitStatus::Error);
    CHECK_THAT(watched.errors,
               StartsWith("muster: changes 7 to 12 are no longer in the journal\n") &&
                   Contains("retries this change when it is restarted with --from 13;"));
    CHECK(lines_of(folder / "record") ==
          Lines{"j1:watch:12 resync 6 n1 web n2 db ", "j1:watch:13 user  "});
}

TEST_CASE("watch: a start list includes recorded members that the agent has not reached yet") {
    Agent agent;
    Journal journal(agent);
    journal.newest = journal.start = 4;
    history::PastSnapshot recorded;
    recorded.members["n3"].state = history::MemberState::Alive;
    recorded.members["n3"].tags = *cluster::encode_tags({{"role", "cache"}});
    recorded.members["n3"].endpoint = *Endpoint::from_bytes(Bytes{10, 0, 0, 3}, 7946);
    agent.backend.past_members = recorded;
    agent.start();
    const TempDir folder;
    muster_at(agent,
              Lines{"watch", "--from=4", "--retries=0"} +
                  recording_command(folder / "record", "$(cut -f1,3 | tr '\\t\\n' '  ')", "4"));
    CHECK(lines_of(folder / "record") == Lines{"n1 web n2 db n3 cache "});
}

TEST_CASE("watch: the command gets the member list for a start event") {
    Agent agent;
    Journal journal(agent);
    journal.newest = journal.start = 4;
    agent.start();
    const TempDir folder;
    (void)muster_at(agent, Lines{"watch", "--from=4", "--retries=0"} +
                               recording_command(folder / "record",
                                                 "$MUSTER_EVENT $(cut -f1 | tr '\\n' ' ')", "4"));
    CHECK(lines_of(folder / "record") == Lines{"start n1 n2 "});
}

TEST_CASE("watch: a command that times out is terminated with its group, and fails") {
    Agent agent;
    Journal journal(agent);
    journal.newest = 1;
    agent.start();
    const Outcome watched = muster_at(agent, {"watch", "--from=1", "--retries=0", "--timeout=200ms",
                                              "--", "/bin/sh", "-c", "sleep 60 & wait"});
    CHECK(watched.status == ExitStatus::Error);
    CHECK_THAT(watched.errors, Contains("for change 1 (timed out after 200ms)"));
}

TEST_CASE("watch: a missing program counts as a failure") {
    Agent agent;
    Journal journal(agent);
    journal.newest = 1;
    agent.start();
    const Outcome watched =
        muster_at(agent, {"watch", "--from=1", "--retries=0", "--", "/no/such/program"});
    CHECK(watched.status == ExitStatus::Error);
    CHECK_THAT(watched.errors, Contains("/no/such/program failed for change 1 (exit code 127)"));
}

TEST_CASE("watch: invalid arguments are usage errors that explain themselves") {
    const Agent agent;
    struct Row {
        Lines arguments;
        const char* says;
    };
    const auto row = GENERATE(values<Row>({
        {{"watch", "--on", "query"}, "queries are not recorded in the history (use a hook"},
        {{"watch", "--on", "user,query:load"}, "'query:load' cannot be watched"},
        {{"watch", "--on", "member-faild"}, "did you mean 'member-failed'?"},
        {{"watch", "--from", "x"}, "--from"},
        {{"watch", "--retries", "1"}, "requires"},
        {{"watch", "--name", "x"}, "requires"},
        {{"watch", "--timeout", "1s"}, "requires"},
        {{"watch", "--on-failure", "skip"}, "requires"},
        {{"watch", "--on-failure", "ignore", "--", "true"}, "--on-failure"},
        {{"watch", "--retries", "101", "--", "true"}, "--retries"},
        {{"watch", "--timeout", "0s", "--", "true"}, "--timeout"},
        {{"watch", "--timeout", "25h", "--", "true"}, "--timeout"},
        {{"watch", "--name", "a:b", "--", "true"}, "invalid name 'a:b'"},
        {{"watch", "--cursor", "/x/.c", "--", "true"}, "the cursor's file name"},
    }));
    CAPTURE(row.arguments);
    const Outcome outcome = muster_at(agent, row.arguments);
    CHECK(outcome.status == ExitStatus::Usage);
    CHECK_THAT(outcome.errors, Contains(row.says));
}
