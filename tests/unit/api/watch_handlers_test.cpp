// `watch`, in both encodings (docs/api.md): every change once and in order, gaps, and clients that
// do not read.
#include "agent/frontends/api/handlers/read_limiter.h"
#include "agent/frontends/api/protocol/watch.h"
#include "tests/unit/api/test_session.h"

using namespace muster;
using namespace muster::api;
using Catch::Matchers::Contains;
using Catch::Matchers::EndsWith;
using Catch::Matchers::StartsWith;
using history::Kind;

namespace {

// The limits of agent/frontends/api/handlers/watch.cpp.
constexpr std::uint64_t page_size = 64;
constexpr std::uint64_t report_interval = 256;
constexpr std::uint64_t max_watches = 8;

// A fake journal of user events, in which every tenth change is a member failure.
struct FakeJournal {
    std::uint64_t oldest = 1;
    std::uint64_t newest = 0;
    std::string id = "j1";

    history::Page read(const history::Query& question) const {
        history::Page page;
        page.journal = id;
        page.oldest = page.oldest_under_id = oldest;
        page.newest = newest;
        std::uint64_t seq = std::min(std::max(question.from, oldest), newest + 1);
        for (; seq <= newest && page.changes.size() < question.limit; ++seq) {
            history::Change change;
            change.seq = seq;
            change.kind = seq % 10 == 0 ? Kind::MemberFailed : Kind::UserEvent;
            change.subject = "e" + std::to_string(seq);
            page.changes.push_back(change);
        }
        page.more = seq <= newest;
        page.next = page.more ? seq : std::max(question.from, newest + 1);
        return page;
    }
};

struct WatchFixture {
    WatchFixture() {
        backend.on_history = [this](const history::Query& question) -> Result<history::Page> {
            if (!read_error.empty())
                return Error{read_error};
            return fake_journal.read(question);
        };
        conn.send(handshake(/*extended=*/true));
        conn.take_output();
    }
    void write(std::uint64_t newest) {
        fake_journal.newest = newest;
        conn.session->on_written(newest);
    }
    // Returns a short description of each record received since the last call.
    std::vector<std::string> take_output() {
        std::vector<std::string> words;
        const auto objects = objects_in(conn.take_output());
        for (std::size_t i = 0; i + 1 < objects.size(); i += 2) {
            const auto header = decode<ResponseHeader>(objects[i], "reply");
            REQUIRE(header);
            if (!header->error.empty()) {
                words.push_back("error: " + header->error);
                continue;
            }
            if (objects[i + 1].find("Journal") != nullptr) {
                const auto reply = commands::watch.decode_reply(objects[i + 1]);
                REQUIRE(reply);
                words.push_back(reply->journal + " from " + std::to_string(reply->from));
                continue;
            }
            const auto record = decode<WatchRecord>(objects[i + 1], "record");
            REQUIRE(record);
            if (record->change) {
                words.push_back(std::to_string(record->change->seq));
            } else if (record->gap) {
                words.push_back("gap " + std::to_string(record->gap->from) + "-" +
                                std::to_string(record->gap->to));
            } else {
                words.push_back((record->is_done() ? "done, next " : "next ") +
                                std::to_string(record->next));
            }
        }
        return words;
    }
    std::vector<std::string> watch(const WatchRequest& wanted, std::uint64_t seq = 2) {
        conn.session->receive(request("watch", seq, wanted));
        return take_output();
    }

    FakeBackend backend;
    FakeJournal fake_journal;
    std::string read_error;
    TestSession conn{backend};
};

using Summaries = std::vector<std::string>;

Summaries numbers(std::uint64_t from, std::uint64_t to) {
    Summaries words;
    for (std::uint64_t seq = from; seq <= to; ++seq)
        words.push_back(std::to_string(seq));
    return words;
}

Summaries operator+(Summaries a, const Summaries& b) {
    a.append_range(b);
    return a;
}

}  // namespace

TEST_CASE("RpcSession: awaits the changes that a watch sends, and the user events of a stream") {
    WatchFixture fixture;
    const auto awaits = [&](Kind kind, const Bytes& subject) {
        history::Change change;
        change.kind = kind;
        change.subject = subject;
        return fixture.conn.session->awaits(change);
    };
    CHECK_FALSE(awaits(Kind::UserEvent, "deploy"));
    fixture.watch({.from = {}, .on = "user:deploy"});
    CHECK(awaits(Kind::UserEvent, "deploy"));
    CHECK_FALSE(awaits(Kind::UserEvent, "restart"));
    fixture.conn.send(request("stream", 3, StreamRequest{.type = "user:restart,member-update"}));
    CHECK(awaits(Kind::UserEvent, "restart"));
    CHECK_FALSE(awaits(Kind::MemberUpdate, "web-1"));
}

TEST_CASE("RpcSession: a watch of service events awaits the member updates that cause them") {
    WatchFixture fixture;
    fixture.watch({.from = {}, .on = GENERATE("service-up", "service-down")});
    history::Change change;
    change.kind = Kind::MemberUpdate;
    CHECK(fixture.conn.session->awaits(change));
    change.kind = Kind::UserEvent;
    CHECK_FALSE(fixture.conn.session->awaits(change));
}

TEST_CASE("watch: reports changes that the disk holds back, and later sends each once") {
    WatchFixture fixture;
    fixture.fake_journal.newest = 2;
    fixture.backend.held_back_changes = 1;
    CHECK(fixture.watch({.from = 2, .limit = 3}) == Summaries{"j1 from 2", "2", "gap 3-2"});
    fixture.write(2);  // a failed retry
    CHECK(fixture.take_output().empty());
    fixture.backend.held_back_changes = 2;
    fixture.write(2);
    CHECK(fixture.take_output() == Summaries{"gap 3-2"});
    fixture.backend.held_back_changes = 0;
    fixture.write(4);
    CHECK(fixture.take_output() == Summaries{"3", "4", "done, next 5"});
}

TEST_CASE("watch: sends stored changes from the given number, then new ones") {
    WatchFixture fixture;
    fixture.fake_journal.newest = 5;
    CHECK(fixture.watch({.from = 3, .on = {}}) == Summaries{"j1 from 3", "3", "4", "5"});
    CHECK(fixture.conn.session->is_subscribed());
    CHECK(fixture.take_output().empty());
    fixture.write(6);
    fixture.write(8);
    CHECK(fixture.take_output() == Summaries{"6", "7", "8"});
    fixture.write(8);  // a write that stored only hook results
    CHECK(fixture.take_output().empty());
}

TEST_CASE("watch: starts at the end by default, and at the oldest change for From 0") {
    WatchFixture fixture;
    fixture.fake_journal = {.oldest = 4, .newest = 6};
    CHECK(fixture.watch({}) == Summaries{"j1 from 7"});
    CHECK(fixture.watch({.from = 0, .on = {}}, 3) == Summaries{"j1 from 4", "4", "5", "6"});
}

TEST_CASE("watch: sends a history of many pages completely and in order") {
    WatchFixture fixture;
    fixture.fake_journal.newest = 5 * page_size + 3;
    CHECK(fixture.watch({.from = 1, .on = {}}) ==
          Summaries{"j1 from 1"} + numbers(1, fixture.fake_journal.newest));
}

TEST_CASE("watch: reports trimmed changes as a gap, at the start and later") {
    WatchFixture fixture;
    fixture.fake_journal = {.oldest = 7, .newest = 8};
    CHECK(fixture.watch({.from = 3, .on = {}}) == Summaries{"j1 from 3", "gap 3-6", "7", "8"});
    fixture.fake_journal.oldest = 20;
    fixture.write(21);
    CHECK(fixture.take_output() == Summaries{"gap 9-19", "20", "21"});
    fixture.fake_journal.oldest = 31;  // no change follows the gap
    fixture.write(30);
    CHECK(fixture.take_output() == Summaries{"gap 22-30"});
    fixture.write(31);
    CHECK(fixture.take_output() == Summaries{"31"});
}

TEST_CASE("watch: the filter applies to changes but not to gaps") {
    WatchFixture fixture;
    fixture.fake_journal = {.oldest = 5, .newest = 25};
    CHECK(fixture.watch({.from = 1, .on = "member-failed, user:e12"}) ==
          Summaries{"j1 from 1", "gap 1-4", "10", "12", "20"});
}

TEST_CASE("watch: reports its position after many changes that do not match") {
    WatchFixture fixture;
    fixture.watch({.from = 1, .on = "leader-lost"});
    fixture.write(report_interval - 1);
    CHECK(fixture.take_output().empty());
    fixture.write(report_interval);
    CHECK(fixture.take_output() == Summaries{"next " + std::to_string(report_interval + 1)});
    fixture.write(report_interval + 1);
    CHECK(fixture.take_output().empty());
}

TEST_CASE("watch: ends at its limit with the number to resume from") {
    WatchFixture fixture;
    fixture.fake_journal.newest = 2;
    CHECK(fixture.watch({.from = 1, .on = {}, .limit = 3}) == Summaries{"j1 from 1", "1", "2"});
    fixture.write(9);
    CHECK(fixture.take_output() == Summaries{"3", "done, next 4"});
    fixture.write(10);
    CHECK(fixture.take_output().empty());
    CHECK_FALSE(fixture.conn.session->is_subscribed());
    // Its Seq is free again.
    CHECK(fixture.watch({.from = 4, .on = {}, .limit = 1}) ==
          Summaries{"j1 from 4", "4", "done, next 5"});
}

TEST_CASE("watch: reads and buffers nothing while the client is congested") {
    WatchFixture fixture;
    fixture.fake_journal.newest = 10 * page_size;
    fixture.backend.replies_at_once = false;
    fixture.conn.session->receive(request("watch", 2, WatchRequest{.from = 1, .on = {}}));
    fixture.backend.complete_one();  // the read for the reply
    fixture.backend.complete_one();  // the first page
    CHECK(fixture.take_output().size() == 1 + page_size);
    fixture.conn.link.full = true;
    fixture.backend.complete_one();  // this page was already requested
    CHECK(fixture.take_output().size() == page_size);
    CHECK(fixture.backend.pending.empty());
    fixture.write(fixture.fake_journal.newest + 1000);
    fixture.write(fixture.fake_journal.newest + 1000);
    CHECK(fixture.backend.pending.empty());
    CHECK(fixture.conn.link.sent.empty());
    fixture.conn.link.full = false;
    fixture.conn.session->resume();
    CHECK(fixture.backend.pending.size() == 1);
    fixture.backend.complete_one();
    CHECK(fixture.take_output().front() == std::to_string(2 * page_size + 1));
}

TEST_CASE("watch: a change written during a page read is in the next page") {
    WatchFixture fixture;
    fixture.watch({.from = 1, .on = {}});
    fixture.backend.replies_at_once = false;
    fixture.write(1);
    fixture.write(2);
    REQUIRE(fixture.backend.pending.size() == 1);
    fixture.fake_journal.newest = 1;  // the journal's state at the time of the read
    fixture.backend.complete_one();
    CHECK(fixture.take_output() == Summaries{"1"});
    fixture.write(2);
    fixture.backend.complete_one();
    CHECK(fixture.take_output() == Summaries{"2"});
    CHECK(fixture.backend.pending.empty());
}

TEST_CASE("watch: concurrent reads are queued, and none is rejected") {
    FakeBackend backend;
    FakeJournal fake_journal;
    backend.on_history = [&](const history::Query& question) {
        return fake_journal.read(question);
    };
    TestSession first(backend);
    std::vector<std::shared_ptr<RpcSession>> all;
    for (int i = 0; i < 10; ++i) {
        all.push_back(std::make_shared<RpcSession>(
            ServerContext{*first.application, first.config, first.stats}, first.link,
            TestSession::full_access()));
        all.back()->receive("{\"Command\":\"watch\",\"From\":1}\n");
    }
    first.take_output();
    backend.replies_at_once = false;
    fake_journal.newest = 1;
    for (const auto& each : all)
        each->on_written(1);
    CHECK(backend.pending.size() == ReadLimiter::max_reads);
    all[0].reset();  // a disconnected client must not block the others
    std::size_t answered = 0;
    for (; !backend.pending.empty(); ++answered)
        backend.complete_one();
    CHECK(answered == 10);
    std::size_t lines = 0;
    for (const char c : first.take_output())
        lines += c == '\n' ? 1 : 0;
    CHECK(lines == 9);
}

TEST_CASE("watch: can be stopped during a page read") {
    WatchFixture fixture;
    fixture.watch({.from = 1, .on = {}});
    fixture.backend.replies_at_once = false;
    fixture.write(3);
    fixture.conn.session->receive(request("stop", 3, StopRequest{.stop = 2}));
    fixture.conn.take_output();
    fixture.backend.complete_one();
    CHECK(fixture.take_output().empty());
    CHECK_FALSE(fixture.conn.session->is_subscribed());
}

TEST_CASE("watch: ends with an error if the journal is unreadable or replaced") {
    WatchFixture fixture;
    fixture.watch({.from = 1, .on = {}});
    fixture.read_error = "cannot read journal.db: disk I/O error";
    fixture.write(1);
    CHECK(fixture.take_output() == Summaries{"error: cannot read journal.db: disk I/O error"});
    CHECK_FALSE(fixture.conn.session->is_subscribed());
    CHECK(fixture.watch({.from = 1, .on = {}}) ==
          Summaries{"error: cannot read journal.db: disk I/O error"});
    fixture.read_error.clear();
    fixture.watch({.from = 2, .on = {}});
    fixture.fake_journal.id = "j2";
    fixture.write(2);
    const Summaries words = fixture.take_output();
    REQUIRE(words.size() == 1);
    CHECK_THAT(words[0], StartsWith("error: the journal was replaced"));
}

TEST_CASE("watch: a position beyond the journal starts at its end") {
    WatchFixture fixture;
    fixture.fake_journal.newest = 5;
    CHECK(fixture.watch({.from = 9, .on = {}}) == Summaries{"j1 from 6"});
    fixture.write(6);
    CHECK(fixture.take_output() == Summaries{"6"});
}

TEST_CASE("watch: an invalid request is rejected with the reason") {
    WatchFixture fixture;
    CHECK(fixture.watch({.from = {}, .on = "member-failed, query:load"}) ==
          Summaries{
              "error: watch: field On: 'query:load' cannot be watched: queries are not recorded "
              "in the history (use a hook, see muster-hooks(7))"});
    const Summaries odd = fixture.watch({.from = {}, .on = "member-faild"});
    REQUIRE(odd.size() == 1);
    CHECK_THAT(odd[0], Contains("did you mean 'member-failed'?"));
    const Summaries large = fixture.watch({.from = {}, .on = "user:" + Bytes(5000, 'x')});
    REQUIRE(large.size() == 1);
    CHECK_THAT(large[0], Contains("the list has 5005 bytes, and the limit is 4096"));
    CHECK(fixture.watch({.from = {}, .on = "*"}) == Summaries{"j1 from 1"});
    CHECK(fixture.watch({}) == Summaries{"error: Stream with given sequence exists"});
    for (std::uint64_t seq = 3; seq < 2 + max_watches; ++seq)
        CHECK(fixture.watch({}, seq) == Summaries{"j1 from 1"});
    const Summaries many = fixture.watch({}, 99);
    REQUIRE(many.size() == 1);
    CHECK_THAT(many[0], Contains("which is the limit"));
}

TEST_CASE("watch: JSON has one line for the reply and for each change or gap") {
    FakeBackend backend;
    FakeJournal fake_journal{.oldest = 3, .newest = 3};
    backend.on_history = [&](const history::Query& question) {
        return fake_journal.read(question);
    };
    TestSession conn(backend);
    const std::string output =
        conn.send("{\"Command\":\"watch\",\"Seq\":4,\"From\":1,\"Limit\":1}\n");
    CHECK_THAT(output, StartsWith("{\"Seq\":4,\"Error\":\"\",\"From\":1,\"Journal\":\"j1\","
                                  "\"Newest\":3,\"Oldest\":3}\n"
                                  "{\"Seq\":4,\"Error\":\"\",\"Gap\":{\"From\":1,\"To\":2}}\n"
                                  "{\"Seq\":4,\"Error\":\"\",\"Change\":{\"Addr\":\"\",") &&
                           Contains(",\"Event\":\"user\",") && Contains(",\"Seq\":3,\"Subject\"") &&
                           EndsWith("{\"Seq\":4,\"Error\":\"\",\"Done\":true,\"Next\":4}\n"));
    CHECK_THAT(conn.send("{\"Command\":\"watch\",\"From\":\"x\"}\n"),
               StartsWith("{\"Seq\":0,\"Error\":\"watch: field From"));
}

TEST_CASE("watch: read-only clients and Serf's clients are allowed") {
    FakeBackend backend;
    FakeJournal fake_journal{.oldest = 1, .newest = 1};
    backend.on_history = [&](const history::Query& question) {
        return fake_journal.read(question);
    };
    TestSession conn(backend, Access{});
    conn.send(handshake());
    const auto output =
        objects_in(conn.send(request("watch", 2, WatchRequest{.from = 1, .on = {}})));
    REQUIRE(output.size() == 4);
    CHECK(commands::watch.decode_reply(output[1])->journal == "j1");
    CHECK(decode<WatchRecord>(output[3], "record")->change->subject == "e1");
}

TEST_CASE("watch: only a watch of members waits until a restarted agent has reached them") {
    WatchFixture fixture;
    fixture.backend.start_of_pause = 5;
    fixture.write(10);
    CHECK(fixture.watch({.from = 9, .on = "member-failed"}) == Summaries{"j1 from 9"});
    CHECK(fixture.watch({.from = 9, .on = "user"}, 3) == Summaries{"j1 from 9", "9"});
    fixture.backend.start_of_pause.reset();
    fixture.write(10);
    CHECK(fixture.take_output() == Summaries{"10"});
}

TEST_CASE("watch: only a new watch that has to wait begins at the start of this run") {
    WatchFixture fixture;
    fixture.backend.start_of_pause = 9;
    fixture.write(10);
    CHECK(fixture.watch({.on = "member-failed"}) == Summaries{"j1 from 9"});
    CHECK(fixture.watch({.on = "user"}, 3) == Summaries{"j1 from 11"});
    fixture.backend.start_of_pause.reset();
    fixture.write(10);
    CHECK(fixture.take_output() == Summaries{"10"});
    CHECK(fixture.watch({.on = "member-failed"}, 4) == Summaries{"j1 from 11"});
}

TEST_CASE("watch: only a watch that names unfenced-leader makes the agent record it") {
    WatchFixture fixture;
    fixture.watch({.on = "all"});
    CHECK_FALSE(fixture.backend.records_leader);
    fixture.watch({.on = "unfenced-leader"}, 3);
    CHECK(fixture.backend.records_leader);
}

TEST_CASE("watch: only a new watch on unfenced-leader begins with the current leader") {
    WatchFixture fixture;
    fixture.fake_journal.newest = 7;
    fixture.backend.unfenced_leader.emplace().kind = Kind::UnfencedLeader;
    SECTION("once, and without older changes") {
        CHECK(fixture.watch({.on = "unfenced-leader,user"}) == Summaries{"j1 from 8", "7"});
        CHECK(fixture.watch({.on = "unfenced-leader"}, 3) == Summaries{"j1 from 8", "7"});
        fixture.write(8);
        CHECK(fixture.take_output() == Summaries{"8"});
    }
    SECTION("not a watch that resumes or has other events") {
        CHECK(fixture.watch({.from = 8, .on = "unfenced-leader"}) == Summaries{"j1 from 8"});
        CHECK(fixture.watch({.on = "all"}, 3) == Summaries{"j1 from 8"});
    }
    SECTION("within its limit") {
        CHECK(fixture.watch({.on = "unfenced-leader", .limit = 1}) ==
              Summaries{"j1 from 8", "7", "done, next 8"});
    }
    SECTION("not after a pause, because it then gets the events of the whole run") {
        fixture.backend.start_of_pause = 8;
        CHECK(fixture.watch({.on = "unfenced-leader,member-failed"}) == Summaries{"j1 from 8"});
        fixture.backend.start_of_pause.reset();
        fixture.write(10);
        CHECK(fixture.take_output() == Summaries{"10"});
    }
}
