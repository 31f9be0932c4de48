// `watch`, in both encodings (docs/api.md): every change once and in order, gaps, and clients that
// do not read.
#include "agent/api/handlers/read_limiter.h"
#include "agent/api/protocol/watch.h"
#include "tests/unit/api/talk.h"

using namespace muster;
using namespace muster::api;
using Catch::Matchers::Contains;
using Catch::Matchers::EndsWith;
using Catch::Matchers::StartsWith;
using history::Kind;

namespace {

// The limits of agent/api/handlers/watch.cpp.
constexpr std::uint64_t page_size = 64;
constexpr std::uint64_t report_interval = 256;
constexpr std::uint64_t max_watches = 8;

// A fake journal of user events, in which every tenth change is a member failure.
struct Kept {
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

struct Watched {
    Watched() {
        backend.when_past = [this](const history::Query& question) -> Result<history::Page> {
            if (!trouble.empty())
                return Error{trouble};
            return kept.read(question);
        };
        talk.say(handshake(/*extended=*/true));
        talk.heard();
    }
    void write(std::uint64_t newest) {
        kept.newest = newest;
        talk.session->on_written(newest);
    }
    // Returns a short description of each record received since the last call.
    std::vector<std::string> heard() {
        std::vector<std::string> words;
        const auto objects = objects_in(talk.heard());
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
            if (record->change)
                words.push_back(std::to_string(record->change->seq));
            else if (record->gap)
                words.push_back("gap " + std::to_string(record->gap->from) + "-" +
                                std::to_string(record->gap->to));
            else
                words.push_back((record->is_done() ? "done, next " : "next ") +
                                std::to_string(record->next));
        }
        return words;
    }
    std::vector<std::string> watch(const WatchRequest& wanted, std::uint64_t seq = 2) {
        talk.session->receive(request("watch", seq, wanted));
        return heard();
    }

    FakeBackend backend;
    Kept kept;
    std::string trouble;
    Talk talk{backend};
};

using Words = std::vector<std::string>;

Words numbers(std::uint64_t from, std::uint64_t to) {
    Words words;
    for (std::uint64_t seq = from; seq <= to; ++seq)
        words.push_back(std::to_string(seq));
    return words;
}

Words operator+(Words a, const Words& b) {
    a.insert(a.end(), b.begin(), b.end());
    return a;
}

}  // namespace

TEST_CASE("RpcSession: awaits the changes that a watch sends, and the user events of a stream") {
    Watched watched;
    const auto awaits = [&](Kind kind, const Bytes& subject) {
        history::Change change;
        change.kind = kind;
        change.subject = subject;
        return watched.talk.session->awaits(change);
    };
    CHECK_FALSE(awaits(Kind::UserEvent, "deploy"));
    watched.watch({.from = {}, .on = "user:deploy"});
    CHECK(awaits(Kind::UserEvent, "deploy"));
    CHECK_FALSE(awaits(Kind::UserEvent, "restart"));
    watched.talk.say(request("stream", 3, StreamRequest{.type = "user:restart,member-update"}));
    CHECK(awaits(Kind::UserEvent, "restart"));
    CHECK_FALSE(awaits(Kind::MemberUpdate, "web-1"));
}

TEST_CASE("watch: sends stored changes from the given number, then new ones") {
    Watched watched;
    watched.kept.newest = 5;
    CHECK(watched.watch({.from = 3, .on = {}}) == Words{"j1 from 3", "3", "4", "5"});
    CHECK(watched.talk.session->is_subscribed());
    CHECK(watched.heard().empty());
    watched.write(6);
    watched.write(8);
    CHECK(watched.heard() == Words{"6", "7", "8"});
    watched.write(8);  // a write that stored only hook results
    CHECK(watched.heard().empty());
}

TEST_CASE("watch: starts at the end by default, and at the oldest change for From 0") {
    Watched watched;
    watched.kept = {.oldest = 4, .newest = 6};
    CHECK(watched.watch({}) == Words{"j1 from 7"});
    CHECK(watched.watch({.from = 0, .on = {}}, 3) == Words{"j1 from 4", "4", "5", "6"});
}

TEST_CASE("watch: sends a history of many pages completely and in order") {
    Watched watched;
    watched.kept.newest = 5 * page_size + 3;
    CHECK(watched.watch({.from = 1, .on = {}}) ==
          Words{"j1 from 1"} + numbers(1, watched.kept.newest));
}

TEST_CASE("watch: reports trimmed changes as a gap, at the start and later") {
    Watched watched;
    watched.kept = {.oldest = 7, .newest = 8};
    CHECK(watched.watch({.from = 3, .on = {}}) == Words{"j1 from 3", "gap 3-6", "7", "8"});
    watched.kept.oldest = 20;
    watched.write(21);
    CHECK(watched.heard() == Words{"gap 9-19", "20", "21"});
    watched.kept.oldest = 31;  // no change follows the gap
    watched.write(30);
    CHECK(watched.heard() == Words{"gap 22-30"});
    watched.write(31);
    CHECK(watched.heard() == Words{"31"});
}

TEST_CASE("watch: the filter applies to changes but not to gaps") {
    Watched watched;
    watched.kept = {.oldest = 5, .newest = 25};
    CHECK(watched.watch({.from = 1, .on = "member-failed, user:e12"}) ==
          Words{"j1 from 1", "gap 1-4", "10", "12", "20"});
}

TEST_CASE("watch: reports its position after many changes that do not match") {
    Watched watched;
    watched.watch({.from = 1, .on = "leader-lost"});
    watched.write(report_interval - 1);
    CHECK(watched.heard().empty());
    watched.write(report_interval);
    CHECK(watched.heard() == Words{"next " + std::to_string(report_interval + 1)});
    watched.write(report_interval + 1);
    CHECK(watched.heard().empty());
}

TEST_CASE("watch: ends at its limit with the number to resume from") {
    Watched watched;
    watched.kept.newest = 2;
    CHECK(watched.watch({.from = 1, .on = {}, .limit = 3}) == Words{"j1 from 1", "1", "2"});
    watched.write(9);
    CHECK(watched.heard() == Words{"3", "done, next 4"});
    watched.write(10);
    CHECK(watched.heard().empty());
    CHECK_FALSE(watched.talk.session->is_subscribed());
    // Its Seq is free again.
    CHECK(watched.watch({.from = 4, .on = {}, .limit = 1}) ==
          Words{"j1 from 4", "4", "done, next 5"});
}

TEST_CASE("watch: reads and buffers nothing while the client is congested") {
    Watched watched;
    watched.kept.newest = 10 * page_size;
    watched.backend.answers_at_once = false;
    watched.talk.session->receive(request("watch", 2, WatchRequest{.from = 1, .on = {}}));
    watched.backend.complete_one();  // the read for the reply
    watched.backend.complete_one();  // the first page
    CHECK(watched.heard().size() == 1 + page_size);
    watched.talk.link.full = true;
    watched.backend.complete_one();  // this page was already requested
    CHECK(watched.heard().size() == page_size);
    CHECK(watched.backend.pending.empty());
    watched.write(watched.kept.newest + 1000);
    watched.write(watched.kept.newest + 1000);
    CHECK(watched.backend.pending.empty());
    CHECK(watched.talk.link.sent.empty());
    watched.talk.link.full = false;
    watched.talk.session->resume();
    CHECK(watched.backend.pending.size() == 1);
    watched.backend.complete_one();
    CHECK(watched.heard().front() == std::to_string(2 * page_size + 1));
}

TEST_CASE("watch: a change written during a page read is in the next page") {
    Watched watched;
    watched.watch({.from = 1, .on = {}});
    watched.backend.answers_at_once = false;
    watched.write(1);
    watched.write(2);
    REQUIRE(watched.backend.pending.size() == 1);
    watched.kept.newest = 1;  // the journal's state at the time of the read
    watched.backend.complete_one();
    CHECK(watched.heard() == Words{"1"});
    watched.write(2);
    watched.backend.complete_one();
    CHECK(watched.heard() == Words{"2"});
    CHECK(watched.backend.pending.empty());
}

TEST_CASE("watch: concurrent reads are queued, and none is rejected") {
    FakeBackend backend;
    Kept kept;
    backend.when_past = [&](const history::Query& question) { return kept.read(question); };
    Talk first(backend);
    std::vector<std::shared_ptr<RpcSession>> all;
    for (int i = 0; i < 10; ++i) {
        all.push_back(std::make_shared<RpcSession>(
            ServerContext{*first.application, first.config, first.stats}, first.link,
            Talk::full_access()));
        all.back()->receive("{\"Command\":\"watch\",\"From\":1}\n");
    }
    first.heard();
    backend.answers_at_once = false;
    kept.newest = 1;
    for (const auto& each : all)
        each->on_written(1);
    CHECK(backend.pending.size() == ReadLimiter::max_reads);
    all[0].reset();  // a disconnected client must not block the others
    std::size_t answered = 0;
    for (; !backend.pending.empty(); ++answered)
        backend.complete_one();
    CHECK(answered == 10);
    std::size_t lines = 0;
    for (const char c : first.heard())
        lines += c == '\n' ? 1 : 0;
    CHECK(lines == 9);
}

TEST_CASE("watch: can be stopped during a page read") {
    Watched watched;
    watched.watch({.from = 1, .on = {}});
    watched.backend.answers_at_once = false;
    watched.write(3);
    watched.talk.session->receive(request("stop", 3, StopRequest{.stop = 2}));
    watched.talk.heard();
    watched.backend.complete_one();
    CHECK(watched.heard().empty());
    CHECK_FALSE(watched.talk.session->is_subscribed());
}

TEST_CASE("watch: ends with an error if the journal is unreadable or replaced") {
    Watched watched;
    watched.watch({.from = 1, .on = {}});
    watched.trouble = "cannot read journal.db: disk I/O error";
    watched.write(1);
    CHECK(watched.heard() == Words{"error: cannot read journal.db: disk I/O error"});
    CHECK_FALSE(watched.talk.session->is_subscribed());
    CHECK(watched.watch({.from = 1, .on = {}}) ==
          Words{"error: cannot read journal.db: disk I/O error"});
    watched.trouble.clear();
    watched.watch({.from = 2, .on = {}});
    watched.kept.id = "j2";
    watched.write(2);
    const Words words = watched.heard();
    REQUIRE(words.size() == 1);
    CHECK_THAT(words[0], StartsWith("error: the journal was replaced"));
}

TEST_CASE("watch: a position beyond the journal starts at its end") {
    Watched watched;
    watched.kept.newest = 5;
    CHECK(watched.watch({.from = 9, .on = {}}) == Words{"j1 from 6"});
    watched.write(6);
    CHECK(watched.heard() == Words{"6"});
}

TEST_CASE("watch: an invalid request is rejected with the reason") {
    Watched watched;
    CHECK(watched.watch({.from = {}, .on = "member-failed, query:load"}) ==
          Words{"error: watch: field On: 'query:load' cannot be watched: queries are not recorded "
                "in the history (use a hook, see muster-hooks(7))"});
    const Words odd = watched.watch({.from = {}, .on = "member-faild"});
    REQUIRE(odd.size() == 1);
    CHECK_THAT(odd[0], Contains("did you mean 'member-failed'?"));
    const Words large = watched.watch({.from = {}, .on = "user:" + Bytes(5000, 'x')});
    REQUIRE(large.size() == 1);
    CHECK_THAT(large[0], Contains("the list has 5005 bytes, and the limit is 4096"));
    CHECK(watched.watch({.from = {}, .on = "*"}) == Words{"j1 from 1"});
    CHECK(watched.watch({}) == Words{"error: Stream with given sequence exists"});
    for (std::uint64_t seq = 3; seq < 2 + max_watches; ++seq)
        CHECK(watched.watch({}, seq) == Words{"j1 from 1"});
    const Words many = watched.watch({}, 99);
    REQUIRE(many.size() == 1);
    CHECK_THAT(many[0], Contains("which is the limit"));
}

TEST_CASE("watch: JSON has one line for the reply and for each change or gap") {
    FakeBackend backend;
    Kept kept{.oldest = 3, .newest = 3};
    backend.when_past = [&](const history::Query& question) { return kept.read(question); };
    Talk talk(backend);
    const std::string said = talk.say("{\"Command\":\"watch\",\"Seq\":4,\"From\":1,\"Limit\":1}\n");
    CHECK_THAT(said, StartsWith("{\"Seq\":4,\"Error\":\"\",\"From\":1,\"Journal\":\"j1\","
                                "\"Newest\":3,\"Oldest\":3}\n"
                                "{\"Seq\":4,\"Error\":\"\",\"Gap\":{\"From\":1,\"To\":2}}\n"
                                "{\"Seq\":4,\"Error\":\"\",\"Change\":{\"Addr\":\"\",") &&
                         Contains(",\"Event\":\"user\",") && Contains(",\"Seq\":3,\"Subject\"") &&
                         EndsWith("{\"Seq\":4,\"Error\":\"\",\"Done\":true,\"Next\":4}\n"));
    CHECK_THAT(talk.say("{\"Command\":\"watch\",\"From\":\"x\"}\n"),
               StartsWith("{\"Seq\":0,\"Error\":\"watch: field From"));
}

TEST_CASE("watch: read-only clients and Serf's clients are allowed") {
    FakeBackend backend;
    Kept kept{.oldest = 1, .newest = 1};
    backend.when_past = [&](const history::Query& question) { return kept.read(question); };
    Talk talk(backend, Access{});
    talk.say(handshake());
    const auto said = objects_in(talk.say(request("watch", 2, WatchRequest{.from = 1, .on = {}})));
    REQUIRE(said.size() == 4);
    CHECK(commands::watch.decode_reply(said[1])->journal == "j1");
    CHECK(decode<WatchRecord>(said[3], "record")->change->subject == "e1");
}
