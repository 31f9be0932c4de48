// Tests that the work for a change does not grow with the history, and that the shortcuts for this
// give the right results. Work is counted in instructions of SQLite's virtual machine.
#include <sqlite3.h>

#include <catch2/catch.hpp>
#include <chrono>
#include <optional>

#include "tests/support/temp_dir.h"
#include "tests/unit/journal/outbox_steps.h"

namespace muster::journal::cost {
namespace {

using history::Change;
using history::Kind;
using Outcome = history::DeliveryOutcome::Type;
using Overtakers = std::vector<std::optional<Kind>>;
using Seqs = std::vector<std::uint64_t>;

// Counts the instructions of all connections that are opened during its lifetime.
class SqliteSteps {
public:
    SqliteSteps() { REQUIRE(sqlite3_auto_extension(entry_point()) == SQLITE_OK); }
    ~SqliteSteps() { sqlite3_cancel_auto_extension(entry_point()); }
    SqliteSteps(const SqliteSteps&) = delete;
    SqliteSteps& operator=(const SqliteSteps&) = delete;

    template <class Work>
    std::uint64_t of(const Work& work) const {
        count = 0;
        work();
        return count;
    }

private:
    using EntryPoint = void (*)();
    static EntryPoint entry_point() { return reinterpret_cast<EntryPoint>(&attach); }
    static int attach(sqlite3* db, const char**, const sqlite3_api_routines*) {
        sqlite3_progress_handler(db, 1, &on_step, nullptr);
        return SQLITE_OK;
    }
    static int on_step(void*) {
        ++count;
        return 0;
    }

    static inline std::uint64_t count = 0;
};

Change about(Kind kind, const Bytes& subject = "x", const Bytes& payload = {}) {
    Change change = join(subject);
    change.kind = kind;
    change.payload = payload;
    if (kind == Kind::MemberFailed)
        change.to = history::MemberState::Failed;
    return change;
}

// A journal whose changes are one second apart. Its dead letters belong to the hook "h".
struct History {
    explicit History(const history::Retention& retention = {}, const std::string& path = "")
        : db(open(path, retention)) {}

    history::AppendResult write(std::vector<Change> changes, bool has_hook = false) {
        for (Change& change : changes)
            change.wall_ns = ++seconds * 1'000'000'000;
        return append(*db, batch(has_hook ? routes({all_to("h")}) : nullptr, std::move(changes)));
    }
    void add_letter(const Change& change) {
        const std::uint64_t seq = write({change}, /*has_hook=*/true).deliveries.at(0).seq;
        append(*db, concluding({outcome("h", seq, Outcome::Dead)}));
    }
    // Gives x new tags `count` times.
    void retag(std::size_t count) {
        std::vector<Change> changes(count, about(Kind::MemberUpdate));
        for (Change& change : changes)
            change.tags = "load-" + std::to_string(++load);
        write(std::move(changes));
    }
    Overtakers overtakers() const {
        Overtakers kinds;
        for (const history::DeadLetter& letter : there(db->dead("")))
            kinds.push_back(letter.overtaken_by);
        return kinds;
    }
    Seqs job_events() const {
        history::Query query;
        query.latest_job_events = true;
        Seqs seqs;
        for (const Change& change : there(db->read(query)).changes)
            seqs.push_back(change.seq);
        return seqs;
    }

    std::unique_ptr<JournalDb> db;
    std::int64_t seconds = 0;
    int load = 0;
};

TEST_CASE("JournalDb: a past view costs the same however long ago the leader changed") {
    const SqliteSteps steps;
    const auto cost_after = [&](std::size_t thousands) {
        History journal;
        Batch first;
        first.changes = {about(Kind::Start), join("x")};
        first.notes = {{0, {}}, {1, {history::NoteKind::Leader, "x"}}};
        REQUIRE(journal.db->append(first));
        for (std::size_t i = 0; i < thousands; ++i)
            journal.retag(1000);
        return steps.of([&] {
            const history::PastSnapshot past =
                there(journal.db->view_at({.seq = thousands * 1000 - 500, .ring = "default"}));
            CHECK(past.leader.value().name == "x");
        });
    };
    CHECK(cost_after(10) <= cost_after(2) * 11 / 10);
}

TEST_CASE("JournalDb: listing dead letters after a change costs the same in a longer history") {
    const Change letter = GENERATE(about(Kind::MemberFailed), about(Kind::ServiceDown, "x", "web"),
                                   about(Kind::UserEvent), about(Kind::LeaderAcquired));
    const bool makes_letters = GENERATE(false, true);
    CAPTURE(to_string(letter.kind), makes_letters);
    const SqliteSteps steps;
    const auto cost_after = [&](std::size_t changes) {
        History journal;
        journal.write({join("x")});
        journal.add_letter(letter);
        journal.retag(changes);
        journal.overtakers();
        return steps.of([&] {
            for (int i = 0; i < 5; ++i) {
                journal.retag(1);
                if (makes_letters)
                    journal.add_letter(about(Kind::ServiceUp, "x", std::to_string(i)));
                journal.overtakers();
            }
        });
    };
    const std::uint64_t in_short_history = cost_after(10);
    CHECK(in_short_history > 0);
    CHECK(cost_after(2000) < 2 * in_short_history);
}

TEST_CASE("JournalDb: letters about one member share the first pass over its history") {
    const SqliteSteps steps;
    const auto cost_with = [&](int letters) {
        History journal;
        for (int i = 0; i < letters; ++i)
            journal.add_letter(about(i % 2 == 0 ? Kind::MemberJoin : Kind::MemberFailed));
        journal.retag(2000);
        return steps.of([&] { journal.overtakers(); });
    };
    CHECK(cost_with(20) < 2 * cost_with(1));
}

TEST_CASE("JournalDb: expiring changes costs the same in a longer history") {
    const SqliteSteps steps;
    const auto cost_with = [&](int retained) {
        History journal({.keep = std::chrono::seconds(retained)});
        journal.add_letter(join("x"));
        for (int written = 0; written < 2 * retained; written += 1000)
            journal.retag(1000);
        const std::uint64_t oldest = there(journal.db->extent()).oldest;
        const std::uint64_t cost = steps.of([&] { journal.retag(1000); });
        CHECK(there(journal.db->extent()).oldest == oldest + 1000);
        return cost;
    };
    CHECK(cost_with(8000) < cost_with(1000) * 21 / 20);
}

TEST_CASE("JournalDb: each listing of dead letters shows the latest change that overtakes them") {
    const TempDir directory;
    History journal({}, directory.file("journal.db"));
    journal.add_letter(join("x"));
    journal.add_letter(about(Kind::ServiceDown, "x", "web"));
    journal.add_letter(about(Kind::ServiceDown, "x", "db"));
    journal.add_letter(join("y"));
    CHECK(journal.overtakers() == Overtakers(4));

    journal.retag(3);
    journal.write({about(Kind::ServiceUp, "y", "db"), about(Kind::ServiceUp, "x", "mail")});
    CHECK(journal.overtakers() == Overtakers(4));

    journal.write({about(Kind::ServiceUp, "x", "web"), about(Kind::MemberFailed)});
    CHECK(journal.overtakers() == Overtakers{Kind::MemberFailed, Kind::ServiceUp, {}, {}});

    journal.add_letter(join("x"));  // the change that overtakes others does not overtake itself
    journal.retag(3);
    const Overtakers expected{Kind::MemberJoin, Kind::ServiceUp, {}, {}, {}};
    CHECK(journal.overtakers() == expected);
    journal.retag(3);
    CHECK(journal.overtakers() == expected);

    journal.db.reset();
    journal.db = open(directory.file("journal.db"));
    CHECK(journal.overtakers() == expected);
}

TEST_CASE("JournalDb: only a newer user event overtakes a letter, whichever arrives first") {
    constexpr std::uint64_t start = 0;
    struct Case {
        std::vector<std::uint64_t> arrivals;  // the letters' Lamport times, and the agent's starts
        std::string marks;
    };
    const Case each = GENERATE_COPY(values<Case>({{{1, 2}, "x-"},
                                                  {{2, 1}, "-x"},
                                                  {{1, 1}, "x-"},
                                                  {{2, 3, 1}, "x-x"},
                                                  {{1, start, 2}, "x-"},
                                                  {{700, start, 1, 2}, "-x-"}}));
    const bool lists_in_between = GENERATE(false, true);
    CAPTURE(each.arrivals, lists_in_between);
    History journal;
    const auto event = [](const Bytes& name, std::uint64_t ltime) {
        Change change = about(Kind::UserEvent, name);
        change.number = ltime;
        return change;
    };
    for (const std::uint64_t ltime : each.arrivals) {
        if (ltime == start)
            journal.write({about(Kind::Start)});
        else
            journal.add_letter(event("deploy", ltime));
        journal.write({event("other", 1000)});
        if (lists_in_between)
            journal.overtakers();
    }
    std::string marks;
    for (const std::optional<Kind>& overtaker : journal.overtakers())
        marks += overtaker == Kind::UserEvent ? 'x' : '-';
    CHECK(marks == each.marks);
}

TEST_CASE("JournalDb: a change that expires between two listings still overtakes a letter") {
    History journal({.keep = std::chrono::seconds(100)});
    journal.add_letter(about(Kind::MemberFailed));
    CHECK(journal.overtakers() == Overtakers(1));
    journal.write({join("x")});
    journal.retag(1000);
    REQUIRE(there(journal.db->extent()).oldest > 2);
    CHECK(journal.overtakers() == Overtakers{Kind::MemberJoin});
}

TEST_CASE("JournalDb: a replay repeats the latest change that its filter selects, however old") {
    History journal;
    journal.add_letter(join("x"));
    journal.retag(2000);
    journal.overtakers();
    const auto selects = [](const Change& change) {
        return change.kind == Kind::MemberJoin || change.tags == "load-7" ||
               change.tags == "load-9";
    };
    Batch replay = concluding({outcome("h", 1, Outcome::Replayed)});
    replay.routes = routes({{"h", 100, selects}});
    const std::vector<Change> replayed = append(*journal.db, replay).replayed;
    REQUIRE(replayed.size() == 2);
    CHECK(replayed[0].kind == Kind::MemberJoin);
    CHECK(replayed[1].tags == "load-9");
}

TEST_CASE("JournalDb: listing the job events again costs the same in a longer history") {
    const SqliteSteps steps;
    const auto cost_after = [&](std::size_t changes) {
        History journal;
        journal.write({about(Kind::JobClaimed)});
        journal.retag(changes);
        journal.job_events();
        journal.retag(1);
        return steps.of([&] { CHECK(journal.job_events() == Seqs{1}); });
    };
    CHECK(cost_after(2000) < 2 * cost_after(10));
}

TEST_CASE("JournalDb: each listing has the last retained claim and skip of each job") {
    History journal({.keep = std::chrono::seconds(2000)});
    CHECK(journal.job_events().empty());
    journal.write({about(Kind::JobClaimed, "a"), about(Kind::JobSkipped, "a"),
                   about(Kind::JobClaimed, "b"), about(Kind::UserEvent, "b")});
    CHECK(journal.job_events() == Seqs{1, 2, 3});
    journal.write({about(Kind::JobClaimed, "a"), about(Kind::JobClaimed, "a")});
    CHECK(journal.job_events() == Seqs{2, 3, 6});

    std::vector<Change> others;
    for (std::uint64_t i = 1; i < history::max_page_size; ++i)
        others.push_back(about(Kind::JobClaimed, std::to_string(i)));
    journal.write(others);
    const Seqs newest = journal.job_events();
    CHECK(newest.size() == history::max_page_size);
    CHECK(newest.front() == 6);

    journal.retag(4000);
    CHECK(journal.job_events().empty());
}

}  // namespace
}  // namespace muster::journal::cost
