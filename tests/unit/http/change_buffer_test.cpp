#include "agent/http/change_buffer.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace muster::http;

namespace {

FedChange change(std::uint64_t seq, std::size_t size = 10) {
    FedChange out;
    out.seq = seq;
    out.json = std::string(size, 'x');
    return out;
}

}  // namespace

TEST_CASE("a change is fed with what it is for, and its line") {
    api::ReadChange words;
    words.seq = 7;
    words.event = "member-failed";
    words.subject = "n3";
    const FedChange known = fed(words);
    CHECK(known.seq == 7);
    CHECK(known.kind == history::Kind::MemberFailed);
    CHECK(known.subject == "n3");
    CHECK(known.json == api::to_json(words));
    words.event = "member-promoted";
    CHECK_FALSE(fed(words).kind);
    CHECK(fed(words).event == "member-promoted");
}

TEST_CASE("the latest are kept, up to a number and a size") {
    Feed feed;
    CHECK_FALSE(feed.next());
    CHECK_FALSE(feed.oldest());
    CHECK(feed.find(1) == nullptr);
    for (std::uint64_t seq = 5; seq < 5 + Feed::most + 3; ++seq)
        feed.add(change(seq));
    CHECK(feed.oldest() == 8);
    CHECK(feed.next() == 5 + Feed::most + 3);
    CHECK(feed.find(7) == nullptr);
    CHECK(feed.find(8)->seq == 8);
    CHECK(feed.find(4 + Feed::most + 3)->seq == 4 + Feed::most + 3);
    CHECK(feed.find(5 + Feed::most + 3) == nullptr);

    feed.add(change(*feed.next(), Feed::most_bytes - 100));
    CHECK(*feed.next() - *feed.oldest() == 11);  // ten of ten bytes, and the large one
    feed.add(change(*feed.next(), Feed::most_bytes + 1));
    CHECK(*feed.next() - *feed.oldest() == 1);  // one is kept, however large
}

TEST_CASE("with a hole it begins anew") {
    Feed feed;
    feed.add(change(1));
    feed.add(change(2));
    feed.add(change(9));
    CHECK(feed.oldest() == 9);
    CHECK(feed.next() == 10);
    feed.clear();
    CHECK_FALSE(feed.next());
}

TEST_CASE("what was missed between two watches is not skipped") {
    Feed feed;
    feed.add(change(1));
    feed.add(change(2));
    feed.go_on_from(3);
    CHECK(feed.next() == 3);
    feed.go_on_from(5);
    CHECK_FALSE(feed.next());
}
