#include "agent/http/reply_cache.h"

#include <catch2/catch.hpp>
#include <string>

using namespace muster;
using namespace muster::http;
using namespace std::chrono_literals;

namespace {

struct Asked {
    int times = 0;
    std::function<void(Result<int>)> done;
    ReplyCache<int> cached{[this](std::function<void(Result<int>)> its_done) {
        ++times;
        done = std::move(its_done);
    }};
    std::string told;

    void get(TimePoint now) {
        cached.get(now, [this](const Result<ReplyCache<int>::Shared>& value) {
            told += (value ? std::to_string(**value) : value.error().text) + " ";
        });
    }
};

}  // namespace

TEST_CASE("ReplyCache: concurrent requests and those within the TTL share one fetch") {
    Asked asked;
    const TimePoint start(100s);
    asked.get(start);
    asked.get(start + 50ms);
    asked.get(start + 10s);  // the fetch is still pending
    CHECK(asked.times == 1);
    CHECK(asked.cached.waiting() == 3);
    CHECK(asked.told.empty());
    asked.done(7);
    CHECK(asked.told == "7 7 7 ");
    asked.get(start + ReplyCache<int>::default_ttl);
    CHECK(asked.times == 1);
    CHECK(asked.told == "7 7 7 7 ");
    asked.get(start + ReplyCache<int>::default_ttl + 1ns);
    CHECK(asked.times == 2);
    asked.done(8);
    CHECK(asked.told == "7 7 7 7 8 ");
}

TEST_CASE("ReplyCache: an error reaches all waiters and is not cached") {
    Asked asked;
    asked.get(TimePoint(1s));
    asked.get(TimePoint(1s));
    asked.done(Error{"silent"});
    CHECK(asked.told == "silent silent ");
    asked.get(TimePoint(1s));
    CHECK(asked.times == 2);
    asked.done(3);
    asked.cached.put(TimePoint(2s), std::make_shared<const int>(4));
    asked.get(TimePoint(2s));
    CHECK(asked.told == "silent silent 3 4 ");
}

TEST_CASE("ReplyCache: an expired value is not served while its replacement is fetched") {
    Asked asked;
    asked.get(TimePoint(1s));
    asked.done(1);
    asked.get(TimePoint(1h));
    asked.get(TimePoint(1h + 1ms));
    asked.done(2);
    CHECK(asked.told == "1 2 2 ");
}
