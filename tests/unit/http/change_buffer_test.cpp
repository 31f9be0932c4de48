#include "agent/frontends/http/change_buffer.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace muster::http;

namespace {

BufferedChange change(std::uint64_t seq, std::size_t size = 10) {
    BufferedChange out;
    out.seq = seq;
    out.json = std::string(size, 'x');
    return out;
}

}  // namespace

TEST_CASE("ChangeBuffer: an entry has the change's kind, subject and JSON line") {
    history::ChangeRecord words;
    words.seq = 7;
    words.event = "member-failed";
    words.subject = "n3";
    const BufferedChange known = to_buffered_change(words);
    CHECK(known.seq == 7);
    CHECK(known.kind == history::Kind::MemberFailed);
    CHECK(known.subject == "n3");
    CHECK(known.json == history::to_json(words));
    words.event = "member-promoted";
    CHECK_FALSE(to_buffered_change(words).kind);
    CHECK(to_buffered_change(words).event == "member-promoted");
}

TEST_CASE("ChangeBuffer: keeps the newest changes within its count and size limits") {
    ChangeBuffer feed;
    CHECK_FALSE(feed.next());
    CHECK_FALSE(feed.oldest());
    CHECK(feed.find(1) == nullptr);
    for (std::uint64_t seq = 5; seq < 5 + ChangeBuffer::max_changes + 3; ++seq)
        feed.add(change(seq));
    CHECK(feed.oldest() == 8);
    CHECK(feed.next() == 5 + ChangeBuffer::max_changes + 3);
    CHECK(feed.find(7) == nullptr);
    CHECK(feed.find(8)->seq == 8);
    CHECK(feed.find(4 + ChangeBuffer::max_changes + 3)->seq == 4 + ChangeBuffer::max_changes + 3);
    CHECK(feed.find(5 + ChangeBuffer::max_changes + 3) == nullptr);

    feed.add(change(*feed.next(), ChangeBuffer::max_bytes - 100));
    CHECK(*feed.next() - *feed.oldest() == 11);  // ten small changes and the large one
    feed.add(change(*feed.next(), ChangeBuffer::max_bytes + 1));
    CHECK(*feed.next() - *feed.oldest() == 1);  // the newest is kept whatever its size
}

TEST_CASE("ChangeBuffer: discards older changes after a gap in the numbers") {
    ChangeBuffer feed;
    feed.add(change(1));
    feed.add(change(2));
    feed.add(change(9));
    CHECK(feed.oldest() == 9);
    CHECK(feed.next() == 10);
    feed.clear();
    CHECK_FALSE(feed.next());
}

TEST_CASE("ChangeBuffer: is cleared if a watch resumes after missed changes") {
    ChangeBuffer feed;
    feed.add(change(1));
    feed.add(change(2));
    feed.resume_at(3);
    CHECK(feed.next() == 3);
    feed.resume_at(5);
    CHECK_FALSE(feed.next());
}
