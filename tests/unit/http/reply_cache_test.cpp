#include "agent/frontends/http/reply_cache.h"

#include <catch2/catch.hpp>
#include <string>
#include <utility>

using namespace muster;
using namespace muster::http;
using namespace std::chrono_literals;

namespace {

struct CacheFixture {
    int fetches = 0;
    std::function<void(Result<int>)> done;
    ReplyCache<int> cached{[this](std::function<void(Result<int>)> its_done) {
        ++fetches;
        done = std::move(its_done);
    }};
    std::string results;

    void get(TimePoint now, std::uint64_t revision = 0) {
        const auto record = [this](const Result<ReplyCache<int>::Shared>& value) {
            results += (value ? std::to_string(**value) : value.error().text) + " ";
        };
        cached.get(now, record, revision);
    }
    // Completes the fetch in flight, which may start the next one.
    void finish(Result<int> reply) { std::exchange(done, nullptr)(std::move(reply)); }
};

}  // namespace

TEST_CASE("ReplyCache: concurrent requests and those within the TTL share one fetch") {
    CacheFixture fixture;
    const TimePoint start(100s);
    fixture.get(start);
    fixture.get(start + 50ms);
    fixture.get(start + 10s);  // the fetch is still pending
    CHECK(fixture.fetches == 1);
    CHECK(fixture.cached.waiting() == 3);
    CHECK(fixture.results.empty());
    fixture.done(7);
    CHECK(fixture.results == "7 7 7 ");
    fixture.get(start + ReplyCache<int>::default_ttl);
    CHECK(fixture.fetches == 1);
    CHECK(fixture.results == "7 7 7 7 ");
    fixture.get(start + ReplyCache<int>::default_ttl + 1ns);
    CHECK(fixture.fetches == 2);
    fixture.done(8);
    CHECK(fixture.results == "7 7 7 7 8 ");
}

TEST_CASE("ReplyCache: an error reaches all waiters and is not cached") {
    CacheFixture fixture;
    fixture.get(TimePoint(1s));
    fixture.get(TimePoint(1s));
    fixture.done(Error{"silent"});
    CHECK(fixture.results == "silent silent ");
    fixture.get(TimePoint(1s));
    CHECK(fixture.fetches == 2);
    fixture.done(3);
    CHECK(fixture.results == "silent silent 3 ");
}

TEST_CASE("ReplyCache: a value is reused only at the revision of its fetch") {
    CacheFixture fixture;
    fixture.get(TimePoint(1s), 5);
    fixture.finish(1);
    fixture.get(TimePoint(1s), 5);
    CHECK(fixture.fetches == 1);
    fixture.get(TimePoint(1s), 6);
    CHECK(fixture.results == "1 1 ");
    fixture.finish(2);
    fixture.get(TimePoint(1s), 6);
    CHECK(fixture.results == "1 1 2 2 ");
    CHECK(fixture.fetches == 2);
}

TEST_CASE("ReplyCache: requests after a change skip the fetch in flight and share the next one") {
    CacheFixture fixture;
    fixture.get(TimePoint(1s), 5);
    fixture.get(TimePoint(1s), 6);
    fixture.get(TimePoint(1s), 7);
    CHECK(fixture.fetches == 1);
    CHECK(fixture.cached.waiting() == 3);
    const bool succeeds = GENERATE(true, false);
    fixture.finish(succeeds ? Result<int>(1) : Error{"silent"});
    const std::string first = succeeds ? "1 " : "silent ";
    CHECK(fixture.results == first);
    fixture.get(TimePoint(1s), 7);
    fixture.finish(2);
    CHECK(fixture.results == first + "2 2 2 ");
    CHECK(fixture.fetches == 2);
}

TEST_CASE("ReplyCache: an expired value is not served while its replacement is fetched") {
    CacheFixture fixture;
    fixture.get(TimePoint(1s));
    fixture.done(1);
    fixture.get(TimePoint(1h));
    fixture.get(TimePoint(1h + 1ms));
    fixture.done(2);
    CHECK(fixture.results == "1 2 2 ");
}
