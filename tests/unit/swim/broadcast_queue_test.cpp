#include "swim/broadcast_queue.h"

#include <catch2/catch.hpp>
#include <map>

#include "swim/base/random.h"

using namespace muster;
using namespace muster::swim;

namespace {

using Round = BroadcastQueue::Round;
using Parts = std::vector<BytesView>;

struct Queue {
    BroadcastQueue queue{100};
    std::vector<std::uint64_t> finished;

    void push(BytesView subject, BytesView message, std::uint64_t ticket = 0) {
        queue.push(subject, message, ticket, finished);
    }
    std::vector<Bytes> packet(std::size_t budget, unsigned limit, Round round = Round::Regular,
                              BroadcastQueue::Recipient recipient = {}) {
        Parts parts;
        const std::size_t used = queue.take(budget, 2, limit, round, recipient, 127, parts);
        std::vector<Bytes> taken(parts.begin(), parts.end());
        std::size_t size = 0;
        for (const Bytes& part : taken)
            size += part.size() + 2;
        CHECK(used == size);
        CHECK(size <= budget);
        queue.commit(limit, finished);
        queue.check();
        return taken;
    }
};

}  // namespace

TEST_CASE("BroadcastQueue: orders by fewest transmissions, then longest, then newest") {
    Queue q;
    q.push("a", "aa");
    q.push("b", "bbbb");
    q.push("c", "cc");
    CHECK(q.packet(100, 10) == std::vector<Bytes>{"bbbb", "cc", "aa"});
    q.push("d", "d");
    CHECK(q.packet(100, 10) == std::vector<Bytes>{"d", "bbbb", "cc", "aa"});
}

TEST_CASE("BroadcastQueue: prefers recipients that have not yet been sent the broadcast") {
    const auto [others, again] = GENERATE(table<std::size_t, bool>({
        {0, true},   // no other recipient
        {1, false},  // one other recipient, which has not been sent it
        {9, false},
    }));
    CAPTURE(others);
    const std::vector<Bytes> it{"it"};
    Queue q;
    q.push("a", "it");
    CHECK(q.packet(100, 10, Round::Regular, {.id = 7, .others = others}) == it);
    CHECK((q.packet(100, 10, Round::Regular, {.id = 7, .others = others}) == it) == again);
    CHECK(q.packet(100, 10, Round::Extra, {.id = 8, .others = others}) == it);
    // Both have it now.
    const bool all = others <= 1;
    CHECK((q.packet(100, 10, Round::Regular, {.id = 7, .others = others}) == it) == all);
}

TEST_CASE("BroadcastQueue: skips only the most recent recipients") {
    Queue q;
    q.push("a", "it");
    for (std::uint32_t id = 1; id <= 6; ++id)
        CHECK(q.packet(100, 20, Round::Regular, {.id = id, .others = 9}).size() == 1);
    CHECK(q.packet(100, 20, Round::Regular, {.id = 3, .others = 9}).empty());
    CHECK(q.packet(100, 20, Round::Regular, {.id = 6, .others = 9}).empty());
    CHECK(q.packet(100, 20, Round::Regular, {.id = 2, .others = 9}).size() == 1);
}

TEST_CASE("BroadcastQueue: a message that does not fit does not block shorter ones") {
    Queue q;
    q.push("a", "aaaaaaaaaa");
    q.push("b", "bbb");
    q.push("c", "c");
    CHECK(q.packet(9, 10) == std::vector<Bytes>{"bbb", "c"});
    CHECK(q.packet(12, 10) == std::vector<Bytes>{"aaaaaaaaaa"});
}

TEST_CASE("BroadcastQueue: a broadcast finishes at the retransmit limit") {
    const unsigned limit = GENERATE(1U, 2U, 4U, 12U);
    Queue q;
    q.push("a", "alive", 7);
    for (unsigned sent = 1; sent <= limit; ++sent) {
        CHECK(q.finished.empty());
        CHECK(q.packet(100, limit).size() == 1);
    }
    CHECK(q.finished == std::vector<std::uint64_t>{7});
    CHECK(q.queue.empty());
    CHECK(q.packet(100, limit).empty());
}

TEST_CASE("BroadcastQueue: a newer update replaces only the one about the same member") {
    Queue q;
    q.push("a", "a is alive", 1);
    q.push("b", "b is alive", 2);
    q.push("a", "a is dead!", 3);
    CHECK(q.finished == std::vector<std::uint64_t>{1});
    CHECK(q.packet(100, 10) == std::vector<Bytes>{"a is dead!", "b is alive"});
}

TEST_CASE("BroadcastQueue: messages without a subject are never replaced") {
    Queue q;
    q.push("", "one");
    q.push("", "two");
    CHECK(q.packet(100, 10).size() == 2);
}

TEST_CASE("BroadcastQueue: the backlog counts all pushes since the oldest queued message") {
    Queue q;
    CHECK(q.queue.backlog() == 0);
    q.push("", "a");
    q.push("", "bb");
    CHECK(q.packet(100, 2).size() == 2);
    q.push("", "cc");
    CHECK(q.packet(4, 2) == std::vector<Bytes>{"cc"});
    CHECK(q.packet(4, 2).size() == 1);
    CHECK(q.queue.backlog() == 3);  // "a" is still queued
    q.packet(100, 2);
    CHECK(q.queue.backlog() == 0);
}

TEST_CASE("BroadcastQueue: overflow drops the most transmitted message") {
    BroadcastQueue queue(2);
    std::vector<std::uint64_t> finished;
    queue.push("a", "a", 1, finished);
    Parts parts;
    queue.take(100, 2, 10, Round::Regular, {}, 127, parts);
    queue.commit(10, finished);
    queue.push("b", "b", 2, finished);
    queue.push("c", "c", 3, finished);
    CHECK(finished == std::vector<std::uint64_t>{1});
    CHECK(queue.size() == 2);
    queue.check();
}

TEST_CASE("BroadcastQueue: a broadcast gets one extra round, of at most half its limit") {
    Queue q;
    q.push("a", "news");
    CHECK(q.queue.has_new_items());
    CHECK(q.packet(100, 4, Round::Extra).size() == 1);
    CHECK(q.packet(100, 4, Round::Extra).size() == 1);
    CHECK(q.packet(100, 4, Round::Extra).empty());
    q.queue.end_extra_round();
    CHECK_FALSE(q.queue.has_new_items());
    CHECK(q.packet(100, 4, Round::Extra).empty());
    CHECK(q.packet(100, 4).size() == 1);
    CHECK(q.packet(100, 4).size() == 1);
    CHECK(q.queue.empty());
}

TEST_CASE("BroadcastQueue: random operations never exceed the retransmit limit") {
    const auto seed = GENERATE(range(1U, 40U));
    CAPTURE(seed);
    Random random(seed);
    Queue q;
    const unsigned limit = 1 + static_cast<unsigned>(random.below(std::uint64_t{6}));
    std::map<Bytes, unsigned> sent;
    std::map<Bytes, Bytes> newest;
    for (int step = 0; step < 300; ++step) {
        if (random.chance(0.3)) {
            const Bytes subject(1, static_cast<char>('a' + random.below(std::uint64_t{8})));
            const Bytes message =
                subject + std::to_string(step) +
                Bytes(static_cast<std::size_t>(random.below(std::uint64_t{30})), 'x');
            q.push(subject, message);
            newest[subject] = message;
        } else {
            const auto round = random.chance(0.3) ? Round::Extra : Round::Regular;
            for (const Bytes& message : q.packet(60, limit, round)) {
                CHECK(++sent[message] <= limit);
                CHECK(newest[message.substr(0, 1)] == message);
            }
            if (round == Round::Extra)
                q.queue.end_extra_round();
        }
    }
}
